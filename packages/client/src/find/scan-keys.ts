/**
 * Reads all the records of some partitions, for a search that must see every key before it has a result.
 */
import { listOffsets } from '../admin/offsets.ts';
import type { Cluster } from '../cluster.ts';
import { bulkReadOptions } from '../consumer-options.ts';
import { Consumer } from '../consumer.ts';
import { TimeoutError } from '../errors.ts';
import type { ConsumedRecord, TopicPartition } from '../records.ts';

/** Decodes the keys that have a schema. */
export interface KeyDecoder {
  /** Looks up the schemas of records that have just been fetched, for `keyJsonOf`. */
  decodeKeys(records: readonly ConsumedRecord[]): Promise<void>;
  /** Returns null if the key has no schema, or could not be decoded. */
  keyJsonOf(record: ConsumedRecord): Uint8Array | null;
}

export interface KeyScan {
  readonly partitions: readonly TopicPartition[];
  readonly decoder: KeyDecoder;
  /** Ends the scan early, and without an error. */
  readonly signal: AbortSignal;
}

/** `json` is the record's decoded key, if it has a schema. */
type VisitKey = (record: ConsumedRecord, json: Uint8Array | null) => void;

/** A fetch that returns only transaction markers does not end a poll, so the positions are checked this often. */
const pollMs = 50;

/**
 * While a scan runs, compaction can remove an unread record in favor of one beyond the end offsets that the scan started with.
 * A second round reads what was written during the first, so that such a key is not missed.
 */
const rounds = 2;

/** Calls `visit` for each record, in offset order within a partition. Throws TimeoutError if the scan stops making progress. */
export async function scanKeys(
  cluster: Cluster,
  { partitions, decoder, signal }: KeyScan,
  isolationLevel: 'read_committed' | 'read_uncommitted',
  visit: VisitKey,
): Promise<void> {
  const { deadlineMs, platform } = cluster.options;
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      partitions.map(({ topic, partition }) => ({ topic, partition, at })),
      { isolationLevel },
    );
  const consumer = new Consumer(cluster, { isolationLevel, autoOffsetReset: 'earliest', ...bulkReadOptions(partitions.length) });
  const positionOf = ({ topic, partition }: TopicPartition): number => consumer.position(topic, partition) ?? -1;
  try {
    consumer.assign((await offsetsAt('earliest')).map(({ topic, partition, offset }) => ({ topic, partition, start: offset })));
    for (let round = 0; round < rounds && !signal.aborted; round++) {
      let unread = await offsetsAt('latest');
      let progress = { remaining: Infinity, atMs: 0 };
      consumer.resume(partitions);
      while (!signal.aborted) {
        const remainders = unread.map((end) => Math.max(0, end.offset - positionOf(end)));
        // A fetch for a finished partition would wait for new records, and hold up the other partitions of its broker.
        consumer.pause(unread.filter((_, i) => remainders[i] === 0));
        unread = unread.filter((_, i) => remainders[i] !== 0);
        const [first] = unread;
        if (first === undefined) break;
        const remaining = remainders.reduce((sum, remainder) => sum + remainder, 0);
        const nowMs = platform.clock.monotonicMs();
        if (remaining !== progress.remaining) progress = { remaining, atMs: nowMs };
        else if (nowMs - progress.atMs > deadlineMs)
          throw new TimeoutError(`could not read ${first.topic}-${first.partition} to its end: no progress for ${deadlineMs} ms`);
        const records = await consumer.poll(pollMs);
        await decoder.decodeKeys(records);
        for (const record of records) visit(record, decoder.keyJsonOf(record));
      }
    }
  } finally {
    await consumer.close();
  }
}
