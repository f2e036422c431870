/** The limits of share groups, schedules, deduplication, tiered storage, backup, client telemetry, lag and topic usage. */
import { ceiling, divisibleMemory, fixed, kafka, mebibyte, pool } from './limit.ts';

export const featureLimits = {
  /** A pending record takes 20 bytes, so ten million fit at 1 GiB. Its `deliver-id` is on the heap. */
  scheduledRecords: pool({
    what: 'memory for pending scheduled records',
    unit: 'bytes',
    key: 'jackdaw.schedule.max.bytes',
    value: (memory) => memory / 5,
    memory: 'heap',
    exceeded: '`POLICY_VIOLATION` for the batch. Cancellations are accepted, and pending records are delivered',
    isCommon: true,
  }),
  /** This is 16 times the default `max.message.bytes`, or 200,000 records with an ISO time, a UUID and a target. */
  scheduleHeaderBytes: ceiling({
    what: 'size of the scheduling headers in one batch',
    unit: 'bytes',
    key: 'jackdaw.schedule.max.batch.header.bytes',
    value: 16 * mebibyte,
    exceeded: '`MESSAGE_TOO_LARGE`',
  }),
  /** Leaves ample room for a UUID, the usual `deliver-id`, which has 36 characters. */
  deliverIdLength: fixed({
    what: 'length of a `deliver-id`',
    unit: 'characters',
    value: 200,
    exceeded: '`INVALID_RECORD`',
  }),
  /** Covers 16 minutes of downtime for a record that repeats every second, and 16 hours for one that repeats every minute. */
  missedOccurrences: fixed({
    what: 'missed occurrences of a repeating record that are delivered late',
    unit: 'count',
    value: 1_000,
    exceeded: 'older ones are skipped',
  }),
  /** Parsing one takes about 0.1 ms. A batch of the Java producer's default size holds fewer than 300 records. */
  cronExpressionsPerBatch: fixed({
    what: 'different `deliver-cron` expressions and time zones in one batch',
    unit: 'count',
    value: 500,
    exceeded: '`MESSAGE_TOO_LARGE`',
  }),
  /** Four times the default `max.message.bytes`. The rest of `copiedRecordBytes` leaves room for the broker's headers. */
  repeatingRecordBytes: fixed({
    what: 'uncompressed size of a repeating record',
    unit: 'bytes',
    value: 4 * mebibyte,
    exceeded: '`INVALID_RECORD`',
  }),
  /** Far above real use: tracing and error context add only a few dozen headers to a record. */
  copiedHeaders: fixed({
    what: 'headers of a record that is scheduled or dead-lettered',
    unit: 'count',
    value: 10_000,
    exceeded: '`INVALID_RECORD` in a schedule or retry topic. A dead letter lacks the original headers',
  }),
  /**
   * Eight times the default `max.message.bytes`. Only a record that fits its target topic thanks to compression can reach this
   * limit.
   */
  copiedRecordBytes: fixed({
    what: "uncompressed size of a scheduled record, unless its target's `max.message.bytes` is higher",
    unit: 'bytes',
    value: 8 * mebibyte,
    exceeded: 'the record is undeliverable',
  }),
  /** An id takes 96 bytes plus its length. At 1 GiB, 1,000 ids per second of the longest `jobId` fit a queue's default window. */
  dedupIds: pool({
    what: 'memory for deduplication ids',
    unit: 'bytes',
    key: 'jackdaw.dedup.max.bytes',
    value: (memory) => memory / 5,
    memory: 'heap',
    guaranteedShare: 1 / 128,
    exceeded: '`POLICY_VIOLATION` for a batch with new ids',
  }),
  /** A `jobId` has up to 200 characters, which are at most 600 bytes. */
  dedupIdBytes: fixed({
    what: 'length of a `jackdaw-dedup-id`',
    unit: 'bytes',
    value: 1_024,
    exceeded: '`INVALID_RECORD`',
  }),
  /** A batch of the default `max.message.bytes` has room for 13,000 records with a UUID, before compression. */
  dedupIdsPerBatch: fixed({
    what: 'deduplication ids in one batch',
    unit: 'count',
    value: 100_000,
    exceeded: '`MESSAGE_TOO_LARGE`',
  }),
  shareGroupSize: kafka({
    what: 'members of a share group',
    unit: 'count',
    key: 'group.share.max.size',
    exceeded: '`GROUP_MAX_SIZE_REACHED`',
    isCommon: true,
  }),
  shareSessions: kafka({
    what: 'share sessions on a broker',
    unit: 'count',
    key: 'group.share.max.share.sessions',
    exceeded: '`SHARE_SESSION_LIMIT_REACHED`; a user above a fair share loses sessions',
  }),
  /** A partition takes 200 bytes, so at 1 GiB each of Kafka's 2,000 sessions can have 80 partitions on one broker. */
  shareSessionMemory: pool({
    what: 'memory for the partitions of share sessions',
    unit: 'bytes',
    key: 'jackdaw.share.session.max.bytes',
    value: (memory) => Math.max(memory / 32, 20 * mebibyte),
    memory: 'heap',
    exceeded: '`SHARE_SESSION_LIMIT_REACHED`; a user above a fair share loses sessions',
  }),
  shareRecordLocks: kafka({
    what: 'acquired records of a share partition',
    unit: 'count',
    key: 'group.share.partition.max.record.locks',
    exceeded: 'further records wait',
    isCommon: true,
  }),
  /** At 1 GiB, 170,000 records can be acquired at once: 340 consumers with Kafka's default `max.poll.records` of 500. */
  shareState: pool({
    what: "memory for the state of share groups' records",
    unit: 'bytes',
    key: 'jackdaw.share.state.max.bytes',
    value: (memory) => divisibleMemory(memory) / 12,
    memory: 'heap',
    exceeded: 'members get fewer records',
    isCommon: true,
  }),
  /** Twice the jobs that fail while an endpoint that gets 100 a second is down for a quarter of an hour. */
  waitingShareRecords: fixed({
    what: 'records of one share partition that are in their backoff or wait for their key',
    unit: 'count',
    value: 200_000,
    exceeded: "the partition's later records are not delivered yet",
  }),
  /**
   * Far above real use: a share partition's leader writes at most a few offset ranges for each record lock and two for each
   * waiting record, and the share partitions are spread over the 50 partitions of `__share_group_state`.
   */
  storedShareStates: fixed({
    what: 'stored offset ranges of one share partition',
    unit: 'count',
    value: 500_000,
    exceeded: '`POLICY_VIOLATION`. The same limit applies to the share partitions in one partition of `__share_group_state`',
  }),
  /**
   * A manifest entry takes 200 bytes and describes a piece of up to 128 MiB in the object store. So a broker with 1 GiB of memory
   * can lead 65 TiB of tiered records.
   */
  tierManifests: pool({
    what: 'memory for the manifests of tiered partitions',
    unit: 'bytes',
    key: 'jackdaw.tier.manifests.max.bytes',
    value: (memory) => memory / 10,
    memory: 'heap',
    exceeded: 'the partitions with the most pieces stop uploading, and their local logs grow',
  }),
  /**
   * A catalog entry takes 200 bytes and describes an extent of 4 to 16 MiB of backed-up records. So a broker with 1 GiB of memory
   * can lead a backup of 2 to 8 TiB.
   */
  backupCatalog: pool({
    what: "memory for the backup's catalog",
    unit: 'bytes',
    key: 'jackdaw.backup.catalog.max.bytes',
    value: (memory) => memory / 10,
    memory: 'heap',
    exceeded: 'no restore points are made',
  }),
  telemetryPushBytes: kafka({
    what: 'size of a telemetry push, before and after decompression',
    unit: 'bytes',
    key: 'telemetry.max.bytes',
    exceeded: '`TELEMETRY_TOO_LARGE`',
  }),
  /** 80 MiB hold 16,384 client instances, which is the size of Kafka's cache of them, with their series and queued pushes. */
  telemetry: pool({
    what: 'memory for client telemetry',
    unit: 'bytes',
    key: 'jackdaw.telemetry.memory.max.bytes',
    value: (memory) => Math.max(memory / 32, 80 * mebibyte),
    memory: 'buffers',
    exceeded: 'new clients get an empty subscription, series are omitted, or pushes get `THROTTLING_QUOTA_EXCEEDED`',
  }),
  /** A subscription can match any number of clients and metrics, so a cluster needs one for each team or investigation. */
  telemetrySubscriptions: fixed({
    what: 'client metrics subscriptions',
    unit: 'count',
    value: 100,
    exceeded: '`POLICY_VIOLATION`',
  }),
  /**
   * Enough for 1,000 active groups with 50 partitions each on one coordinator. Empty groups are measured only if there is room
   * left.
   */
  lagPartitions: pool({
    what: 'partitions whose lag one coordinator measures',
    unit: 'count',
    key: 'jackdaw.lag.max.partitions',
    value: 50_000,
    exceeded: 'further groups, empty ones first, have no time lag, charts or lag metrics',
  }),
  /** One user of one topic takes about 500 bytes, so at 1 GiB a broker keeps five users for each of 10,000 topics. */
  topicUsage: pool({
    what: 'memory for the recent producers and readers of topics',
    unit: 'bytes',
    key: 'jackdaw.topic.usage.max.bytes',
    value: (memory) => memory / 32,
    memory: 'heap',
    guaranteedShare: 1 / 160,
    exceeded: 'idle users, and then new ones, are shown as `omitted`. Their topics still count as used',
  }),
  /** As many as the clients that a broker lists. */
  listedTopicUsers: fixed({
    what: 'producers and readers, or dependents of topics, that a broker names in one response',
    unit: 'count',
    value: 10_000,
    exceeded: 'the rest are shown as `omitted`. Users that have been idle longest go first',
  }),
};
