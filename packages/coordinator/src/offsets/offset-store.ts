/**
 * Stores a shard's committed offsets, along with the in-flight writes for each.
 *
 * OffsetFetch sees only `committed`. Deletion, expiry and snapshots use `latest`, the value after all pending writes complete.
 * Writes complete in submission order (see AppendQueue). A transactional offset takes effect on commit unless the log has a
 * newer one, so each write carries its position in log order.
 */
import { sometimes } from '@jackdaw/base';
import { maxOffsetsPerGroup, plainGroupIdLength } from '../limits.ts';

export interface CommittedOffset {
  readonly offset: number;
  /** The leader epoch, or −1 if the client did not send one. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** The wall-clock time of the commit. */
  readonly commitTimestampMs: number;
  /** An explicit expiry time, or −1 to use the group's retention (KIP-211). */
  readonly expireTimestampMs: number;
  /** The zero UUID if the offset was written without a topic id. */
  readonly topicId: string;
}

export interface OffsetKey {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
}

export interface OffsetEntry {
  committed: CommittedOffset | null;
  latest: CommittedOffset | null;
  pendingWrites: number;
  /** The log order of `committed` and, below, of `latest`. 0 before the first write. */
  committedOrder: number;
  latestOrder: number;
}

/** An in-flight write of one offset. A null value is a deletion. */
export interface OffsetWrite {
  readonly key: OffsetKey;
  readonly value: CommittedOffset | null;
  readonly order: number;
}

export type PartitionOffsets = ReadonlyMap<number, OffsetEntry>;

interface GroupOffsets {
  readonly topics: Map<string, Map<number, OffsetEntry>>;
  entries: number;
  /** The total length of the metadata strings of the group's committed offsets. */
  metadataLength: number;
}

/** The estimated memory of one offset, excluding its metadata. */
export const offsetBytes = 250;
const topicBytes = 300;

/** Returns how many offsets each of the group's offsets counts as, in the limits on their number, memory and batches. */
export function offsetWeight(groupId: string): number {
  return Math.max(1, Math.ceil(groupId.length / plainGroupIdLength));
}

export class OffsetStore {
  readonly #groups = new Map<string, GroupOffsets>();
  #committed = 0;
  #order = 0;

  /** The number of committed offsets. */
  get committedCount(): number {
    return this.#committed;
  }

  /** Yields the committed offsets of all groups. */
  *committedOffsets(): Generator<OffsetKey & { readonly offset: number }> {
    for (const [groupId, { topics }] of this.#groups) {
      for (const [topic, partitions] of topics) {
        for (const [partition, { committed }] of partitions) {
          if (committed !== null) yield { groupId, topic, partition, offset: committed.offset };
        }
      }
    }
  }

  /** Returns the group's committed and pending offsets, without copying them. */
  byTopic(groupId: string): ReadonlyMap<string, PartitionOffsets> | undefined {
    return this.#groups.get(groupId)?.topics;
  }

  groupIds(): Iterable<string> {
    return this.#groups.keys();
  }

  /** Returns the number of the group's committed and pending offsets. */
  entryCount(groupId: string): number {
    return this.#groups.get(groupId)?.entries ?? 0;
  }

  /** Estimated bytes of the group's offsets. */
  sizeOf(groupId: string): number {
    const group = this.#groups.get(groupId);
    if (group === undefined) return 0;
    return topicBytes * group.topics.size + offsetBytes * offsetWeight(groupId) * group.entries + group.metadataLength;
  }

  /** Returns for how many more partitions the group may commit offsets. */
  roomOf(groupId: string): number {
    return Math.floor(maxOffsetsPerGroup / offsetWeight(groupId)) - this.entryCount(groupId);
  }

  topicsOf(groupId: string): ReadonlyMap<string, PartitionOffsets> | null {
    return this.#groups.get(groupId)?.topics ?? null;
  }

  entry({ groupId, topic, partition }: OffsetKey): OffsetEntry | null {
    return this.#groups.get(groupId)?.topics.get(topic)?.get(partition) ?? null;
  }

  /** Allocates the next position in log order. */
  nextOrder(): number {
    return ++this.#order;
  }

  /** Registers a submitted write. A null value is a deletion. */
  beginWrite(key: OffsetKey, value: CommittedOffset | null, order: number = this.nextOrder()): OffsetWrite {
    const entry = this.#entryFor(key);
    entry.pendingWrites++;
    if (order > entry.latestOrder) {
      entry.latest = value;
      entry.latestOrder = order;
    }
    return { key, value, order };
  }

  /** Completes the key's oldest pending write, applying it only if it was committed. */
  endWrite({ key, value, order }: OffsetWrite, { isCommitted }: { readonly isCommitted: boolean }): void {
    const entry = this.#entryFor(key);
    entry.pendingWrites--;
    if (isCommitted && order > entry.committedOrder) this.#setCommitted(entry, { key, value, order });
    if (entry.pendingWrites > 0) sometimes('groups: several commits of one offset are open');
    if (entry.pendingWrites === 0) {
      entry.latest = entry.committed;
      entry.latestOrder = entry.committedOrder;
    }
    this.#removeIfBlank(key, entry);
  }

  /** Applies an offset during loading. A transactional offset passes the order in which it was written, not committed. */
  load(key: OffsetKey, value: CommittedOffset | null, order: number = this.nextOrder()): void {
    const entry = this.#entryFor(key);
    if (order > entry.committedOrder) this.#setCommitted(entry, { key, value, order });
    entry.latest = entry.committed;
    entry.latestOrder = entry.committedOrder;
    this.#removeIfBlank(key, entry);
  }

  #setCommitted(entry: OffsetEntry, { key, value, order }: OffsetWrite): void {
    const group = this.#groups.get(key.groupId) as GroupOffsets;
    group.metadataLength += (value?.metadata.length ?? 0) - (entry.committed?.metadata.length ?? 0);
    this.#committed += (value === null ? 0 : 1) - (entry.committed === null ? 0 : 1);
    entry.committed = value;
    entry.committedOrder = order;
  }

  #entryFor({ groupId, topic, partition }: OffsetKey): OffsetEntry {
    let group = this.#groups.get(groupId);
    if (group === undefined) {
      group = { topics: new Map(), entries: 0, metadataLength: 0 };
      this.#groups.set(groupId, group);
    }
    let partitions = group.topics.get(topic);
    if (partitions === undefined) {
      partitions = new Map();
      group.topics.set(topic, partitions);
    }
    let entry = partitions.get(partition);
    if (entry === undefined) {
      entry = { committed: null, latest: null, pendingWrites: 0, committedOrder: 0, latestOrder: 0 };
      partitions.set(partition, entry);
      group.entries++;
    }
    return entry;
  }

  #removeIfBlank({ groupId, topic, partition }: OffsetKey, entry: OffsetEntry): void {
    if (entry.committed !== null || entry.pendingWrites > 0) return;
    const group = this.#groups.get(groupId);
    const partitions = group?.topics.get(topic);
    if (group === undefined || partitions === undefined) return;
    partitions.delete(partition);
    group.entries--;
    if (partitions.size === 0) group.topics.delete(topic);
    if (group.topics.size === 0) this.#groups.delete(groupId);
  }
}
