/** The jobs in a queue's dead-letter topic that have been neither redriven nor discarded. */
import { ErrorCode } from '@jackdaw/protocol';
import { listOffsets } from '../admin/offsets.ts';
import { KafkaError } from '../errors.ts';
import { jobIdOf } from '../job-id.ts';
import { withClaim } from '../redrive/claims.ts';
import type { DeadLetterRange, DeadLetterTopic } from '../redrive/dead-letter-topic.ts';
import { errorDetailsOf, parseDeadLetter } from '../redrive/dead-letter.ts';
import { clampRanges, type OffsetRange } from '../redrive/offset-ranges.ts';
import type { PageRecord } from '../redrive/page-reader.ts';
import { discardDeadLetters, redrive, writeEntry, type SendRecord } from '../redrive/redrive.ts';
import { filterOf, matches, offsetsToSearch, partitionsToSearch, readRanges, toJob } from './job-store.ts';
import type { JobAction, JobPosition, JobQuery, JobScan, JobStore, JobTopic, QueueJob } from './job-store.ts';

export interface DeadJobsOptions extends JobTopic {
  readonly deadLetters: DeadLetterTopic;
  readonly jobTopic: string;
  readonly send: SendRecord;
}

export class DeadJobs implements JobStore {
  readonly #options: DeadJobsOptions;

  constructor(options: DeadJobsOptions) {
    this.#options = options;
  }

  async list(query: JobQuery): Promise<QueueJob[]> {
    const jobs: QueueJob[] = [];
    const { remaining } = this.#options.deadLetters.log;
    for (const partition of partitionsToSearch(this.#options.topic, query)) {
      const ranges = clampRanges(remaining[partition] ?? [], offsetsToSearch(query));
      for await (const page of readRanges(this.#options, partition, ranges, filterOf(query))) {
        for (const [record] of page) {
          const job = this.#toJob(partition, record);
          if (matches(query, job) && jobs.push(job) === query.limit) return jobs;
        }
      }
    }
    return jobs;
  }

  scans(query: JobQuery): Promise<JobScan[]> {
    const scans = this.#options.deadLetters.log.remaining.map((remaining, partition) => ({
      source: this.#options,
      partition,
      bounds: { from: remaining[0]?.from ?? 0, to: remaining.at(-1)?.to ?? 0 },
      rangesIn: (window: OffsetRange) => Promise.resolve(clampRanges(remaining, window)),
      toJobs: (records: readonly PageRecord[]) =>
        Promise.resolve(records.map((record) => this.#toJob(partition, record)).filter((job) => matches(query, job))),
    }));
    return Promise.resolve(scans);
  }

  /** Whether a later dead letter has the same id, even one that has been redriven or discarded. */
  async hasLaterLetter({ id, record: { topic, partition, offset } }: QueueJob): Promise<boolean> {
    const latest = { topic, partition, at: 'latest' } as const;
    const [end] = await listOffsets(this.#options.reader.cluster, [latest], { isolationLevel: 'read_committed' });
    const later = { from: offset + 1, to: end?.offset ?? 0 };
    for await (const page of readRanges(this.#options, partition, [later], filterOf({ id, limit: 1 })))
      if (page.some(([record]) => this.#toJob(partition, record).id === id)) return true;
    return false;
  }

  async alter(action: JobAction, record: JobPosition): Promise<boolean> {
    const { deadLetters, send } = this.#options;
    const selection = deadLetters.remaining([{ partition: record.partition, from: record.offset, to: record.offset + 1 }]);
    return selection.length > 0 && (await withClaim(deadLetters, record, send, () => this.#apply(action, selection)));
  }

  /** Throws unless the user may discard the dead jobs. Kafka cannot validate a write, so this writes an entry without effect. */
  async expectWritable(): Promise<void> {
    const { deadLetters, reader, send } = this.#options;
    if (deadLetters.count === 0) return;
    const { log } = deadLetters;
    await log.createTopic(reader.cluster);
    await writeEntry(log.claimEntryOf({ partition: 0, offset: 0, id: 'access-check', isReleased: true }), send);
    await log.refresh();
  }

  purge(): Promise<number> {
    return discardDeadLetters(this.#options.deadLetters, null, this.#options.send);
  }

  async #apply(action: JobAction, selection: readonly DeadLetterRange[]): Promise<boolean> {
    const { deadLetters, jobTopic, send } = this.#options;
    if (action === 'remove') return (await discardDeadLetters(deadLetters, selection, send)) > 0;
    const { sent, problems } = await redrive(deadLetters, { selection, allowedTopics: [jobTopic], send });
    if (problems[0] !== undefined)
      throw new KafkaError(ErrorCode.INVALID_RECORD, `cannot redrive the job: ${problems[0].reason}`);
    return sent > 0;
  }

  #toJob(partition: number, record: PageRecord): QueueJob {
    const job = toJob(this.#options, partition, record, 'dead');
    const letter = parseDeadLetter(record);
    if (letter === null) return { ...job, attempts: null };
    const { source, deliveryCount, error, reason } = letter;
    // A job without an id is named after its original position, and not that of its dead letter.
    const hasId = !job.id.startsWith(`${this.#options.topic.topicId}:`);
    const id = hasId || source.topicId === null ? job.id : jobIdOf({ ...source, headers: [] }, source.topicId);
    return { ...job, id, attempts: deliveryCount ?? 0, error: error ?? reason, errorDetails: errorDetailsOf(record.headers) };
  }
}
