/**
 * The intentional differences between Jackdaw's and Kafka's responses, with reasons. An entry that no longer occurs must be
 * removed.
 */

export interface KnownDifference {
  readonly api: string;
  /** The label of the test request. If omitted, the entry applies to all requests of the API. */
  readonly label?: string;
  /** The path of the field that differs, including everything nested in it. */
  readonly path: string;
  readonly reason: string;
}

const noFollowerFetch = 'consumers are always sent to the leader; Kafka serves them from any replica (KIP-392)';
const ownFeatures = 'each advertises the features that it has';
const ownQuorum = 'the metadata log is another one: other offsets, and voters have directory ids from the start';
const noLogStart = 'Kafka tells it beside some errors and not beside others; no client looks there';
const keepsInstanceId = 'a member keeps its instance id as long as it lives; in Kafka it would have both';
const hasText = 'a rejection says what was rejected; Kafka leaves the text out here';
const firstHeartbeatLost = 'Kafka drops the offsets and partition counts from the heartbeat that creates a group';
const saysMore = 'Jackdaw says what is wrong with the records';

export const knownDifferences: readonly KnownDifference[] = [
  { api: 'ApiVersions', path: 'apiKeys', reason: 'each advertises the APIs that it has: docs/reference/api-support.md' },
  { api: 'ApiVersions', path: 'supportedFeatures', reason: ownFeatures },
  { api: 'ApiVersions', path: 'finalizedFeatures', reason: ownFeatures },
  { api: 'ConsumerGroupDescribe', label: 'one group twice', path: 'groups', reason: 'each group is answered once' },
  {
    api: 'ConsumerGroupHeartbeat',
    path: 'heartbeatIntervalMs',
    reason: 'a member that waits for an assignment gets a shorter heartbeat interval',
  },
  {
    api: 'ConsumerGroupHeartbeat',
    label: 'joins again',
    path: '',
    reason:
      'a static member that was fenced, or lost the response, gets its place back; in Kafka it waits until it has timed out',
  },
  { api: 'ConsumerGroupHeartbeat', label: 'joins again with another instance id', path: '', reason: keepsInstanceId },
  { api: 'ConsumerGroupHeartbeat', label: 'joins again without its instance id', path: '', reason: keepsInstanceId },
  {
    api: 'CreateTopics',
    label: 'valid',
    path: 'topics(new).configs(max.decompressed.message.bytes).value',
    reason: 'a batch may unpack to 100 MiB, not to 2 GiB',
  },
  {
    api: 'DescribeConfigs',
    label: 'all of a group',
    path: 'results.configs(consumer.assignor.offload.enable)',
    reason: 'an internal setting of Kafka, which it only tells where it is set, as here',
  },
  ...[
    'release.backoff.ms',
    'release.backoff.max.ms',
    'release.backoff.mode',
    'delivery.order',
    'delivery.paused',
    'delivery.rate.limit',
    'delivery.rate.interval.ms',
  ].map((end) => ({
    api: 'DescribeConfigs',
    label: 'all of a group',
    path: `results.configs(share.${end})`,
    reason: 'a setting that Kafka does not have',
  })),
  {
    api: 'DescribeConfigs',
    label: 'all of a group',
    path: 'results.configs(share.isolation.level)',
    reason: 'share groups read only committed records by default: docs/start/coming-from-kafka.md',
  },
  { api: 'DescribeQuorum', label: 'the metadata', path: 'topics.partitions', reason: ownQuorum },
  { api: 'Fetch', label: 'at a follower', path: 'responses.partitions', reason: noFollowerFetch },
  { api: 'Fetch', label: 'at a follower', path: 'nodeEndpoints', reason: noFollowerFetch },
  {
    api: 'Fetch',
    label: 'unknown topic',
    path: 'responses.partitions.abortedTransactions',
    reason: 'null is an empty list here',
  },
  { api: 'Fetch', label: 'unknown partition', path: 'responses.partitions.abortedTransactions', reason: 'the same' },
  {
    api: 'IncrementalAlterConfigs',
    label: 'unknown consumer.session.timeout.ms 50000',
    path: 'responses',
    reason: 'Kafka fails over an operation that it does not know, and does not say why',
  },
  {
    api: 'IncrementalAlterConfigs',
    label: 'a subscription with match client_id=a,client_id=b',
    path: 'responses',
    reason: 'Kafka silently ignores the first pattern',
  },
  {
    api: 'IncrementalAlterConfigs',
    label: 'a subscription with match client_id=(?!a).*',
    path: 'responses',
    reason: 'patterns are RE2, which matches in linear time and has no lookaround',
  },
  {
    api: 'GetTelemetrySubscriptions',
    label: 'an interval above the default',
    path: 'pushIntervalMs',
    reason: 'Kafka accepts intervals of up to an hour, but silently applies at most five minutes',
  },
  {
    api: 'PushTelemetry',
    label: 'too large when decompressed: pushes',
    path: 'errorCode',
    reason: "after Kafka's INVALID_RECORD, clients stop pushing for good, even if the subscription is then narrowed",
  },
  {
    api: 'PushTelemetry',
    label: 'corrupt Protobuf: pushes',
    path: 'errorCode',
    reason: 'Kafka leaves decoding to its plug-in, and returns the same error if that fails',
  },
  {
    api: 'JoinGroup',
    label: 'a new group, by one that was expelled',
    path: '',
    reason: 'a member that was expelled and works on has to let go first: others may have its partitions',
  },
  { api: 'Produce', label: 'a gap in the sequence', path: 'responses.partitionResponses.logStartOffset', reason: noLogStart },
  { api: 'Produce', label: 'a time far in the future', path: 'responses.partitionResponses.logStartOffset', reason: noLogStart },
  { api: 'Produce', label: 'a gap in the sequence', path: 'responses.partitionResponses.errorMessage', reason: saysMore },
  { api: 'ShareGroupDescribe', label: 'the same group twice', path: 'groups', reason: 'each group is answered once' },
  { api: 'ShareGroupHeartbeat', label: 'no member id', path: 'errorMessage', reason: hasText },
  { api: 'ShareGroupHeartbeat', label: 'a member id that is too long', path: 'errorMessage', reason: hasText },
  { api: 'StreamsGroupDescribe', label: 'one group twice', path: 'groups', reason: 'each group is answered once' },
  { api: 'StreamsGroupDescribe', path: 'groups.members.taskOffsets', reason: firstHeartbeatLost },
  ...['without a description', 'a static member is away'].map((label) => ({
    api: 'StreamsGroupDescribe',
    label,
    path: 'groups.topology.subtopologies.stateChangelogTopics.partitions',
    reason: firstHeartbeatLost,
  })),
  ...['an index out of range', 'a subtopology id twice'].map((label) => ({
    api: 'StreamsGroupHeartbeat',
    label,
    path: '',
    reason: 'Kafka fails with UNKNOWN_SERVER_ERROR; Jackdaw returns STREAMS_INVALID_TOPOLOGY with the reason',
  })),
  {
    api: 'StreamsGroupHeartbeat',
    path: 'heartbeatIntervalMs',
    reason: 'a member that waits for tasks or internal topics gets a shorter heartbeat interval',
  },
  {
    api: 'StreamsGroupHeartbeat',
    path: 'endpointInformationEpoch',
    reason: "it counts from the time, not from 0, so that a new coordinator does not repeat its predecessor's epochs",
  },
  {
    api: 'StreamsGroupHeartbeat',
    label: 'reports other tasks than it was given',
    path: '',
    reason: 'the member may have lost the response with its tasks, so it gets them again',
  },
  {
    api: 'StreamsGroupHeartbeat',
    label: 'a second thread has the same endpoint',
    path: 'partitionsByUserEndpoint',
    reason: "an endpoint's threads share one entry, because Kafka Streams 4.2.0 keeps only the last entry of each endpoint",
  },
  {
    api: 'StreamsGroupHeartbeat',
    label: 'joins again',
    path: '',
    reason:
      'a static member that was fenced, or lost the response, is readmitted; Kafka returns the fatal UNRELEASED_INSTANCE_ID',
  },
  {
    api: 'TxnOffsetCommit',
    label: 'unknown topic',
    path: 'topics(nosuch).partitions.errorCode',
    reason: 'the transaction is looked for first, and no active controller',
  },
  { api: 'TxnOffsetCommit', label: 'unknown topic', path: 'topics.partitions.errorCode', reason: 'the same' },
  { api: 'Produce', label: 'damaged records', path: 'responses.partitionResponses.errorMessage', reason: saysMore },
];

