/**
 * Applies the rules of core/security/broker-login.ts that the config alone cannot decide. The first broker of a cluster that has
 * grown still has a lone broker's config, and a controller-only node's config says nothing about the clients.
 */
import type { NodeId } from '@jackdaw/base';
import type { KnownCluster } from '../core/quorum/older-nodes.ts';
import {
  brokerLoginRemedy,
  isControllerListenerOpen,
  lacksBrokerLogin,
  OpenControllerListenerError,
  openListenerProblem,
  reliesOnLoopback,
} from '../core/security/broker-login.ts';
import { noStreamEvents, type RpcHandlers, type RpcStream } from '../runtime/rpc/rpc-network.ts';
import type { NodeEnvironment } from './environment.ts';
import { readStoredCluster } from './stored-cluster.ts';

/** Rejects with OpenControllerListenerError. Call it before the partition logs are opened, so that they stay untouched. */
export async function expectBrokerLoginIfNeeded(environment: NodeEnvironment): Promise<void> {
  const { config } = environment;
  if (lacksBrokerLogin(config)) {
    const cluster = await readStoredCluster(environment);
    const others = new Set([...config.voters.map(({ id }) => id), ...(cluster === null ? [] : membersOf(cluster))]);
    others.delete(config.nodeId);
    if (others.size > 0) throw new OpenControllerListenerError(config, [...others]);
  } else if (!config.roles.broker && isControllerListenerOpen(config)) {
    const cluster = await readStoredCluster(environment);
    const ids = [...(cluster?.image.brokers.values() ?? [])].filter(reliesOnLoopback).map(({ brokerId }) => brokerId);
    if (ids.length > 0) throw new OpenControllerListenerError(config, ids);
  }
}

/**
 * Returns the handlers of a lone broker that must admit no other node. It rejects every stream with the reason. It still
 * identifies itself, so that `check-config` and a second process with its id can find it.
 */
export function loneBrokerHandlers({ config, log }: NodeEnvironment, controllerPing: RpcHandlers['controllerPing']): RpcHandlers {
  const reason = `broker ${config.nodeId} admits no other node until brokers authenticate to each other; its log has the remedy`;
  const reject = (stream: Pick<RpcStream<never>, 'cancel'>): typeof noStreamEvents => {
    log.warnRateLimited({}, `rejected another node, because ${openListenerProblem(config)}; ${brokerLoginRemedy(config)}`);
    stream.cancel(new Error(reason));
    return noStreamEvents;
  };
  return { raftLink: reject, controllerLink: reject, controllerPing };
}

function membersOf({ image, voters }: KnownCluster): NodeId[] {
  return [...image.brokers.keys(), ...(voters?.keys() ?? [])];
}
