/**
 * The group coordinator's view of the cluster's topics, with a version that changes whenever assignments may be affected.
 *
 * The metadata changes with every ISR update, but groups depend only on topics, partitions and replica racks.
 */
import type { Clock } from '@jackdaw/base';
import type { TopicResolver } from '@jackdaw/coordinator';
import type { MetadataDelta, MetadataImage } from '@jackdaw/metadata';

const noRacks: ReadonlySet<string> = new Set();

export class GroupTopics implements TopicResolver {
  readonly #image: () => MetadataImage;
  readonly #clock: Pick<Clock, 'wallMs'>;
  /**
   * When this broker last saw each topic's mirror state change. For a former mirror, that is no earlier than its promotion to a
   * writable topic.
   */
  readonly #mirrorChangedMs = new Map<string, number>();
  #version = 0;

  constructor(image: () => MetadataImage, clock: Pick<Clock, 'wallMs'>) {
    this.#image = image;
    this.#clock = clock;
  }

  get version(): number {
    return this.#version;
  }

  /** Called after the delta has been applied to the image. */
  onMetadata(delta: MetadataDelta): void {
    if (isSeenByGroups(delta)) this.#version = Math.max(this.#version + 1, this.#image().appliedIndex);
    for (const name of delta.mirrors.topics) this.#mirrorChangedMs.set(name, this.#clock.wallMs());
    for (const { name } of delta.deletedTopics.values()) this.#mirrorChangedMs.delete(name);
  }

  /**
   * Returns the earliest time from which the retention of a topic's committed offsets counts. A mirrored topic's groups are
   * active in another cluster, so their offsets start to age only when the topic is promoted.
   */
  retentionStartMs(name: string): number {
    if (this.#image().mirrors.copyOf(name) !== null) return Infinity;
    return this.#mirrorChangedMs.get(name) ?? -Infinity;
  }

  topicIdOf(name: string): string | null {
    return this.#image().topicIdsByName.get(name) ?? null;
  }

  topicNameOf(topicId: string): string | null {
    return this.#image().topicsById.get(topicId)?.name ?? null;
  }

  hasPartition(name: string, partition: number): boolean {
    return this.#image().topicByName(name)?.partitions.has(partition) === true;
  }

  partitionCountOf(topicId: string): number {
    return this.#image().topicsById.get(topicId)?.partitions.size ?? 0;
  }

  racksOf(topicId: string, partition: number): ReadonlySet<string> {
    const image = this.#image();
    const replicas = image.partition(topicId, partition)?.replicas ?? [];
    const racks = replicas.map((nodeId) => image.brokers.get(nodeId)?.rack ?? null).filter((rack) => rack !== null);
    return racks.length === 0 ? noRacks : new Set(racks);
  }

  topicNames(): Iterable<string> {
    return this.#image().topicIdsByName.keys();
  }
}

function isSeenByGroups(delta: MetadataDelta): boolean {
  if (delta.createdTopics.size > 0 || delta.deletedTopics.size > 0) return true;
  for (const { before, after } of delta.changedBrokers.values()) {
    if ((before?.rack ?? null) !== (after?.rack ?? null)) return true;
  }
  for (const { before, after } of delta.partitions()) {
    if (before === null || before.replicas.length !== after.replicas.length) return true;
    if (before.replicas.some((nodeId, index) => nodeId !== after.replicas[index])) return true;
  }
  return false;
}
