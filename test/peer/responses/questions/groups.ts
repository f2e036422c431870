/**
 * Test requests for groups: one with a member, one with only committed offsets, and unknown ones. They go to both the
 * coordinator and other brokers.
 */
import {
  consumerGroupDescribeRequest,
  consumerGroupHeartbeatRequest,
  deleteGroupsRequest,
  describeGroupsRequest,
  findCoordinatorRequest,
  heartbeatRequest,
  joinGroupRequest,
  leaveGroupRequest,
  listGroupsRequest,
  offsetCommitRequest,
  offsetDeleteRequest,
  offsetFetchRequest,
  syncGroupRequest,
} from '@jackdaw/protocol';
import { question, type QuestionOptions } from '../question.ts';
import { unknownId, type Side } from '../side.ts';

const atCoordinator: QuestionOptions = { to: 'coordinator' };
const noBytes = new Uint8Array(0);

const join = (fields: object = {}) => ({
  groupId: 'busy',
  sessionTimeoutMs: 10_000,
  memberId: '',
  protocolType: 'consumer',
  protocols: [{ name: 'range', metadata: noBytes }],
  ...fields,
});

const commit = (groupId: string, fields: object = {}) => {
  return (side: Side) => ({
    groupId,
    memberId: '',
    topics: [
      {
        name: 'led',
        topicId: side.topicId('led'),
        partitions: [0, 7].map((partitionIndex) => ({
          partitionIndex,
          committedOffset: 2,
          committedLeaderEpoch: 0,
          committedMetadata: 'here',
        })),
      },
      { name: 'nosuch', topicId: unknownId, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }] },
    ],
    ...fields,
  });
};

const stored = (groupId: string, isAll = false) => {
  return (side: Side) => {
    const topics = isAll
      ? null
      : [
          { name: 'led', topicId: side.topicId('led'), partitionIndexes: [0, 1, 7] },
          { name: 'nosuch', topicId: unknownId, partitionIndexes: [0] },
        ];
    return { groupId, topics, groups: [{ groupId, topics }] };
  };
};

/** The heartbeat of a member that joins a new KIP-848 group. */
const beat = (fields: object = {}) => ({
  groupId: 'assigned',
  memberId: 'one',
  memberEpoch: 0,
  rebalanceTimeoutMs: 3_600_000,
  subscribedTopicNames: ['led', 'nosuch'],
  topicPartitions: [],
  ...fields,
});

const firstPattern: QuestionOptions = { ...atCoordinator, versions: [1, 99] };

