/**
 * Test requests for KIP-848 groups, following the members' lifecycle: joining, sharing partitions, changing subscriptions,
 * being rejected and leaving. Each request depends on the state that the previous one left.
 */
import {
  consumerGroupDescribeRequest,
  consumerGroupHeartbeatRequest,
  deleteGroupsRequest,
  describeGroupsRequest,
  encodeBody,
  ErrorCode,
  consumerProtocolSubscription,
  heartbeatRequest,
  joinGroupRequest,
  leaveGroupRequest,
  listGroupsRequest,
  offsetCommitRequest,
  offsetDeleteRequest,
  offsetFetchRequest,
  syncGroupRequest,
  type Body,
  type consumerGroupHeartbeatResponse,
  type ConsumerGroupHeartbeatRequestDraft,
} from '@jackdaw/protocol';
import { question, type Question, type QuestionOptions } from '../question.ts';
import type { Side } from '../side.ts';

const atCoordinator: QuestionOptions = { to: 'coordinator' };
/** Ignores epochs, because Kafka resolves a pattern's topics in the background and then bumps the group epoch. */
const withoutEpochs: QuestionOptions = { ...atCoordinator, without: ['memberEpoch', 'groupEpoch', 'assignmentEpoch'] };
/** Pattern subscriptions exist from version 1. */
const withPattern: QuestionOptions = { ...withoutEpochs, versions: [1, 99] };
const untilIn = (topics: number): QuestionOptions => ({
  ...withPattern,
  until: (response) => {
    const { errorCode, assignment } = response as Body<typeof consumerGroupHeartbeatResponse>;
    return errorCode !== ErrorCode.NONE || assignment?.topicPartitions.length === topics;
  },
});

type Beat = Omit<Partial<ConsumerGroupHeartbeatRequestDraft>, 'topicPartitions'>;
/** Partition numbers, keyed by topic name. */
type Owned = Readonly<Record<string, number[]>>;

/** Returns a builder for a group's heartbeats. A joining heartbeat has all required fields, and others only the given ones. */
function beats(groupId: string, defaults: Beat = {}) {
  return (label: string, fields: Beat & { readonly owned?: Owned }, options = atCoordinator): Question => {
    const { owned, ...rest } = fields;
    const isJoining = (rest.memberEpoch ?? 0) === 0;
    const joining = isJoining ? { rebalanceTimeoutMs: 3_600_000, subscribedTopicNames: ['led'], ...defaults } : {};
    const body = (side: Side): ConsumerGroupHeartbeatRequestDraft => {
      const topics = Object.entries(owned ?? {}).map(([name, partitions]) => ({ topicId: side.topicId(name), partitions }));
      const topicPartitions = owned !== undefined || isJoining ? topics : null;
      return { groupId, memberId: 'one', memberEpoch: 0, topicPartitions, ...joining, ...rest };
    };
    return question(consumerGroupHeartbeatRequest, [label, body], options);
  };
}

const described = (label: string, ...groupIds: string[]): Question =>
  question(consumerGroupDescribeRequest, [label, { groupIds, includeAuthorizedOperations: true }], atCoordinator);

