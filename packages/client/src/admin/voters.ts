/**
 * Admin functions to add and remove metadata quorum voters, one at a time (KIP-853).
 *
 * These requests are not retried. If a response is lost the change may still have been applied; `describeQuorum` shows whether
 * it was.
 */
import { apis } from '@jackdaw/protocol';
import type { Cluster } from '../cluster.ts';
import { expectSuccess } from '../errors.ts';

export interface VoterIdentity {
  readonly nodeId: number;
  /** The directory id that `describeQuorum` reports. */
  readonly directoryId: string;
}

export interface NewVoter extends VoterIdentity {
  /** The endpoints at which the other voters reach this node. */
  readonly listeners: readonly { readonly name: string; readonly host: string; readonly port: number }[];
}

/** Resolves once the node is a voter. Throws the broker's error otherwise. */
export async function addVoter(cluster: Cluster, { nodeId: voterId, directoryId, listeners }: NewVoter): Promise<void> {
  // Let the broker time out before the client does, so that the error carries the reason.
  const timeoutMs = Math.ceil(cluster.options.requestTimeoutMs * 0.9);
  const identity = { clusterId: cluster.clusterId, voterId, voterDirectoryId: directoryId, listeners: [...listeners] };
  const { errorCode, errorMessage } = await cluster.callAny(apis.addRaftVoter, { ...identity, timeoutMs });
  expectSuccess(errorCode, errorMessage);
}

/** Resolves once the node is no longer a voter. */
export async function removeVoter(cluster: Cluster, { nodeId: voterId, directoryId }: VoterIdentity): Promise<void> {
  const identity = { clusterId: cluster.clusterId, voterId, voterDirectoryId: directoryId };
  const { errorCode, errorMessage } = await cluster.callAny(apis.removeRaftVoter, identity);
  expectSuccess(errorCode, errorMessage);
}

/**
 * Returns a warning if losing one voter would stop the quorum, or null otherwise. A single-node cluster gets no warning,
 * because it cannot have more voters.
 */
export function quorumRisk(voters: readonly number[], nodeCount: number): string | null {
  if (voters.length === 0 || voters.length > 2 || nodeCount < 2) return null;
  const [who, which] =
    voters.length === 1
      ? [`node ${voters[0]} is the only voter`, 'it stops']
      : [`nodes ${voters.join(' and ')} are the only voters`, 'one of them stops'];
  return `${who}: if ${which}, metadata changes and leader elections are blocked until it is back`;
}
