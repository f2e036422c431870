/** Rereads records of the bulk topic that are only in the tier, and checks that retention has not deleted too much. */
import assert from 'node:assert/strict';
import { Prng } from '@jackdaw/base';
import { listOffsets, type Cluster } from '@jackdaw/client';
import { listed } from '../../tier/tiered-cluster.ts';
import { SequenceChecker } from '../checkers.ts';
import { bulkPartitions, bulkTopic, valueBytes, type BulkWorkload } from './bulk.ts';
import { readRange } from './workload.ts';

/** An upper bound on a record's size in the log, reached when it has a batch to itself. */
const maxRecordBytes = valueBytes + 100;
/** A reread stays within this share of the retention, so that it has time to finish before its records expire. */
const reachShare = 0.75;
/** The share of a partition's retained records that one reread covers. */
const spanShare = 0.05;

export class TierReader {
  readonly #client: Cluster;
  readonly #bulk: BulkWorkload;
  readonly #prng: Prng;
  readonly #logStartOffsets = new Map<number, number>();
  #turn = 0;
  #records = 0;

  constructor(client: Cluster, bulk: BulkWorkload, seed: number) {
    this.#client = client;
    this.#bulk = bulk;
    this.#prng = new Prng(seed);
  }

  /** Rereads a random range of the next partition, unless all of its records are still on the leader's disk. */
  async reread(): Promise<void> {
    const topicPartition = { topic: bulkTopic, partition: this.#turn++ % bulkPartitions };
    const logStart = await this.#offsetAt(topicPartition.partition, listed.earliest);
    const localStart = await this.#offsetAt(topicPartition.partition, listed.earliestLocal);
    const end = await this.#offsetAt(topicPartition.partition, listed.latest);
    const { name, contentsAt } = this.#bulk.checkerOf(topicPartition.partition);
    const retained = Math.floor(this.#bulk.partitionRetentionBytes / maxRecordBytes);
    const isKept = logStart === 0 || end - logStart >= retained;
    assert.ok(isKept, `${name} has only the offsets ${logStart} to ${end}, but retention.bytes covers ${retained} records`);
    this.#logStartOffsets.set(topicPartition.partition, logStart);

    const oldest = Math.max(logStart, end - Math.floor(retained * reachShare));
    if (oldest >= localStart) return;
    const start = this.#prng.between(oldest, localStart - 1);
    const range = { ...topicPartition, start, end: Math.min(localStart, start + Math.ceil(retained * spanShare)) };
    const checker = new SequenceChecker(`the tier of ${name}`, contentsAt, start);
    await readRange(this.#client, range, (record) => checker.check(record));
    assert.ok(checker.checked === range.end, `${checker.name} lacks the offsets ${checker.checked} to ${range.end}`);
    this.#records += range.end - start;
  }

  counts(): Record<string, number> {
    const deleted = [...this.#logStartOffsets.values()].reduce((sum, offset) => sum + offset, 0);
    return { 'records reread from the tier': this.#records, 'records deleted by retention': deleted };
  }

  async #offsetAt(partition: number, timestamp: number): Promise<number> {
    const [found] = await listOffsets(this.#client, [{ topic: bulkTopic, partition, at: { timestamp } }]);
    assert.ok(found !== undefined && found.offset >= 0, `ListOffsets ${timestamp} finds nothing in ${bulkTopic}-${partition}`);
    return found.offset;
  }
}
