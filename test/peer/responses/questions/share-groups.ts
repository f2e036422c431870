/**
 * Test requests for share groups (KIP-932), following a queue's lifecycle. Members join, fetch and acknowledge records, and
 * leave; then offsets are described, altered and deleted. Each request depends on the state that the previous one left.
 */
import {
  alterShareGroupOffsetsRequest,
  deleteShareGroupOffsetsRequest,
  describeShareGroupOffsetsRequest,
  shareAcknowledgeRequest,
  shareFetchRequest,
  shareGroupDescribeRequest,
  shareGroupHeartbeatRequest,
  type Body,
  type ShareAcknowledgeRequestDraft,
  type ShareFetchRequestDraft,
  type shareFetchResponse,
  type ShareGroupHeartbeatRequestDraft,
  type shareGroupHeartbeatResponse,
} from '@jackdaw/protocol';
import { question, type Question, type QuestionOptions } from '../question.ts';
import { unknownId, type Side } from '../side.ts';
import { queue } from '../world.ts';

const atCoordinator: QuestionOptions = { to: 'coordinator' };

function beat(label: string, fields: Partial<ShareGroupHeartbeatRequestDraft>, options = atCoordinator): Question {
  const isJoining = (fields.memberEpoch ?? 0) === 0;
  const joining = isJoining ? { subscribedTopicNames: ['led'] } : {};
  return question(
    shareGroupHeartbeatRequest,
    [label, { groupId: queue, memberId: 'one', memberEpoch: 0, ...joining, ...fields }],
    options,
  );
}

const untilAssigned: QuestionOptions = {
  ...atCoordinator,
  until: (response) => ((response as Body<typeof shareGroupHeartbeatResponse>).assignment?.topicPartitions.length ?? 0) > 0,
  // Kafka bumps the group epoch for each partition whose state it initializes.
  without: ['memberEpoch'],
};
const described = (label: string, ...groupIds: string[]): Question =>
  question(shareGroupDescribeRequest, [label, { groupIds, includeAuthorizedOperations: true }], {
    ...atCoordinator,
    without: ['memberEpoch', 'groupEpoch', 'assignmentEpoch'],
  });

const memberQuestions = [
  beat('joins', {}, untilAssigned),
  described('one member', queue),
  beat('an epoch far ahead', { memberEpoch: 100 }),
  beat('an unknown member', { memberId: 'nosuch', memberEpoch: 1 }),
  beat('no member id', { memberId: '' }),
  beat('no group id', { groupId: '' }),
  beat('an epoch below that of leaving', { memberEpoch: -2 }),
  beat('joins without topics', { memberId: 'two', subscribedTopicNames: null }),
  beat('joins with no topics', { memberId: 'two', subscribedTopicNames: [] }, { ...atCoordinator, without: ['memberEpoch'] }),
  beat('an empty rack', { memberId: 'two', rackId: '' }),
  beat('a member id that is too long', { memberId: 'm'.repeat(40) }),
  beat('a classic group', { groupId: 'busy' }),
  beat('an unknown group', { groupId: 'nosuch', memberEpoch: 1 }),
  beat('leaves an unknown group', { groupId: 'nosuch', memberEpoch: -1 }),
  beat('an unknown member leaves', { memberId: 'nosuch', memberEpoch: -1 }),
  beat('leaves', { memberId: 'two', memberEpoch: -1 }),
  described('unknown, classic and no group', 'nosuch', 'busy', ''),
  described('the same group twice', queue, queue),
];

type AcknowledgementBatches = ShareAcknowledgeRequestDraft['topics'][number]['partitions'][number]['acknowledgementBatches'];
interface PartitionOptions {
  readonly topic?: string;
  readonly partition?: number;
  readonly acknowledgements?: AcknowledgementBatches;
}

function places(
  side: Side,
  { topic = 'led', partition = 0, acknowledgements = [] }: PartitionOptions,
): ShareAcknowledgeRequestDraft['topics'] {
  const topicId = topic === 'nosuch' ? unknownId : side.topicId(topic);
  return [{ topicId, partitions: [{ partitionIndex: partition, acknowledgementBatches: acknowledgements }] }];
}

