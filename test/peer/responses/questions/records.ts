/**
 * Test requests for Produce, Fetch and offset lookups. They go to a leader, a follower and a broker without a replica, and
 * include invalid values.
 */
import { nodeCodecs } from '@jackdaw/broker';
import {
  codecZstd,
  deleteRecordsRequest,
  describeProducersRequest,
  encodeBatch,
  fetchRequest,
  listOffsetsRequest,
  offsetForLeaderEpochRequest,
  produceRequest,
} from '@jackdaw/protocol';
import { question } from '../question.ts';
import { unknownId, type Side } from '../side.ts';
import { batch, firstTimestamp } from '../world.ts';

function topicRef(side: Side, name: string): { topicId: string } {
  return { topicId: side.topicIds.get(name) ?? unknownId };
}

interface Write {
  readonly topic?: string;
  readonly index?: number;
  readonly acks?: number;
  readonly records?: Uint8Array | null;
}

const write = ({ topic = 'led', index = 0, acks = -1, records = batch(0) }: Write) => {
  return (side: Side) => ({
    acks,
    timeoutMs: 10_000,
    topicData: [{ name: topic, ...topicRef(side, topic), partitionData: [{ index, records }] }],
  });
};

const value = (timestamp: number): Uint8Array => encodeBatch({ records: [{ key: null, value: new Uint8Array(1), timestamp }] });
const damaged = value(firstTimestamp);
damaged[30] = (damaged[30] ?? 0) ^ 1;

const compressed = encodeBatch({ records: [{ key: null, value: new Uint8Array(1) }], codec: codecZstd }, nodeCodecs);

const produceQuestions = [
  question(produceRequest, ['a batch that is there already', write({})]),
  question(produceRequest, ['a batch that is there already, at log append time', write({ topic: 'stamped' })]),
  question(produceRequest, ['a gap in the sequence', write({ records: batch(90) })]),
  question(produceRequest, ['unknown topic', write({ topic: 'nosuch' })]),
  question(produceRequest, ['unknown partition', write({ index: 7 })]),
  question(produceRequest, ['at a follower', write({ index: 1, records: value(firstTimestamp) })]),
  question(produceRequest, ['where no replica is', write({ topic: 'elsewhere', records: value(firstTimestamp) })]),
  question(produceRequest, ['acks that cannot be', write({ acks: 2 })]),
  question(produceRequest, ['damaged records', write({ records: damaged })]),
  question(produceRequest, ['a time far in the future', write({ records: value(4_000_000_000_000) })]),
  question(produceRequest, ['zstd', write({ topic: 'nosuch', records: compressed })]),
  question(produceRequest, ['nothing', () => ({ acks: -1, timeoutMs: 1, topicData: [] })]),
];

interface Read {
  readonly topic?: string;
  readonly partition?: number;
  readonly currentLeaderEpoch?: number;
  readonly fetchOffset?: number;
  readonly lastFetchedEpoch?: number;
  readonly sessionEpoch?: number;
}

const read = ({
  topic = 'led',
  partition = 0,
  currentLeaderEpoch = -1,
  fetchOffset = 0,
  lastFetchedEpoch = -1,
  sessionEpoch = -1,
}: Read) => {
  return (side: Side) => {
    const fetchPartition = { partition, currentLeaderEpoch, fetchOffset, lastFetchedEpoch, partitionMaxBytes: 1_048_576 };
    const topics = [{ topic, ...topicRef(side, topic), partitions: [fetchPartition] }];
    return { maxWaitMs: 0, minBytes: 0, sessionId: sessionEpoch > 0 ? 5 : 0, sessionEpoch, topics };
  };
};

