/** Test requests for metadata and topic administration. None of them changes the cluster. */
import {
  alterPartitionReassignmentsRequest,
  createPartitionsRequest,
  createTopicsRequest,
  deleteTopicsRequest,
  describeClusterRequest,
  describeTopicPartitionsRequest,
  electLeadersRequest,
  listPartitionReassignmentsRequest,
  metadataRequest,
  type CreateTopicsRequestDraft,
} from '@jackdaw/protocol';
import { question } from '../question.ts';
import { unknownId } from '../side.ts';

type NewTopic = CreateTopicsRequestDraft['topics'][number];

const creation = (topic: Partial<NewTopic>, validateOnly = true): CreateTopicsRequestDraft => ({
  topics: [{ name: 'new', numPartitions: 2, replicationFactor: 3, assignments: [], configs: [], ...topic }],
  timeoutMs: 10_000,
  validateOnly,
});

const more = (name: string, count: number, assignments: { brokerIds: number[] }[] | null = null) => ({
  topics: [{ name, count, assignments }],
  timeoutMs: 10_000,
  validateOnly: true,
});

const move = (replicas: number[] | null, name = 'led', partitionIndex = 0) => ({
  topics: [{ name, partitions: [{ partitionIndex, replicas }] }],
});

/** The requests that are sent after broker 3 has stopped. */
export const missingBrokerQuestions = [
  question(metadataRequest, ['a replica is gone', { topics: [{ name: 'led' }, { name: 'elsewhere' }] }]),
  question(describeTopicPartitionsRequest, ['a replica is gone', { topics: [{ name: 'led' }], cursor: null }]),
  question(describeClusterRequest, [
    'a broker is gone',
    { includeClusterAuthorizedOperations: false, includeFencedBrokers: true },
  ]),
];

export const topicQuestions = [
  question(metadataRequest, ['all topics', { topics: null }], { versions: [1, 99] }),
  question(metadataRequest, ['no topics', { topics: [] }]),
  question(metadataRequest, [
    'some topics',
    { topics: [{ name: 'led' }, { name: 'nosuch' }, { name: 'a/b' }], allowAutoTopicCreation: false },
  ]),
  question(metadataRequest, ['one topic twice', { topics: [{ name: 'led' }, { name: 'led' }] }]),
  question(metadataRequest, [
    'authorized operations',
    {
      topics: [{ name: 'led' }],
      includeClusterAuthorizedOperations: true,
      includeTopicAuthorizedOperations: true,
    },
  ]),
  question(
    metadataRequest,
    [
      'by id',
      (side) => ({
        topics: [
          { name: null, topicId: side.topicId('led') },
          { name: null, topicId: unknownId },
        ],
      }),
    ],
    {
      versions: [10, 99],
    },
  ),
  question(describeTopicPartitionsRequest, ['some topics', { topics: [{ name: 'led' }, { name: 'nosuch' }], cursor: null }]),
  question(describeTopicPartitionsRequest, [
    'one partition a page',
    { topics: [{ name: 'led' }], responsePartitionLimit: 1, cursor: null },
  ]),
  question(describeTopicPartitionsRequest, [
    'a cursor that cannot be',
    {
      topics: [{ name: 'led' }],
      cursor: { topicName: 'led', partitionIndex: -1 },
    },
  ]),
  question(createTopicsRequest, ['valid', creation({})]),
  question(createTopicsRequest, ['there already', creation({ name: 'led' })]),
  question(createTopicsRequest, ['a name that cannot be', creation({ name: 'a/b' })]),
  question(createTopicsRequest, ['a name that differs in a dot', creation({ name: 'com_pressed' })]),
  question(createTopicsRequest, ['no partitions', creation({ numPartitions: 0 })]),
  question(createTopicsRequest, ['more replicas than brokers', creation({ replicationFactor: 4 })]),
  question(createTopicsRequest, ['no replicas', creation({ replicationFactor: 0 })]),
  question(createTopicsRequest, ['an unknown configuration', creation({ configs: [{ name: 'no.such', value: '1' }] })]),
  question(createTopicsRequest, ['a wrong configuration', creation({ configs: [{ name: 'retention.ms', value: 'x' }] })]),
  question(createTopicsRequest, [
    'an unknown broker',
    creation({
      numPartitions: -1,
      replicationFactor: -1,
      assignments: [{ partitionIndex: 0, brokerIds: [9] }],
    }),
  ]),
  question(createTopicsRequest, [
    'assignments beside a count',
    creation({ assignments: [{ partitionIndex: 0, brokerIds: [1] }] }),
  ]),
  question(createTopicsRequest, [
    'twice in one request',
    { topics: [...creation({}).topics, ...creation({}).topics], validateOnly: true },
  ]),
  question(createTopicsRequest, ['nothing', { topics: [] }]),
  question(
    deleteTopicsRequest,
    [
      'unknown',
      { topicNames: ['nosuch', ''], topics: [{ name: 'nosuch', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' }], timeoutMs: 10_000 },
    ],
    {
      versions: [0, 5],
    },
  ),
  question(
    deleteTopicsRequest,
    [
      'unknown, by name and by id',
      {
        topics: [
          { name: 'nosuch', topicId: 'AAAAAAAAAAAAAAAAAAAAAA' },
          { name: null, topicId: unknownId },
        ],
        timeoutMs: 10_000,
      },
    ],
    { versions: [6, 99] },
  ),
  question(createPartitionsRequest, ['valid', more('led', 3)]),
  question(createPartitionsRequest, ['as many as there are', more('led', 2)]),
  question(createPartitionsRequest, ['fewer', more('led', 1)]),
  question(createPartitionsRequest, ['unknown topic', more('nosuch', 3)]),
  question(createPartitionsRequest, ['an unknown broker', more('led', 3, [{ brokerIds: [9] }])]),
  question(createPartitionsRequest, ['too many assignments', more('led', 3, [{ brokerIds: [1] }, { brokerIds: [2] }])]),
  question(electLeadersRequest, [
    'the preferred ones lead',
    {
      topicPartitions: [
        { topic: 'led', partitions: [0, 7] },
        { topic: 'nosuch', partitions: [0] },
      ],
    },
  ]),
  question(listPartitionReassignmentsRequest, ['all', { topics: null }]),
  question(listPartitionReassignmentsRequest, [
    'some',
    {
      topics: [
        { name: 'led', partitionIndexes: [0, 7] },
        { name: 'nosuch', partitionIndexes: [0] },
      ],
    },
  ]),
  question(alterPartitionReassignmentsRequest, ['to where they are', move([1, 2, 3])]),
  question(alterPartitionReassignmentsRequest, ['none to cancel', move(null)]),
  question(alterPartitionReassignmentsRequest, ['an unknown broker', move([9])]),
  question(alterPartitionReassignmentsRequest, ['one broker twice', move([1, 1])]),
  question(alterPartitionReassignmentsRequest, ['no replicas', move([])]),
  question(alterPartitionReassignmentsRequest, ['unknown topic', move([1], 'nosuch')]),
  question(alterPartitionReassignmentsRequest, ['unknown partition', move([1], 'led', 7)]),
];
