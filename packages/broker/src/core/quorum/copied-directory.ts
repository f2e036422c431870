/**
 * Handles two processes with the same node id and directory id, which happens when a data directory or a whole machine is
 * cloned.
 *
 * Raft identifies a voter by its directory, so it would treat both as one node, and neither would know the other's votes and
 * acknowledgements. The real node is determined by pinging: it is the one that responds at the node's known address, or else
 * the one that connected first. An unresponsive process may only be paused, so it keeps the id while it stays connected.
 */
import type { NodeId } from '@jackdaw/base';
import type { NodeIdentity } from './ping-node.ts';
import type { NodeStream } from './node-streams.ts';

export interface Claim {
  readonly nodeId: NodeId;
  readonly newcomer: NodeStream;
  /** Earlier streams with the same directory id. */
  readonly older: readonly NodeStream[];
  /** The node's known address as a voter or a broker, or null if it is neither. */
  readonly expectedAt: string | null;
}

/** A ping result: the node's identity, `silent` if there was no response, or null if no node of this cluster is there. */
export type Presence = NodeIdentity | 'silent' | null;

export interface DuplicateResolution {
  /** The streams of the duplicate processes. */
  readonly wrong: readonly NodeStream[];
  /** The address of the real node. */
  readonly holder: string;
}

export async function resolveDuplicate(claim: Claim, ping: (address: string) => Promise<Presence>): Promise<DuplicateResolution> {
  const { nodeId, newcomer, older, expectedAt } = claim;
  const streams = [...older, newcomer];
  const addresses = [...new Set([expectedAt ?? '', ...streams.map(({ address }) => address)])].filter((one) => one !== '');
  const results = await Promise.all(addresses.map(async (address) => [address, await ping(address)] as const));
  const processes = new Map(
    results.flatMap(([address, presence]) => (isOn(presence, nodeId, newcomer) ? [[address, presence]] : [])),
  );
  const incarnationOf = ({ incarnationId, address }: NodeStream): string =>
    incarnationId || (processes.get(address)?.incarnationId ?? '');
  const silent = older.find((one) => results.some(([address, presence]) => address === one.address && presence === 'silent'));
  if (silent !== undefined && !isSame(silent, newcomer)) return { wrong: [newcomer], holder: silent.address };
  const [first] = processes;
  if (first === undefined) return { wrong: [], holder: '' };
  const [holder, { incarnationId }] = first;
  return { wrong: streams.filter((one) => !['', incarnationId].includes(incarnationOf(one))), holder };
}

function isOn(presence: Presence, nodeId: NodeId, { directoryId }: NodeStream): presence is NodeIdentity {
  return typeof presence === 'object' && presence?.nodeId === nodeId && presence.directoryId === directoryId;
}

/** Whether two streams belong to the same process. A 0.8.0 node sends no incarnation id until it has loaded its metadata. */
export function isSame(one: NodeStream, other: NodeStream): boolean {
  if (one.incarnationId !== '' && other.incarnationId !== '') return one.incarnationId === other.incarnationId;
  return one.address === other.address;
}
