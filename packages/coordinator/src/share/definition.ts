/**
 * The rules that make a `ModernGroup` a share group (KIP-932).
 */
import { sometimes } from '@jackdaw/base';
import { isSamePartitions, noPartitions } from '../consumer/member.ts';
import type { GroupDefinition } from '../modern/group.ts';
import { removeMembers } from '../modern/sessions.ts';
import { encodeShareGroupRecord } from './group-record-codec.ts';
import { ShareExtension, type ShareSchema } from './group.ts';

export const shareGroupDefinition: GroupDefinition<ShareSchema> = {
  type: 'share',
  protocolType: 'share',
  blankProfile: { rackId: null, clientId: '', clientHost: '', topicNames: new Set() },
  emptyTarget: noPartitions,
  newProgress: { memberEpoch: 0, previousMemberEpoch: -1, assigned: noPartitions },
  extensionRecordsPosition: 'last',
  offsetRules: null,
  newExtension: () => new ShareExtension(),
  encode: encodeShareGroupRecord,
  configOf: (state, groupId) => state.shareConfigOf(groupId),
  isSameTarget: isSamePartitions,
  activeState: () => 'Stable',
  subscribedTopics: ({ members }) => {
    const all = new Set<string>();
    for (const { profile } of members.values()) for (const name of profile.topicNames) all.add(name);
    return all;
  },
  // With different subscriptions, each member may share a partition in each of its topics. With equal subscriptions, a member
  // shares at most one partition, which the member's own size estimate already covers.
  maxSharedPartitions: ({ members, subscribedTopics }, existingTopics) => {
    const sizes = Array.from(members.values(), ({ profile }) => profile.topicNames.size);
    if (sizes.every((size) => size === subscribedTopics.size)) return 0;
    return sizes.reduce((sum, size) => sum + Math.min(size, existingTopics), 0);
  },
  // No share-specific cleanup is needed, because the partition leaders release a removed member's records independently.
  removeMembers,
  onSessionExpired: () => sometimes('groups: session of a share consumer ended'),
};
