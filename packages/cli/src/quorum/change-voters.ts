/**
 * Adds and removes quorum voters by node id. Their directory ids and listeners are looked up from the quorum.
 */
import { addVoter, describeQuorum, quorumRisk, removeVoter, type Cluster } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import { confirm } from '../input/confirm.ts';

/** Promotes an observer to a voter and returns the new voter ids. */
export async function makeVoter(cluster: Cluster, nodeId: number): Promise<number[]> {
  const { voters, observers, nodes } = await describeQuorum(cluster);
  const found = observers.find(({ replicaId }) => replicaId === nodeId);
  const listeners = nodes.find((node) => node.nodeId === nodeId)?.listeners ?? [];
  const others = voters.map(({ replicaId }) => replicaId).filter((id) => id !== nodeId);
  // A voter that is catching up on a new disk is also an observer, and can be added.
  if (others.length < voters.length && found === undefined) {
    throw new CommandError('DUPLICATE_VOTER', `node ${nodeId} is already a voter`, { hint: 'see `jackdaw quorum status`' });
  }
  if (found === undefined || listeners.length === 0) {
    const candidates = observers.map(({ replicaId }) => replicaId).join(', ');
    const hint =
      candidates === ''
        ? 'start it with `jackdaw server start --join HOST:PORT`'
        : `the nodes that can be added are ${candidates}`;
    throw new CommandError('UNKNOWN_NODE', `node ${nodeId} is not an observer of the quorum`, { hint });
  }
  await addVoter(cluster, { nodeId, directoryId: found.directoryId, listeners });
  return [...others, nodeId].sort((a, b) => a - b);
}

/** Asks for confirmation if the remaining quorum could not tolerate the loss of any voter. */
export async function confirmRemoval(context: Context, cluster: Cluster, nodeId: number): Promise<void> {
  const { voters, observers } = await describeQuorum(cluster);
  const left = voters.map(({ replicaId }) => replicaId).filter((id) => id !== nodeId);
  const risk = quorumRisk(left, left.length + observers.length + 1);
  if (risk === null || left.length === voters.length) return;
  const warning = `without node ${nodeId}, ${risk}; add another voter with \`jackdaw quorum add ID\``;
  await confirm(context, { warning, answer: 'yes' });
}

/** Removes a voter and returns the remaining voter ids. */
export async function dropVoter(cluster: Cluster, nodeId: number): Promise<number[]> {
  const { voters } = await describeQuorum(cluster);
  const found = voters.find(({ replicaId }) => replicaId === nodeId);
  if (found === undefined) {
    const hint = `the voters are ${voters.map(({ replicaId }) => replicaId).join(', ')}`;
    throw new CommandError('VOTER_NOT_FOUND', `node ${nodeId} is not a voter`, { hint });
  }
  await removeVoter(cluster, { nodeId, directoryId: found.directoryId });
  return voters.map(({ replicaId }) => replicaId).filter((id) => id !== nodeId);
}
