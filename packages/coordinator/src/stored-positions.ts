/** Reads groups' positions from the records of the coordinators' topics without running a coordinator, as a restore must. */
import { zeroUuid } from '@jackdaw/protocol';
import type { CommittedOffset, OffsetKey } from './offsets/offset-store.ts';
import { resumeOffsetOf } from './offsets/reset-fence.ts';
import { decodeRecord } from './records.ts';
import { decodeShareState } from './share-state/share-state-records.ts';
import { shareStateKeyText } from './share-state/share-state-shard.ts';
import { isFinished } from './share-state/state-batches.ts';
import { currentValue, withSnapshot, withUpdate, type StateEntry } from './share-state/state-entry.ts';

export interface StoredTopic {
  readonly id: string;
  readonly name: string;
  readonly partitionCount: number;
}

export interface StoredOffset extends OffsetKey {
  readonly offset: number;
  readonly metadata: string;
}

export interface StoredShareState {
  readonly groupId: string;
  readonly topic: string;
  readonly partition: number;
  readonly startOffset: number;
  /** The half-open ranges of records at or after the start offset whose delivery is complete. */
  readonly finished: readonly { readonly from: number; readonly to: number }[];
}

/** Collects the positions in some topics. Each replay method takes a partition's committed records, in log order. */
export class StoredPositions {
  readonly #topicsByName: ReadonlyMap<string, StoredTopic>;
  readonly #topicsById: ReadonlyMap<string, StoredTopic>;
  readonly #offsets = new Map<string, { readonly key: OffsetKey; readonly value: CommittedOffset }>();
  readonly #shareStates = new Map<string, StateEntry>();

  constructor(topics: readonly StoredTopic[]) {
    this.#topicsByName = new Map(topics.map((topic) => [topic.name, topic]));
    this.#topicsById = new Map(topics.map((topic) => [topic.id, topic]));
  }

  /** Takes a record of `__consumer_offsets`. */
  replayOffset(key: Uint8Array, value: Uint8Array | null): void {
    const record = decodeRecord(key, value);
    if (record.kind !== 'offset') return;
    const topic = this.#topicsByName.get(record.key.topic);
    if (topic === undefined) return;
    // An offset with another topic id belongs to a deleted topic of the same name.
    if (record.value === null || ![topic.id, zeroUuid].includes(record.value.topicId)) this.#offsets.delete(textOf(record.key));
    else this.#offsets.set(textOf(record.key), { key: record.key, value: record.value });
  }

  /** Takes a record of `__share_group_state`. */
  replayShareState(key: Uint8Array, value: Uint8Array | null): void {
    const record = decodeShareState(key, value);
    if (record.kind === 'unknown' || !this.#topicsById.has(record.key.topicId)) return;
    const text = shareStateKeyText(record.key);
    const entry = this.#shareStates.get(text);
    if (record.kind === 'update') {
      if (entry !== undefined) this.#shareStates.set(text, withUpdate(entry, record.value));
    } else if (record.value === null) this.#shareStates.delete(text);
    else this.#shareStates.set(text, withSnapshot(record.key, record.value, entry));
  }

  /** With `includesImplied`, a partition that was added after a group's first commit has the offset 0 (D20). */
  offsets({ includesImplied }: { readonly includesImplied: boolean }): StoredOffset[] {
    const offsets = new Map<string, StoredOffset>();
    for (const [text, { key, value }] of this.#offsets) {
      if (value.offset >= 0) offsets.set(text, { ...key, offset: resumeOffsetOf(value), metadata: value.metadata });
      if (!includesImplied || value.initialPartitionCount === 0) continue;
      const partitionCount = this.#topicsByName.get(key.topic)?.partitionCount ?? 0;
      for (let partition = value.initialPartitionCount; partition < partitionCount; partition++) {
        const added = { ...key, partition };
        if (!this.#offsets.has(textOf(added))) offsets.set(textOf(added), { ...added, offset: 0, metadata: '' });
      }
    }
    return [...offsets.values()];
  }

  /** Leaves out the share partitions that have no start offset yet. */
  shareStates(): StoredShareState[] {
    return [...this.#shareStates.values()].flatMap((entry) => {
      const { groupId, topicId, partition } = entry.key;
      const { startOffset, stateBatches } = currentValue(entry);
      const topic = this.#topicsById.get(topicId)?.name;
      if (topic === undefined || startOffset < 0) return [];
      const finished = stateBatches.filter(isFinished).map((batch) => ({ from: batch.firstOffset, to: batch.lastOffset + 1 }));
      return { groupId, topic, partition, startOffset, finished };
    });
  }
}

function textOf({ groupId, topic, partition }: OffsetKey): string {
  return `${topic}/${partition}/${groupId}`;
}
