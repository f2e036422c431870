/**
 * Asks a node's running cluster whether this release can join it, for `jackdaw server check-config`.
 *
 * It uses the inter-broker port, because the node's configuration has the addresses and the credentials for that. It reads only
 * meta.properties, so the node itself may be running.
 */
import { errorMessageOf } from '@jackdaw/base';
import { readMetaProperties } from '@jackdaw/log';
import { jackdawVersionFeature, MetadataImage, minJackdawLevel } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { callController } from '../core/quorum/call-controller.ts';
import { GenerationFence } from '../core/quorum/generation-fence.ts';
import { withStoredIdentity } from '../core/quorum/join-cluster.ts';
import { knownAddresses, olderNodesAmong, pingCluster, type OlderNode } from '../core/quorum/older-nodes.ts';
import { BrokerSecurity } from '../core/security/broker-security.ts';
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { createLogger } from '../runtime/logging/logger.ts';
import { Loggers } from '../runtime/logging/loggers.ts';
import type { Platform } from '../runtime/platform/platform.ts';
import { systemPlatform } from '../runtime/platform/system-platform.ts';
import type { RpcNetwork } from '../runtime/rpc/rpc-network.ts';
import { BrokerLog } from '../web/observability/broker-log.ts';

export type UpgradeCheck =
  | { readonly kind: 'canJoin' }
  | { readonly kind: 'needsRaise' }
  | { readonly kind: 'needsFullStop'; readonly node: OlderNode }
  | { readonly kind: 'unknown'; readonly reason: string };

const timeoutMs = 5_000;
const safeDowngrade = 2;

/** Never rejects: a failure is the reason of an `unknown` result. */
export async function checkUpgrade(given: BrokerConfig, platform: Platform = systemPlatform): Promise<UpgradeCheck> {
  let security: BrokerSecurity | undefined;
  try {
    const meta = given.logDirs.map((path) => readMetaProperties(platform.fs, path)).find((one) => one !== null);
    if (meta === undefined) return { kind: 'unknown', reason: `there is no data in ${given.logDirs.join(', ')}` };
    const config = withStoredIdentity(given, platform.fs);
    const logger = createLogger({ nodeId: config.nodeId, level: 'silent', format: 'json' });
    const log = new BrokerLog(new Loggers(logger), { clock: platform.clock, timers: platform.scheduler });
    security = new BrokerSecurity(config, platform, log);
    const addresses = knownAddresses({ config, image: new MetadataImage(), voters: null });
    return await askCluster(new GenerationFence().outgoing(security.platform.rpc), addresses, meta.clusterId, platform);
  } catch (error) {
    return { kind: 'unknown', reason: errorMessageOf(error) };
  } finally {
    security?.close();
  }
}

async function askCluster(
  rpc: RpcNetwork,
  addresses: readonly string[],
  clusterId: string,
  { clock, scheduler: timers }: Platform,
): Promise<UpgradeCheck> {
  const responses = await pingCluster(rpc, addresses, clusterId);
  if (responses.size === 0) return { kind: 'unknown', reason: `no node of this cluster responded at ${addresses.join(', ')}` };
  const older = olderNodesAmong(responses);
  if (older.length === 0) return { kind: 'canJoin' };
  const incompatible = older.find(({ supportsMinLevel }) => !supportsMinLevel);
  if (incompatible !== undefined) return { kind: 'needsFullStop', node: incompatible };
  const view = [...responses.values()].map(({ quorum }) => quorum).find((quorum) => (quorum?.leaderId ?? -1) >= 0);
  if (!view) return { kind: 'unknown', reason: 'the quorum has no leader' };
  // The controller of 0.8.0 has no call that returns the level. But it rejects a downgrade to a level above the current one.
  const update = { feature: jackdawVersionFeature, maxVersionLevel: minJackdawLevel, upgradeType: safeDowngrade };
  const request = { timeoutMs, validateOnly: true, featureUpdates: [update] };
  const target = { rpc, clock, timers, clusterId, view };
  const { errorCode, errorMessage } = await callController(target, controllerApis.updateFeatures, request, timeoutMs);
  if (errorCode === ErrorCode.NONE) return { kind: 'canJoin' };
  if (errorMessage?.includes("Can't downgrade to a newer version") === true) return { kind: 'needsRaise' };
  return { kind: 'unknown', reason: errorMessage ?? errorName(errorCode) };
}