const assignedGroupQuestions = [
  question(consumerGroupHeartbeatRequest, ['joins', beat()], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['joins again', beat({ subscribedTopicRegex: '' })], firstPattern),
  question(consumerGroupHeartbeatRequest, ['no group id', beat({ groupId: '' })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['no member id', beat({ memberId: '', memberEpoch: 1 })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['no rebalance timeout', beat({ rebalanceTimeoutMs: -1 })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['no subscription', beat({ subscribedTopicNames: null })], atCoordinator),
  question(
    consumerGroupHeartbeatRequest,
    ['joins with partitions', (side: Side) => beat({ topicPartitions: [{ topicId: side.topicId('led'), partitions: [0] }] })],
    atCoordinator,
  ),
  question(consumerGroupHeartbeatRequest, ['an unknown assignor', beat({ serverAssignor: 'nosuch' })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['no pattern', beat({ subscribedTopicRegex: '(' })], firstPattern),
  question(consumerGroupHeartbeatRequest, ['an epoch that means nothing', beat({ memberEpoch: -3 })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['leaves for a while', beat({ memberEpoch: -2 })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['an epoch to come', beat({ memberEpoch: 99 })], atCoordinator),
  question(
    consumerGroupHeartbeatRequest,
    ['a member that is not there', beat({ memberId: 'nobody', memberEpoch: 1 })],
    atCoordinator,
  ),
  question(consumerGroupHeartbeatRequest, ['an unknown group', beat({ groupId: 'nosuch', memberEpoch: 1 })], atCoordinator),
  question(consumerGroupHeartbeatRequest, ['a classic group', beat({ groupId: 'busy', memberEpoch: 1 })], atCoordinator),
  question(
    consumerGroupDescribeRequest,
    ['all kinds', { groupIds: ['assigned', 'busy', 'simple', 'nosuch', ''], includeAuthorizedOperations: true }],
    atCoordinator,
  ),
  question(describeGroupsRequest, ['an assigned group', { groups: ['assigned'] }], atCoordinator),
  question(listGroupsRequest, ['by type', { typesFilter: ['consumer'] }], { ...atCoordinator, versions: [5, 99] }),
  question(consumerGroupHeartbeatRequest, ['leaves', beat({ memberEpoch: -1 })], atCoordinator),
];

export const groupQuestions = [
  ...assignedGroupQuestions,
  question(findCoordinatorRequest, ['of a group', { key: 'g', keyType: 0, coordinatorKeys: ['g', 'h'] }]),
  question(findCoordinatorRequest, ['of an unknown kind', { key: 'g', keyType: 9, coordinatorKeys: ['g'] }], {
    versions: [1, 99],
  }),
  question(joinGroupRequest, ['no group id', join({ groupId: '' })], atCoordinator),
  question(joinGroupRequest, ['a session that is too short', join({ sessionTimeoutMs: 1 })], atCoordinator),
  question(joinGroupRequest, ['a member that is not there', join({ memberId: 'nobody' })], atCoordinator),
  question(joinGroupRequest, ['another kind of protocol', join({ protocolType: 'connect' })], atCoordinator),
  question(joinGroupRequest, ['no protocols', join({ protocols: [] })], atCoordinator),
  question(
    syncGroupRequest,
    [
      'a member that is not there',
      { groupId: 'busy', generationId: 1, memberId: 'nobody', assignments: [], protocolType: 'consumer', protocolName: 'range' },
    ],
    atCoordinator,
  ),
  question(
    syncGroupRequest,
    [
      'an unknown group',
      {
        groupId: 'nosuch',
        generationId: 1,
        memberId: 'nobody',
        assignments: [],
        protocolType: 'consumer',
        protocolName: 'range',
      },
    ],
    atCoordinator,
  ),
  question(
    syncGroupRequest,
    ['no protocol', { groupId: 'busy', generationId: 1, memberId: 'nobody', assignments: [] }],
    atCoordinator,
  ),
  question(
    heartbeatRequest,
    ['a member that is not there', { groupId: 'busy', generationId: 1, memberId: 'nobody' }],
    atCoordinator,
  ),
  question(heartbeatRequest, ['an unknown group', { groupId: 'nosuch', generationId: 1, memberId: 'nobody' }], atCoordinator),
  question(heartbeatRequest, ['no group id', { groupId: '', generationId: 1, memberId: 'nobody' }], atCoordinator),
  question(
    leaveGroupRequest,
    ['a member that is not there', { groupId: 'busy', memberId: 'nobody', members: [{ memberId: 'nobody' }] }],
    atCoordinator,
  ),
  question(
    leaveGroupRequest,
    ['an unknown group', { groupId: 'nosuch', memberId: 'nobody', members: [{ memberId: 'nobody' }] }],
    atCoordinator,
  ),
  question(
    describeGroupsRequest,
    ['all kinds', { groups: ['busy', 'simple', 'nosuch', ''], includeAuthorizedOperations: true }],
    atCoordinator,
  ),
  question(listGroupsRequest, ['all', {}], atCoordinator),
  question(listGroupsRequest, ['by state', { statesFilter: ['Empty'] }], { ...atCoordinator, versions: [4, 99] }),
  question(listGroupsRequest, ['an unknown state and type', { statesFilter: ['nosuch'], typesFilter: ['nosuch'] }], {
    ...atCoordinator,
    versions: [4, 99],
  }),
  question(offsetCommitRequest, ['without members', commit('simple')], atCoordinator),
  question(offsetCommitRequest, ['of a group with members', commit('busy')], atCoordinator),
  question(
    offsetCommitRequest,
    ['by a member that is not there', commit('busy', { memberId: 'nobody', generationIdOrMemberEpoch: 1 })],
    atCoordinator,
  ),
  question(
    offsetCommitRequest,
    ['a generation of an unknown group', commit('nosuch', { memberId: 'nobody', generationIdOrMemberEpoch: 1 })],
    atCoordinator,
  ),
  question(offsetFetchRequest, ['some', stored('simple')], atCoordinator),
  question(offsetFetchRequest, ['all', stored('simple', true)], { ...atCoordinator, versions: [2, 99] }),
  question(offsetFetchRequest, ['an unknown group', stored('nosuch')], atCoordinator),
  question(
    offsetDeleteRequest,
    ['unknown ones', { groupId: 'simple', topics: [{ name: 'nosuch', partitions: [{ partitionIndex: 0 }] }] }],
    atCoordinator,
  ),
  question(offsetDeleteRequest, ['an unknown group', { groupId: 'nosuch', topics: [] }], atCoordinator),
  question(deleteGroupsRequest, ['a group with members, unknown ones', { groupsNames: ['busy', 'nosuch', ''] }], atCoordinator),
];
