/**
 * Spreads jobs over a topic's partitions in turn. Each worker is assigned only some of the partitions, so Kafka's sticky
 * partitioning would hand a whole burst of jobs to one worker.
 */
import type { Cluster, TopicMetadata } from '@jackdaw/client';

/** How often the topic is looked up again, to notice added partitions and a deleted topic. */
const refreshIntervalMs = 10_000;

export class JobPartitioner {
  readonly #cluster: Cluster;
  readonly #findTopic: () => Promise<TopicMetadata>;
  #topic: Promise<TopicMetadata> | undefined;
  #refreshAtMs = 0;
  #turn: number;

  constructor(cluster: Cluster, findTopic: () => Promise<TopicMetadata>) {
    this.#cluster = cluster;
    this.#findTopic = findTopic;
    // Start at a random partition, because short-lived processes may add only one job each.
    this.#turn = Math.floor(cluster.options.platform.random.float() * 2 ** 30);
  }

  /** Returns the next partition, skipping those without a leader if there are others. */
  async next(): Promise<{ readonly topic: string; readonly partition: number }> {
    const { name: topic, partitions } = await this.#currentTopic();
    let partition = this.#turn++ % partitions.length;
    for (
      let skipped = 0;
      skipped < partitions.length && this.#cluster.cachedLeaderOf(topic, partition) === undefined;
      skipped++
    ) {
      partition = this.#turn++ % partitions.length;
    }
    return { topic, partition };
  }

  #currentTopic(): Promise<TopicMetadata> {
    const { clock } = this.#cluster.options.platform;
    if (this.#topic !== undefined && clock.monotonicMs() < this.#refreshAtMs) return this.#topic;
    this.#refreshAtMs = Infinity;
    this.#topic = this.#findTopic();
    this.#topic.then(
      () => (this.#refreshAtMs = clock.monotonicMs() + refreshIntervalMs),
      () => (this.#refreshAtMs = 0),
    );
    return this.#topic;
  }
}