const newest: QuestionOptions = { versions: [2, 99] };
const untilAcquired: QuestionOptions = {
  ...newest,
  until: (response) => {
    const { responses } = response as Body<typeof shareFetchResponse>;
    return responses.some(({ partitions }) => partitions.some(({ acquiredRecords }) => acquiredRecords.length > 0));
  },
};

/** Builds a ShareFetch request. The default session epoch of 0 opens a new session. */
function fetch(label: string, fields: Partial<ShareFetchRequestDraft> & PartitionOptions, options = newest): Question {
  const { topic, partition, acknowledgements, ...rest } = fields;
  const limits = { maxWaitMs: 200, minBytes: 1, maxBytes: 1 << 20, maxRecords: 2, batchSize: 2, shareAcquireMode: 1 };
  const partitionOptions = {
    ...(topic && { topic }),
    ...(partition !== undefined && { partition }),
    ...(acknowledgements && { acknowledgements }),
  };
  const body = (side: Side): ShareFetchRequestDraft => ({
    groupId: queue,
    memberId: 'one',
    shareSessionEpoch: 0,
    ...limits,
    isRenewAck: false,
    topics: places(side, partitionOptions),
    forgottenTopicsData: [],
    ...rest,
  });
  return question(shareFetchRequest, [label, body], options);
}

function acknowledge(
  label: string,
  fields: Partial<ShareAcknowledgeRequestDraft> & PartitionOptions,
  options = newest,
): Question {
  const { topic, partition, acknowledgements, ...rest } = fields;
  const partitionOptions = {
    ...(topic && { topic }),
    ...(partition !== undefined && { partition }),
    ...(acknowledgements && { acknowledgements }),
  };
  const body = (side: Side): ShareAcknowledgeRequestDraft => {
    return {
      groupId: queue,
      memberId: 'one',
      shareSessionEpoch: 1,
      isRenewAck: false,
      topics: places(side, partitionOptions),
      ...rest,
    };
  };
  return question(shareAcknowledgeRequest, [label, body], options);
}

const say = (firstOffset: number, lastOffset: number, ...acknowledgeTypes: number[]): AcknowledgementBatches => [
  { firstOffset, lastOffset, acknowledgeTypes },
];

const recordQuestions = [
  fetch('the first records', {}, untilAcquired),
  acknowledge('accepts one', { shareSessionEpoch: 1, acknowledgements: say(0, 0, 1) }),
  acknowledge('the same again', { shareSessionEpoch: 2, acknowledgements: say(0, 0, 1) }),
  acknowledge('releases one', { shareSessionEpoch: 3, acknowledgements: say(1, 1, 2) }),
  acknowledge('what it does not have', { shareSessionEpoch: 4, acknowledgements: say(1, 1, 1) }),
  acknowledge('beyond the end', { shareSessionEpoch: 5, acknowledgements: say(100, 100, 1) }),
  acknowledge('an unknown type', { shareSessionEpoch: 6, acknowledgements: say(1, 1, 9) }),
  acknowledge('too many types', { shareSessionEpoch: 7, acknowledgements: say(1, 1, 1, 1) }),
  acknowledge('no types', { shareSessionEpoch: 8, acknowledgements: say(1, 1) }),
  acknowledge('the last before the first', { shareSessionEpoch: 9, acknowledgements: say(2, 1, 1) }),
  acknowledge('ranges that overlap', { shareSessionEpoch: 10, acknowledgements: [...say(1, 2, 1), ...say(2, 3, 1)] }),
  acknowledge('renews without saying so', { shareSessionEpoch: 11, acknowledgements: say(1, 1, 4) }),
  acknowledge('an unknown topic', { shareSessionEpoch: 12, topic: 'nosuch', acknowledgements: say(1, 1, 1) }),
  acknowledge('an unknown partition', { shareSessionEpoch: 13, partition: 9, acknowledgements: say(1, 1, 1) }),
  acknowledge('a partition that is led elsewhere', { shareSessionEpoch: 14, topic: 'elsewhere', acknowledgements: say(1, 1, 1) }),
  acknowledge('an epoch before', { shareSessionEpoch: 3 }),
  acknowledge('the epoch of a new session', { shareSessionEpoch: 0 }),
  acknowledge('no session', { memberId: 'nobody' }),
  acknowledge('no group id', { groupId: null }),
  acknowledge('no member id', { memberId: null }),
  acknowledge('an empty member id', { memberId: '' }),
  fetch('the released one, and one more', { shareSessionEpoch: 15 }),
  fetch('renews in a fetch', { shareSessionEpoch: 16, isRenewAck: true, acknowledgements: say(1, 2, 4) }),
  fetch('renews and fetches nothing', {
    shareSessionEpoch: 17,
    isRenewAck: true,
    acknowledgements: say(1, 2, 4),
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 0,
    maxRecords: 0,
  }),
  fetch('accepts and gets more', { shareSessionEpoch: 18, acknowledgements: say(1, 2, 1, 3) }),
  fetch('an unknown topic', { shareSessionEpoch: 19, topic: 'nosuch' }),
  fetch('an unknown partition', { shareSessionEpoch: 20, partition: 9 }),
  fetch('a partition that is led elsewhere', { shareSessionEpoch: 21, topic: 'elsewhere' }),
  fetch('an epoch before', { shareSessionEpoch: 3 }),
  fetch('no session', { memberId: 'nobody', shareSessionEpoch: 4 }),
  fetch('words before there is a session', { memberId: 'two', acknowledgements: say(0, 0, 1) }),
  fetch('no group id', { groupId: null }),
  fetch('no member id', { memberId: null }),
  fetch('an empty group id', { groupId: '' }),
  fetch('an empty member id', { memberId: '' }),
  fetch('an unknown mode', { memberId: 'two', shareAcquireMode: 7 }),
  fetch('closes a session that is not there', { memberId: 'nobody', shareSessionEpoch: -1 }),
  fetch('closes the session', { shareSessionEpoch: -1, topics: [] }),
  acknowledge('a session that is closed', { shareSessionEpoch: -1, topics: [] }),
];

