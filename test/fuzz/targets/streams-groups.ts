/**
 * The streams group part of the target that fuzzes `__consumer_offsets` records: seed records, and requests for loaded groups.
 */
import type { CoordinatorRecord, GroupShard, RequestContext } from '@jackdaw/coordinator';
import type { StreamsGroupHeartbeatRequest } from '@jackdaw/protocol';
import { expect } from '../engine/target.ts';

const subtopology = {
  subtopologyId: '0',
  sourceTopics: ['orders'],
  sourceTopicRegex: [],
  stateChangelogTopics: [{ name: 'orders', partitions: 0, replicationFactor: 0, topicConfigs: [] }],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [{ sourceTopics: [0], sourceTopicRegex: [], repartitionSourceTopics: [] }],
};

function heartbeatOf(groupId: string, memberId: string, memberEpoch: number): StreamsGroupHeartbeatRequest {
  return {
    groupId,
    memberId,
    memberEpoch,
    endpointInformationEpoch: -1,
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: 1_000,
    topology: memberEpoch === 0 ? { epoch: 0, subtopologies: [subtopology] } : null,
    activeTasks: [],
    standbyTasks: [],
    warmupTasks: [],
    processId: 'process',
    userEndpoint: { host: 'app', port: 80 },
    clientTags: null,
    taskOffsets: null,
    taskEndOffsets: null,
    shutdownApplication: false,
  };
}

/** Returns the records of a group with one member that has its tasks. */
export function streamsRecords(newShard: () => GroupShard, context: RequestContext): CoordinatorRecord[] {
  const shard = newShard();
  shard.onLoaded(context);
  // The initial rebalance delay passes in steps, because a long gap would count as a stall.
  for (let ms = 0; ms <= 3_000; ms += 500) {
    shard.streamsGroupHeartbeat(heartbeatOf('t', 'member-1', 0), { ...context, nowMs: context.nowMs + ms }, () => undefined);
  }
  return shard.snapshotRecords();
}

/** Describes the groups, sends heartbeats for their loaded members, and lets a new member join. */
export function exerciseStreamsGroups(shard: GroupShard, ids: readonly string[], context: RequestContext): void {
  const options = { includeTopologyDescription: true, includeNotReadyReason: true };
  for (const { groupId, errorCode, members } of shard.describeStreamsGroups(ids, context, options)) {
    expect(errorCode === 0, `the listed group ${groupId} is described with error ${errorCode}`);
    const known = members.slice(0, 3);
    for (const { memberId, memberEpoch } of [...known, { memberId: 'new', memberEpoch: 0 }, ...known]) {
      shard.streamsGroupHeartbeat(heartbeatOf(groupId, memberId, memberEpoch), context, () => undefined);
    }
  }
}
