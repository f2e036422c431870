/**
 * StreamsGroupDescribe: returns the committed state of streams groups (KIP-1071).
 */
import { TopologyDescriptionStatus } from '@jackdaw/protocol';
import type { GroupError } from '../group-error.ts';
import type { DescribedStreamsGroup, StreamsDescribeOptions } from '../messages.ts';
import { describeGroupError, findCommittedGroup, summarizeGroup } from '../modern/describe.ts';
import type { ShardState } from '../shard-state.ts';
import { streamsGroupDefinition } from './definition.ts';
import { isStreamsGroup, type ReportedOffsets, type StreamsGroup, type StreamsMember } from './group.ts';
import { topicStatusOf } from './internal-topics.ts';
import { type AnyTasks, listOfTasks } from './tasks.ts';
import type { InternalTopic } from './topology.ts';

type DescribedMember = DescribedStreamsGroup['members'][number];

export function describeStreamsGroup(state: ShardState, groupId: string, options: StreamsDescribeOptions): DescribedStreamsGroup {
  const committed = findCommittedGroup(state, groupId, streamsGroupDefinition);
  if ('errorCode' in committed) return describeStreamsGroupError(groupId, committed);
  // Take in-memory state, such as the topology description, from the live group. The committed view may be a copy that lacks it.
  const latest = state.groups.active(groupId);
  const group = isStreamsGroup(latest) ? latest : committed;
  const { description, reportedOffsets } = group.extension;
  const { NOT_REQUESTED, NOT_STORED, AVAILABLE } = TopologyDescriptionStatus;
  const hasReason = options.includeNotReadyReason && committed.state === 'NotReady';
  return {
    ...summarizeGroup(committed),
    topology: describeTopology(state, group),
    members: Array.from(committed.members.values(), (member) => describeMember(member, reportedOffsets.get(member.memberId))),
    topologyDescription: options.includeTopologyDescription ? (description?.value ?? null) : null,
    topologyDescriptionStatus: options.includeTopologyDescription
      ? description === null
        ? NOT_STORED
        : AVAILABLE
      : NOT_REQUESTED,
    assignorName: 'sticky',
    notReadyReason: hasReason ? (topicStatusOf(state, group)?.statusDetail ?? null) : null,
  };
}

export function describeStreamsGroupError(groupId: string, error: GroupError): DescribedStreamsGroup {
  return {
    ...describeGroupError(groupId, error),
    topology: null,
    topologyDescription: null,
    topologyDescriptionStatus: TopologyDescriptionStatus.NOT_REQUESTED,
    assignorName: null,
    notReadyReason: null,
  };
}

/** As in Kafka, internal topics have their derived partition counts only while the topology is ready. */
function describeTopology({ topics }: ShardState, { extension }: StreamsGroup): DescribedStreamsGroup['topology'] {
  const configured = extension.configuredFor(topics);
  if (extension.topology === null || configured === null) return null;
  const describeTopics = (list: readonly InternalTopic[]): InternalTopic[] =>
    list
      .map((topic) =>
        configured.problem === null ? { ...topic, partitions: configured.partitionCounts.get(topic.name) ?? 0 } : topic,
      )
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  const { epoch, subtopologies } = extension.topology.spec;
  const described = subtopologies.map((subtopology) => ({
    subtopologyId: subtopology.subtopologyId,
    sourceTopics: subtopology.sourceTopics.toSorted(),
    repartitionSinkTopics: subtopology.repartitionSinkTopics.toSorted(),
    stateChangelogTopics: describeTopics(subtopology.stateChangelogTopics),
    repartitionSourceTopics: describeTopics(subtopology.repartitionSourceTopics),
  }));
  return { epoch, subtopologies: described.sort((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1)) };
}

function describeMember({ memberId, profile, progress, target }: StreamsMember, reported?: ReportedOffsets): DescribedMember {
  const { instanceId, rackId, clientId, clientHost, topologyEpoch, processId, userEndpoint, clientTags } = profile;
  return {
    memberId,
    memberEpoch: progress.memberEpoch,
    instanceId,
    rackId,
    clientId,
    clientHost,
    topologyEpoch,
    processId,
    userEndpoint,
    clientTags,
    taskOffsets: reported?.offsets ?? [],
    taskEndOffsets: reported?.endOffsets ?? [],
    assignment: describeTasks(progress.assigned),
    targetAssignment: describeTasks(target),
    isClassic: false,
  };
}

function describeTasks({ active, standby }: Record<'active' | 'standby', AnyTasks>): DescribedMember['assignment'] {
  return { activeTasks: listOfTasks(active), standbyTasks: listOfTasks(standby), warmupTasks: [] };
}