type PartitionsByTopic = Readonly<Record<string, number[]>>;
const topicsOf = (expected: PartitionsByTopic): { topicName: string; partitions: number[] }[] =>
  Object.entries(expected).map(([topicName, partitions]) => ({ topicName, partitions }));

const offsetsOf = (label: string, groupId: string, expected: PartitionsByTopic | null): Question => {
  const topics = expected === null ? null : topicsOf(expected);
  return question(describeShareGroupOffsetsRequest, [label, { groups: [{ groupId, topics }] }], {
    ...atCoordinator,
    without: ['leaderEpoch'],
  });
};
const moved = (label: string, groupId: string, expected: PartitionsByTopic): Question => {
  const topics = topicsOf(expected).map(({ topicName, partitions }) => {
    return { topicName, partitions: partitions.map((partitionIndex) => ({ partitionIndex, startOffset: 1 })) };
  });
  return question(alterShareGroupOffsetsRequest, [label, { groupId, topics }], atCoordinator);
};
const deleted = (label: string, groupId: string, ...names: string[]): Question =>
  question(
    deleteShareGroupOffsetsRequest,
    [label, { groupId, topics: names.map((topicName) => ({ topicName })) }],
    atCoordinator,
  );

const offsetQuestions = [
  offsetsOf('some', queue, { led: [0] }),
  // An unknown partition of an existing topic is not tested, because Kafka retries its share coordinator for half a minute.
  offsetsOf('unknown topic', queue, { nosuch: [0] }),
  offsetsOf('a topic that it does not read', queue, { stamped: [0] }),
  offsetsOf('of an unknown group', 'nosuch', null),
  offsetsOf('of a classic group', 'busy', null),
  moved('while there are members', queue, { led: [0] }),
  deleted('while there are members', queue, 'led'),
  beat('the last one leaves', { memberEpoch: -1 }),
  described('an empty group', queue),
  moved('an empty group', queue, { led: [0] }),
  moved('unknown topic and partition', queue, { nosuch: [0], led: [9] }),
  moved('of an unknown group', 'nosuch', { led: [0] }),
  moved('of a classic group', 'busy', { led: [0] }),
  offsetsOf('all', queue, null),
  deleted('unknown topic', queue, 'nosuch'),
  deleted('a topic that it does not read', queue, 'stamped'),
  deleted('its topic', queue, 'led'),
  deleted('of an unknown group', 'nosuch', 'led'),
  deleted('of a classic group', 'busy', 'led'),
  offsetsOf('nothing is left', queue, null),
];

export const shareGroupQuestions: readonly Question[] = [...memberQuestions, ...recordQuestions, ...offsetQuestions];
