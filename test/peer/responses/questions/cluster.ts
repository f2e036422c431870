/** Test requests for cluster metadata, configs, and features that these clusters do not use. */
import {
  addOffsetsToTxnRequest,
  addPartitionsToTxnRequest,
  alterClientQuotasRequest,
  alterConfigsRequest,
  alterReplicaLogDirsRequest,
  alterUserScramCredentialsRequest,
  apiVersionsRequest,
  createAclsRequest,
  createDelegationTokenRequest,
  deleteAclsRequest,
  describeAclsRequest,
  describeClientQuotasRequest,
  describeClusterRequest,
  describeConfigsRequest,
  describeDelegationTokenRequest,
  describeLogDirsRequest,
  describeQuorumRequest,
  describeTransactionsRequest,
  describeUserScramCredentialsRequest,
  endTxnRequest,
  expireDelegationTokenRequest,
  incrementalAlterConfigsRequest,
  initProducerIdRequest,
  listConfigResourcesRequest,
  listTransactionsRequest,
  renewDelegationTokenRequest,
  saslAuthenticateRequest,
  saslHandshakeRequest,
  txnOffsetCommitRequest,
  unregisterBrokerRequest,
  unregisterControllerRequest,
} from '@jackdaw/protocol';
import { question, type QuestionOptions } from '../question.ts';
import { unknownId } from '../side.ts';

const software = { clientSoftwareName: 'answers', clientSoftwareVersion: '1' };
const resources = { topic: 2, broker: 4, logger: 8, metrics: 16, group: 32 };
const noBytes = new Uint8Array(0);

const described = (resourceType: number, resourceName: string, configurationKeys: string[] | null = null) => ({
  resources: [{ resourceType, resourceName, configurationKeys }],
  includeSynonyms: true,
});

const altered = (resourceType: number, resourceName: string, [name, value]: readonly [string, string | null]) => ({
  resources: [{ resourceType, resourceName, configs: [{ name, value, configOperation: 0 }] }],
  validateOnly: true,
});

const configQuestions = [
  question(describeConfigsRequest, [
    'one of a topic',
    described(resources.topic, 'led', ['retention.ms', 'segment.ms', 'no.such']),
  ]),
  question(describeConfigsRequest, ['unknown topic', described(resources.topic, 'nosuch')]),
  question(describeConfigsRequest, [
    'one of this broker',
    described(resources.broker, '1', ['log.retention.ms', 'num.io.threads']),
  ]),
  question(describeConfigsRequest, ['another broker', described(resources.broker, '2', ['node.id'])]),
  question(describeConfigsRequest, ['a broker that is no number', described(resources.broker, 'x')]),
  question(describeConfigsRequest, ['an unknown kind of resource', described(99, 'x')]),
  question(describeConfigsRequest, ['a group', described(resources.group, 'g', ['consumer.session.timeout.ms'])]),
  question(describeConfigsRequest, ['metrics without a name', described(resources.metrics, '')]),
  ...[alterConfigsRequest, incrementalAlterConfigsRequest].flatMap((request) => [
    question(request, ['valid', altered(resources.topic, 'led', ['retention.ms', '-1'])]),
    question(request, ['a value that cannot be', altered(resources.topic, 'led', ['retention.ms', 'x'])]),
    question(request, ['an unknown key', altered(resources.topic, 'led', ['no.such', 'x'])]),
    question(request, ['unknown topic', altered(resources.topic, 'nosuch', ['retention.ms', '5'])]),
    question(request, ['another broker', altered(resources.broker, '2', ['log.retention.ms', '5'])]),
    question(request, ['a key that only the file has', altered(resources.broker, '1', ['node.id', '5'])]),
    question(request, ['an unknown kind of resource', altered(99, 'x', ['a', 'b'])]),
  ]),
  question(listConfigResourcesRequest, ['all', {}]),
  question(listConfigResourcesRequest, ['an unknown kind', { resourceTypes: [99] }], { versions: [1, 99] }),
];

const atTransactionCoordinator: QuestionOptions = { to: 'transactionCoordinator' };
const transaction = { transactionalId: 'x', producerId: 5, producerEpoch: 0 };
const anyAcl = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
};
const acl = { resourceType: 2, resourceName: 'led', principal: 'User:a', host: '*', operation: 3, permissionType: 3 };

