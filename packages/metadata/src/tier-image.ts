/**
 * The part of the metadata image that describes tiered storage: which topics have objects, and in which store.
 *
 * A topic gets a new generation each time its tier is enabled. After the tier is disabled or the topic is deleted, the generation
 * stays here until a broker has deleted its objects (H6).
 */
import type { RecordOf } from './records.ts';

export const tierStates = { active: 0, deleting: 1, purged: 2 } as const;

export interface TierGeneration {
  readonly topicId: string;
  /** The index of the metadata entry that enabled the tier, or a random number if the topic was restored with its tier. */
  readonly generation: number;
}

export class TierImage {
  #storeId: string | null = null;
  #active = new Map<string, number>();
  #deleting = new Map<string, TierGeneration>();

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

  replay(record: RecordOf<'tier' | 'tierStore'>): void {
    if (record.type === 'tierStore') {
      this.#storeId = record.storeId;
      return;
    }
    const { topicId, generation, state } = record;
    if (state === tierStates.active) this.#active.set(topicId, generation);
    else if (this.#active.get(topicId) === generation) this.#active.delete(topicId);
    if (state === tierStates.deleting) this.#deleting.set(keyOf(record), { topicId, generation });
    else this.#deleting.delete(keyOf(record));
    if (this.isEmpty) this.#storeId = null;
  }

  /** Schedules a deleted topic's objects for deletion. */
  removeTopic(topicId: string): void {
    const generation = this.#active.get(topicId);
    if (generation !== undefined) this.replay(tierRecordOf({ topicId, generation }, 'deleting'));
  }

  *toRecords(): Generator<RecordOf<'tier' | 'tierStore'>, void> {
    for (const [topicId, generation] of this.#active) yield tierRecordOf({ topicId, generation }, 'active');
    for (const tier of this.#deleting.values()) yield tierRecordOf(tier, 'deleting');
    if (this.#storeId !== null) yield { type: 'tierStore', storeId: this.#storeId };
  }

  clone(): TierImage {
    const copy = new TierImage();
    copy.#storeId = this.#storeId;
    copy.#active = new Map(this.#active);
    copy.#deleting = new Map(this.#deleting);
    return copy;
  }
}

export function tierRecordOf({ topicId, generation }: TierGeneration, state: keyof typeof tierStates): RecordOf<'tier'> {
  return { type: 'tier', topicId, generation, state: tierStates[state] };
}

function keyOf({ topicId, generation }: TierGeneration): string {
  return `${topicId}/${generation}`;
}
