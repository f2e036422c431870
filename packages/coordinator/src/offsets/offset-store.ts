/**
 * Stores a shard's committed offsets, along with the in-flight writes for each.
 *
 * OffsetFetch sees only `committed`. Deletion, expiry and snapshots use `latest`, the value after all pending writes complete.
 * Writes complete in submission order (see AppendQueue). A transactional offset takes effect on commit unless the log has a
 * newer one, so each write carries its position in log order.
 *
 * The offsets of an idle group are packed into one string. Reading leaves them packed, and a write unpacks them.
 */
import { expectDefined, sometimes, type Limits } from '@jackdaw/base';
import { plainGroupIdLength } from '../limits.ts';
import { charBytes, mapEntryBytes, Packer, stringBytes, Unpacker } from '../packing.ts';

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
  /** The topic's partition count at the group's first commit for it, or 0 if unknown. See added-partitions.ts. */
  readonly initialPartitionCount: number;
  readonly fence?: ResetFence;
  /** Set if a transaction committed this offset for a group with members, without naming one of them. */
  readonly namesNoMember?: true;
  /** Set if the group has skipped all records below this offset that the partition still has. See offset-jumps.ts. */
  readonly skippedBelow?: number;
}

/** Protects the offset of a live reset from stale commits. See reset-fence.ts. */
export interface ResetFence {
  /** The wall-clock time at which the fence expires. An unconfirmed `resumeOffset` applies beyond that time. */
  readonly untilMs: number;
  /** Whether a member has fetched the offset that the reset has set. */
  readonly isRead: boolean;
  /**
   * The half-open range of offsets that the reset has skipped. It is empty after a rewind, and once the owner has made progress.
   * In a fence that was stored below `jackdaw.version` 7 it starts at 0, and 0.7.0 stored a range after a rewind too.
   */
  readonly skippedFrom: number;
  readonly skippedTo: number;
  /** After a rewind, the newest offset that is known to come from the replay. Members resume there. Otherwise −1. */
  readonly resumeOffset: number;
  /**
   * The offset before a rewind, until the replay is confirmed. Commits from there on may come from records that the application
   * had buffered. Otherwise 0, as in every fence that was stored below `jackdaw.version` 7.
   */
  readonly rewoundFrom: number;
  /** The member that committed last. It is not persisted, so after a failover, one more commit is needed to confirm progress. */
  readonly committer?: string;
  /**
   * A client that connected after this wall-clock time counts as not evicted. It is not persisted, because all clients reconnect
   * after a failover. It is then `Infinity`.
   */
  readonly resetAtMs: number;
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
  /**
   * `committedOrder` and `latestOrder` are the positions in log order of the writes of `committed` and `latest`. They are 0
   * before the first write.
   */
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
  pendingWrites: number;
  /** The memory of the metadata strings of the group's committed offsets. */
  metadataBytes: number;
}

/** The estimated memory of one offset, excluding its metadata. */
export const offsetBytes = 250;
const topicBytes = 300;
/**
 * The size limit for packing a group's offsets, which is about 2,000 offsets. Larger groups stay unpacked, because every read of
 * a packed group unpacks all its offsets.
 */
const maxPackableBytes = 512 * 1024;

/** Returns how many offsets each of the group's offsets counts as, in the limits on their number, memory and batches. */
export function offsetWeight(groupId: string): number {
  return Math.max(1, Math.ceil(groupId.length / plainGroupIdLength));
}

/**
 * The position in log order that offsets get when they are unpacked. It is the lowest, because they are older than any write that
 * is in flight or in an open transaction.
 */
const packedOrder = 1;

export class OffsetStore {
  readonly #groups = new Map<string, GroupOffsets | string>();
  readonly #onChanged: (groupId: string) => void;
  /** The last packed group that was read, because a request reads its group many times. */
  #lastRead: { readonly packed: string; readonly offsets: GroupOffsets } | null = null;
  #committed = 0;
  #order = packedOrder;

  constructor(onChanged: (groupId: string) => void) {
    this.#onChanged = onChanged;
  }

  /** The number of committed offsets. */
  get committedCount(): number {
    return this.#committed;
  }

