/**
 * Authorizes and validates config changes that affect a mirror, on top of the ACL on the changed resource.
 *
 * A mirror reads its source with its own credentials and changes this cluster with the broker's privileges. A topic's
 * `mirror.*` configs therefore require ALTER_CONFIGS on the cluster, like the mirror itself, and a mirror that copies ACLs
 * requires the same permission as CreateAcls.
 */
import type { ValidationError } from '@jackdaw/base';
import { JaasError, parseJaasLine } from '@jackdaw/client/security';
import { pemProblem } from '@jackdaw/pki';
import {
  apiError,
  checkMirrorTopicConfigs,
  configResourceTypes,
  describedOverrides,
  isMirrorConnectionKey,
  mirrorTokenUrlKey,
  type ApiError,
  type MirrorTopic,
} from '@jackdaw/metadata';
import { isClusterSpecific } from '@jackdaw/mirror';
import { clusterResourceName } from '@jackdaw/protocol';
import { disallowedUrl } from '../allowed-urls.ts';
import { to, type AccessGuard } from '../../../core/security/access-guard.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlteredResource } from '../../../api/shared/config-alterations.ts';

export const alterClusterConfigs = to('ALTER_CONFIGS', 'CLUSTER');
export const alterCluster = to('ALTER', 'CLUSTER');

const aclSyncKey = 'acl.sync.enable';
const jaasKey = 'sasl.jaas.config';
const pemKeys = new Map([
  ['ssl.keystore.key', 'PRIVATE KEY'],
  ['ssl.keystore.certificate.chain', 'CERTIFICATE'],
  ['ssl.truststore.certificates', 'CERTIFICATE'],
] as const);

interface Requester {
  readonly access: AccessGuard;
  /** True for AlterConfigs, which deletes every config that the request omits. */
  readonly replacesAll: boolean;
}

/** Checks an AlterConfigs or IncrementalAlterConfigs resource. Returns null if the change is allowed. */
export function checkMirrorChange(
  broker: Pick<BrokerServices, 'image' | 'config'>,
  { resourceType, resourceName, configs }: AlteredResource,
  { access, replacesAll }: Requester,
): ApiError | null {
  if (resourceType !== configResourceTypes.topic && resourceType !== configResourceTypes.mirror) return null;
  const before = describedOverrides(broker.image(), resourceType, resourceName);
  const given = new Map(configs.map(({ name, value }) => [name, value]));
  const changed = replacesAll
    ? [...given.keys(), ...before.keys()].filter((name) => given.get(name) !== before.get(name))
    : [...given.keys()];
  if (resourceType === configResourceTypes.topic) {
    const changes = new Map(changed.map((name) => [name, given.get(name) ?? null]));
    const topic = broker.image().mirrors.topics.get(resourceName);
    return (
      checkMirroredTopicKeys(changed, access) ??
      checkMirrorTopicConfigs(resourceName, topic, changes) ??
      checkCopiedConfigs(broker.image().mirrors.copyOf(resourceName), before, changes)
    );
  }

  const aclSync = given.has(aclSyncKey) || replacesAll ? given.get(aclSyncKey) : before.get(aclSyncKey);
  const choosesAcls = aclSync?.trim().toLowerCase() === 'true' && changed.some(determinesCopiedAcls);
  if (choosesAcls && !access.allows(alterCluster, clusterResourceName)) {
    const message = `${aclSyncKey}=true creates ACLs: enabling it or changing its source or prefix needs ALTER on the cluster.`;
    return apiError('CLUSTER_AUTHORIZATION_FAILED', message);
  }
  const problem =
    disallowedUrl(given.get(mirrorTokenUrlKey) ?? '', broker.config.view) ??
    jaasProblem(given.get(jaasKey) ?? '') ??
    malformedPem(given);
  return problem === null ? null : apiError('INVALID_CONFIG', problem);
}

/**
 * Whether this mirror config affects which ACLs the mirror copies. `prefix` does, because it is part of the ACLs' topic names.
 */
function determinesCopiedAcls(name: string): boolean {
  return name.startsWith('acl.sync.') || name === 'prefix' || isMirrorConnectionKey(name);
}

/** Rejects a change that the mirror's next sync would undo. */
function checkCopiedConfigs(
  copy: MirrorTopic | null,
  before: ReadonlyMap<string, string>,
  changes: ReadonlyMap<string, string | null>,
): ApiError | null {
  if (copy === null) return null;
  const [name] = [...changes].find(([key, value]) => !isClusterSpecific(key) && value !== (before.get(key) ?? null)) ?? [];
  if (name === undefined) return null;
  return apiError(
    'POLICY_VIOLATION',
    `Cannot change ${name.slice(0, 100)} while mirror ${copy.mirror} copies topic ${copy.name}. ` +
      'Change it in the source cluster, or after jackdaw mirror promote.',
  );
}

/** Validates a JAAS line. The error message does not quote the value, which contains a password. */
function jaasProblem(text: string): ValidationError | null {
  try {
    if (text.trim() !== '') parseJaasLine(text);
    return null;
  } catch (error) {
    if (!(error instanceof JaasError)) throw error;
    return `${jaasKey} is malformed: ${error.message}. Its form is: <login module> required username="…" password="…";`;
  }
}

function malformedPem(given: ReadonlyMap<string, string | null>): ValidationError | null {
  for (const [key, expected] of pemKeys) {
    const text = given.get(key) ?? '';
    const problem = text.trim() === '' ? null : pemProblem(text, expected);
    if (problem !== null) return `${key} is malformed: ${problem}. Give the content of a PEM file, with its line breaks.`;
  }
  return null;
}

/** Authorizes setting or deleting the topic configs in `names`. Returns null if that is allowed. */
export function checkMirroredTopicKeys(names: readonly string[], access: AccessGuard): ApiError | null {
  const name = names.find((one) => one.startsWith('mirror.'));
  if (name === undefined || access.allows(alterClusterConfigs, clusterResourceName)) return null;
  return apiError(
    'CLUSTER_AUTHORIZATION_FAILED',
    `Setting or deleting ${name.slice(0, 100)} needs ALTER_CONFIGS on the cluster.`,
  );
}
