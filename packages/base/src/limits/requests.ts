/** The limits on Kafka requests and responses. */
import { ceiling, divisibleMemory, fixed, kafka, mebibyte, pool } from './limit.ts';

const defaultRequestBytes = 100 * mebibyte;

export const requestLimits = {
  requestBytes: kafka({
    what: 'size of a request',
    unit: 'bytes',
    key: 'socket.request.max.bytes',
    exceeded: 'the connection is closed',
    isCommon: true,
  }),
  /**
   * The largest requests name every partition of a broker, which has one replica for each 64 KiB of memory, or every partition of
   * many groups. At 1 GiB, an OffsetFetch may ask for a million offsets.
   */
  requestElements: ceiling({
    what: 'elements in a request, such as topics and partitions',
    unit: 'count',
    key: 'jackdaw.max.request.elements',
    // The decoder reads at most 4,194,304 array entries.
    value: (memory) => Math.min(Math.max(memory / 4096, 200_000), 2_000_000),
    exceeded: '`INVALID_REQUEST` if the response has a top-level error code; otherwise the connection is closed',
  }),
  /**
   * Kafka has no limit by default. The pool fits the largest request, except on a broker below 500 MiB, which could not survive
   * that many small ones. A request that exceeds the pool waits until the pool is half empty.
   */
  requestMemory: pool({
    what: 'memory for the requests of all connections',
    unit: 'bytes',
    key: 'queued.max.request.bytes',
    value: (memory) => divisibleMemory(memory) / 5,
    adjust: (value, setting, defaultValue, memory) => {
      const largest = setting('socket.request.max.bytes') ?? defaultRequestBytes;
      const mustFit = largest > defaultRequestBytes || largest <= memory / 5;
      return Math.max(value || defaultValue, mustFit ? largest : defaultValue);
    },
    memory: 'buffers',
    guaranteedShare: 1 / 12,
    exceeded: 'connections wait. Those that stall in the middle of a request, or exceed their share, can be closed',
    isCommon: true,
  }),
  fetchBytes: kafka({
    what: 'size of a fetch response',
    unit: 'bytes',
    key: 'fetch.max.bytes',
    exceeded: 'the next request returns the rest. A larger first batch is returned whole',
  }),
  /** librdkafka accepts responses of up to 100 MB by default (`receive.message.max.bytes`). */
  responseBytes: ceiling({
    what: 'size of a response, except to a fetch',
    unit: 'bytes',
    key: 'jackdaw.max.response.bytes',
    dynamicMin: mebibyte,
    value: (memory) => Math.min(Math.max(memory / 32, 128 * mebibyte), 1024 * mebibyte),
    exceeded: '`INVALID_REQUEST`',
  }),
  /**
   * Consumers ask for 1 MiB per partition by default. As this pool fills, each fetch returns less data, so the pool does not
   * limit the number of consumers.
   */
  responseMemory: pool({
    what: 'memory for responses that clients have not read yet',
    unit: 'bytes',
    key: 'jackdaw.response.memory.max.bytes',
    dynamicMin: mebibyte,
    value: (memory) => Math.max(Math.min(divisibleMemory(memory) / 4, 256 * mebibyte), memory / 8),
    memory: 'buffers',
    guaranteedShare: 1 / 12,
    exceeded: 'fetches get less at a time, and then wait. A connection that reads nothing for 5 s can be closed',
    isCommon: true,
  }),
  /** The default is the same as Kafka's. */
  fetchSessions: pool({
    what: 'fetch sessions',
    unit: 'count',
    key: 'max.incremental.fetch.session.cache.slots',
    value: 1_000,
    exceeded: 'clients fetch without a session, which costs some CPU. The same holds beyond 250 partitions for each slot',
  }),
  /**
   * V8 hashes a string of 16,384 characters or more by its length alone, so such names collide in a Map, and every lookup
   * compares all of them. The margin is for keys that add to a name. A topic's name has at most 249 characters.
   */
  nameLength: fixed({
    what: 'length of a name or id in a request, such as a group id',
    unit: 'characters',
    value: 10_000,
    exceeded: 'the request is rejected like one with too many elements',
  }),
  /**
   * Handlers use partition numbers, broker ids and epochs as keys of a Set or Map, where a client could choose large numbers
   * whose hashes collide (see `NumberMap`). A valid request has at most a few numbers this large.
   */
  largeNumbers: fixed({
    what: 'distinct partition numbers, broker ids and epochs outside the range −1 to 1,048,575 in one request',
    unit: 'count',
    value: 1_000,
    exceeded: 'the request is rejected like one with too many elements',
  }),
};
