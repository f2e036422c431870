/** The limits on groups and transactional ids. */
import { ceiling, fixed, kafka, mebibyte, pool } from './limit.ts';

export const groupLimits = {
  // An empty group with 12 offsets takes about 750 bytes, and an idle transactional id about 180. With 1 GiB, 50,000 such groups
  // and 500,000 ids fill half of the pool.
  coordinatorState: pool({
    what: 'memory for groups, offsets and transactional ids',
    unit: 'bytes',
    key: 'jackdaw.coordinator.max.bytes',
    value: (memory) => memory / 4,
    memory: 'heap',
    exceeded:
      'new groups and transactional ids get `COORDINATOR_LOAD_IN_PROGRESS`, which clients retry. ' +
      'Existing ones keep working, and may grow by another eighth of the limit',
    isCommon: true,
  }),
  // A group gains nothing from more members than partitions, so only a group that reads over 10,000 partitions can need more.
  groupMembers: ceiling({
    what: 'members of a group',
    unit: 'count',
    key: 'jackdaw.group.max.members',
    value: 10_000,
    exceeded: "`GROUP_MAX_SIZE_REACHED`. Kafka's `group.max.size` and the like can set a lower limit",
    isCommon: true,
  }),
  // Enough for a group that reads all partitions of a cluster with 200,000 partitions. Each offset's record repeats the group id,
  // so an offset counts toward the limit once for every 256 characters of that id.
  groupOffsets: ceiling({
    what: 'partitions for which a group has committed offsets',
    unit: 'count',
    key: 'jackdaw.group.max.offsets',
    value: 200_000,
    exceeded: '`INVALID_COMMIT_OFFSET_SIZE` for further partitions',
  }),
  offsetMetadata: kafka({
    what: 'metadata of a committed offset',
    unit: 'characters',
    key: 'offset.metadata.max.bytes',
    exceeded: '`OFFSET_METADATA_TOO_LARGE`',
    isCommon: true,
  }),
  transactionTimeout: kafka({
    what: 'transaction timeout',
    unit: 'ms',
    key: 'transaction.max.timeout.ms',
    exceeded: '`INVALID_TRANSACTION_TIMEOUT`',
    isCommon: true,
  }),
  // Far above a generated id, which is a name and a UUID. An id of this length still fits in a record key, whatever its
  // characters.
  groupIdLength: fixed({
    what: 'length of a group id or member id, except in a classic group',
    unit: 'characters',
    value: 10_000,
    exceeded: '`INVALID_REQUEST`',
  }),
  // Far above real use: a client has one write in flight per connection, and the groups are spread over 50 partitions.
  pendingGroupWrites: fixed({
    what: 'writes in flight to one partition of `__consumer_offsets`',
    unit: 'count',
    value: 20_000,
    exceeded: '`COORDINATOR_LOAD_IN_PROGRESS`, which clients retry',
  }),
  // Enough for 500 members that subscribe to 1,000 topics each.
  classicGroupElements: fixed({
    what: 'topics and partitions in the subscriptions and assignments of a classic group',
    unit: 'count',
    value: 500_000,
    exceeded:
      'the group works, but its offsets cannot be deleted while it has members. Above 100,000 topics or partitions, stop its ' +
      'members before it switches to the consumer protocol, or they get `GROUP_ID_NOT_FOUND`',
  }),
  // A list of 1,000 topic names of 30 characters fits, and Kafka's records hold at most 32,767 bytes.
  patternLength: fixed({
    what: 'length of a regular expression for topics or transactional ids',
    unit: 'characters',
    value: 32_000,
    exceeded:
      '`INVALID_REGULAR_EXPRESSION`, or status 400. The same if counted repetitions add more than 10,000 characters, or if ' +
      'it has dozens of Unicode classes or several case-insensitive ranges beyond ASCII',
  }),
  // Enough for 1,000 members that match 5,000 topics each. The limit does not apply if all members have the same subscription.
  patternMatches: fixed({
    what: "topics that match a member's regular expression, summed over a group",
    unit: 'count',
    value: 5_000_000,
    exceeded:
      '`GROUP_MAX_SIZE_REACHED`, unless all members have the same subscription. The sum over distinct subscriptions is ' +
      'limited to 500,000',
  }),
  // Enough for 50 subtopologies of 300 partitions each, with two standby replicas per task.
  streamsTasks: ceiling({
    what: 'tasks of a streams group, including standbys',
    unit: 'count',
    key: 'jackdaw.group.streams.max.tasks',
    value: 50_000,
    exceeded: '`GROUP_MAX_SIZE_REACHED`',
  }),
  // A topology is one record, and Kafka's default limit on a batch is 1 MiB.
  streamsTopologyBytes: fixed({
    what: 'size of a streams topology, or of its description',
    unit: 'bytes',
    value: mebibyte,
    exceeded: '`STREAMS_INVALID_TOPOLOGY`. With a larger description the application runs, but its processors are not shown',
  }),
  // Each subtopology has its own source topics, so only an application that reads over 2,000 topics separately needs more.
  streamsTopologyParts: fixed({
    what: 'subtopologies of a streams topology, or its co-partition groups',
    unit: 'count',
    value: 2_000,
    exceeded: '`STREAMS_INVALID_TOPOLOGY`',
  }),
  // Kafka Streams sends a number, a UUID and a DNS name, which has at most 253 characters.
  streamsNameLength: fixed({
    what: "length of a subtopology id, a process id, a client tag's name or value, or the host in `application.server`",
    unit: 'characters',
    value: 255,
    exceeded: '`STREAMS_INVALID_TOPOLOGY` or `INVALID_REQUEST`',
  }),
};
