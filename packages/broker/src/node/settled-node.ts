/**
 * The first step of `startBroker`: determines the node's identity (quorum/join-cluster.ts), and logs a warning if that takes
 * long.
 */
import type { BrokerConfig } from '../runtime/config/broker-config.ts';
import { BrokerLog } from '../web/observability/broker-log.ts';
import { createLogger } from '../runtime/logging/logger.ts';
import { Loggers } from '../runtime/logging/loggers.ts';
import { systemPlatform } from '../runtime/platform/system-platform.ts';
import { GenerationFence } from '../core/quorum/generation-fence.ts';
import { settleNode, type SettledNode } from '../core/quorum/join-cluster.ts';
import type { RpcNetwork } from '../runtime/rpc/rpc-network.ts';
import { BrokerSecurity } from '../core/security/broker-security.ts';
import type { StartOptions } from './started-broker.ts';

/** The interval between warnings while the node is looking for a quorum to join. */
const waitingRepeatMs = 5_000;

export async function settledNode(config: BrokerConfig, options: StartOptions): Promise<SettledNode> {
  const platform = options.platform ?? systemPlatform;
  const { fs, clock, scheduler: timers } = platform;
  // Create these lazily, because most nodes already know their identity.
  let log: BrokerLog | null = null;
  const getLog = (): BrokerLog => {
    if (log !== null) return log;
    const root = options.logger ?? createLogger({ nodeId: config.nodeId, ...config.log });
    return (log = new BrokerLog(new Loggers(root), { clock, timers }));
  };
  let security: BrokerSecurity | null = null;
  const network = (): RpcNetwork => {
    security ??= new BrokerSecurity(config, platform, getLog());
    return new GenerationFence().outgoing(security.platform.rpc);
  };
  let lastWarnedMs = clock.monotonicMs() - waitingRepeatMs / 2;
  const onWaiting = (reasons: Readonly<Record<string, string>>): void => {
    if (clock.monotonicMs() - lastWarnedMs < waitingRepeatMs) return;
    lastWarnedMs = clock.monotonicMs();
    getLog().warn({ controllerQuorumBootstrapServers: reasons }, 'no quorum has responded yet, retrying');
  };
  try {
    return await settleNode(config, { fs, network, clock, timers, signal: options.signal ?? null, onWaiting });
  } finally {
    closeIfOpen(security);
  }
}

/**
 * A separate function, because at the call site TypeScript narrows the variable to null: it does not see that a closure has
 * assigned it.
 */
function closeIfOpen(security: BrokerSecurity | null): void {
  security?.close();
}
