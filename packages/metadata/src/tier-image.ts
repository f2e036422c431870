/**
 * The part of the metadata image that describes tiered storage: which topics have objects, and in which store.
 *
 * A topic gets a new generation each time its tier is enabled. After the tier is disabled or the topic is deleted, the generation
 * stays here until a broker has deleted its objects (H6).
 */
import type { LeaderEpoch, Offset } from '@jackdaw/base';
import type { RecordOf } from './records.ts';

export const tierStates = { active: 0, deleting: 1, purged: 2 } as const;

export interface TierGeneration {
  readonly topicId: string;
  /** The index of the metadata entry that enabled the tier, or a random number if the topic was restored with its tier. */
  readonly generation: number;
}

/** What the metadata knows about a partition's manifest, so that a leader notices a store that is ahead or behind (H12). */
export interface ManifestMark {
  /** The epoch of the leader that recorded this. */
  readonly leaderEpoch: LeaderEpoch;
  /** The latest revision that this cluster has begun to write, or {@link anyRevision}. */
  readonly revision: number;
  /** The log start offset and the end of the tiered records. The manifest is known to have reached both. */
  readonly startOffset: Offset;
  readonly endOffset: Offset;
}

/** An operator has claimed the store, so the partition's leader takes over whichever manifest it finds. */
export const anyRevision = -1;

type TierRecord = RecordOf<'tier' | 'tierStore' | 'tierManifest'>;

export class TierImage {
  #storeId: string | null = null;
  #active = new Map<string, number>();
  #deleting = new Map<string, TierGeneration>();
  /** By the id of an active topic, and then by partition. */
  #manifests = new Map<string, Map<number, ManifestMark>>();

  /** Null until a broker has used the store, and again once the cluster has no objects left in it. */
  get storeId(): string | null {
    return this.#storeId;
  }

  /** The generation of each tiered topic, by topic id. */
  get active(): ReadonlyMap<string, number> {
    return this.#active;
  }

  /** The generations whose objects are to be deleted. The keys are opaque. */
  get deleting(): ReadonlyMap<string, TierGeneration> {
    return this.#deleting;
  }

  get isEmpty(): boolean {
    return this.#active.size === 0 && this.#deleting.size === 0;
  }

  isDeleting(tier: TierGeneration): boolean {
    return this.#deleting.has(keyOf(tier));
  }

  /** Returns null if no leader has begun to write the partition's manifest since the cluster reached `jackdaw.version` 8. */
  manifestOf(topicId: string, partition: number): ManifestMark | null {
    return this.#manifests.get(topicId)?.get(partition) ?? null;
  }

  replay(record: TierRecord): void {
    if (record.type === 'tierManifest') {
      const { topicId, partition, leaderEpoch, revision, startOffset, endOffset } = record;
      const marks = this.#manifests.get(topicId) ?? new Map<number, ManifestMark>();
      this.#manifests.set(topicId, marks.set(partition, { leaderEpoch, revision, startOffset, endOffset }));
      return;
    }
    if (record.type === 'tierStore') {
      this.#storeId = record.storeId;
      return;
    }
    const { topicId, generation, state } = record;
    if (state === tierStates.active) this.#active.set(topicId, generation);
    else if (this.#active.get(topicId) === generation) this.#active.delete(topicId);
    if (!this.#active.has(topicId)) this.#manifests.delete(topicId);
    if (state === tierStates.deleting) this.#deleting.set(keyOf(record), { topicId, generation });
    else this.#deleting.delete(keyOf(record));
    if (this.isEmpty) this.#storeId = null;
  }

  /** Schedules a deleted topic's objects for deletion. */
  removeTopic(topicId: string): void {
    const generation = this.#active.get(topicId);
    if (generation !== undefined) this.replay(tierRecordOf({ topicId, generation }, 'deleting'));
  }

  *toRecords(): Generator<TierRecord, void> {
    for (const [topicId, generation] of this.#active) yield tierRecordOf({ topicId, generation }, 'active');
    for (const tier of this.#deleting.values()) yield tierRecordOf(tier, 'deleting');
    for (const [topicId, marks] of this.#manifests) {
      for (const [partition, mark] of marks) yield { type: 'tierManifest', topicId, partition, ...mark };
    }
    if (this.#storeId !== null) yield { type: 'tierStore', storeId: this.#storeId };
  }

  clone(): TierImage {
    const copy = new TierImage();
    copy.#storeId = this.#storeId;
    copy.#active = new Map(this.#active);
    copy.#deleting = new Map(this.#deleting);
    for (const [topicId, marks] of this.#manifests) copy.#manifests.set(topicId, new Map(marks));
    return copy;
  }
}

export function tierRecordOf({ topicId, generation }: TierGeneration, state: keyof typeof tierStates): RecordOf<'tier'> {
  return { type: 'tier', topicId, generation, state: tierStates[state] };
}

function keyOf({ topicId, generation }: TierGeneration): string {
  return `${topicId}/${generation}`;
}