  /** Yields the committed offsets of all groups. */
  *committedOffsets(): Generator<OffsetKey & { readonly offset: number }> {
    for (const groupId of this.#groups.keys()) {
      for (const [topic, partitions] of this.topicsOf(groupId) ?? []) {
        for (const [partition, { committed }] of partitions) {
          if (committed !== null) yield { groupId, topic, partition, offset: committed.offset };
        }
      }
    }
  }

  groupIds(): Iterable<string> {
    return this.#groups.keys();
  }

  /** Returns the number of the group's committed and pending offsets. */
  entryCount(groupId: string): number {
    return this.#read(groupId)?.entries ?? 0;
  }

  has(groupId: string): boolean {
    return this.#groups.has(groupId);
  }

  /** Estimated bytes of the group's offsets. */
  sizeOf(groupId: string): number {
    const group = this.#groups.get(groupId);
    if (typeof group !== 'string') return this.unpackedSizeOf(groupId);
    // Multiply by the offset weight even for packed offsets, because a snapshot repeats a long group id in every offset's record.
    return mapEntryBytes + 2 * stringBytes + charBytes(groupId) + charBytes(group) * offsetWeight(groupId);
  }

  /** Estimates the memory of the group's offsets in unpacked form, which they take again at the next write. */
  unpackedSizeOf(groupId: string): number {
    const group = this.#read(groupId);
    if (group === undefined) return 0;
    return topicBytes * (1 + group.topics.size) + offsetBytes * offsetWeight(groupId) * group.entries + group.metadataBytes;
  }

  /** Packs the group's offsets unless a write is in flight. Returns how many it has packed. */
  pack(groupId: string): number {
    const group = this.#groups.get(groupId);
    if (typeof group !== 'object' || group.pendingWrites > 0 || this.unpackedSizeOf(groupId) > maxPackableBytes) return 0;
    this.#groups.set(groupId, packOffsets(group));
    return group.entries;
  }

  /** Returns the number of additional partitions for which the group may commit offsets. */
  roomOf(groupId: string, limits: Limits): number {
    const [count, weight] = [this.entryCount(groupId), offsetWeight(groupId)];
    // This call only reports the count to the `groupOffsets` limit, for its metric and warning. The result is ignored.
    limits.admits('groupOffsets', count * weight);
    return Math.floor(limits.valueOf('groupOffsets') / weight) - count;
  }

  topicsOf(groupId: string): ReadonlyMap<string, PartitionOffsets> | null {
    return this.#read(groupId)?.topics ?? null;
  }

  entry({ groupId, topic, partition }: OffsetKey): OffsetEntry | null {
    return this.#read(groupId)?.topics.get(topic)?.get(partition) ?? null;
  }

  /** Allocates the next position in log order. */
  nextOrder(): number {
    return ++this.#order;
  }

  /** Registers a submitted write. A null value is a deletion. */
  beginWrite(key: OffsetKey, value: CommittedOffset | null, order: number = this.nextOrder()): OffsetWrite {
    const entry = this.#entryFor(key);
    entry.pendingWrites++;
    this.#unpacked(key.groupId).pendingWrites++;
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
    this.#unpacked(key.groupId).pendingWrites--;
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
    this.#unpacked(key.groupId).metadataBytes += charBytes(value?.metadata ?? '') - charBytes(entry.committed?.metadata ?? '');
    this.#committed += (value === null ? 0 : 1) - (entry.committed === null ? 0 : 1);
    entry.committed = value;
    entry.committedOrder = order;
  }

  #read(groupId: string): GroupOffsets | undefined {
    const stored = this.#groups.get(groupId);
    if (typeof stored !== 'string') return stored;
    if (this.#lastRead?.packed !== stored) this.#lastRead = { packed: stored, offsets: unpackOffsets(stored) };
    return this.#lastRead.offsets;
  }

  /** Returns the group's offsets for writing. */
  #unpacked(groupId: string): GroupOffsets {
    const stored = this.#groups.get(groupId);
    if (typeof stored === 'object') return stored;
    const group = unpackOffsets(stored ?? '');
    this.#groups.set(groupId, group);
    return group;
  }

  #entryFor({ groupId, topic, partition }: OffsetKey): OffsetEntry {
    this.#onChanged(groupId);
    const group = this.#unpacked(groupId);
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
    const group = this.#unpacked(groupId);
    const partitions = group.topics.get(topic);
    if (partitions === undefined) return;
    partitions.delete(partition);
    group.entries--;
    if (partitions.size === 0) group.topics.delete(topic);
    if (group.topics.size === 0) this.#groups.delete(groupId);
  }
}

