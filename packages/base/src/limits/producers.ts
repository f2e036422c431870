/** The limits on the state of producers, and on segments. */
import { fixed, kafka, mebibyte, pool } from './limit.ts';

export const producerLimits = {
  // A producer costs 104 bytes in each partition, 180 from its second batch on, and an open transaction 1 KiB more. So 1 GiB has
  // room for 2.58 million pairs of producer and partition with one batch, 1.49 million with more, or 220,000 open transactions.
  producerState: pool({
    what: 'memory for the state of idempotent and transactional producers',
    unit: 'bytes',
    key: 'jackdaw.producer.state.max.bytes',
    value: (memory) => memory / 4,
    memory: 'buffers',
    guaranteedShare: 1 / 32,
    exceeded: 'new producers get `NOT_ENOUGH_REPLICAS`, and retry. Running producers continue',
    isCommon: true,
  }),
  producerExpiration: kafka({
    what: 'time for which a partition remembers an idle producer',
    unit: 'ms',
    key: 'producer.id.expiration.ms',
    exceeded:
      'the producer is forgotten, so a later retry is stored again. After a restart or a failover, idle time counts from the ' +
      'timestamp of its last record, but at least an hour remains',
    isCommon: true,
  }),
  // Kafka also remembers five batches per producer, and its clients allow an idempotent producer at most five requests in flight.
  batchesPerProducer: fixed({
    what: 'batches of an idempotent producer whose offsets a partition remembers',
    unit: 'count',
    value: 5,
    exceeded: 'a retry of an older one gets `DUPLICATE_SEQUENCE_NUMBER`, which clients treat as success',
  }),
  // Enough for 2.2 million producers in one partition, and small enough for one message between brokers. Kafka does not send
  // producer state to a new replica at all.
  producerHandoverBytes: fixed({
    what: 'size of the producer state that a leader sends to a new replica',
    unit: 'bytes',
    value: 100 * mebibyte,
    exceeded: 'the replica knows only the producers of the records that it copies, as in Kafka',
  }),
  freeDiskBytes: kafka({
    what: 'free disk space that a log directory keeps',
    unit: 'bytes',
    key: 'jackdaw.log.min.free.bytes',
    exceeded: '`KAFKA_STORAGE_ERROR` ([a full disk](../operate/operations.md#a-full-disk))',
    isCommon: true,
  }),
  // Enough for a week of segments that roll every 10 minutes (1,008 segments).
  smallSegmentsPerPartition: fixed({
    what: 'segments in a partition',
    unit: 'count',
    value: 2_000,
    exceeded: 'segments below 1 MiB [roll later](../operate/troubleshooting.md#small-segments), but at least once a day',
  }),
  // Enough for a week of daily segments in 14,000 partitions, which is nearly the default limit on replicas at 1 GiB.
  smallSegmentsPerBroker: fixed({
    what: 'segments on a broker',
    unit: 'count',
    value: 100_000,
    exceeded: 'segments below 1 MiB [roll later](../operate/troubleshooting.md#small-segments), but at least once a day',
  }),
};
