/**
 * Collects the progress of share groups, which the brokers that store their state report per partition. It uses the same format
 * as consumer groups' committed offsets.
 */
import type { GroupStats, ShareGroupStats } from './stats.ts';

export class ShareProgress {
  /** The reported progress, by broker id and group id. */
  readonly #reported = new Map<number, Map<string, GroupStats['topics']>>();

  take(brokerId: number, { id, topics }: ShareGroupStats): void {
    const ofBroker = this.#reported.get(brokerId) ?? new Map<string, GroupStats['topics']>();
    this.#reported.set(brokerId, ofBroker);
    if (topics.length === 0) ofBroker.delete(id);
    else ofBroker.set(id, topics);
  }

  /** Discards a broker's reports, and returns the ids of the groups that they covered. */
  forget(brokerId: number): readonly string[] {
    const groups = [...(this.#reported.get(brokerId)?.keys() ?? [])];
    this.#reported.delete(brokerId);
    return groups;
  }

  clear(): void {
    this.#reported.clear();
  }

  /**
   * Merges the brokers' reports. While a partition's state moves between brokers, both may report it, and the higher offset
   * wins.
   */
  topicsOf(groupId: string): GroupStats['topics'] {
    const found = new Map<string, Map<number, number>>();
    const wholeTopics = new Set<string>();
    for (const ofBroker of this.#reported.values()) {
      for (const { topic, partitions, offsets, isWhole } of ofBroker.get(groupId) ?? []) {
        if (isWhole) wholeTopics.add(topic);
        const ofTopic = found.get(topic) ?? new Map<number, number>();
        found.set(topic, ofTopic);
        for (const [i, partition] of partitions.entries()) {
          ofTopic.set(partition, Math.max(ofTopic.get(partition) ?? 0, offsets[i] ?? 0));
        }
      }
    }
    return Array.from(found, ([topic, offsets]) => {
      return { topic, partitions: [...offsets.keys()], offsets: [...offsets.values()], isWhole: wholeTopics.has(topic) };
    });
  }
}
