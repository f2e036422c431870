/**
 * Counts partitions by state and by broker. A cluster may have 100,000 partitions, so they are counted once, in time slices,
 * and then updated incrementally.
 */
import { Slices } from '@jackdaw/base';
import { countPartition } from '@jackdaw/client';
import type { PartitionState, TopicState } from '@jackdaw/http';
import { minIsrKey, type MinIsrSetting } from '@jackdaw/protocol';
import type { ClusterChange, ConsoleHost } from '../host.ts';

export interface Counts {
  readonly partitions: number;
  readonly offline: number;
  readonly underReplicated: number;
  readonly underMinIsr: number;
  readonly moving: number;
}

export interface CountsOfBroker {
  readonly leaders: number;
  readonly replicas: number;
}

interface Counted {
  readonly all: { -readonly [name in keyof Counts]: number };
  readonly brokers: Map<number, { leaders: number; replicas: number }>;
  /** `min.insync.replicas` by topic id, as it was when its partitions were counted. */
  readonly minIsrs: Map<string, MinIsrSetting>;
}

type Host = Pick<ConsoleHost, 'cluster' | 'topicSettings' | 'clock' | 'scheduler'>;

export class PartitionCounts {
  readonly #host: Host;
  #counted: Counted | null = null;
  /** The counts for the topics visited so far, or null if no count is in progress. */
  #partial: Counted | null = null;
  #counting: Promise<void> | null = null;

  constructor(host: Host) {
    this.#host = host;
  }

  /** Whether the counts are ready. If not, reading them triggers a blocking count. */
  get isKnown(): boolean {
    return this.#counted !== null;
  }

  /** Resolves when the counts are ready. Counting yields to the event loop between time slices. */
  async whenKnown(): Promise<void> {
    while (this.#counted === null) {
      this.#counting ??= this.#countInSlices().finally(() => (this.#counting = null));
      await this.#counting;
    }
  }

  /** Updates the counts for a metadata change. */
  onChange(change: ClusterChange): void {
    // The suffix also matches the stored copy of the controller's static value.
    const names = [...change.changedConfigs.values()].flatMap((config) => [...config.names]);
    if (names.some((name) => name.endsWith(minIsrKey))) {
      this.#counted = null;
      this.#partial = null;
      return;
    }
    if (this.#counted !== null) this.#apply(this.#counted, change, () => true);
    const partial = this.#partial;
    // Apply the change only to the topics that the count in progress has already visited. It will count the others later, in
    // their new state.
    if (partial !== null) this.#apply(partial, change, (id) => partial.minIsrs.has(id));
  }

  #apply(
    counted: Counted,
    { changedPartitions, createdTopics, deletedTopics }: ClusterChange,
    isCounted: (topicId: string) => boolean,
  ): void {
    for (const { id, partitions } of deletedTopics.values()) {
      if (!isCounted(id)) continue;
      const minIsr = counted.minIsrs.get(id) ?? 1;
      for (const partition of partitions.values()) count(counted, partition, { minIsr, sign: -1 });
      counted.minIsrs.delete(id);
    }
    for (const [id, partitions] of changedPartitions) {
      if (!isCounted(id)) continue;
      const created = createdTopics.get(id);
      const minIsr = created === undefined ? (counted.minIsrs.get(id) ?? 1) : this.#host.topicSettings(created).minInsyncReplicas;
      counted.minIsrs.set(id, minIsr);
      for (const { before, after } of partitions.values()) {
        if (before !== null) count(counted, before, { minIsr, sign: -1 });
        count(counted, after, { minIsr, sign: 1 });
      }
    }
  }

  get all(): Counts {
    return this.#known().all;
  }

  ofBroker(id: number): CountsOfBroker {
    return this.#known().brokers.get(id) ?? { leaders: 0, replicas: 0 };
  }

  #known(): Counted {
    this.#counted ??= this.#count();
    return this.#counted;
  }

  #count(): Counted {
    const counted = emptyCounts();
    for (const topic of this.#host.cluster().topicsById.values()) this.#add(counted, topic);
    return counted;
  }

  /**
   * Counts all partitions in time slices. Abandons the count if `min.insync.replicas` changes or the metadata image is replaced.
   */
  async #countInSlices(): Promise<void> {
    const slices = new Slices('partitions for a page', this.#host);
    const counted = emptyCounts();
    this.#partial = counted;
    const { topicsById } = this.#host.cluster();
    for (const topic of topicsById.values()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#partial !== counted || this.#host.cluster().topicsById !== topicsById) return;
      // The topic may have been deleted while this loop was yielding.
      if (topicsById.has(topic.id)) this.#add(counted, topic);
    }
    this.#counted = counted;
    this.#partial = null;
  }

  #add(counted: Counted, { id, name, partitions }: TopicState): void {
    const { minInsyncReplicas: minIsr } = this.#host.topicSettings(name);
    counted.minIsrs.set(id, minIsr);
    for (const partition of partitions.values()) count(counted, partition, { minIsr, sign: 1 });
  }
}

function emptyCounts(): Counted {
  const all = { partitions: 0, offline: 0, underReplicated: 0, underMinIsr: 0, moving: 0 };
  return { all, brokers: new Map(), minIsrs: new Map() };
}

/** Adds a partition to the counts, or subtracts it if `sign` is -1. */
function count(
  { all, brokers }: Counted,
  partition: PartitionState,
  { minIsr, sign }: { minIsr: MinIsrSetting; sign: 1 | -1 },
): void {
  const { leader, replicas, addingReplicas, removingReplicas } = partition;
  const countsOf = (id: number): { leaders: number; replicas: number } => {
    const known = brokers.get(id) ?? { leaders: 0, replicas: 0 };
    brokers.set(id, known);
    return known;
  };
  all.partitions += sign;
  if (leader >= 0) countsOf(leader).leaders += sign;
  for (const id of replicas) countsOf(id).replicas += sign;
  countPartition(all, partition, minIsr, sign);
  if (addingReplicas.length > 0 || removingReplicas.length > 0) all.moving += sign;
}