const sharing = beats('sharing');
const sharingQuestions = [
  sharing('the first joins', {}),
  sharing('the first has its partitions', { memberEpoch: 1, owned: { led: [0, 1] } }),
  sharing('nothing new', { memberEpoch: 1 }),
  sharing('a second joins', { memberId: 'two' }),
  described('partitions move', 'sharing'),
  sharing('the second waits', { memberId: 'two', memberEpoch: 2, owned: {} }),
  sharing('the first is to give one up', { memberEpoch: 1, owned: { led: [0, 1] } }),
  sharing('the first has given one up', { memberEpoch: 1, owned: { led: [0] } }),
  sharing('the first has given the other up', { memberEpoch: 1, owned: { led: [1] } }),
  sharing('the second gets it', { memberId: 'two', memberEpoch: 2, owned: {} }),
  described('partitions have moved', 'sharing'),
  sharing('an epoch before', { memberEpoch: 1, owned: { led: [0] } }),
  sharing('an epoch before, with too many partitions', { memberEpoch: 1, owned: { led: [0, 1] } }),
  sharing('an epoch before, without partitions', { memberEpoch: 1 }),
  sharing('a partition of the other', { memberEpoch: 2, owned: { led: [0, 1] } }),
  sharing('a topic that it has not', { memberEpoch: 2, owned: { elsewhere: [0] } }),
  sharing('other topics', { memberEpoch: 2, subscribedTopicNames: ['elsewhere', 'led'] }),
  sharing('another assignor', { memberEpoch: 3, serverAssignor: 'range' }),
  sharing('joins again with another assignor', { serverAssignor: 'range' }),
  sharing('an assignor without a name', { serverAssignor: '' }),
  sharing('an assignor by its class', {
    serverAssignor: 'org.apache.kafka.coordinator.group.assignor.RangeAssignor',
  }),
  sharing('an assignor in capitals', { serverAssignor: 'RANGE' }),
  sharing('an empty rack', { rackId: '' }),
  sharing('a rack', { rackId: 'here' }),
  sharing('no topics', { memberId: 'idle', subscribedTopicNames: [] }),
  sharing('the same topic twice', { memberId: 'idle', subscribedTopicNames: ['stamped', 'stamped'] }),
  sharing('a name that no topic can have', { memberId: 'idle', subscribedTopicNames: ['a b', ''] }),
  sharing('a rebalance timeout of 0', { memberId: 'idle', rebalanceTimeoutMs: 0 }),
  sharing('a negative rebalance timeout', { memberId: 'idle', rebalanceTimeoutMs: -2 }),
  described('three members', 'sharing'),
  described('one group twice', 'sharing', 'sharing'),
];

const statics = beats('static', { instanceId: 'first' });
const staticQuestions = [
  statics('an empty instance id', { instanceId: '' }),
  statics('a static member joins', {}, { ...atCoordinator, versions: [1, 1] }),
  statics('another with its instance id', { memberId: 'two' }),
  statics('another speaks for it', { memberId: 'two', memberEpoch: 1, instanceId: 'first' }),
  statics('an unknown instance id', { memberEpoch: 1, instanceId: 'nosuch' }),
  statics('goes on without its instance id', { memberEpoch: 1 }),
  statics('another leaves for it', { memberId: 'two', memberEpoch: -2, instanceId: 'first' }),
  statics('leaves for a while', { memberEpoch: -2, instanceId: 'first' }),
  described('a static member is away', 'static'),
  statics('goes on while it is away', { memberEpoch: 1, instanceId: 'first' }),
  statics('comes back as another', { memberId: 'two' }, { ...atCoordinator, versions: [1, 1] }),
  described('a static member is back', 'static'),
  statics('the one before it', { memberEpoch: 1, instanceId: 'first' }),
  statics('the one before it leaves', { memberEpoch: -1, instanceId: 'first' }),
  statics('leaves for good', { memberId: 'two', memberEpoch: -1, instanceId: 'first' }),
  described('a group that is empty', 'static'),
  statics('leaves an empty group', { memberEpoch: -1 }),
  statics('leaves an unknown group', { groupId: 'nosuch', memberEpoch: -1 }),
  statics('leaves an unknown group for a while', { groupId: 'nosuch', memberEpoch: -2, instanceId: 'first' }),
  statics('leaves a classic group', { groupId: 'busy', memberEpoch: -1 }),
];

const renaming = beats('renaming', { instanceId: 'first' });
const renamingQuestions = [
  renaming('joins with an instance id', {}, { ...atCoordinator, versions: [1, 1] }),
  renaming('joins again', {}),
  renaming('joins again with another instance id', { instanceId: 'second' }),
  renaming('joins again without its instance id', { instanceId: null }),
];

