/** The delayed and repeating jobs in a queue's schedule topic. Its leaders know which records are still pending. */
import { pushAll } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { listOffsets } from '../admin/offsets.ts';
import {
  alterScheduledRecords,
  describeScheduledOffsets,
  listScheduledRecords,
  mayHaveSucceeded,
  type ScheduledRecord,
} from '../admin/schedules.ts';
import type { Cluster } from '../cluster.ts';
import { KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { clampRanges, mergeRanges, type OffsetRange } from '../redrive/offset-ranges.ts';
import type { PageRecord } from '../redrive/page-reader.ts';
import { filterOf, matches, offsetsToSearch, partitionsToSearch, readRanges, toJob } from './job-store.ts';
import type { JobAction, JobPosition, JobQuery, JobScan, JobStore, JobTopic, QueueJob } from './job-store.ts';
import { toRemovedJob, type RemovedJob } from './release-ids.ts';

const offsetsPerRequest = 5_000;

export class ScheduledJobs implements JobStore {
  readonly #source: JobTopic;
  readonly #cluster: Cluster;
  readonly #topic: string;

  constructor(source: JobTopic) {
    this.#source = source;
    this.#cluster = source.reader.cluster;
    this.#topic = source.topic.name;
  }

  get topic(): TopicMetadata {
    return this.#source.topic;
  }

  /** Returns the jobs in the order of their due times. */
  list(query: JobQuery): Promise<QueueJob[]> {
    return (query.id ?? query.key ?? query.record) === undefined ? this.#listSoonest(query) : this.#search(query);
  }

  scans(query: JobQuery): Promise<JobScan[]> {
    const scanOf = async (partition: number): Promise<JobScan> => {
      const ranges = await this.#pendingRanges(partition);
      return {
        source: this.#source,
        partition,
        bounds: boundsOf(ranges),
        rangesIn: (window) => Promise.resolve(clampRanges(ranges, window)),
        toJobs: async (records) =>
          (await this.#toJobs(partition, records, query)).sort((a, b) => a.record.offset - b.record.offset),
      };
    };
    return Promise.all(this.#source.topic.partitions.map(({ partition }) => scanOf(partition)));
  }

  async alter(action: JobAction, record: JobPosition): Promise<boolean> {
    const change = { action: action === 'retry' ? 'deliver' : 'drop', topic: this.#topic, records: [record] } as const;
    const error = (await alterScheduledRecords(this.#cluster, change))[0]?.error;
    if (error === undefined) return true;
    if (error.code === ErrorCode.INVALID_RECORD_STATE && !error.message.endsWith(mayHaveSucceeded)) return false;
    throw error;
  }

  /**
   * Removes the jobs that were added before the call, and returns their numbers. It waits for those that are being delivered, so
   * that the caller can remove them from the job topic.
   */
  async purge(
    includesRepeating: boolean,
    onRemoved: (jobs: RemovedJob[]) => Promise<void>,
  ): Promise<Record<'delayed' | 'repeating', number>> {
    const counts = { delayed: 0, repeating: 0 };
    const drop = async (partition: number, offsets: number[]): Promise<void> => {
      const records = (await this.#pendingAmong(partition, offsets)).filter(({ repeat }) => includesRepeating || repeat === null);
      const outcomes = await alterScheduledRecords(this.#cluster, { action: 'drop', topic: this.#topic, records });
      const dropped = records.filter((_, index) => outcomes[index]?.error === undefined);
      for (const { repeat } of dropped) counts[repeat === null ? 'delayed' : 'repeating']++;
      await onRemoved(dropped.flatMap((record) => toRemovedJob(record) ?? []));
      for (const { error } of outcomes) if (error !== undefined && error.code !== ErrorCode.INVALID_RECORD_STATE) throw error;
      if (dropped.length < records.length)
        throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, 'some jobs are being delivered to the job topic');
    };
    for (const { partition } of this.#source.topic.partitions) {
      const { from, to } = boundsOf(await this.#pendingRanges(partition));
      for (let first = from; first < to; first += offsetsPerRequest) {
        const offsets = Array.from({ length: Math.min(offsetsPerRequest, to - first) }, (_, i) => first + i);
        await this.#cluster.retrying(() => drop(partition, offsets), { what: `purge ${this.#topic}-${partition}` });
      }
    }
    return counts;
  }

  async #listSoonest({ state, limit }: JobQuery): Promise<QueueJob[]> {
    const query = { topic: this.#topic, limit, onlyRepeating: state === 'repeating', omitsRepeating: state === 'delayed' };
    const jobs: QueueJob[] = [];
    for (const [partition, all] of Map.groupBy(await listScheduledRecords(this.#cluster, query), (one) => one.partition)) {
      const ranges = all
        .map((pending) => ({ from: pending.offset, to: pending.offset + 1, pending }))
        .sort((a, b) => a.from - b.from);
      for await (const page of readRanges(this.#source, partition, ranges, () => true)) {
        pushAll(
          jobs,
          page.map(([record, { pending }]) => this.#toJob(record, pending)),
        );
      }
    }
    return jobs.sort(byDueTime);
  }

  async #search(query: JobQuery): Promise<QueueJob[]> {
    let jobs: QueueJob[] = [];
    for (const partition of partitionsToSearch(this.#source.topic, query)) {
      const ranges = clampRanges(await this.#pendingRanges(partition), offsetsToSearch(query));
      for await (const page of readRanges(this.#source, partition, ranges, filterOf(query))) {
        const records = page.map(([record]) => record);
        jobs = [...jobs, ...(await this.#toJobs(partition, records, query))].sort(byDueTime).slice(0, query.limit);
        if (query.id !== undefined && jobs.length === query.limit) return jobs;
      }
    }
    return jobs;
  }

  /** Describes those of the records that are pending and match the query. */
  async #toJobs(partition: number, records: readonly PageRecord[], query: JobQuery): Promise<QueueJob[]> {
    const byOffset = new Map(records.map((record) => [record.offset, record]));
    const pending = await this.#pendingAmong(partition, [...byOffset.keys()]);
    return pending.map((one) => this.#toJob(byOffset.get(one.offset) as PageRecord, one)).filter((job) => matches(query, job));
  }

  /** Returns ranges that contain all pending records. If those are few, the log between them is left out. */
  async #pendingRanges(partition: number): Promise<OffsetRange[]> {
    const topicPartition = { topic: this.#topic, partition };
    const { firstPendingOffset: from, pendingOffsets } = await describeScheduledOffsets(this.#cluster, topicPartition, []);
    if (pendingOffsets !== null) return mergeRanges(pendingOffsets.map((offset) => ({ from: offset, to: offset + 1 })));
    if (from < 0) return [];
    const [end] = await listOffsets(this.#cluster, [{ ...topicPartition, at: 'latest' }], { isolationLevel: 'read_committed' });
    return [{ from, to: end?.offset ?? from }];
  }

  async #pendingAmong(partition: number, offsets: number[]): Promise<ScheduledRecord[]> {
    return (await describeScheduledOffsets(this.#cluster, { topic: this.#topic, partition }, offsets)).pending;
  }

  #toJob(record: PageRecord, { partition, repeat, dueMs, stuckReason }: ScheduledRecord): QueueJob {
    const job = toJob(this.#source, partition, record, repeat === null ? 'delayed' : 'repeating');
    return { ...job, repeat, nextRunMs: dueMs, error: stuckReason };
  }
}

function boundsOf(ranges: readonly OffsetRange[]): OffsetRange {
  return { from: ranges[0]?.from ?? 0, to: ranges.at(-1)?.to ?? 0 };
}

function byDueTime(one: QueueJob, other: QueueJob): number {
  return (one.nextRunMs ?? 0) - (other.nextRunMs ?? 0);
}
