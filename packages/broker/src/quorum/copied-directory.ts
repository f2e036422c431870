/**
 * Handles two processes with the same node id and directory id, which happens when a data directory or a whole machine is
 * cloned.
 *
 * Raft identifies a voter by its directory, so it would treat both as one node, and neither would know the other's votes and
 * acknowledgements. The real node is determined by pinging: it is the one that responds at the node's known address, or else
 * the one that connected first. An unresponsive process may only be paused, so it keeps the id while it stays connected.
 */
import type { NodeId } from '@jackdaw/base';
import type { Introduction } from './ask-node.ts';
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
export type Presence = Introduction | 'silent' | null;

export interface Verdict {
  /** The streams of the duplicate processes. */
  readonly wrong: readonly NodeStream[];
  /** The address of the real node. */
  readonly holder: string;
}

export async function judge(claim: Claim, ask: (address: string) => Promise<Presence>): Promise<Verdict> {
  const { nodeId, newcomer, older, expectedAt } = claim;
  const streams = [...older, newcomer];
  const places = [...new Set([expectedAt ?? '', ...streams.map(({ address }) => address)])].filter((one) => one !== '');
  const asked = await Promise.all(places.map(async (place) => [place, await ask(place)] as const));
  const processes = new Map(asked.flatMap(([place, answer]) => (isOn(answer, nodeId, newcomer) ? [[place, answer]] : [])));
  const incarnationOf = ({ incarnationId, address }: NodeStream): string =>
    incarnationId || (processes.get(address)?.incarnationId ?? '');
  const silent = older.find((one) => asked.some(([place, answer]) => place === one.address && answer === 'silent'));
  if (silent !== undefined && !isSame(silent, newcomer)) return { wrong: [newcomer], holder: silent.address };
  const [first] = processes;
  if (first === undefined) return { wrong: [], holder: '' };
  const [holder, { incarnationId }] = first;
  return { wrong: streams.filter((one) => !['', incarnationId].includes(incarnationOf(one))), holder };
}

function isOn(answer: Presence, nodeId: NodeId, { directoryId }: NodeStream): answer is Introduction {
  return typeof answer === 'object' && answer?.nodeId === nodeId && answer.directoryId === directoryId;
}

/** Whether two streams belong to the same process. Release 0.2.0 sends no incarnation id, so it is compared by address. */
export function isSame(one: NodeStream, other: NodeStream): boolean {
  if (one.incarnationId !== '' && other.incarnationId !== '') return one.incarnationId === other.incarnationId;
  return one.address === other.address;
}
