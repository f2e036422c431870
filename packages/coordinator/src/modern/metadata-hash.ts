/**
 * Hashes the metadata of a group's subscribed topics, so that a change to them bumps the group epoch (KIP-1101).
 */
import type { TopicResolver } from '../types.ts';

/**
 * Hashes the ids, names, partition counts and racks of the group's existing subscribed topics. Kafka uses a different hash, so
 * a group migrated from Kafka gets one extra epoch bump.
 */
export function metadataHashOf(
  group: { readonly subscribedTopics: ReadonlySet<string> },
  { topics, topicHashes }: Hashed,
): number {
  const hash = new Hash();
  let isEmpty = true;
  for (const name of [...group.subscribedTopics].sort()) {
    const topicId = topics.topicIdOf(name);
    if (topicId === null) continue;
    isEmpty = false;
    hash.add(topicHashes.of(topics, name, topicId));
  }
  return isEmpty ? 0 : hash.value();
}

interface Hashed {
  readonly topics: TopicResolver;
  readonly topicHashes: TopicHashes;
}

/** Caches each topic's hash until the topic metadata changes, because thousands of members may join at once. */
export class TopicHashes {
  #version = -1;
  readonly #byId = new Map<string, number>();

  of(topics: TopicResolver, name: string, topicId: string): number {
    if (this.#version !== topics.version) this.#byId.clear();
    this.#version = topics.version;
    let hash = this.#byId.get(topicId);
    if (hash === undefined) this.#byId.set(topicId, (hash = topicHashOf(topics, name, topicId)));
    return hash;
  }
}

function topicHashOf(topics: TopicResolver, name: string, topicId: string): number {
  const hash = new Hash();
  const partitions = topics.partitionCountOf(topicId);
  hash.addText(topicId);
  hash.addText(name);
  hash.add(partitions);
  for (let partition = 0; partition < partitions; partition++) {
    const racks = topics.racksOf(topicId, partition);
    hash.add(racks.size);
    for (const rack of [...racks].sort()) hash.addText(rack);
  }
  return hash.value();
}

/** A two-lane FNV-1a hash, truncated to the 53 bits that a number can hold exactly. */
class Hash {
  #high = 0x811c_9dc5;
  #low = 0xc9dc_5811;

  /** Mixes in all 53 bits of the value. */
  add(value: number): void {
    this.#high = Math.imul(this.#high ^ Math.floor(value / 0x1_0000_0000), 0x0100_0193);
    this.#low = Math.imul(this.#low ^ value ^ (this.#high >>> 15), 0x0100_0193);
    this.#high = Math.imul(this.#high ^ (this.#low >>> 13), 0x0100_0193);
  }

  addText(text: string): void {
    this.add(text.length);
    for (let i = 0; i < text.length; i++) this.add(text.charCodeAt(i));
  }

  value(): number {
    return ((this.#high >>> 0) & 0x1f_ffff) * 0x1_0000_0000 + (this.#low >>> 0);
  }
}
