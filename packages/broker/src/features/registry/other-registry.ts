/**
 * Detects whether another registry, such as Confluent's or Karapace, writes to `_schemas`. Those elect their writer through a
 * consumer group. While that group has members, this registry must not write, or one id could be assigned to two schemas.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';
import type { GroupService } from '../../core/groups/group-service.ts';
import { peerApis } from '../../core/peers/peer-apis.ts';
import { PeerError, type PeerClient } from '../../core/peers/peer-client.ts';

export interface OtherRegistryOptions {
  readonly clock: Clock;
  readonly image: () => MetadataImage;
  readonly groups: Pick<GroupService, 'partitionOf'>;
  readonly peers: PeerClient;
  /** The other registry's `schema.registry.group.id`. */
  readonly groupId: string;
}

/** How long a result is cached. */
const cacheMs = 2_000;
/** How long the last result stays valid if the coordinator is unavailable, which allows for a coordinator failover. */
const lastKnownMs = 60_000;
const timeoutMs = 2_000;

export class OtherRegistry {
  readonly #options: OtherRegistryOptions;
  #members = 0;
  #checkedMs = Number.NEGATIVE_INFINITY;
  #checking: Promise<void> | null = null;

  constructor(options: OtherRegistryOptions) {
    this.#options = options;
  }

  /** Whether the last result is still valid. */
  get isKnown(): boolean {
    return this.#options.clock.monotonicMs() - this.#checkedMs <= lastKnownMs;
  }

  /** The reason why this registry must not write, as of the last check, or null if it may. */
  get reason(): string | null {
    const { groupId } = this.#options;
    if (!this.isKnown) {
      return `Another registry may be writing to _schemas: the coordinator of its group ${groupId} is unavailable`;
    }
    if (this.#members === 0) return null;
    const who = `another registry writes to _schemas (the group ${groupId} has ${this.#members} members)`;
    return `This registry is read-only because ${who}; register there, or stop it first`;
  }

  /** Refreshes the result if it is stale. Resolves even if the coordinator is unavailable. */
  look(): Promise<void> {
    if (this.#options.clock.monotonicMs() - this.#checkedMs < cacheMs) return Promise.resolve();
    return (this.#checking ??= this.#check().finally(() => (this.#checking = null)));
  }

  async #check(): Promise<void> {
    const { clock } = this.#options;
    const members = await this.#countMembers();
    if (members === null) return;
    this.#members = members;
    this.#checkedMs = clock.monotonicMs();
  }

  async #countMembers(): Promise<number | null> {
    const { groups, groupId, peers } = this.#options;
    const partition = groups.partitionOf(groupId);
    if (partition === null) return 0;
    const coordinator = this.#leaderOf(partition);
    if (coordinator < 0) return null;
    try {
      const request = { groups: [groupId], includeAuthorizedOperations: false };
      const { groups: described } = await peers.call(coordinator, peerApis.describeGroups, { request, timeoutMs });
      const [group] = described;
      if (group?.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return 0;
      return group?.errorCode === ErrorCode.NONE ? group.members.length : null;
    } catch (error) {
      if (error instanceof PeerError) return null;
      throw error;
    }
  }

  #leaderOf(partition: number): NodeId {
    return this.#options.image().topicByName('__consumer_offsets')?.partitions.get(partition)?.leader ?? -1;
  }
}
