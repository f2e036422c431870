/**
 * Tracks each partition's current owner, including partitions pending revocation, so that none is assigned before it is
 * released.
 */
import type { MemberProgress, OwnedPartitions } from './member.ts';

export class Ownership {
  readonly #owners = new Map<string, Map<number, string>>();

  ownerOf(topicId: string, partition: number): string | null {
    return this.#owners.get(topicId)?.get(partition) ?? null;
  }

  /** Updates ownership after a member's assignment changes from `before` to `after`. */
  move(memberId: string, before: MemberProgress, after: MemberProgress): void {
    this.#release(memberId, before.assigned);
    this.#release(memberId, before.revoking);
    this.#take(memberId, after.assigned);
    this.#take(memberId, after.revoking);
  }

  #take(memberId: string, partitions: OwnedPartitions): void {
    for (const [topicId, ofTopic] of partitions) {
      let owners = this.#owners.get(topicId);
      if (owners === undefined) this.#owners.set(topicId, (owners = new Map<number, string>()));
      for (const partition of ofTopic.keys()) owners.set(partition, memberId);
    }
  }

  #release(memberId: string, partitions: OwnedPartitions): void {
    for (const [topicId, ofTopic] of partitions) {
      const owners = this.#owners.get(topicId);
      if (owners === undefined) continue;
      for (const partition of ofTopic.keys()) if (owners.get(partition) === memberId) owners.delete(partition);
      if (owners.size === 0) this.#owners.delete(topicId);
    }
  }
}
