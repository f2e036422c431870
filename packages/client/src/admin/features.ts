/**
 * Admin functions to describe and update feature levels (KIP-584).
 */
import { maxOf, minOf } from '@jackdaw/base';
import { apis, type ApiVersionsResponse } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { ConnectionError, expectSuccess } from '../errors.ts';
import { askBrokers, type OnUnreachable } from './broker-fan-out.ts';
import { describeCluster } from './cluster-info.ts';

export interface FeatureDescription {
  readonly name: string;
  /** The finalized level. 0 means that the feature is disabled. */
  readonly level: number;
  /** The range of levels that all responding brokers support. */
  readonly minSupported: number;
  readonly maxSupported: number;
  /** Brokers on an older release, whose maximum level is lower than that of the other brokers. */
  readonly heldBackBy: readonly number[];
}

export interface FeatureDescriptions {
  /** The finalized features epoch, which increases with every metadata change. */
  readonly epoch: number;
  readonly features: readonly FeatureDescription[];
}

export interface FeatureUpdate {
  readonly name: string;
  /** 0 disables the feature. */
  readonly level: number;
  /** Allows a level below the current one. Default: none. */
  readonly downgrade?: 'safe' | 'unsafe';
}

interface Levels {
  readonly min: number;
  readonly max: number;
}

const versionsRequest = { clientSoftwareName: 'jackdaw-client', clientSoftwareVersion: '1' };
const upgradeTypes = { none: 1, safe: 2, unsafe: 3 } as const;

/**
 * Queries every live broker and intersects their supported ranges. `onSilent` is called for each broker that does not respond.
 */
export async function describeFeatures(
  cluster: Cluster,
  { onSilent }: { readonly onSilent?: OnUnreachable } = {},
): Promise<FeatureDescriptions> {
  const { brokers } = await describeCluster(cluster);
  const live = brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  const ask = (nodeId: number): Promise<ApiVersionsResponse> => cluster.callNode(nodeId, apis.apiVersions, versionsRequest);
  const byBroker = await askBrokers(cluster, live, { ask, what: 'describe the features', onSilent });
  if (byBroker.size === 0) throw new ConnectionError('every broker', 'no broker reported its supported features');
  const responses = [...byBroker.values()];
  const newest = responses.reduce((a, b) => (b.finalizedFeaturesEpoch > a.finalizedFeaturesEpoch ? b : a));
  const finalized = new Map(newest.finalizedFeatures.map(({ name, maxVersionLevel }) => [name, maxVersionLevel]));
  const supported = responses.map(
    (response) => new Map(response.supportedFeatures.map(({ name, minVersion: min, maxVersion: max }) => [name, { min, max }])),
  );
  const names = new Set([...finalized.keys(), ...supported.flatMap((features) => [...features.keys()])]);
  const features = [...names].sort().map((name) => {
    const { min, max } = commonLevels(supported, name);
    const newestMax = maxOf(supported.map((one) => one.get(name)?.max ?? 0));
    const heldBackBy = [...byBroker.keys()].filter((_, i) => (supported[i]?.get(name)?.max ?? 0) < newestMax);
    return { name, level: finalized.get(name) ?? 0, minSupported: min, maxSupported: max, heldBackBy };
  });
  return { epoch: newest.finalizedFeaturesEpoch, features };
}

/** Returns false for Apache Kafka. Sends one request, without retries. */
export async function isJackdawCluster(cluster: Cluster): Promise<boolean> {
  const { supportedFeatures } = await cluster.callAny(apis.apiVersions, versionsRequest);
  return supportedFeatures.some(({ name }) => name === 'jackdaw.version');
}

function commonLevels(supported: readonly ReadonlyMap<string, Levels>[], name: string): Levels {
  const levels = supported.map((features) => features.get(name) ?? { min: 0, max: 0 });
  return { min: maxOf(levels.map(({ min }) => min)), max: minOf(levels.map(({ max }) => max)) };
}

/**
 * Applies all updates or none. Throws the broker's error, which names the feature and the broker that does not support the
 * level.
 */
export async function updateFeatures(
  cluster: Cluster,
  updates: readonly FeatureUpdate[],
  { validateOnly = false }: { readonly validateOnly?: boolean } = {},
): Promise<void> {
  const draft = {
    timeoutMs: cluster.options.requestTimeoutMs,
    validateOnly,
    featureUpdates: updates.map(({ name, level, downgrade }) => {
      return { feature: name, maxVersionLevel: level, upgradeType: upgradeTypes[downgrade ?? 'none'] };
    }),
  };
  await cluster.retrying(
    async () => {
      const body = await cluster.callAny(apis.updateFeatures, draft);
      expectSuccess(body.errorCode, body.errorMessage);
    },
    { what: 'update features' },
  );
}
