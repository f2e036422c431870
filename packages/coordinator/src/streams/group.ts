/**
 * A streams group (KIP-1071): a `ModernGroup` extended with a topology, and whose members are assigned tasks.
 *
 * Only the topology is stored. The rest of the extension is derived from records, or is kept in memory as in Kafka.
 */
import type { StreamsGroupHeartbeatResponse, StreamsGroupTopologyDescriptionUpdateRequest } from '@jackdaw/protocol';
import type { StreamsGroupHeartbeatRequest } from '../messages.ts';
import type { Group } from '../group.ts';
import type { GroupChange } from '../modern/change.ts';
import type { ModernGroup } from '../modern/group.ts';
import type { ModernMember } from '../modern/member.ts';
import type { GroupExtension } from '../modern/schema.ts';
import type { TopicResolver } from '../types.ts';
import { configureTopology, type ConfiguredTopology } from './configure-topology.ts';
import type { TopologyRecord } from './group-record.ts';
import { isSameOwnedTasks, newProgress, type StreamsProfile, type StreamsProgress, type TaskRoles } from './member.ts';
import { TaskHolders } from './task-holders.ts';
import type { Topology } from './topology.ts';

export interface StreamsSchema {
  readonly profile: StreamsProfile;
  readonly target: TaskRoles;
  readonly progress: StreamsProgress;
  readonly extension: StreamsExtension;
  readonly extensionRecord: TopologyRecord;
}

export type StreamsGroup = ModernGroup<StreamsSchema>;
export type StreamsMember = ModernMember<StreamsSchema>;
export type StreamsChange = GroupChange<StreamsSchema>;

export function isStreamsGroup(group: Group | undefined): group is StreamsGroup {
  return group?.type === 'streams';
}

export type TaskOffsets = NonNullable<StreamsGroupHeartbeatRequest['taskOffsets']>;
export type TopologyDescription = StreamsGroupTopologyDescriptionUpdateRequest['topologyDescription'];
export type EndpointTable = NonNullable<StreamsGroupHeartbeatResponse['partitionsByUserEndpoint']>;

/** The changelog positions of the tasks whose state a member has on its disk. */
export interface ReportedOffsets {
  readonly offsets: TaskOffsets;
  readonly endOffsets: TaskOffsets;
}

export class StreamsExtension implements GroupExtension<StreamsSchema> {
  readonly holders = new TaskHolders();
  /** By member id. */
  readonly reportedOffsets = new Map<string, ReportedOffsets>();
  /**
   * The member that asked the whole application to shut down, or null. The request stays in force until all members have left.
   */
  shutdownRequester: string | null = null;
  /** The time on the shard's clock before which no tasks are assigned, so that the first members can join together. */
  initialDelayEndMs = Number.NEGATIVE_INFINITY;
  /** The endpoint table and the topic metadata that it was built from, or null if it must be rebuilt. */
  endpoints: { readonly table: EndpointTable; readonly metadataHash: number } | null = null;
  endpointEpoch = 0;
  description: { readonly value: TopologyDescription; readonly sizeBytes: number } | null = null;
  /** The earliest time at which a member is asked for the topology description again. */
  nextDescriptionRequestMs = Number.NEGATIVE_INFINITY;
  /** The earliest time of the next attempt to create internal topics. It is infinite during an attempt. */
  nextTopicCreationMs = Number.NEGATIVE_INFINITY;
  /** Why the last attempt to create internal topics failed, or null. */
  topicCreationFailure: string | null = null;
  /** Why the member that was last asked to create internal topics may not do so, or null. */
  topicCreationDenial: string | null = null;
  #topology: Topology | null = null;
  #configured: { readonly topicsVersion: number; readonly value: ConfiguredTopology } | null = null;

  get topology(): Topology | null {
    return this.#topology;
  }

  /** Returns the topology as configured for the current topics, or null if the group has none. */
  configuredFor(topics: TopicResolver): ConfiguredTopology | null {
    if (this.#topology === null) return null;
    if (this.#configured?.topicsVersion !== topics.version) {
      this.#configured = { topicsVersion: topics.version, value: configureTopology(this.#topology, topics) };
    }
    return this.#configured.value;
  }

  set({ value }: TopologyRecord): TopologyRecord {
    const before = this.#topology;
    this.#topology = value;
    this.#configured = null;
    return { kind: 'topology', value: before };
  }

  records(): TopologyRecord[] {
    return this.#topology === null ? [] : [{ kind: 'topology', value: this.#topology }];
  }

  tombstones(): TopologyRecord[] {
    return [{ kind: 'topology', value: null }];
  }

  onRolledBack(): void {
    this.endpoints = null;
  }

  onProfileChanged(before: StreamsProfile, after: StreamsProfile): void {
    if (before.userEndpoint !== after.userEndpoint) this.endpoints = null;
  }

  onProgressChanged(memberId: string, before: StreamsProgress, after: StreamsProgress): void {
    this.holders.move(memberId, before, after);
    if (!isSameOwnedTasks(before.assigned, after.assigned)) this.endpoints = null;
    // A member's progress is reset to `newProgress` when it is removed, so drop the offsets that it reported.
    if (after === newProgress) this.reportedOffsets.delete(memberId);
  }
}
