/**
 * Logic shared by AlterConfigs and IncrementalAlterConfigs: the broker handles some resources locally and forwards the others.
 *
 * A per-broker config is accepted only by that broker, because only it can validate the values, and log levels exist only in
 * its process. While a broker is down, any other accepts the removal of its configs. Everything else goes to the controller in
 * one request. Results keep the order of the request.
 */
import {
  apiError,
  configKey,
  configResourceTypes,
  ConfigView,
  noError,
  perAddressKeys,
  withChanges,
  type ApiError,
  type ConfigMap,
  type ConfigResource,
  type IgnoredConfig,
  type MetadataImage,
} from '@jackdaw/metadata';
import { limitTable, type NodeId } from '@jackdaw/base';
import { clusterResourceName } from '@jackdaw/protocol';
import { cordonedKey, validateCordon } from '../../runtime/config/cordoned-log-dirs.ts';
import { to } from '../../core/security/access-guard.ts';
import type { ElementRule } from '../dispatch/access-rules.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';
import type { RequestError } from '../dispatch/handler.ts';

const clusterResourceTypes: ReadonlySet<number> = new Set([
  configResourceTypes.broker,
  configResourceTypes.brokerLogger,
  configResourceTypes.clientMetrics,
  configResourceTypes.mirror,
]);

/**
 * Authorizes topic and group configs on those resources, and all others on the cluster (Kafka's `ConfigHelper`,
 * `ControllerApis`).
 */
export function configAccess(operation: 'ALTER_CONFIGS' | 'DESCRIBE_CONFIGS'): ElementRule<ConfigResource> {
  const [ofTopic, ofGroup, ofCluster] = [to(operation, 'TOPIC'), to(operation, 'GROUP'), to(operation, 'CLUSTER')];
  return {
    needs: [ofTopic, ofGroup, ofCluster],
    requiredAccessOf: ({ resourceType, resourceName }) => {
      if (resourceType === configResourceTypes.topic) return { need: ofTopic, name: resourceName };
      if (resourceType === configResourceTypes.group) return { need: ofGroup, name: resourceName };
      return clusterResourceTypes.has(resourceType) ? { need: ofCluster, name: clusterResourceName } : null;
    },
  };
}

/** Kafka's `AlterConfigOp`. */
export const configOperations = { set: 0, delete: 1 } as const;

export interface AlteredResource extends ConfigResource {
  /** Only IncrementalAlterConfigs has operations. */
  readonly configs: readonly { readonly name: string; readonly value: string | null; readonly configOperation?: number }[];
}

/** A local error, or a result in the controller's response. */
export interface AlterationResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export interface ResourceOutcome extends AlterationResult {
  readonly resourceType: number;
  readonly resourceName: string;
}

export interface AlterationRoute<R extends AlteredResource> {
  /** Returns the result if this broker handles the resource itself, or null to forward it to the controller. */
  readonly handleLocally: (resource: R) => ApiError | null;
  /** Forwards the remaining resources to the controller, and returns their results in the same order. */
  readonly forward: (left: readonly R[]) => Promise<readonly AlterationResult[]>;
}

export async function alterResources<R extends AlteredResource>(
  resources: readonly R[],
  { handleLocally, forward }: AlterationRoute<R>,
): Promise<ResourceOutcome[]> {
  const repeated = repeatedKeys(resources);
  const outcomes = resources.map((resource) =>
    repeated.has(keyOf(resource))
      ? apiError('INVALID_REQUEST', 'Each resource must appear at most once.')
      : handleLocally(resource),
  );
  const left = resources.filter((_, i) => outcomes[i] === null);
  const results = left.length === 0 ? [] : await forward(left);
  let next = 0;
  return resources.map((resource, i) => outcomeOf(resource, outcomes[i] ?? results[next++] ?? noError));
}

export function rejectAlterations(resources: readonly AlteredResource[], error: RequestError): ResourceOutcome[] {
  return resources.map((resource) => outcomeOf(resource, error));
}

/** The limit exists because all configs of a resource are validated in one step, without yielding to the event loop. */
const maxConfigsPerResource = limitTable.configsPerResource.value;

export function checkConfigCount({ length }: readonly unknown[]): ApiError | null {
  if (length <= maxConfigsPerResource) return null;
  const text = `The request has ${length} configs for one resource, but the limit is ${maxConfigsPerResource}. Send fewer.`;
  return apiError('POLICY_VIOLATION', text);
}