const patterned = beats('by pattern', { subscribedTopicNames: null });
const wrongPatterns = ['(', '[z-a]', 'a**', '(?=led)', '(a)\\1', 'a{1001}', '\\pX', '(?P<n>a)(?P<n>b)'];
const patternQuestions = [
  patterned('a pattern', { subscribedTopicRegex: 'le.*', subscribedTopicNames: [] }, untilIn(1)),
  question(
    consumerGroupDescribeRequest,
    ['a member with a pattern', { groupIds: ['by pattern'], includeAuthorizedOperations: true }],
    withoutEpochs,
  ),
  patterned('another pattern', { subscribedTopicRegex: 'stamp|stamped|elsewhere' }, untilIn(2)),
  patterned('a pattern and names', { subscribedTopicRegex: '(?i)LED', subscribedTopicNames: ['com.pressed'] }, untilIn(2)),
  patterned('a pattern that matches nothing', { memberId: 'two', subscribedTopicRegex: 'le' }, withPattern),
  patterned('an empty pattern', { memberId: 'two', subscribedTopicRegex: '' }, withPattern),
  patterned('neither a pattern nor names', { memberId: 'two' }),
  ...wrongPatterns.map((subscribedTopicRegex) =>
    patterned(`the pattern ${subscribedTopicRegex}`, { memberId: 'three', subscribedTopicRegex }, withPattern),
  ),
];

/** Encodes a classic consumer's subscription, prefixed with its version. */
function subscriptionWith(ownedPartitions: { topic: string; partitions: number[] }[]): Uint8Array {
  const body = encodeBody(consumerProtocolSubscription, 1, { topics: ['led'], userData: null, ownedPartitions });
  return Buffer.concat([Buffer.from([0, 1]), body]);
}
const subscription = subscriptionWith([]);
const atWork = subscriptionWith([{ topic: 'led', partitions: [0] }]);
const classicJoin = (protocolType: string, protocols: readonly { name: string; metadata: Uint8Array }[]) => ({
  groupId: 'sharing',
  sessionTimeoutMs: 10_000,
  rebalanceTimeoutMs: 10_000,
  memberId: 'nobody',
  protocolType,
  protocols: [...protocols],
});
const unknownMember = { groupId: 'sharing', generationId: 3, memberId: 'nobody' };
const consumerNamed = { ...unknownMember, protocolType: 'consumer', protocolName: 'range', assignments: [] };

/** Classic protocol requests sent to a KIP-848 group. */
const classicQuestions = [
  question(
    joinGroupRequest,
    ['a new group, by one that was expelled', classicJoin('consumer', [{ name: 'range', metadata: atWork }])],
    atCoordinator,
  ),
  question(
    joinGroupRequest,
    [
      'a new group, with an instance id that nobody has',
      { ...classicJoin('consumer', [{ name: 'range', metadata: subscription }]), groupInstanceId: 'nosuch' },
    ],
    { ...atCoordinator, versions: [5, 99] },
  ),
  question(
    joinGroupRequest,
    ['a new group, by a member that is not there', classicJoin('consumer', [{ name: 'range', metadata: subscription }])],
    atCoordinator,
  ),
  question(
    joinGroupRequest,
    ['a new group, with another kind of protocol', classicJoin('connect', [{ name: 'range', metadata: subscription }])],
    atCoordinator,
  ),
  question(joinGroupRequest, ['a new group, without protocols', classicJoin('consumer', [])], atCoordinator),
  question(syncGroupRequest, ['a new group', consumerNamed], atCoordinator),
  question(heartbeatRequest, ['a new group', unknownMember], atCoordinator),
  question(
    heartbeatRequest,
    ['a new group, by a member of the new protocol', { ...unknownMember, memberId: 'two' }],
    atCoordinator,
  ),
  question(leaveGroupRequest, ['a new group', { ...unknownMember, members: [{ memberId: 'nobody' }] }], atCoordinator),
  question(describeGroupsRequest, ['new groups', { groups: ['sharing', 'static', 'by pattern'] }], atCoordinator),
  question(deleteGroupsRequest, ['a new group with members', { groupsNames: ['sharing'] }], atCoordinator),
];

