/**
 * Prevents a copy of a development cluster from starting while the original, which has the same cluster id, still serves on its
 * ports.
 *
 * The metadata holds the addresses at which the brokers last registered. Until the copy's brokers register again, they would
 * connect to the original at those addresses, mistake it for their own cluster and fetch from its partitions.
 */
import { shellQuote } from '../invocation.ts';
import { CommandError } from '../failure.ts';
import { clusterIdAt } from './connection.ts';
import { stateOf } from './process-identity.ts';
import type { DevState } from './state-format.ts';
import { originalOf } from './state.ts';

/** Throws if a broker with the same cluster id is serving on a former port or on a stopped broker's port. */
export async function expectNoCopyRunning(directory: string, state: DevState): Promise<void> {
  const stopped = state.brokers.filter((broker) => stateOf(broker.process) === 'stopped').map((broker) => broker.port);
  const ports = [...new Set([...(state.formerPorts ?? []), ...stopped])];
  const ids = await Promise.all(ports.map((port) => clusterIdAt(port)));
  const at = ids.indexOf(state.clusterId);
  if (at < 0) return;
  const original = originalOf(directory, state);
  const which =
    original === undefined
      ? `which has the same id as the cluster in ${directory}; one is a copy of the other`
      : `of which ${directory} is a copy`;
  throw new CommandError('SAME_CLUSTER', `127.0.0.1:${ports[at]} serves cluster ${state.clusterId}, ${which}`, {
    hint:
      'stop that cluster first' +
      `${original === undefined ? '' : `, with \`jackdaw dev down --data-dir ${shellQuote(original)}\``}; you can ` +
      'restart it once this copy is running on different ports (--port)',
  });
}
