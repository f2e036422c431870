/** The limits of the gateway and the console. */
import { ceiling, fixed, mebibyte, pool } from './limit.ts';

const requestBytesKey = 'jackdaw.http.max.request.bytes';

export const httpLimits = {
  // At 1 GiB, one request can produce 28,000 small records, or list 80,000 topics, groups or ACLs of 600 bytes each.
  apiMemory: pool({
    what: 'memory for the requests of the gateway and the schema registry',
    unit: 'bytes',
    key: 'jackdaw.http.max.bytes',
    dynamicMin: 4 * mebibyte,
    value: (memory) => Math.max(96 * mebibyte, memory / 16),
    adjust: (value, setting) => Math.max(value, 8 * (setting(requestBytesKey) ?? 0)),
    memory: 'buffers',
    guaranteedShare: 1 / 24,
    exceeded:
      'requests wait. A listing that needs more than half of it gets status 400. A produce request that needs more than 3/8 ' +
      'of it, at 1 KiB per record, gets status 413',
    isCommon: true,
  }),
  // Prefetched records are only a cache. A smaller pool causes more fetches, but makes no reader fail.
  prefetchMemory: pool({
    what: 'memory for the records that event streams and HTTP consumers fetch ahead',
    unit: 'bytes',
    key: 'jackdaw.http.prefetch.max.bytes',
    value: (memory) => Math.max(32 * mebibyte, memory / 32),
    memory: 'buffers',
    exceeded: 'readers take turns, and the records of idle ones are fetched again later',
  }),
  // A page of messages takes up to 4 MiB. The pool is separate, so that operators can examine an overloaded gateway.
  consoleMemory: pool({
    what: "memory for the console's requests",
    unit: 'bytes',
    key: 'jackdaw.console.max.bytes',
    dynamicMin: 4 * mebibyte,
    value: (memory) => Math.max(32 * mebibyte, memory / 64),
    adjust: (value, setting) => Math.max(value, 4 * (setting(requestBytesKey) ?? 0)),
    memory: 'buffers',
    guaranteedShare: 1 / 32,
    exceeded: 'requests wait, and a live view skips messages',
  }),
  // Each stream holds a connection, and the other half of the API port's connections stays free for requests.
  eventStreams: pool({
    what: 'event streams of the gateway',
    unit: 'count',
    key: 'jackdaw.http.max.streams',
    value: 500,
    exceeded: 'status 503. A user with less than an equal share ends the newest stream of the user with the most',
  }),
  // A group has at most one useful consumer for each partition, so this serves 40 applications with 12 partitions at 1 GiB.
  httpConsumers: pool({
    what: 'consumers of the gateway',
    unit: 'count',
    key: 'jackdaw.http.max.consumers',
    value: (memory) => Math.max(100, memory / (2 * mebibyte)),
    exceeded: 'status 503. A user with less than an equal share ends the newest consumer of the user with the most',
  }),
  // The default of Kafka's `max.poll.interval.ms`.
  httpConsumerIdleTime: ceiling({
    what: "time between the requests of one of the gateway's consumers",
    unit: 'ms',
    key: 'jackdaw.http.consumer.idle.ms',
    value: 5 * 60_000,
    exceeded: 'the consumer is deleted',
  }),
  // A script that logs in every second and never logs out leaves 3,600 sessions, because each lasts an hour.
  consoleSessions: fixed({
    what: 'console sessions',
    unit: 'count',
    value: 10_000,
    exceeded: 'the user with the most loses the least recently used one',
  }),
  // Five records of Kafka's default maximum size, in base64.
  httpRequestBytes: ceiling({
    what: "size of an HTTP request's body",
    unit: 'bytes',
    key: requestBytesKey,
    dynamicMin: 1_000,
    value: 8 * mebibyte,
    exceeded: 'status 413, or error 42209 in the schema registry. A produce stream has no limit',
  }),
  // The id of a server-sent event holds an offset for each partition. A client resumes by sending that id back, so it must fit in
  // the 32 KiB limit on HTTP headers.
  streamPartitions: fixed({
    what: 'partitions of an event stream',
    unit: 'count',
    value: 2_000,
    exceeded: 'status 400. Use several streams',
  }),
  // Twice the default of `max.message.bytes`, which limits a whole batch.
  httpDataBytes: fixed({
    what: 'size of a key or a value in the gateway or the console',
    unit: 'bytes',
    value: 2 * mebibyte,
    exceeded:
      'error 413 or 42203: use a Kafka client. The limit is 4 MiB for a whole record or a batch of dead letters, and 1 MiB ' +
      'for a record in a CSV download or a resend',
  }),
  // Far above real use: tracing and CloudEvents add about ten headers to a record.
  httpRecordHeaders: fixed({
    what: 'headers of a record in the gateway or the console',
    unit: 'count',
    value: 10_000,
    exceeded: 'error 413 or 42203. The console neither shows nor searches them',
  }),
  // A hundred times the default of `max.message.bytes`.
  httpBatchBytes: fixed({
    what: 'decompressed size of a batch that the gateway or the console reads',
    unit: 'bytes',
    value: 100 * mebibyte,
    exceeded: 'status 422: use a Kafka client',
  }),
  // Enough to commit the offsets of 50,000 partitions in one request.
  jsonValues: fixed({
    what: 'JSON values in a request without records, or in a key or a value that a filter expression examines',
    unit: 'count',
    value: 200_000,
    exceeded: 'status 400, or the expression has no result for the record',
  }),
  // The default of Jackson, with which most Java clients read JSON.
  jsonDepth: fixed({
    what: 'nesting of JSON in a request, or in a record that a filter examines',
    unit: 'levels',
    value: 1_000,
    exceeded: 'status 400, or the record does not match',
  }),
  // Filter expressions are typed by hand, so real ones are much shorter than this.
  expressionLength: fixed({
    what: 'length of a filter expression',
    unit: 'characters',
    value: 1_000,
    exceeded: 'status 400, or exit code 2 in `consume`. The same applies beyond 50 levels of nesting',
  }),
  // Shorter than the 30 s of Kafka's `request.timeout.ms`, so that a client gets a reason before it gives up.
  httpWaitTime: fixed({
    what: 'time that an HTTP request waits for memory or for a large batch',
    unit: 'ms',
    value: 20_000,
    exceeded:
      "status 503, in the console after 6 s. While a request waits, the broker closes that user's responses that have gone " +
      'unread for 5 s',
  }),
};
