/** The jobs in a queue's job topic. The log has their ids and data, and each partition's leader has their states. */
import { expectDefined, pushAll } from '@jackdaw/base';
import {
  apis,
  crc32c,
  dedupIdHeader,
  ErrorCode,
  queueNames,
  shareRecordActions,
  shareRecordOutcomes,
  shareRecordStates,
  type DescribeShareRecordsResponse,
} from '@jackdaw/protocol';
import { listOffsets } from '../admin/offsets.ts';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError } from '../errors.ts';
import type { TopicMetadata } from '../metadata.ts';
import { rangeAt, type OffsetRange } from '../redrive/offset-ranges.ts';
import type { PageRecord, RecordFilter } from '../redrive/page-reader.ts';
import { filterOf, offsetsToSearch, partitionsToSearch, readRanges, toJob } from './job-store.ts';
import type { JobAction, JobPosition, JobQuery, JobScan, JobState, JobStore, JobTopic, QueueJob } from './job-store.ts';

/** How far a lookup searches before a partition's first unfinished job. The log can hold weeks of finished ones. */
export const searchedFinishedJobs = 100_000;
const rangesPerRequest = 2_000;
const maxExactKeyBytes = 64;
/** A leader that waits for a share coordinator must not hold up the client's other requests. */
const lane = 'share-records';

/**
 * The job topic alone does not show whether a failed job has a dead letter. Until `JobAdmin` has looked, a job whose dead letter
 * is being written is `dead` here, and one that has had a dead letter is `discarded`.
 */
type Status = Pick<QueueJob, 'state' | 'outcome' | 'attempts' | 'nextRunMs' | 'error'>;

interface StatusRange extends OffsetRange {
  readonly status: Status;
}

export interface QueuedJobsOptions extends JobTopic {
  readonly isOrdered: boolean;
  /** Whether to find the job that each waiting job waits for. */
  readonly findsBlockers: boolean;
  /** Makes the coordinator create the group's state. */
  readonly initializeGroup: () => Promise<void>;
}

export class QueuedJobs implements JobStore {
  readonly #options: QueuedJobsOptions;
  readonly #cluster: Cluster;
  readonly #ids: { readonly groupId: string; readonly topicId: string };

  constructor(options: QueuedJobsOptions) {
    this.#options = options;
    this.#cluster = options.reader.cluster;
    this.#ids = { groupId: queueNames(options.topic.name).groupId, topicId: options.topic.topicId };
  }

  get topic(): TopicMetadata {
    return this.#options.topic;
  }

  get isOrdered(): boolean {
    return this.#options.isOrdered;
  }

