/**
 * The rules that make a `ModernGroup` a streams group (KIP-1071).
 */
import { sometimes } from '@jackdaw/base';
import type { CommittedPartition } from '../group.ts';
import type { GroupDefinition } from '../modern/group.ts';
import { offsetRulesOf } from '../modern/offset-rules.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import { removeMembers } from '../modern/sessions.ts';
import { encodeStreamsGroupRecord } from './group-record-codec.ts';
import { StreamsExtension, type StreamsGroup, type StreamsMember, type StreamsSchema } from './group.ts';
import { blankProfile, isSameTaskRoles, newProgress, noTasks } from './member.ts';

export const streamsGroupDefinition: GroupDefinition<StreamsSchema> = {
  type: 'streams',
  protocolType: 'streams',
  blankProfile,
  emptyTarget: noTasks,
  newProgress,
  extensionRecordsPosition: 'after-group-epoch',
  offsetRules: offsetRulesOf({ assignmentEpochOf, isClassic: () => false }),
  newExtension: () => new StreamsExtension(),
  encode: encodeStreamsGroupRecord,
  configOf: (state, groupId) => state.streamsConfigOf(groupId),
  isSameTarget: isSameTaskRoles,
  activeState,
  subscribedTopics: ({ members, extension }) => new Set(members.size === 0 ? [] : extension.topology?.readers.keys()),
  removeMembers,
  resumeTimers: (state, group, member) => {
    if (member.progress.state === 'unrevoked') startRebalanceTimeout(state, group, member);
  },
  onSessionExpired: () => sometimes('groups: session of a streams member ended'),
};

function activeState({ epoch, targetEpoch, inputs, members, extension }: StreamsGroup): string {
  if (inputs === undefined || inputs.validatedTopologyEpoch !== extension.topology?.spec.epoch) return 'NotReady';
  if (epoch > targetEpoch) return 'Assigning';
  for (const { progress } of members.values()) {
    if (progress.state !== 'stable' || progress.memberEpoch !== targetEpoch) return 'Reconciling';
  }
  return 'Stable';
}

/**
 * Returns the epoch in which the member was assigned the active task that reads the partition, or null if it does not own that
 * task. The task has the partition's number, in the subtopology that reads the partition's topic.
 */
function assignmentEpochOf(group: StreamsGroup, { progress }: StreamsMember, committed: CommittedPartition): number | null {
  const { topic, partition } = committed;
  const subtopologyId = group.extension.topology?.readers.get(topic);
  if (subtopologyId === undefined) return null;
  const { assigned, revoking } = progress;
  return assigned.active.get(subtopologyId)?.get(partition) ?? revoking.active.get(subtopologyId)?.get(partition) ?? null;
}