const isEmpty = 'null is an empty list or text here';
const rightsFirst = 'Jackdaw asks for the right before it looks at the request';

/** Differences in the responses to unauthorized clients. The authorization decisions themselves are identical. */
export const knownAuthorizationDifferences: readonly KnownDifference[] = [
  { api: 'AlterConfigs', path: 'responses.errorMessage', reason: hasText },
  { api: 'ConsumerGroupHeartbeat', path: 'errorMessage', reason: hasText },
  { api: 'CreateAcls', path: 'results.errorMessage', reason: isEmpty },
  { api: 'CreatePartitions', path: 'results.errorMessage', reason: hasText },
  { api: 'CreateTopics', label: 'twice in one request', path: 'topics', reason: rightsFirst },
  { api: 'DescribeAcls', path: 'errorMessage', reason: isEmpty },
  { api: 'DescribeClientQuotas', path: 'errorMessage', reason: hasText },
  { api: 'DescribeQuorum', path: 'nodes', reason: 'the two clusters have other numbers of voters' },
  {
    api: 'DescribeUserScramCredentials',
    path: '',
    reason: 'Kafka sends no response to an unauthorized client, and leaves the client waiting',
  },
  { api: 'Fetch', path: 'responses.partitions.abortedTransactions', reason: isEmpty },
  ...['no subscription matches', 'an interval above the default'].map((label) => ({
    api: 'GetTelemetrySubscriptions',
    label,
    path: '',
    reason: 'in Kafka, a client is throttled because another user has sent the same instance id',
  })),
  { api: 'FindCoordinator', path: 'coordinators.errorMessage', reason: hasText },
  { api: 'AlterConfigs', label: 'a key of a group twice', path: 'responses.errorCode', reason: rightsFirst },
  { api: 'IncrementalAlterConfigs', label: 'a key of a group twice', path: 'responses.errorCode', reason: rightsFirst },
  {
    api: 'IncrementalAlterConfigs',
    label: 'set consumer.session.timeout.ms null',
    path: 'responses.errorCode',
    reason: rightsFirst,
  },
  { api: 'IncrementalAlterConfigs', path: 'responses.errorMessage', reason: hasText },
  { api: 'ListPartitionReassignments', label: 'some', path: 'topics', reason: 'Kafka repeats the question, without replicas' },
  { api: 'Produce', path: 'responses.partitionResponses.errorMessage', reason: hasText },
  { api: 'DescribeShareGroupOffsets', path: 'groups.errorMessage', reason: hasText },
  { api: 'ShareAcknowledge', path: 'errorMessage', reason: hasText },
  {
    api: 'ShareAcknowledge',
    path: 'responses.partitions.errorMessage',
    reason: 'Kafka has a text for some rejections; no client shows it',
  },
  { api: 'ShareAcknowledge', label: 'no group id', path: 'errorCode', reason: rightsFirst },
  {
    api: 'ShareAcknowledge',
    label: 'ranges that overlap',
    path: 'responses.partitions.errorCode',
    reason: 'Kafka rejects two ranges that share one record only once it looks at the record',
  },
  ...['errorCode', 'acquisitionLockTimeoutMs', 'responses'].map((path) => ({
    api: 'ShareAcknowledge',
    label: 'an unknown topic',
    path,
    reason: 'Kafka fails over an unknown id when it has an authorizer',
  })),
  ...['responses.partitions.errorCode', 'responses.partitions.currentLeader.leaderId', 'nodeEndpoints'].map((path) => ({
    api: 'ShareAcknowledge',
    label: 'a partition that is led elsewhere',
    path,
    reason: 'Kafka calls it unknown when it has an authorizer, and does not say who leads it',
  })),
  { api: 'ShareFetch', path: 'errorMessage', reason: hasText },
  { api: 'ShareFetch', label: 'no group id', path: 'errorCode', reason: rightsFirst },
  ...['errorCode', 'acquisitionLockTimeoutMs', 'responses'].map((path) => ({
    api: 'ShareFetch',
    label: 'an unknown mode',
    path,
    reason: 'Kafka looks at the mode only when there is a topic that may be read',
  })),
  { api: 'ShareGroupHeartbeat', path: 'errorMessage', reason: hasText },
  { api: 'ShareGroupHeartbeat', label: 'no member id', path: 'errorCode', reason: rightsFirst },
  { api: 'ShareGroupHeartbeat', label: 'a member id that is too long', path: 'errorCode', reason: rightsFirst },
  { api: 'StreamsGroupHeartbeat', path: 'errorMessage', reason: hasText },
  { api: 'StreamsGroupTopologyDescriptionUpdate', path: 'errorMessage', reason: hasText },
  { api: 'SyncGroup', label: 'no protocol', path: 'errorCode', reason: rightsFirst },
];
