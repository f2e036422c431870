/**
 * Checks how often a partition's state changes.
 *
 * - IsrIsSteady: the ISR changes no more often than faults and lagging followers can explain (A16). A follower that leaves and
 *   rejoins on every controller response would flood the metadata log.
 */
import type { MetadataImage } from '@jackdaw/metadata';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import type { Family } from './watch.ts';

const periodMs = 1_000;
/**
 * Across a thousand correct runs, the busiest partition changed about ten times per second. A partition with a flapping ISR
 * changes about sixty times per second.
 */
const mostChanges = 35;

export class IsrPace implements Family {
  readonly #image: () => MetadataImage;
  /** Each partition's epoch at the start of the period, keyed by topic id and partition. */
  #epochs = new Map<string, number>();
  #nextCheckMs = 0;

  constructor(image: () => MetadataImage) {
    this.#image = image;
  }

  onEvent(): void {
    // This check does nothing per event. It runs periodically, in `onTime`.
  }

  onTime({ world }: SimCluster): void {
    if (world.loop.nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = world.loop.nowMs + periodMs;
    const epochs = new Map<string, number>();
    for (const topic of this.#image().topicsById.values()) {
      for (const [partition, { partitionEpoch, isr }] of topic.partitions) {
        const key = `${topic.id} ${partition}`;
        epochs.set(key, partitionEpoch);
        const changes = partitionEpoch - (this.#epochs.get(key) ?? partitionEpoch);
        if (changes <= mostChanges) continue;
        fail(
          'IsrIsSteady',
          `${topic.name}-${partition} has changed ${changes} times in ${periodMs} ms; its ISR is ${isr.join()}`,
        );
      }
    }
    this.#epochs = epochs;
  }
}