const fetchQuestions = [
  question(fetchRequest, ['all records', read({})]),
  question(fetchRequest, ['from the middle of a batch', read({ fetchOffset: 4 })]),
  question(fetchRequest, ['at the end', read({ fetchOffset: 6 })]),
  question(fetchRequest, ['beyond the end', read({ fetchOffset: 99 })]),
  question(fetchRequest, ['a topic that is compressed with zstd', read({ topic: 'com.pressed' })]),
  question(fetchRequest, ['unknown topic', read({ topic: 'nosuch' })]),
  question(fetchRequest, ['unknown partition', read({ partition: 7 })]),
  question(fetchRequest, ['where no replica is', read({ topic: 'elsewhere' })]),
  question(fetchRequest, ['a leader epoch that is over', read({ partition: 1, currentLeaderEpoch: 0 })], { to: 2 }),
  question(fetchRequest, ['a leader epoch to come', read({ currentLeaderEpoch: 99 })]),
  question(fetchRequest, ['at a follower', read({ partition: 1 })]),
  question(fetchRequest, ['at a follower, a leader epoch to come', read({ partition: 1, currentLeaderEpoch: 99 })]),
  question(fetchRequest, ['a last epoch that the log does not know', read({ fetchOffset: 3, lastFetchedEpoch: 50 })]),
  question(fetchRequest, ['an unknown session', read({ sessionEpoch: 3 })]),
];

interface Search {
  readonly topic?: string;
  readonly partitionIndex?: number;
  readonly currentLeaderEpoch?: number;
}

const search = (timestamp: number, { topic = 'led', partitionIndex = 0, currentLeaderEpoch = -1 }: Search = {}) => ({
  replicaId: -1,
  topics: [{ name: topic, partitions: [{ partitionIndex, currentLeaderEpoch, timestamp }] }],
});

const searchQuestions = [
  ...[-1, -2, -3, -4, -5, -6, -7].map((timestamp) => question(listOffsetsRequest, [`timestamp ${timestamp}`, search(timestamp)])),
  question(listOffsetsRequest, ['a time among the records', search(firstTimestamp + 1_500)]),
  question(listOffsetsRequest, ['a time after all records', search(firstTimestamp + 1_000_000)]),
  question(listOffsetsRequest, ['an empty partition', search(firstTimestamp, { partitionIndex: 1 })], { to: 2 }),
  question(listOffsetsRequest, ['unknown topic', search(-1, { topic: 'nosuch' })]),
  question(listOffsetsRequest, ['unknown partition', search(-1, { partitionIndex: 7 })]),
  question(listOffsetsRequest, ['at a follower', search(-1, { partitionIndex: 1 })]),
  question(listOffsetsRequest, ['where no replica is', search(-1, { topic: 'elsewhere' })]),
  question(listOffsetsRequest, ['a leader epoch to come', search(-1, { currentLeaderEpoch: 99 })]),
  question(listOffsetsRequest, [
    'at a follower, a leader epoch to come',
    search(-1, { partitionIndex: 1, currentLeaderEpoch: 99 }),
  ]),
];

const epochEnd = (leaderEpoch: number, { topic = 'led', partitionIndex = 0, currentLeaderEpoch = -1 }: Search = {}) => ({
  topics: [{ topic, partitions: [{ partition: partitionIndex, currentLeaderEpoch, leaderEpoch }] }],
});

const epochQuestions = [
  question(offsetForLeaderEpochRequest, ['the first epoch', epochEnd(0)]),
  question(offsetForLeaderEpochRequest, ['an epoch that is not there', epochEnd(50)]),
  question(offsetForLeaderEpochRequest, ['unknown topic', epochEnd(0, { topic: 'nosuch' })]),
  question(offsetForLeaderEpochRequest, ['at a follower', epochEnd(0, { partitionIndex: 1 })]),
  question(offsetForLeaderEpochRequest, ['a leader epoch to come', epochEnd(0, { currentLeaderEpoch: 99 })]),
];

const deletion = (offset: number, name = 'led', partitionIndex = 0) => ({
  topics: [{ name, partitions: [{ partitionIndex, offset }] }],
  timeoutMs: 10_000,
});

export const recordQuestions = [
  ...produceQuestions,
  ...fetchQuestions,
  ...searchQuestions,
  ...epochQuestions,
  question(deleteRecordsRequest, ['nothing below 0', deletion(0)]),
  question(deleteRecordsRequest, ['beyond the end', deletion(99)]),
  question(deleteRecordsRequest, ['unknown topic', deletion(0, 'nosuch')]),
  question(deleteRecordsRequest, ['at a follower', deletion(0, 'led', 1)]),
  question(describeProducersRequest, [
    'at a leader, at a follower, and unknown ones',
    {
      topics: [
        { name: 'led', partitionIndexes: [0, 1, 7] },
        { name: 'nosuch', partitionIndexes: [0] },
        { name: 'elsewhere', partitionIndexes: [0] },
      ],
    },
  ]),
];
