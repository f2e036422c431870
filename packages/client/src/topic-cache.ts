/**
 * The client's topic metadata cache. For each partition it keeps the leader with the highest epoch seen so far.
 */
import type { Clock } from '@jackdaw/base';
import { findPartition, withNewerLeaders, type LeaderAndEpoch, type TopicMetadata } from './metadata.ts';

/** The maximum number of cached topics. The cache is cleared when it is full. */
const maxTopics = 100_000;

export class TopicCache {
  readonly #clock: Clock;
  readonly #topics = new Map<string, { readonly topic: TopicMetadata; readonly fetchedAtMs: number }>();
  /** The latest metadata for each topic. It survives invalidation, so that leader epochs never decrease (KIP-320). */
  readonly #newest = new Map<string, TopicMetadata>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns the cached metadata regardless of its age. */
  get(name: string): TopicMetadata | undefined {
    return this.#topics.get(name)?.topic;
  }

  getYoungerThan(ageMs: number, name: string): TopicMetadata | undefined {
    const cached = this.#topics.get(name);
    return cached !== undefined && this.#clock.monotonicMs() - cached.fetchedAtMs < ageMs ? cached.topic : undefined;
  }

  /** Invalidates a topic, but keeps its known leader epochs. */
  delete(name: string): void {
    this.#topics.delete(name);
  }

  clear(): void {
    this.#topics.clear();
  }

  /** Caches a topic from a Metadata response. A topic with an error is removed, along with its leader epochs. */
  remember(received: TopicMetadata): void {
    if (received.errorCode !== 0) {
      this.#topics.delete(received.name);
      this.#newest.delete(received.name);
      return;
    }
    this.#set(withNewerLeaders(received, this.#newest.get(received.name)), this.#clock.monotonicMs());
  }

  /** Updates one partition's leader if the epoch is higher than the cached one. */
  learnLeader(name: string, partition: number, { leaderId, leaderEpoch }: LeaderAndEpoch): void {
    const cached = this.#topics.get(name);
    const known = cached === undefined ? undefined : findPartition(cached.topic, partition);
    if (cached === undefined || known === undefined || leaderEpoch <= known.leaderEpoch) return;
    const partitions = cached.topic.partitions.map((other) => (other === known ? { ...known, leaderId, leaderEpoch } : other));
    this.#set({ ...cached.topic, partitions }, cached.fetchedAtMs);
  }

  #set(topic: TopicMetadata, fetchedAtMs: number): void {
    if (this.#topics.size >= maxTopics) this.#topics.clear();
    if (this.#newest.size >= maxTopics) this.#newest.clear();
    this.#topics.set(topic.name, { topic, fetchedAtMs });
    this.#newest.set(topic.name, topic);
  }
}