  /** Returns the oldest jobs first. */
  async list(query: JobQuery): Promise<QueueJob[]> {
    let jobs: QueueJob[] = [];
    for (const partition of partitionsToSearch(this.#options.topic, query)) {
      jobs = mergeByTime(jobs, await this.#listPartition(partition, query)).slice(0, query.limit);
      if (query.id !== undefined && jobs.length === query.limit) break;
    }
    return jobs;
  }

  /** Without a state, a search for an id finds jobs in all of them, including finished ones. */
  scans(query: JobQuery): Promise<JobScan[]> {
    const { id, key, state } = query;
    const isWanted = (status: Status): boolean => (id !== undefined && state === undefined) || isSelected(status, state);
    const scanOf = async (partition: number): Promise<JobScan> => {
      // This asks for no status, so a new leader need not wait for its workers to check in.
      const { startOffset, endOffset } = await this.#describe(partition, Number.MAX_SAFE_INTEGER, 1);
      const hasFinished = state === 'finished' || (id !== undefined && state === undefined);
      const depth = !hasFinished ? 0 : (id ?? key) === undefined ? Infinity : searchedFinishedJobs;
      const [first] =
        depth === 0 ? [] : await listOffsets(this.#cluster, [{ topic: this.#options.topic.name, partition, at: 'earliest' }]);
      return {
        source: this.#options,
        partition,
        bounds: { from: Math.max(startOffset - depth, first?.offset ?? 0), to: endOffset },
        rangesIn: async (window) =>
          id === undefined ? (await this.#statusesIn(partition, window)).filter(({ status }) => isWanted(status)) : [window],
        toJobs: (records) => this.#toJobs(partition, records, id, isWanted),
      };
    };
    return Promise.all(this.#options.topic.partitions.map(({ partition }) => scanOf(partition)));
  }

  /**
   * Returns an earlier, unfinished job with the same id, if this one was added without regard to its id, as by a redrive. Only
   * such a job is worth the search, because a partition can have many earlier jobs in their backoff.
   */
  async findOvertaken({ id, record: { partition, offset } }: QueueJob): Promise<QueueJob | null> {
    const { startOffset } = await this.#describe(partition, Number.MAX_SAFE_INTEGER, 1);
    if (startOffset >= offset) return null;
    for await (const page of readRanges(this.#options, partition, [{ from: offset, to: offset + 1 }], () => true)) {
      const hasIdMarker = page.some(([{ headers }]) => headers.filter(({ key }) => key === dedupIdHeader).length > 1);
      if (hasIdMarker) return (await this.#listPartition(partition, { id, limit: 1 }, { from: 0, to: offset }))[0] ?? null;
    }
    return null;
  }

  async alter(action: JobAction, { partition, offset }: JobPosition): Promise<boolean> {
    const { hasState } = await this.#describe(partition, offset, 1);
    if (!hasState && action === 'retry') return false;
    if (!hasState) await this.#options.initializeGroup();
    const { count, wasResent } = await this.#alter(action, partition, { from: offset, to: offset + 1 });
    if (count === 0 && wasResent && action === 'remove') {
      // A request has failed in transit, and may have removed the job.
      const outcome = (await this.#statusAt(partition, offset))?.outcome;
      if (outcome !== 'unknown') return outcome === 'removed';
      const message = 'a request failed in transit, so it is unknown whether the job was removed or a worker has finished it';
      throw new KafkaError(ErrorCode.INVALID_RECORD_STATE, message);
    }
    return count > 0;
  }

  /** Returns the waiting jobs that have a `jobId` and have never run. */
  async listUnstarted(): Promise<Pick<QueueJob, 'id' | 'key'>[]> {
    const jobs: Pick<QueueJob, 'id' | 'key'>[] = [];
    for (const { partition } of this.#options.topic.partitions) {
      for await (const [record, { attempts }] of this.#scan(partition, { from: 0, to: Infinity }, 'waiting', () => true)) {
        if (attempts !== 0 || !record.headers.some(({ key }) => key === dedupIdHeader)) continue;
        const { id, key } = toJob(this.#options, partition, { ...record, value: null }, 'waiting');
        jobs.push({ id, key });
      }
    }
    return jobs;
  }

  /** Whether the job was added with a `jobId`. */
  async hasJobId({ partition, offset }: JobPosition): Promise<boolean> {
    for await (const page of readRanges(this.#options, partition, [{ from: offset, to: offset + 1 }], () => true))
      return page.some(([{ headers }]) => headers.some(({ key }) => key === dedupIdHeader));
    return false;
  }

  /** Removes the jobs that are not running, and returns their number. */
  async purge(): Promise<number> {
    let count = 0;
    let isInitialized = false;
    for (const { partition } of this.#options.topic.partitions) {
      const { hasState, startOffset: from, endOffset: to } = await this.#describe(partition, 0, 1);
      if (from >= to) continue;
      if (!hasState && !isInitialized) await this.#options.initializeGroup();
      isInitialized ||= !hasState;
      count += (await this.#alter('remove', partition, { from, to })).count;
    }
    return count;
  }

  async #listPartition(partition: number, query: JobQuery, offsets = offsetsToSearch(query)): Promise<QueueJob[]> {
    const { state, id, limit } = query;
    const jobs: QueueJob[] = [];
    const waitingKeys = new Map<QueueJob, string>();
    for await (const [record, scanned] of this.#scan(partition, offsets, state, filterOf(query))) {
      const found = toJob(this.#options, partition, record, 'waiting');
      if ((id ?? found.id) !== found.id) continue;
      // The search for an id can take seconds, in which the job may have run.
      const status = id === undefined ? scanned : await this.#statusAt(partition, record.offset);
      if (status === undefined || !isSelected(status, state)) continue;
      if (jobs.push(this.#withStatus(found, status, record, waitingKeys)) === limit) break;
    }
    return await this.#withBlockers(partition, jobs, waitingKeys);
  }

  async #toJobs(
    partition: number,
    records: readonly PageRecord[],
    id: string | undefined,
    isWanted: (status: Status) => boolean,
  ): Promise<QueueJob[]> {
    const jobs: QueueJob[] = [];
    const waitingKeys = new Map<QueueJob, string>();
    const to = (records.at(-1)?.offset ?? 0) + 1;
    let statuses: StatusRange[] = [];
    for (const record of records) {
      const found = toJob(this.#options, partition, record, 'waiting');
      if ((id ?? found.id) !== found.id) continue;
      if (record.offset >= (statuses.at(-1)?.to ?? 0))
        statuses = await this.#statusesFrom(partition, { from: record.offset, to });
      const status = rangeAt(statuses, record.offset)?.status;
      if (status !== undefined && isWanted(status)) jobs.push(this.#withStatus(found, status, record, waitingKeys));
    }
    return await this.#withBlockers(partition, jobs, waitingKeys);
  }

  /** Also adds the job to `waitingKeys` if it may be waiting for its key. */
  #withStatus(found: QueueJob, status: Status, { key }: PageRecord, waitingKeys: Map<QueueJob, string>): QueueJob {
    const job = { ...found, ...status };
    if (this.#options.findsBlockers && job.state === 'waiting' && key !== null) waitingKeys.set(job, keyText(key));
    return job;
  }

  async #withBlockers(partition: number, jobs: QueueJob[], waitingKeys: ReadonlyMap<QueueJob, string>): Promise<QueueJob[]> {
    const firsts = await this.#firstJobsOf(partition, new Set(waitingKeys.values()), jobs.at(-1)?.record.offset ?? 0);
    return jobs.map((job) => {
      const key = waitingKeys.get(job);
      const first = key === undefined ? undefined : firsts.get(key);
      return first !== undefined && first.record.offset < job.record.offset ? { ...job, waitsFor: first.id } : job;
    });
  }

  /** Returns each key's first unfinished job before the offset `to`. */
  async #firstJobsOf(partition: number, keys: ReadonlySet<string>, to: number): Promise<Map<string, QueueJob>> {
    const firsts = new Map<string, QueueJob>();
    if (keys.size === 0) return firsts;
    const missing = new Set(keys);
    const filter: RecordFilter = ({ cursor }) => cursor.keyLength >= 0 && missing.has(keyText(cursor.key() as Uint8Array));
    for await (const [record] of this.#scan(partition, { from: 0, to }, undefined, filter)) {
      const key = keyText(expectDefined(record.key, 'the filter passes only records with a key'));
      if (missing.delete(key)) firsts.set(key, toJob(this.#options, partition, { ...record, value: null }, 'waiting'));
      if (missing.size === 0) break;
    }
    return firsts;
  }

  /** Yields the records in this state, or else all unfinished ones. It fetches only the parts of the log that have them. */
  async *#scan(
    partition: number,
    { from, to }: OffsetRange,
    state: JobState | undefined,
    filter: RecordFilter,
  ): AsyncGenerator<readonly [PageRecord, Status], void> {
    for (let [offset, endOffset] = [from, to]; offset < endOffset;) {
      const described = await this.#describe(partition, offset, Math.min(rangesPerRequest, endOffset - offset));
      const bounds = { from: described.startOffset - searchedFinishedJobs, to: Math.min(endOffset, described.endOffset) };
      const ranges = described.ranges
        .map((range) => ({
          from: Math.max(range.firstOffset, bounds.from),
          to: Math.min(range.lastOffset + 1, bounds.to),
          status: statusOf(range),
        }))
        .filter((range) => range.from < range.to && isSelected(range.status, state));
      for await (const page of readRanges(this.#options, partition, ranges, filter)) {
        for (const [record, { status }] of page) yield [record, status];
      }
      endOffset = bounds.to;
      offset = (described.ranges.at(-1)?.lastOffset ?? Infinity) + 1;
    }
  }

  /** Returns undefined if the record has been deleted. */
  async #statusAt(partition: number, offset: number): Promise<Status | undefined> {
    return rangeAt(await this.#statusesFrom(partition, { from: offset, to: offset + 1 }), offset)?.status;
  }

  async #statusesIn(partition: number, { from, to }: OffsetRange): Promise<StatusRange[]> {
    const statuses: StatusRange[] = [];
    for (let offset = from; offset < to;) {
      const more = await this.#statusesFrom(partition, { from: offset, to });
      pushAll(statuses, more);
      offset = more.at(-1)?.to ?? to;
    }
    return statuses;
  }

  /** Returns the statuses at the start of the window, as many as one response has. */
  async #statusesFrom(partition: number, { from, to }: OffsetRange): Promise<StatusRange[]> {
    const { ranges } = await this.#describe(partition, from, Math.min(rangesPerRequest, to - from), true);
    return ranges
      .filter(({ firstOffset }) => firstOffset < to)
      .map((range) => ({ from: range.firstOffset, to: Math.min(range.lastOffset + 1, to), status: statusOf(range) }));
  }

  #describe(
    partitionIndex: number,
    fromOffset: number,
    maxRanges: number,
    includesOutcomes = false,
  ): Promise<DescribeShareRecordsResponse> {
    const draft = { ...this.#ids, partitionIndex, fromOffset, maxRanges, includesOutcomes };
    return this.#atLeader(partitionIndex, 'describe', (leader) =>
      this.#cluster.callNode(leader, apis.describeShareRecords, draft, { lane }),
    );
  }

  async #alter(
    action: JobAction,
    partitionIndex: number,
    { from, to }: OffsetRange,
  ): Promise<{ count: number; wasResent: boolean }> {
    const draft = {
      ...this.#ids,
      partitionIndex,
      action: shareRecordActions.indexOf(action),
      firstOffset: from,
      lastOffset: to - 1,
      validateOnly: false,
    };
    let requests = 0;
    const { count } = await this.#atLeader(partitionIndex, action, (leader) => {
      requests++;
      return this.#cluster.callNode(leader, apis.alterShareRecords, draft, { lane });
    });
    return { count, wasResent: requests > 1 };
  }

  #atLeader<Body extends { errorCode: number; errorMessage: string | null }>(
    partition: number,
    verb: string,
    call: (leader: number) => Promise<Body>,
  ): Promise<Body> {
    const { name } = this.#options.topic;
    const attempt = async (): Promise<Body> => {
      const body = await call(await this.#cluster.leaderOf(name, partition));
      expectSuccess(body.errorCode, body.errorMessage);
      return body;
    };
    return this.#cluster.retrying(attempt, { what: `${verb} jobs of ${name}-${partition}` });
  }
}

function statusOf(range: DescribeShareRecordsResponse['ranges'][number]): Status {
  const { attempts, dueMs, error } = range;
  const state = range.isDying ? 'dead' : (shareRecordStates[range.state] ?? 'waiting');
  if (state !== 'finished') return { state, outcome: null, attempts, nextRunMs: dueMs < 0 ? null : dueMs, error };
  const outcome = shareRecordOutcomes[range.outcome] ?? 'unknown';
  return {
    state,
    outcome: outcome === 'failed' ? 'discarded' : outcome === 'withdrawn' ? 'removed' : outcome,
    attempts: null,
    nextRunMs: null,
    error,
  };
}

/** The dead-letter topic has the dead jobs. A failed job is not listed as finished, because it may be dead or redriven. */
function isSelected({ state, outcome }: Status, requested: JobState | undefined): boolean {
  if (requested === undefined) return state !== 'finished';
  return (state === 'dead' ? 'running' : state) === requested && outcome !== 'discarded';
}

/** Like the leader, this identifies a long key by its start, its length and its checksum. */
function keyText(key: Uint8Array): string {
  const start = Buffer.from(key.buffer, key.byteOffset, Math.min(key.length, maxExactKeyBytes)).toString('latin1');
  return key.length <= maxExactKeyBytes ? start : [start, key.length, crc32c(key)].join();
}

/** Unlike a sort, this keeps each partition's order if the producers' clocks differ. */
function mergeByTime(some: readonly QueueJob[], others: readonly QueueJob[]): QueueJob[] {
  const merged: QueueJob[] = [];
  let index = 0;
  for (const job of some) {
    for (let other = others[index]; other !== undefined && other.timestamp < job.timestamp; other = others[++index])
      merged.push(other);
    merged.push(job);
  }
  return merged.concat(others.slice(index));
}
