/** Connects the check for a second cluster (quorum/second-cluster.ts) to a node's Raft streams, its storage and its shutdown. */
import { markSecondCluster, SecondClusterCheck, secondClusterError } from '../core/quorum/second-cluster.ts';
import { noStreamEvents, type RpcHandlers } from '../runtime/rpc/rpc-network.ts';
import type { NodeEnvironment } from './environment.ts';
import type { NodeCore } from './node-core.ts';

/** Call it before the quorum starts. */
export function withSecondClusterCheck(handlers: RpcHandlers, environment: NodeEnvironment, core: NodeCore): RpcHandlers {
  const { config, platform, log, events } = environment;
  const secondCluster = new SecondClusterCheck(() => core.quorum.status, platform.clock);
  let isStopping = false;
  const stop = (callerAddress: string): void => {
    isStopping = true;
    try {
      markSecondCluster(platform.fs, config, callerAddress);
    } catch (error) {
      log.error(error, 'failed to record that this node has formed a second cluster; empty its directories before a restart');
    }
    // Defer the shutdown, because the caller is in the middle of a handshake.
    platform.scheduler.defer(() => events.emit('fatal', secondClusterError(config, callerAddress)));
  };
  return {
    ...handlers,
    raftLink: (stream, headers) => {
      const callerAddress = secondCluster.check(headers);
      if (callerAddress === null) return handlers.raftLink(stream, headers);
      if (!isStopping) stop(callerAddress);
      stream.cancel(new Error('the peer has formed a second cluster on a new disk, and is stopping'));
      return noStreamEvents;
    },
  };
}