/** Runs the checks that are common to both APIs. Returns null if the resource is valid. */
export function checkResource(broker: Pick<BrokerServices, 'nodeId' | 'image'>, resource: AlteredResource): ApiError | null {
  const { resourceType, resourceName, configs } = resource;
  const tooMany = checkConfigCount(configs);
  if (tooMany !== null) return tooMany;
  if (new Set(configs.map(({ name }) => name)).size !== configs.length) {
    return apiError('INVALID_REQUEST', 'Error due to duplicate config keys');
  }
  switch (resourceType) {
    case configResourceTypes.topic:
    case configResourceTypes.clientMetrics:
    case configResourceTypes.group:
    case configResourceTypes.mirror:
      return null;
    case configResourceTypes.broker:
      if (resourceName === '' || isRemovalForStoppedBroker(broker.image(), resource)) return null;
      return checkNodeId(broker.nodeId, resourceName, 'broker id, expected');
    default:
      return apiError('INVALID_REQUEST', `Unknown resource type ${resourceType}`);
  }
}

/** One of a broker's own configs may be the reason why it cannot start. */
function isRemovalForStoppedBroker(image: MetadataImage, { resourceName, configs }: AlteredResource): boolean {
  const id = intOf(resourceName);
  if (id === null || image.brokers.get(id)?.fenced === false) return false;
  return configs.length > 0 && configs.every(({ configOperation }) => configOperation === configOperations.delete);
}

/**
 * Checks that the per-address limits still admit a client after the change. The controller cannot, because the result depends on
 * this broker's config file.
 */
export function checkPerAddressLimits<R extends AlteredResource>(
  { nodeId, image, config: { view } }: Pick<BrokerServices, 'nodeId' | 'image' | 'config'>,
  resource: R,
  changesOf: (image: MetadataImage, resource: R) => ReadonlyMap<string, string | null> | ApiError,
): ApiError | null {
  if (resource.resourceType !== configResourceTypes.broker) return null;
  const changes = changesOf(image(), resource);
  if ('errorCode' in changes || !perAddressKeys.some((name) => changes.has(name))) return null;
  const layerOf = (name: string): ConfigMap => {
    const stored = image().overridesOf(configResourceTypes.broker, name);
    return name === resource.resourceName ? withChanges(stored, changes) : stored;
  };
  const next = new ConfigView(view.layers.staticBroker);
  next.replaceDynamic({ dynamicBroker: layerOf(String(nodeId)), dynamicDefault: layerOf('') });
  const isNew = ({ scope, name }: IgnoredConfig): boolean =>
    typeof changes.get(name) === 'string' || !view.ignored.some((old) => old.scope === scope && old.name === name);
  const ignored = next.ignored.find((one) => perAddressKeys.some((name) => name === one.name) && isNew(one));
  return ignored === undefined ? null : apiError('INVALID_REQUEST', ignored.reason);
}

/** Checks that the cordoned paths are log directories of this broker, which only it can know. Returns null if they are. */
export function checkCordon(
  { resourceType, resourceName, configs }: AlteredResource,
  logDirs: readonly string[],
): ApiError | null {
  if (resourceType !== configResourceTypes.broker || resourceName === '') return null;
  const value = configs.find(({ name }) => name === cordonedKey)?.value ?? '';
  const wrong = validateCordon(
    value.split(',').filter((path) => path !== ''),
    logDirs,
  );
  return wrong === null ? null : apiError('INVALID_REQUEST', `Invalid value ${value} for configuration ${cordonedKey}: ${wrong}`);
}

/** Checks that a per-broker resource names this broker. `what` selects Kafka's wording for the resource type. */
export function checkNodeId(nodeId: NodeId, name: string, what: 'broker id, expected' | 'node id. Expected'): ApiError | null {
  const id = intOf(name);
  if (id === null) return apiError('INVALID_REQUEST', `Node id must be an integer, but it is: ${name}`);
  return id === nodeId ? null : apiError('INVALID_REQUEST', `Unexpected ${what} ${nodeId}, but received ${name}`);
}

/** Parses a resource name as an integer. Returns null if it is not one. */
export function intOf(name: string): number | null {
  return /^[+-]?\d{1,10}$/.test(name) ? Number(name) : null;
}

function outcomeOf(
  { resourceType, resourceName }: ConfigResource,
  { errorCode, errorMessage }: AlterationResult,
): ResourceOutcome {
  return { errorCode, errorMessage, resourceType, resourceName };
}

function repeatedKeys(resources: readonly ConfigResource[]): Set<string> {
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const key of resources.map(keyOf)) {
    if (seen.has(key)) repeated.add(key);
    seen.add(key);
  }
  return repeated;
}

function keyOf({ resourceType, resourceName }: ConfigResource): string {
  return configKey(resourceType, resourceName);
}
