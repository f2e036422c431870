/**
 * Asks a node's running cluster whether this release can join it, for `jackdaw server check-config`.
 *
 * It uses the inter-broker port, because the node's configuration has the addresses and the credentials for that. It reads only
 * meta.properties, so the node itself may be running.
 */
import { errorMessageOf, type NodeId } from '@jackdaw/base';
import { expectSameOwner, readMetaProperties } from '@jackdaw/log';
import { droppedSettings, internalTopics, jackdawVersionFeature, MetadataImage, minJackdawLevel } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { callController, type ControllerTarget } from '../core/quorum/call-controller.ts';
import { DroppedSettingsError } from '../core/quorum/dropped-settings.ts';
import { fileSettingsOf } from '../core/quorum/file-settings.ts';
import { GenerationFence } from '../core/quorum/generation-fence.ts';
import { withStoredIdentity } from '../core/quorum/join-cluster.ts';
import { knownAddresses, olderNodesAmong, pingCluster, type OlderNode } from '../core/quorum/older-nodes.ts';
import { pingNode } from '../core/quorum/ping-node.ts';
import { lacksBrokerLogin, OpenControllerListenerError } from '../core/security/broker-login.ts';
import { BrokerSecurity } from '../core/security/broker-security.ts';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { createLogger } from '../runtime/logging/logger.ts';
import { Loggers } from '../runtime/logging/loggers.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import { systemPlatform } from '../runtime/platform/system-platform.ts';
import type { RpcNetwork } from '../runtime/rpc/rpc-network.ts';
import { BrokerLog } from '../web/observability/broker-log.ts';
import { reportIn } from './health/peer-source.ts';

export type UpgradeCheck =
  | { readonly kind: 'canJoin' }
  | { readonly kind: 'hasForeignData'; readonly reason: string }
  | { readonly kind: 'needsRaise' }
  | { readonly kind: 'needsFullStop'; readonly node: OlderNode }
  | { readonly kind: 'needsBrokerLogin'; readonly error: OpenControllerListenerError }
  | { readonly kind: 'dropsSettings'; readonly error: DroppedSettingsError }
  | { readonly kind: 'unknown'; readonly reason: string };

const timeoutMs = 5_000;
const membersTimeoutMs = 2_000;
const safeDowngrade = 2;

/** Never rejects: a failure is the reason of an `unknown` result. */
export async function checkUpgrade(given: BrokerConfig, platform: Platform = systemPlatform): Promise<UpgradeCheck> {
  let security: BrokerSecurity | undefined;
  try {
    const meta = given.logDirs.map((path) => readMetaProperties(platform.fs, path)).find((one) => one !== null);
    if (meta === undefined) return { kind: 'unknown', reason: `there is no data in ${given.logDirs.join(', ')}` };
    const config = withStoredIdentity(given, platform.fs);
    const reason = describeForeignData(config, config.clusterId ?? meta.clusterId, platform);
    if (reason !== null) return { kind: 'hasForeignData', reason };
    const logger = createLogger({ nodeId: config.nodeId, level: 'silent', format: 'json' });
    const log = new BrokerLog(new Loggers(logger), { clock: platform.clock, timers: platform.scheduler });
    security = new BrokerSecurity(config, platform, log);
    return await askCluster(new GenerationFence().outgoing(security.platform.rpc), config, meta.clusterId, platform);
  } catch (error) {
    return { kind: 'unknown', reason: errorMessageOf(error) };
  } finally {
    security?.close();
  }
}

/** Returns the error with which the node would reject a log directory of another node or cluster. */
function describeForeignData({ logDirs, nodeId }: BrokerConfig, clusterId: string, { fs }: Platform): string | null {
  for (const path of logDirs) {
    const meta = readMetaProperties(fs, path);
    try {
      if (meta !== null) expectSameOwner(path, meta, { clusterId, nodeId });
    } catch (error) {
      return errorMessageOf(error);
    }
  }
  return null;
}

async function askCluster(
  rpc: RpcNetwork,
  config: BrokerConfig,
  clusterId: string,
  { clock, scheduler: timers }: Platform,
): Promise<UpgradeCheck> {
  const addresses = knownAddresses({ config, image: new MetadataImage(), voters: null });
  const responses = await pingCluster(rpc, addresses, clusterId);
  if (responses.size === 0) return { kind: 'unknown', reason: `no node of this cluster responded at ${addresses.join(', ')}` };
  const view = [...responses.values()].map(({ quorum }) => quorum).find((quorum) => (quorum?.leaderId ?? -1) >= 0);
  const target = view ? { rpc, clock, timers, clusterId, view } : null;
  if (target !== null && lacksBrokerLogin(config)) {
    const others = (await membersOf(target)).filter((id) => id !== config.nodeId);
    if (others.length > 0) return { kind: 'needsBrokerLogin', error: new OpenControllerListenerError(config, others) };
  }
  const required = config.roles.broker ? await findRequiredSettings(rpc, [...responses.keys()], clusterId) : [];
  if (required === null) return { kind: 'unknown', reason: 'the nodes of this cluster have stopped responding' };
  const dropped = droppedSettings(required, fileSettingsOf(config));
  if (dropped.length > 0) return { kind: 'dropsSettings', error: new DroppedSettingsError(dropped) };
  const older = olderNodesAmong(responses);
  if (older.length === 0) return { kind: 'canJoin' };
  const incompatible = older.find(({ supportsMinLevel }) => !supportsMinLevel);
  if (incompatible !== undefined) return { kind: 'needsFullStop', node: incompatible };
  if (target === null) return { kind: 'unknown', reason: 'the quorum has no leader' };
  // The controller of 0.8.0 has no call that returns the level. But it rejects a downgrade to a level above the current one.
  const update = { feature: jackdawVersionFeature, maxVersionLevel: minJackdawLevel, upgradeType: safeDowngrade };
  const request = { timeoutMs, validateOnly: true, featureUpdates: [update] };
  const { errorCode, errorMessage } = await callController(target, controllerApis.updateFeatures, request, timeoutMs);
  if (errorCode === ErrorCode.NONE) return { kind: 'canJoin' };
  if (errorMessage?.includes("Can't downgrade to a newer version") === true) return { kind: 'needsRaise' };
  return { kind: 'unknown', reason: errorMessage ?? errorName(errorCode) };
}

/** Trusts the node with the newest metadata. Returns null if none responds. */
async function findRequiredSettings(rpc: RpcNetwork, addresses: readonly string[], clusterId: string): Promise<string[] | null> {
  const results = await Promise.all(
    addresses.map((one) => pingNode(rpc, one, { clusterId, timeoutMs, wantsHealthReport: true })),
  );
  const responses = results.filter((result) => typeof result === 'object');
  if (responses.length === 0) return null;
  const [newest] = responses.flatMap((response) => reportIn(response) ?? []).sort((a, b) => b.appliedIndex - a.appliedIndex);
  return newest?.requiredSettings ?? [];
}

/** Returns the ids of the voters, and of the running brokers that follow them. */
async function membersOf(target: ControllerTarget): Promise<NodeId[]> {
  const request = { topics: [{ topicName: internalTopics.clusterMetadata, partitions: [{ partitionIndex: 0 }] }] };
  // A broker that already admits no other node rejects this call too.
  const response = await callController(target, controllerApis.describeQuorum, request, membersTimeoutMs).catch(() => null);
  const observers = response?.topics[0]?.partitions[0]?.observers ?? [];
  return [...target.view.voters.map(({ nodeId }) => nodeId), ...observers.map(({ replicaId }) => replicaId)];
}
