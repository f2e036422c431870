/**
 * Deletes the objects of deleted topics and disabled tiers (H6). The live broker with the lowest id does this. A generation never
 * becomes active again, so it is harmless if two brokers purge it at once.
 *
 * A former leader that has not learned of the deletion may still finish an upload. The generation is therefore reported as purged
 * only when it is found empty some time after its objects were deleted.
 */
import { errorMessageOf, rethrowIfAssertion } from '@jackdaw/base';
import { hasTierCapability } from '@jackdaw/metadata';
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
    if (this.#isRunning) return;
    this.#isRunning = true;
    const onFailure = (error: unknown): string => {
      rethrowIfAssertion(error);
      const message = `cannot delete the objects of a deleted topic: ${errorMessageOf(error)}`;
      this.#broker.warn({}, `tiered storage ${message}`);
      return message;
    };
    void this.#purgeAll()
      .then(() => null, onFailure)
      .then((problem) => {
        this.#problem = problem;
        this.#isRunning = false;
      });
  }

  async #purgeAll(): Promise<void> {
    const { clock, view, image, nodeId } = this.#broker;
    const { tiers, brokers } = image();
    for (const key of this.#emptiedAtMs.keys()) if (!tiers.deleting.has(key)) this.#emptiedAtMs.delete(key);
    if ([...brokers.values()].some((broker) => broker.brokerId < nodeId && !broker.fenced && hasTierCapability(broker))) return;
    const quietMs = quietIntervals * view.number('remote.log.manager.task.interval.ms');
    const purged: TopicGeneration[] = [];
    for (const [key, tier] of [...tiers.deleting]) {
      const emptiedAtMs = this.#emptiedAtMs.get(key);
      if (emptiedAtMs !== undefined && clock.monotonicMs() - emptiedAtMs < quietMs) continue;
      const hadObjects = await this.#deleteAll(tier);
      if (hadObjects || emptiedAtMs === undefined) this.#emptiedAtMs.set(key, clock.monotonicMs());
      else if (purged.push(tier) === maxReportedAtOnce) break;
    }
    if (purged.length > 0) await this.#store.reportPurged(purged);
  }

  /** Resolves to whether there were any objects. */
  async #deleteAll(tier: TopicGeneration): Promise<boolean> {
    const { objects } = this.#store;
    for (let hadObjects = false; ; hadObjects = true) {
      const keys = (await objects.list(topicPrefixOf(this.#broker.folder(), tier))).objects.map(({ key }) => key);
      if (keys.length === 0) return hadObjects;
      while (keys.length > 0) await Promise.all(keys.splice(0, maxParallelDeletions).map((key) => objects.delete(key)));
    }
  }
}