const commitOf = (memberId: string, generationIdOrMemberEpoch: number) => (side: Side) => ({
  groupId: 'sharing',
  memberId,
  generationIdOrMemberEpoch,
  topics: [
    {
      name: 'led',
      topicId: side.topicId('led'),
      partitions: [{ partitionIndex: 0, committedOffset: 1, committedLeaderEpoch: 0, committedMetadata: null }],
    },
  ],
});
const storedFor = (memberId: string | null, memberEpoch: number) => (side: Side) => ({
  groups: [
    {
      groupId: 'sharing',
      memberId,
      memberEpoch,
      topics: [{ name: 'led', topicId: side.topicId('led'), partitionIndexes: [0, 1] }],
    },
  ],
});
const withEpochs: QuestionOptions = { ...atCoordinator, versions: [9, 99] };

const offsetQuestions = [
  question(offsetCommitRequest, ['a new group, without a member', commitOf('', -1)], atCoordinator),
  question(offsetCommitRequest, ['a new group, by a member that is not there', commitOf('nobody', 1)], atCoordinator),
  question(offsetCommitRequest, ['a new group, with an epoch to come', commitOf('two', 99)], atCoordinator),
  question(offsetCommitRequest, ['a new group, with an epoch before', commitOf('two', 0)], atCoordinator),
  question(offsetFetchRequest, ['a new group, without a member', storedFor(null, -1)], { ...atCoordinator, versions: [8, 99] }),
  question(offsetFetchRequest, ['a new group, by a member that is not there', storedFor('nobody', 1)], withEpochs),
  question(offsetFetchRequest, ['a new group, with an epoch to come', storedFor('two', 99)], withEpochs),
  question(
    offsetDeleteRequest,
    [
      'a topic that a new group reads',
      {
        groupId: 'sharing',
        topics: ['led', 'com.pressed'].map((name) => ({ name, partitions: [{ partitionIndex: 0 }] })),
      },
    ],
    atCoordinator,
  ),
];

const listed = (label: string, filter: { statesFilter?: string[]; typesFilter?: string[] }): Question =>
  question(listGroupsRequest, [label, filter], { ...atCoordinator, versions: [5, 99] });

/** A group that has only committed offsets at first, and gains members later. */
const grown = beats('grown');
const grownQuestions = [
  question(
    offsetCommitRequest,
    ['before there are members', (side: Side) => ({ ...commitOf('', -1)(side), groupId: 'grown' })],
    atCoordinator,
  ),
  described('a group of offsets only', 'grown'),
  grown('joins a group of offsets only', {}),
  described('a group that had offsets only', 'grown'),
  grown('leaves it again', { memberEpoch: -1 }),
  question(describeGroupsRequest, ['an empty new group', { groups: ['grown'] }], atCoordinator),
  listed('new groups that are empty', { statesFilter: ['empty'], typesFilter: ['Consumer'] }),
  listed('classic groups', { typesFilter: ['classic'] }),
  listed('new groups at work', { statesFilter: ['Stable', 'reconciling', 'ASSIGNING'], typesFilter: ['consumer'] }),
  question(deleteGroupsRequest, ['a new group without members', { groupsNames: ['grown'] }], atCoordinator),
  described('a group that was deleted', 'grown'),
];

export const consumerGroupQuestions = [
  ...sharingQuestions,
  ...classicQuestions,
  ...offsetQuestions,
  ...staticQuestions,
  ...renamingQuestions,
  ...patternQuestions,
  ...grownQuestions,
];
