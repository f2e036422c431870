/**
 * The `__consumer_offsets` and `__transaction_state` records of classic groups, offsets and transactions.
 *
 * Each key starts with an int16 record type, and each value with an int16 schema version. The formats are Kafka's, so its tools
 * can read these topics. Key types 0 and 1 are both offset commits; type 0 is only read, for old logs. Adding anything other
 * than tagged fields would break downgrades (KIP-915).
 */
import type { Body } from '../schema.ts';
import {
  array,
  between,
  boolean,
  bytes,
  int16,
  int32,
  int64,
  int8,
  message,
  nullable,
  ownTag,
  since,
  string,
  tagged,
  uuid,
} from '../schema.ts';

export const legacyOffsetCommitKey = message(
  { name: 'LegacyOffsetCommitKey', key: 0, versions: [0, 0], flexibleFrom: null },
  {
    group: string,
    topic: string,
    partition: int32,
  },
);
export type LegacyOffsetCommitKey = Body<typeof legacyOffsetCommitKey>;

export const legacyOffsetCommitValue = message(
  { name: 'LegacyOffsetCommitValue', key: 0, versions: [0, 0], flexibleFrom: null },
  {
    offset: int64,
    metadata: string,
    /** Milliseconds since the Unix epoch, like all timestamps in these records. */
    commitTimestamp: int64,
  },
);
export type LegacyOffsetCommitValue = Body<typeof legacyOffsetCommitValue>;

export const offsetCommitKey = message(
  { name: 'OffsetCommitKey', key: 1, versions: [0, 0], flexibleFrom: null },
  {
    group: string,
    topic: string,
    partition: int32,
  },
);
export type OffsetCommitKey = Body<typeof offsetCommitKey>;

export const offsetCommitValue = message(
  { name: 'OffsetCommitValue', key: 1, versions: [0, 4], flexibleFrom: 4 },
  {
    offset: int64,
    leaderEpoch: since(3, int32, -1),
    metadata: string,
    commitTimestamp: int64,
    /** Present only in v1. Later versions use the broker's offset retention. */
    expireTimestamp: between([1, 1], int64, -1),
    topicId: tagged(0, since(4, uuid)),
    /** The topic's partition count at the group's first commit for it. Old records lack it. */
    initialPartitionCount: tagged(ownTag, since(4, int32)),
    /** Takes the place of `expireTimestamp` in a record that has a partition count. */
    explicitExpireTimestamp: tagged(ownTag + 1, since(4, int64, -1)),
    /** The time until which a live reset protects the offset from stale commits. */
    fencedUntil: tagged(ownTag + 2, since(4, int64)),
    /** Whether a transaction committed the offset without naming a member of its group. */
    namesNoMember: tagged(ownTag + 3, since(4, boolean)),
    /** The end of the range that the live reset has skipped, and whether a member has fetched the new offset. */
    skippedTo: tagged(ownTag + 4, since(4, int64)),
    isFenceRead: tagged(ownTag + 5, since(4, boolean)),
    /** After a rewind, the offset at which members resume until the replay is confirmed. */
    resumeOffset: tagged(ownTag + 6, since(4, int64, -1)),
    /** The start of the skipped range. */
    skippedFrom: tagged(ownTag + 7, since(4, int64)),
    /** The offset before a rewind whose replay is not confirmed yet. */
    rewoundFrom: tagged(ownTag + 8, since(4, int64)),
    /** The group has skipped the records from the log start offset up to this offset. */
    skippedBelow: tagged(ownTag + 9, since(4, int64)),
  },
);
export type OffsetCommitValue = Body<typeof offsetCommitValue>;

export const groupMetadataKey = message(
  { name: 'GroupMetadataKey', key: 2, versions: [0, 0], flexibleFrom: null },
  {
    group: string,
  },
);
export type GroupMetadataKey = Body<typeof groupMetadataKey>;

const memberMetadata = {
  memberId: string,
  groupInstanceId: since(3, nullable(string), null),
  clientId: string,
  clientHost: string,
  rebalanceTimeout: since(1, int32, -1),
  sessionTimeout: int32,
  subscription: bytes,
  assignment: bytes,
};

export const groupMetadataValue = message(
  { name: 'GroupMetadataValue', key: 2, versions: [0, 4], flexibleFrom: 4 },
  {
    protocolType: string,
    generation: int32,
    protocol: nullable(string),
    leader: nullable(string),
    /** When the group became empty or stable, or -1 if unknown. */
    currentStateTimestamp: since(2, int64, -1),
    members: array(memberMetadata),
  },
);
export type GroupMetadataValue = Body<typeof groupMetadataValue>;

export const transactionLogKey = message(
  { name: 'TransactionLogKey', key: 0, versions: [0, 0], flexibleFrom: null },
  {
    transactionalId: string,
  },
);
export type TransactionLogKey = Body<typeof transactionLogKey>;

export const transactionLogValue = message(
  { name: 'TransactionLogValue', key: 0, versions: [0, 1], flexibleFrom: 1 },
  {
    producerId: int64,
    previousProducerId: tagged(0, since(1, int64, -1)),
    nextProducerId: tagged(1, since(1, int64, -1)),
    producerEpoch: int16,
    nextProducerEpoch: tagged(3, since(1, int16, -1)),
    transactionTimeoutMs: int32,
    transactionStatus: int8,
    transactionPartitions: nullable(
      array({
        topic: string,
        partitionIds: array(int32),
      }),
    ),
    transactionLastUpdateTimestampMs: int64,
    transactionStartTimestampMs: int64,
    clientTransactionVersion: tagged(2, since(1, int16, 0)),
  },
);
export type TransactionLogValue = Body<typeof transactionLogValue>;
