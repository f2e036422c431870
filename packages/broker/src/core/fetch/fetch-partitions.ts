/**
 * The partitions of a fetch or a fetch session, and which of them the next read must visit.
 *
 * A fetch may have thousands of partitions, of which only a few receive records. A partition becomes idle when its consumer has
 * read everything, and either knows its offsets or will get them in a full response. Reads then skip it until its replica reports
 * a change or the consumer updates it. Some changes have no event, such as a failed disk or a follower catching up, so all
 * partitions are also read once a second.
 */
import { YoungSet } from '@jackdaw/base';
import type { FetchResponseDraft } from '@jackdaw/protocol';
import type { IdleReader } from '../replica/idle-readers.ts';
import type { Partition } from '../replica/partition.ts';

export type PartitionResponse = FetchResponseDraft['responses'][number]['partitions'][number];
export type PartitionKey = string | number;

/** One partition of a fetch, including the offsets that were last sent to the consumer. */
export interface FetchPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  currentLeaderEpoch: number;
  fetchOffset: number;
  lastFetchedEpoch: number;
  maxBytes: number;
  /** −1 until the first response is sent. */
  sentHighWatermark: number;
  sentLogStartOffset: number;
}

export interface TrackedPartition extends FetchPartition, IdleReader {
  /** Partitions are read in ascending order of this number. */
  order: number;
  /** The replica whose events end the idle state or a watch. Null if the partition is active and not watched. */
  idleReplica: Partition | null;
  /** In a full fetch, the result of the read that made the partition idle. The response has it unless there is a later read. */
  idleResponse: PartitionResponse | null;
  /** The number of the last fetch that the metrics include for this partition. */
  countedFetch: number;
}

export const fullReadIntervalMs = 1_000;
/** A consumer of this many partitions may keep the event loop busy with nothing but empty reads. */
export const widePartitions = 1_000;

export class FetchPartitions {
  /** Called when an idle partition becomes active. A waiting fetch sets it. */
  onActivated: (() => void) | null = null;
  readonly #all = new Map<PartitionKey, TrackedPartition>();
  readonly #active = new YoungSet<TrackedPartition>();
  /** All partitions in the order of the latest request, once a fetch without a session has been repeated. */
  #repeated: readonly TrackedPartition[] | null = null;
  #lastOrder = 0;
  #fetchCount = 0;
  #lastFullRead = { atMs: -Infinity, conditions: '' };
  #hasActivated = false;
  #isClosed = false;

  get size(): number {
    return this.#all.size;
  }

  /** Whether an idle partition has become active since the last call of `toRead`. */
  get hasActivated(): boolean {
    return this.#hasActivated;
  }

  get(key: PartitionKey): TrackedPartition | undefined {
    return this.#all.get(key);
  }

  /** Includes the idle partitions. The order is that in which they were added, or that of the last `tryRepeat`. */
  values(): Iterable<TrackedPartition> {
    return this.#repeated ?? this.#all.values();
  }

  /** Orders the partitions like a repeated request. Returns false unless it names each of them exactly once. */
  tryRepeat(requested: readonly TrackedPartition[]): boolean {
    const formerOrder = this.#lastOrder;
    for (const partition of requested) {
      if (partition.order > formerOrder) return false;
      this.moveToEnd(partition);
    }
    this.#repeated = requested;
    return requested.length === this.#all.size;
  }

  /** Adds a partition at the end of the order. The caller sets its fetch position. */
  add(key: PartitionKey, { topic, topicId }: Pick<FetchPartition, 'topic' | 'topicId'>, index: number): TrackedPartition {
    const partition: TrackedPartition = {
      topic,
      topicId,
      partition: index,
      currentLeaderEpoch: -1,
      fetchOffset: -1,
      lastFetchedEpoch: -1,
      maxBytes: 0,
      sentHighWatermark: -1,
      sentLogStartOffset: -1,
      order: ++this.#lastOrder,
      idleReplica: null,
      idleResponse: null,
      owner: this,
      previousReader: null,
      nextReader: null,
      countedFetch: this.#fetchCount,
    };
    this.#all.set(key, partition);
    this.#active.add(partition);
    return partition;
  }

  delete(key: PartitionKey): boolean {
    const partition = this.#all.get(key);
    if (partition === undefined) return false;
    this.activate(partition);
    this.#active.delete(partition);
    return this.#all.delete(key);
  }

  /** Starts the next fetch, after its request has been applied. */
  beginFetch(): void {
    this.#fetchCount++;
  }

  /**
   * Returns the partitions to read, in order. `conditions` stands for whatever else the result of a read depends on, such as the
   * metadata. All partitions are read when it changes.
   */
  toRead(nowMs: number, conditions: string): TrackedPartition[] {
    const last = this.#lastFullRead;
    const isFull = this.#isClosed || conditions !== last.conditions || nowMs - last.atMs >= fullReadIntervalMs;
    if (isFull) this.#lastFullRead = { atMs: nowMs, conditions };
    this.#hasActivated = false;
    return Array.from(isFull ? this.#all.values() : this.#active).toSorted((a, b) => a.order - b.order);
  }

  /** Skips the partition until the replica changes. Call it in the same event-loop turn as the read that found nothing new. */
  trySetIdle(partition: TrackedPartition, replica: Partition): boolean {
    if (partition.idleReplica !== null) return partition.idleReplica === replica;
    if (this.#isClosed || !this.#active.delete(partition)) return false;
    partition.idleReplica = replica;
    replica.idleReaders.add(partition);
    return true;
  }

  /** Reports the next change of an active partition's replica to `onActivated`. `activate` cancels that. */
  watch(partition: TrackedPartition, replica: Partition): void {
    // A later request in the session may have removed the partition.
    if (partition.idleReplica !== null || !(this.#isClosed || this.#active.has(partition))) return;
    partition.idleReplica = replica;
    replica.idleReaders.add(partition);
  }

  activate(partition: TrackedPartition): void {
    if (!leaveReplica(partition)) return;
    this.#active.add(partition);
    this.#onActivation();
  }

  #onActivation(): void {
    this.#hasActivated = true;
    this.onActivated?.();
  }

  /** Moves a partition that returned records to the end of the order, so that it does not starve the others. */
  moveToEnd(partition: TrackedPartition): void {
    partition.order = ++this.#lastOrder;
  }

  /** Returns how many fetches have included the partition since the last call, also while it was idle. */
  takeFetchCount(partition: TrackedPartition): number {
    const count = this.#fetchCount - partition.countedFetch;
    partition.countedFetch = this.#fetchCount;
    return count;
  }

  /** Stops listening to the replicas. A fetch that is still waiting reads all partitions from now on. */
  close(): void {
    this.#isClosed = true;
    let hadIdle = false;
    for (const partition of this.#all.values()) if (leaveReplica(partition)) hadIdle = true;
    if (hadIdle) this.#onActivation();
  }
}

/** Returns false if the partition was not idle. */
function leaveReplica(partition: TrackedPartition): boolean {
  if (partition.idleReplica === null) return false;
  partition.idleReplica.idleReaders.delete(partition);
  partition.idleReplica = null;
  return true;
}
