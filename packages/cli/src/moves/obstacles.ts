/**
 * Explains why reassignments are not completing, and suggests remedies. Performs no I/O.
 *
 * A reassignment completes when its new replicas and enough of the others are in sync. It waits indefinitely for a broker that
 * is down or catching up, and slows down to give producers priority.
 */
import { abridged } from '@jackdaw/base';
import { partitionKey, type OngoingReassignment, type PartitionMetadata, type TopicMetadata } from '@jackdaw/client';
import { formatBytes } from '../input/quantities.ts';
import type { Paint } from '../output/style.ts';

export interface Obstacle {
  readonly reason: string;
  readonly remedy: string;
}

export interface MovesSeen {
  readonly ongoing: readonly OngoingReassignment[];
  readonly topics: readonly TopicMetadata[];
  readonly isDown: (brokerId: number) => boolean;
}

/** The maximum number of partitions listed by name. The rest are only counted. */
const maxNames = 3;

/** Returns each distinct obstacle once, with the partitions that it blocks. */
export function obstaclesToMoves({ ongoing, topics, isDown }: MovesSeen): Obstacle[] {
  const partitions = new Map(
    topics.flatMap(({ name, partitions: own }) => own.map((one) => [partitionKey(name, one.partition), one] as const)),
  );
  const heldUp = new Map<string, { readonly names: string[]; readonly obstacleOf: (names: string) => Obstacle }>();
  for (const move of ongoing) {
    const partition = partitions.get(partitionKey(move.topic, move.partition));
    const found = partition === undefined ? null : obstacleTo(move, partition, isDown);
    if (found === null) continue;
    const group = heldUp.get(found.key) ?? { names: [], obstacleOf: found.obstacleOf };
    heldUp.set(found.key, group);
    group.names.push(`${move.topic}-${move.partition}`);
  }
  return [...heldUp.values()].map(({ names, obstacleOf }) => obstacleOf(namesText(names)));
}

export function namesText(names: readonly string[]): string {
  return abridged(names, maxNames);
}

interface Found {
  /** Groups reassignments that are blocked for the same reason. */
  readonly key: string;
  readonly obstacleOf: (names: string) => Obstacle;
}

function obstacleTo(
  { adding, removing, replicas }: OngoingReassignment,
  { leaderId, isr }: PartitionMetadata,
  isDown: (brokerId: number) => boolean,
): Found | null {
  const old = replicas.filter((id) => !adding.includes(id));
  if (leaderId < 0) {
    const brokers = brokersText(old.filter(isDown));
    return found(`leaderless ${brokers}`, 'for a leader to copy from', `start ${brokers} again`);
  }
  const lost = adding.filter(isDown);
  if (lost.length > 0) {
    const start = `start ${lost.length === 1 ? 'it' : 'them'} again`;
    const remedy = `${start}, or cancel the reassignments with \`jackdaw partition list --cancel\``;
    return found(`new ${lost.join()}`, `for ${brokersText(lost)}, which ${lost.length === 1 ? 'is' : 'are'} down`, remedy);
  }
  const missing = old.filter((id) => !removing.includes(id) && !isr.includes(id));
  if (!adding.every((id) => isr.includes(id)) || missing.length === 0) return null;
  const brokers = brokersText(missing);
  const remedy = missing.some(isDown) ? `start ${brokersText(missing.filter(isDown))} again` : 'it is catching up';
  return found(`old ${missing.join()}`, `until ${brokers} ${missing.length === 1 ? 'is' : 'are'} in sync, too`, remedy);
}

function found(key: string, what: string, remedy: string): Found {
  return { key, obstacleOf: (names) => ({ reason: `${names}, ${what}`, remedy }) };
}

export function brokersText(ids: readonly number[]): string {
  return ids.length === 1 ? `broker ${ids[0]}` : `brokers ${ids.join(', ')}`;
}

/** Reports brokers that slow down reassignments to protect producers. `held` maps each such broker to its current rate. */
export function obstacleOfProducers(held: ReadonlyMap<number, number>): Obstacle[] {
  if (held.size === 0) return [];
  const rates = [...held].map(([id, bytesPerSecond]) => `broker ${id} sends ${formatBytes(bytesPerSecond)}/s`).join(', ');
  return [{ reason: `for producers, who would notice more: ${rates}`, remedy: 'it gets faster when they write less' }];
}

export function obstacleLines(obstacles: readonly Obstacle[], paint: Paint): string[] {
  return obstacles.map(({ reason, remedy }) => `${paint('warn', 'waiting:')} ${reason}; ${remedy}`);
}
