/**
 * The rules that make a `ModernGroup` a consumer group (KIP-848).
 */
import { sometimes } from '@jackdaw/base';
import { consumerProtocolType } from '../consumer-protocol.ts';
import type { GroupDefinition } from '../modern/group.ts';
import { offsetRulesOf } from '../modern/offset-rules.ts';
import { startRebalanceTimeout } from '../modern/rebalance-timeout.ts';
import { removeMembers } from './fence.ts';
import { encodeConsumerGroupRecord } from './group-record-codec.ts';
import { ConsumerExtension, type ConsumerGroup, type ConsumerSchema } from './group.ts';
import { blankProfile, isSamePartitions, newProgress, noPartitions, isClassic } from './member.ts';

export const consumerGroupDefinition: GroupDefinition<ConsumerSchema> = {
  type: 'consumer',
  protocolType: consumerProtocolType,
  blankProfile,
  emptyTarget: noPartitions,
  newProgress,
  extensionRecordsPosition: 'after-group-epoch',
  offsetRules: offsetRulesOf<ConsumerSchema>({
    assignmentEpochOf: (_group, { progress }, { topicId, partition }) =>
      progress.assigned.get(topicId)?.get(partition) ?? progress.revoking.get(topicId)?.get(partition) ?? null,
    isClassic,
  }),
  newExtension: () => new ConsumerExtension(),
  encode: encodeConsumerGroupRecord,
  configOf: (state, groupId) => state.consumerConfigOf(groupId),
  isSameTarget: isSamePartitions,
  activeState,
  subscribedTopics: ({ extension }) => extension.subscribedTopics(),
  removeMembers,
  sessionTimeoutMsOf: ({ profile }) => profile.classic?.sessionTimeoutMs,
  resumeTimers: (state, group, member) => {
    if (member.progress.state === 'unrevoked' && !isClassic(member)) startRebalanceTimeout(state, group, member);
  },
  onSessionExpired: () => sometimes('groups: session of a consumer ended'),
};

function activeState({ epoch, targetEpoch, members }: ConsumerGroup): string {
  if (epoch > targetEpoch) return 'Assigning';
  for (const { progress } of members.values()) {
    if (progress.state !== 'stable' || progress.memberEpoch !== targetEpoch) return 'Reconciling';
  }
  return 'Stable';
}