const unusedFeatures = [
  question(initProducerIdRequest, ['idempotent', { transactionalId: null, transactionTimeoutMs: 1_000 }]),
  question(initProducerIdRequest, ['an empty transactional id', { transactionalId: '', transactionTimeoutMs: 1_000 }]),
  question(
    initProducerIdRequest,
    ['an epoch without an id', { transactionalId: null, transactionTimeoutMs: 1_000, producerEpoch: 3 }],
    { versions: [3, 99] },
  ),
  question(describeTransactionsRequest, ['no id', { transactionalIds: [''] }]),
  question(listTransactionsRequest, ['all', { stateFilters: [], producerIdFilters: [] }]),
  question(listTransactionsRequest, ['an unknown state', { stateFilters: ['Ongoing', 'nosuch'], producerIdFilters: [5] }]),
  question(
    listTransactionsRequest,
    ['a pattern that cannot be', { stateFilters: [], producerIdFilters: [], transactionalIdPattern: '(' }],
    { versions: [2, 99] },
  ),
  question(describeAclsRequest, ['all', anyAcl]),
  question(createAclsRequest, ['one', { creations: [acl] }]),
  question(deleteAclsRequest, ['all', { filters: [anyAcl] }]),
  question(createDelegationTokenRequest, ['one', { renewers: [], maxLifetimeMs: 1_000 }]),
  question(renewDelegationTokenRequest, ['unknown', { hmac: noBytes, renewPeriodMs: 1 }]),
  question(expireDelegationTokenRequest, ['unknown', { hmac: noBytes, expiryTimePeriodMs: 1 }]),
  question(describeDelegationTokenRequest, ['all', { owners: null }]),
  question(describeClientQuotasRequest, ['all', { components: [], strict: false }]),
  question(describeClientQuotasRequest, [
    'an unknown kind',
    { components: [{ entityType: 'color', matchType: 2, match: null }], strict: false },
  ]),
  question(describeClientQuotasRequest, [
    'a match without a name',
    { components: [{ entityType: 'user', matchType: 0, match: null }], strict: false },
  ]),
  question(alterClientQuotasRequest, [
    'one that is not there',
    {
      entries: [
        { entity: [{ entityType: 'user', entityName: 'a' }], ops: [{ key: 'producer_byte_rate', value: 0, remove: true }] },
      ],
      validateOnly: true,
    },
  ]),
  question(describeUserScramCredentialsRequest, ['all', { users: null }]),
  question(describeUserScramCredentialsRequest, ['unknown ones', { users: [{ name: 'a' }, { name: 'b' }, { name: 'b' }] }]),
  question(alterUserScramCredentialsRequest, [
    'unknown ones',
    {
      deletions: [
        { name: 'a', mechanism: 1 },
        { name: '', mechanism: 1 },
        { name: 'b', mechanism: 9 },
      ],
      upsertions: [],
    },
  ]),
  question(saslHandshakeRequest, ['PLAIN', { mechanism: 'PLAIN' }]),
  question(saslAuthenticateRequest, ['anybody', { authBytes: noBytes }]),
];

/** Transaction requests for unknown ids. Kafka has a transaction coordinator only after the first lookup. */
const transactionQuestions = [
  question(describeTransactionsRequest, ['an unknown id', { transactionalIds: ['x'] }], atTransactionCoordinator),
  question(addOffsetsToTxnRequest, ['an unknown id', { ...transaction, groupId: 'g' }], atTransactionCoordinator),
  question(endTxnRequest, ['an unknown id', { ...transaction, committed: true }], atTransactionCoordinator),
  question(
    addPartitionsToTxnRequest,
    [
      'an unknown id',
      {
        v3AndBelowTransactionalId: 'x',
        v3AndBelowProducerId: 5,
        v3AndBelowProducerEpoch: 0,
        v3AndBelowTopics: [{ name: 'led', partitions: [0] }],
        transactions: [{ ...transaction, verifyOnly: false, topics: [{ name: 'led', partitions: [0] }] }],
      },
    ],
    atTransactionCoordinator,
  ),
];

export const clusterQuestions = [
  question(apiVersionsRequest, ['plain', software]),
  question(apiVersionsRequest, ['a name that cannot be', { ...software, clientSoftwareName: ' ' }], { versions: [3, 99] }),
  question(apiVersionsRequest, ['this node', (side) => ({ ...software, clusterId: side.clusterId, nodeId: 1 })], {
    versions: [5, 99],
  }),
  question(apiVersionsRequest, ['another node', (side) => ({ ...software, clusterId: side.clusterId, nodeId: 2 })], {
    versions: [5, 99],
  }),
  question(apiVersionsRequest, ['another cluster', { ...software, clusterId: 'other', nodeId: 1 }], { versions: [5, 99] }),
  question(apiVersionsRequest, ['a cluster without a node', (side) => ({ ...software, clusterId: side.clusterId })], {
    versions: [5, 99],
  }),
  question(describeClusterRequest, ['brokers', { includeClusterAuthorizedOperations: true }]),
  question(describeClusterRequest, ['controllers', { includeClusterAuthorizedOperations: false, endpointType: 2 }], {
    versions: [1, 99],
  }),
  question(
    describeClusterRequest,
    ['an unknown kind of endpoint', { includeClusterAuthorizedOperations: false, endpointType: 9 }],
    { versions: [1, 99] },
  ),
  question(describeQuorumRequest, [
    'the metadata',
    { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] },
  ]),
  question(describeQuorumRequest, ['another topic', { topics: [{ topicName: 'led', partitions: [{ partitionIndex: 0 }] }] }]),
  question(unregisterBrokerRequest, ['an unknown broker', { brokerId: 99 }]),
  question(unregisterControllerRequest, ['an unknown controller', { controllerId: 99 }]),
  question(describeLogDirsRequest, ['one topic', { topics: [{ topic: 'led', partitions: [0, 1] }] }]),
  question(describeLogDirsRequest, ['an unknown topic', { topics: [{ topic: 'nosuch', partitions: [0] }] }]),
  question(alterReplicaLogDirsRequest, [
    'to where they are',
    (side) => ({ dirs: [{ path: side.logDirs[0] ?? '', topics: [{ name: 'led', partitions: [0, 7] }] }] }),
  ]),
  question(alterReplicaLogDirsRequest, [
    'an unknown directory',
    { dirs: [{ path: '/nosuch', topics: [{ name: 'led', partitions: [0] }] }] },
  ]),
  question(alterReplicaLogDirsRequest, [
    'a replica that is elsewhere',
    (side) => ({ dirs: [{ path: side.logDirs[0] ?? '', topics: [{ name: 'elsewhere', partitions: [0] }] }] }),
  ]),
  ...configQuestions,
  ...unusedFeatures,
  ...transactionQuestions,
  question(
    txnOffsetCommitRequest,
    [
      'unknown topic',
      {
        ...transaction,
        groupId: 'g',
        topics: [
          {
            name: 'nosuch',
            topicId: unknownId,
            partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }],
          },
        ],
      },
    ],
    { to: 'coordinator' },
  ),
];
