/**
 * Tracks out-of-sync replicas and offline partitions through metadata changes, and attributes each to the broker that caused
 * it.
 */
import type { BrokerState, PartitionState } from '@jackdaw/http';
import type { ClusterChange } from '../host.ts';

/** Partition counts, keyed by the id of the responsible broker. */
type Counts = ReadonlyMap<number, number>;

export interface PartitionUpdate {
  /** The leader changes, grouped by previous leader and responsible broker. */
  readonly moved: readonly { readonly from: number; readonly cause: number; readonly count: number }[];
  readonly shrunk: Counts;
  readonly offline: Counts;
  /** The brokers whose offline partitions all have a leader again. */
  readonly online: ReadonlySet<number>;
  /** The live brokers whose last out-of-sync replica has just rejoined the ISR. */
  readonly restored: ReadonlySet<number>;
  /** The numbers of reassignments that have reached their targets, and that have ended without doing so. */
  readonly completedMoves: number;
  readonly cancelledMoves: number;
}

interface Change {
  readonly before: PartitionState;
  readonly after: PartitionState;
}

/** The cause recorded for a partition that had no leader when it was first seen. */
const unknownCause = -1;

export class PartitionHealthTracker {
  /** The number of out-of-sync replicas on each broker. */
  readonly #missing = new Map<number, number>();
  /** Maps each offline partition to its last leader. */
  readonly #leaderless = new Map<string, number>();
  readonly #leaderlessBy = new Map<number, number>();
  #moving = 0;

  /** The number of partitions being reassigned. */
  get moving(): number {
    return this.#moving;
  }

  get hasMissing(): boolean {
    return this.#missing.size > 0;
  }

  get hasLeaderless(): boolean {
    return this.#leaderless.size > 0;
  }

  isMissingSome(brokerId: number): boolean {
    return this.#missing.has(brokerId) || this.#leaderlessBy.has(brokerId);
  }

  onChange(change: ClusterChange, brokers: ReadonlyMap<number, BrokerState>): PartitionUpdate {
    const missingBefore = new Set(this.#missing.keys());
    const leaderlessBefore = new Set(this.#leaderlessBy.keys());
    let deletedMoves = 0;
    for (const [topicId, { partitions }] of change.deletedTopics) {
      for (const [id, state] of partitions) {
        this.#follow(`${topicId}/${id}`, state, null);
        if (isMoving(state)) deletedMoves++;
      }
    }
    const changes: Change[] = [];
    for (const [topicId, partitions] of change.changedPartitions) {
      for (const [id, { before, after }] of partitions) {
        this.#follow(`${topicId}/${id}`, before, after);
        if (before !== null) changes.push({ before, after });
      }
    }
    const back = changes.flatMap(({ before, after }) => after.isr.filter((id) => !before.isr.includes(id)));
    const isRestored = (id: number): boolean => missingBefore.has(id) && !this.#missing.has(id) && !isGone(brokers, id);
    const ended = changes.filter(({ before, after }) => isMoving(before) && !isMoving(after));
    const completedMoves = ended.filter(hasReachedTarget).length;
    return {
      completedMoves,
      cancelledMoves: ended.length - completedMoves + deletedMoves,
      ...lossesOf(changes, brokers),
      online: new Set([...leaderlessBefore].filter((id) => !this.#leaderlessBy.has(id))),
      restored: new Set(back.filter(isRestored)),
    };
  }

  #follow(key: string, before: PartitionState | null, after: PartitionState | null): void {
    if (before !== null) this.#count(before, -1);
    if (after !== null) this.#count(after, 1);
    const cause = this.#leaderless.get(key);
    if (after !== null && after.leader < 0) {
      if (cause !== undefined) return;
      const leader = before?.leader ?? unknownCause;
      this.#leaderless.set(key, leader);
      add(this.#leaderlessBy, leader, 1);
    } else if (cause !== undefined) {
      this.#leaderless.delete(key);
      add(this.#leaderlessBy, cause, -1);
    }
  }

  #count(partition: PartitionState, sign: 1 | -1): void {
    const { isr, replicas, addingReplicas } = partition;
    if (isMoving(partition)) this.#moving += sign;
    if (isr.length >= replicas.length) return;
    for (const id of replicas) if (!isr.includes(id) && !addingReplicas.includes(id)) add(this.#missing, id, sign);
  }
}

function lossesOf(
  changes: readonly Change[],
  brokers: ReadonlyMap<number, BrokerState>,
): Pick<PartitionUpdate, 'moved' | 'shrunk' | 'offline'> {
  const moved = new Map<string, { from: number; cause: number; count: number }>();
  const shrunk = new Map<number, number>();
  const offline = new Map<number, number>();
  for (const { before, after } of changes) {
    const [from, to] = [before.leader, after.leader];
    if (from >= 0 && to < 0) add(offline, from, 1);
    if (from >= 0 && to >= 0 && from !== to) {
      // If the old leader is still in sync, it did not fail. Attribute the change to the new leader, which may have just
      // returned.
      const cause = isGone(brokers, from) || brokers.get(from)?.sideline || !after.isr.includes(from) ? from : to;
      const known = moved.get(`${from}/${cause}`) ?? { from, cause, count: 0 };
      known.count++;
      moved.set(`${from}/${cause}`, known);
    }
    if (isMoving(before)) continue;
    for (const id of before.isr) if (!after.isr.includes(id)) add(shrunk, id, 1);
  }
  return { moved: [...moved.values()], shrunk, offline };
}

function isGone(brokers: ReadonlyMap<number, BrokerState>, id: number): boolean {
  const broker = brokers.get(id);
  return broker === undefined || broker.fenced || broker.inControlledShutdown;
}

function isMoving({ addingReplicas, removingReplicas }: PartitionState): boolean {
  return addingReplicas.length > 0 || removingReplicas.length > 0;
}

function hasReachedTarget({ before: { addingReplicas, removingReplicas }, after: { replicas } }: Change): boolean {
  return addingReplicas.every((id) => replicas.includes(id)) && !removingReplicas.some((id) => replicas.includes(id));
}

/** Adjusts a count, and removes the entry if it reaches 0. */
function add(counts: Map<number, number>, id: number, change: number): void {
  const count = (counts.get(id) ?? 0) + change;
  if (count === 0) counts.delete(id);
  else counts.set(id, count);
}
