/**
 * Deletes the objects of deleted topics and disabled tiers (H6). The live broker with the lowest id does this. A generation never
 * becomes active again, so it is harmless if two brokers purge it at once.
 *
 * A former leader that has not learned of the deletion may still finish an upload. The generation is therefore reported as purged
 * only when it is found empty some time after its objects were deleted.
 */
import { errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { hasTierCapability } from '@jackdaw/metadata';
import { Deletions, listAll } from '@jackdaw/store';
import { topicPrefixOf, type TopicGeneration } from '@jackdaw/tier';
import type { TierStore } from './tier-store.ts';
import type { TieringBroker } from './tiering-broker.ts';

/** The time until a generation is listed again, in units of `remote.log.manager.task.interval.ms`. */
const quietIntervals = 20;
const maxParallelDeletions = 4;
const maxReportedAtOnce = 1_000;

export class TierPurger {
  readonly #broker: TieringBroker;
  readonly #store: TierStore;
  /** The monotonic time at which each generation was last emptied, by its key in the image. */
  readonly #emptiedAtMs = new Map<string, number>();
  #isRunning = false;
  #problem: string | null = null;

  constructor(broker: TieringBroker, store: TierStore) {
    this.#broker = broker;
    this.#store = store;
  }

  get problem(): string | null {
    return this.#broker.image().tiers.deleting.size > 0 ? this.#problem : null;
  }

  /** Starts a round unless one is in progress. Call it right after the store has passed its check. */
  maybeStart(): void {
    if (this.#isRunning || !this.#store.allowsDeletions) return;
    this.#isRunning = true;
    const onFailure = (error: unknown): string => {
      rethrowIfAssertion(error);
      return errorMessageOf(error);
    };
    void this.#purgeAll()
      .catch(onFailure)
      .then((reason) => {
        this.#problem = reason === null ? null : `cannot delete the objects of a deleted topic: ${reason}`;
        if (this.#problem !== null) this.#broker.warn({}, `tiered storage ${this.#problem}`);
        this.#isRunning = false;
      });
  }

  /** Resolves to the reason why some objects are left, or null. */
  async #purgeAll(): Promise<string | null> {
    const { clock, view, image, nodeId } = this.#broker;
    const { tiers, brokers } = image();
    for (const key of this.#emptiedAtMs.keys()) if (!tiers.deleting.has(key)) this.#emptiedAtMs.delete(key);
    if ([...brokers.values()].some((broker) => broker.brokerId < nodeId && !broker.fenced && hasTierCapability(broker)))
      return null;
    const quietMs = quietIntervals * view.number('remote.log.manager.task.interval.ms');
    const purged: TopicGeneration[] = [];
    let problem: string | null = null;
    for (const [key, tier] of [...tiers.deleting]) {
      const emptiedAtMs = this.#emptiedAtMs.get(key);
      if (emptiedAtMs !== undefined && clock.monotonicMs() - emptiedAtMs < quietMs) continue;
      const deletions = new Deletions((objectKey) => this.#store.objects.delete(objectKey));
      const hadObjects = await this.#deleteAll(tier, deletions);
      if (deletions.problem !== null) problem ??= deletions.problem;
      else if (hadObjects || emptiedAtMs === undefined) this.#emptiedAtMs.set(key, clock.monotonicMs());
      else if (purged.push(tier) === maxReportedAtOnce) break;
    }
    if (purged.length > 0) await this.#store.reportPurged(purged);
    return problem;
  }

  /** Resolves to whether there were any objects. */
  async #deleteAll(tier: TopicGeneration, deletions: Deletions): Promise<boolean> {
    const keys: string[] = [];
    const deleteBatch = (): Promise<boolean[]> => Promise.all(keys.splice(0).map((key) => deletions.delete(key)));
    let hadObjects = false;
    for await (const { key } of listAll(this.#store.objects, topicPrefixOf(this.#broker.folder(), tier))) {
      if (!this.#store.isWritable) return true;
      hadObjects = true;
      if (keys.push(key) === maxParallelDeletions) await deleteBatch();
      if (deletions.isStoreDown) break;
    }
    await deleteBatch();
    return hadObjects;
  }
}