const packedFlags = { commitTime: 1, fence: 2, namesNoMember: 4, skippedBelow: 8 } as const;

/**
 * Packs a group's offsets into one string. An offset's commit time and topic id are stored only if they differ from the previous
 * offset's.
 */
function packOffsets({ topics }: GroupOffsets): string {
  const packer = new Packer();
  let previous: CommittedOffset | null = null;
  for (const [topic, partitions] of topics) {
    packer.text(topic).number(partitions.size);
    for (const [partition, { committed }] of partitions) {
      const value = expectDefined(committed, 'an offset without a pending write is committed');
      packer.number(partition).number(value.offset).number(value.leaderEpoch).text(value.metadata);
      const hasOwnTime = value.commitTimestampMs !== previous?.commitTimestampMs;
      const { fence, namesNoMember, skippedBelow } = value;
      packer.number(
        (hasOwnTime ? packedFlags.commitTime : 0) |
          (fence === undefined ? 0 : packedFlags.fence) |
          (namesNoMember === true ? packedFlags.namesNoMember : 0) |
          (skippedBelow === undefined ? 0 : packedFlags.skippedBelow),
      );
      if (hasOwnTime) packer.number(value.commitTimestampMs);
      if (fence !== undefined) packFence(packer, fence);
      if (skippedBelow !== undefined) packer.number(skippedBelow);
      packer.number(value.expireTimestampMs).text(value.topicId === previous?.topicId ? '' : value.topicId);
      packer.number(value.initialPartitionCount);
      previous = value;
    }
  }
  return packer.finish();
}

function packFence(packer: Packer, fence: ResetFence): void {
  const { untilMs, isRead, skippedFrom, skippedTo, resumeOffset, rewoundFrom, resetAtMs } = fence;
  packer.number(untilMs).number(Number(isRead)).number(skippedFrom).number(skippedTo).number(resumeOffset);
  packer.number(rewoundFrom).number(resetAtMs === Infinity ? 0 : resetAtMs);
}

function unpackFence(from: Unpacker): ResetFence {
  return {
    untilMs: from.number(),
    isRead: from.number() === 1,
    skippedFrom: from.number(),
    skippedTo: from.number(),
    resumeOffset: from.number(),
    rewoundFrom: from.number(),
    resetAtMs: from.number() || Infinity,
  };
}

function unpackOffsets(packed: string): GroupOffsets {
  const group: GroupOffsets = { topics: new Map(), entries: 0, pendingWrites: 0, metadataBytes: 0 };
  const from = new Unpacker(packed);
  let commitTimestampMs = 0;
  let topicId = '';
  while (from.hasMore) {
    const partitions = new Map<number, OffsetEntry>();
    group.topics.set(from.text(), partitions);
    for (let count = from.number(); count > 0; count--) {
      const partition = from.number();
      const offset = from.number();
      const leaderEpoch = from.number();
      const metadata = from.text();
      const flags = from.number();
      if ((flags & packedFlags.commitTime) !== 0) commitTimestampMs = from.number();
      const marks = {
        ...((flags & packedFlags.fence) !== 0 && { fence: unpackFence(from) }),
        ...((flags & packedFlags.namesNoMember) !== 0 && { namesNoMember: true as const }),
        ...((flags & packedFlags.skippedBelow) !== 0 && { skippedBelow: from.number() }),
      };
      const expireTimestampMs = from.number();
      topicId = from.text() || topicId;
      const initialPartitionCount = from.number();
      const value = {
        offset,
        leaderEpoch,
        metadata,
        commitTimestampMs,
        expireTimestampMs,
        topicId,
        initialPartitionCount,
        ...marks,
      };
      partitions.set(partition, {
        committed: value,
        latest: value,
        pendingWrites: 0,
        committedOrder: packedOrder,
        latestOrder: packedOrder,
      });
      group.entries++;
      group.metadataBytes += charBytes(metadata);
    }
  }
  return group;
}
