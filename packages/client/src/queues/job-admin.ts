/**
 * Finds, retries and removes a queue's jobs, for `jackdaw/queue`, the CLI and the console. It is an ordinary client, so the
 * user's ACLs apply. The brokers keep no index of job ids, so a lookup scans the queue's topics.
 */
import { pushAll } from '@jackdaw/base';
import { apis, ErrorCode, queueNames, type QueueNames } from '@jackdaw/protocol';
import { findTopic } from '../admin/find-topic.ts';
import { listOffsets } from '../admin/offsets.ts';
import type { Cluster } from '../cluster.ts';
import { expectSuccess, KafkaError, UnsupportedError } from '../errors.ts';
import { maxDecompressedBytes } from '../fetched-batches.ts';
import { withSender } from '../record-sender.ts';
import { DeadLetterTopic } from '../redrive/dead-letter-topic.ts';
import { allTopicIdsOf } from '../redrive/former-topics.ts';
import { clampRanges, mergeRanges } from '../redrive/offset-ranges.ts';
import { PageReader, type PageReaderOptions } from '../redrive/page-reader.ts';
import type { SendRecord } from '../redrive/redrive.ts';
import { ShareMembership } from '../share-membership.ts';
import { checkPurge } from './check-purge.ts';
import { DeadJobs } from './dead-jobs.ts';
import { filterOf, readRanges } from './job-store.ts';
import type { JobAction, JobPosition, JobQuery, JobScan, JobState, JobStore, JobTopic, QueueJob } from './job-store.ts';
import { NewestJobs } from './newest-jobs.ts';
import { needsJackdaw, unknownQueue } from './queue-error.ts';
import { QueuedJobs } from './queued-jobs.ts';
import { findHeldIds, findIdHolder, isWriteDenial, releaseIds, unfreedIdsError } from './release-ids.ts';
import type { IdHolder, RemovedJob } from './release-ids.ts';
import { ScheduledJobs } from './scheduled-jobs.ts';

export interface JobAdminOptions extends Partial<PageReaderOptions> {
  /** Produces redriven jobs, entries of the redrive log, and the records that release ids. */
  readonly send: SendRecord;
  /** Longer values, keys and ids are truncated. By default, none is. */
  readonly maxTextBytes?: number;
  /** The queue's topics that a list of all states leaves out, such as those that the user may not read. */
  readonly omittedTopics?: readonly string[];
}

export interface JobPageQuery extends Pick<JobQuery, 'limit' | 'state' | 'key'> {
  /** The `nextCursor` of the previous page, which must have had the same state and key. */
  readonly cursor?: string | undefined;
}

/** Times are in Unix milliseconds. The brokers do not store when an attempt has started or a job has completed. */
export interface TimedJob extends QueueJob {
  /** When the job was added, came due or was redriven. Null for a dead job whose original record is gone. */
  readonly addedMs: number | null;
  /** When a dead job became a dead letter. */
  readonly failedMs: number | null;
}

export interface JobPage {
  readonly jobs: TimedJob[];
  /** Null on the last page. */
  readonly nextCursor: string | null;
}

export type PurgedJobs = Readonly<Record<'waiting' | 'delayed' | 'repeating' | 'dead', number>>;

/** The most that the leader of a schedule partition lists. */
export const maxListedJobs = 10_000;
export const defaultListedJobs = 100;
/** A new leader repeats at most one batch of dead letters, so the copies of a job's dead letter are close to each other. */
const maxCopyDistance = 2_000;
const maxClockSkewMs = 1_000;
/** How long a delivery to the job topic can stay unrecorded during a failover. */
const maxDeliveryMs = 60_000;

export class JobAdmin {
  readonly #cluster: Cluster;
  readonly #names: QueueNames;
  readonly #options: JobAdminOptions & PageReaderOptions;
  #initializing: Promise<void> | undefined;
  #lastDeadLetterChange: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster, queue: string, options: JobAdminOptions) {
    this.#cluster = cluster;
    this.#names = queueNames(queue);
    this.#options = { maxBatchBytes: maxDecompressedBytes, ...options };
  }

  /** Lists the jobs in the job topic first, then the scheduled ones, and then the dead ones. */
  async list(query: JobQuery): Promise<QueueJob[]> {
    const queued = await this.#openQueued();
    const jobs: QueueJob[] = [];
    for (const topic of this.#topicsOf(query.state)) {
      if (jobs.length === query.limit || (query.record?.topic ?? topic) !== topic) continue;
      const store = await this.#open(topic, queued);
      pushAll(jobs, (await store?.list({ ...query, limit: query.limit - jobs.length })) ?? []);
    }
    return jobs.map(withoutDying);
  }

  /**
   * Lists jobs newest first, by the time at which their records were written. Jobs that are added later do not shift the
   * following pages. The `finished` jobs do not include those that are known to have failed.
   */
  async page({ cursor, ...query }: JobPageQuery): Promise<JobPage> {
    const queued = await this.#openQueued();
    const scans: JobScan[] = [];
    for (const topic of this.#topicsOf(query.state))
      pushAll(scans, (await (await this.#open(topic, queued))?.scans(query)) ?? []);
    const newest = new NewestJobs(scans, filterOf(query), cursor);
    const jobs: QueueJob[] = [];
    while (jobs.length < query.limit) {
      const job = await newest.next();
      if (job === null) break;
      jobs.push(withoutDying(job));
    }
    const nextCursor = (await newest.peek()) === null ? null : newest.cursor;
    return { jobs: await this.withTimes(jobs), nextCursor };
  }

  /** Adds the jobs' times. A dead letter does not say when its job was added, so that is read from the job topic. */
  async withTimes(jobs: readonly QueueJob[]): Promise<TimedJob[]> {
    const source = jobs.some(({ state }) => state === 'dead') ? await this.#findTopic(this.#names.topic) : null;
    const addedMs = source === null ? new Map<string, number>() : await readOriginalTimes(source, jobs);
    return jobs.map((job) => {
      const { state, origin, timestamp } = job;
      if (state !== 'dead') return { ...job, addedMs: timestamp, failedMs: null };
      return {
        ...job,
        addedMs: addedMs.get(`${origin?.topicId}:${origin?.partition}:${origin?.offset}`) ?? null,
        failedMs: timestamp,
      };
    });
  }

  /**
   * Returns the newest job with this id. A scheduled job counts as the newest, because it has yet to enter the job topic. A
   * redriven job that has finished does not hide an earlier one that has not.
   */
  async find(id: string): Promise<QueueJob | null> {
    const queued = await this.#openQueued();
    const job = await this.#findNewest(id, queued);
    const overtaken = job?.state === 'finished' ? await queued.findOvertaken(job) : null;
    return overtaken === null ? job : withoutDying(overtaken);
  }

  /**
   * Returns the job that an action applies to: a scheduled one, or else the oldest queued one, or else the newest dead one.
   * If the queued job's state does not allow the action, but the newest job with its id is dead, it returns the dead one.
   * A retry leaves out a dead job once a later one with its id has been retried.
   */
  async findToAlter(action: JobAction, id: string): Promise<QueueJob | null> {
    return await this.#findToAlter(action, id, await this.#openQueued({ findsBlockers: false }));
  }

  /** Applies the action to the job that `findToAlter` returns. Returns false if there is none, or its state does not allow it. */
  async alter(action: JobAction, id: string): Promise<boolean> {
    const queued = await this.#openQueued({ findsBlockers: false });
    const job = await this.#findToAlter(action, id, queued);
    if (job === null) return false;
    if (await this.#alterJob(action, job, queued)) return true;
    if (job.record.topic !== this.#names.scheduleTopic || action === 'retry') return false;
    // The job came due after the lookup, so follow it to the job topic.
    const follow = async (): Promise<boolean> => {
      const moved = await this.#findUnfinished(id, queued);
      if (moved === null) return false;
      if (await this.#alterJob(action, moved, queued)) return true;
      if (moved.record.topic !== job.record.topic) return false;
      throw new KafkaError(ErrorCode.OFFSET_NOT_AVAILABLE, 'the job is being delivered to the job topic');
    };
    return await this.#cluster.retrying(follow, { what: 'remove a job that is due' });
  }

  /** Removes the delayed job with this id. Returns false if there is none, as for a job that has come due. */
  async cancel(id: string): Promise<boolean> {
    const scheduled = await this.#openScheduled();
    const [job] = (await scheduled?.list({ id, limit: 1 })) ?? [];
    return scheduled !== null && job !== undefined && (await scheduled.alter('remove', job.record));
  }

  /** Like `alter`, but for exactly the job that a user has seen. */
  async alterAt(action: JobAction, record: JobPosition): Promise<boolean> {
    const queued = await this.#openQueued({ findsBlockers: false });
    const mayFreeId = action === 'remove' && record.topic !== this.#names.deadLetterTopic;
    const [job] = mayFreeId ? ((await (await this.#open(record.topic, queued))?.list({ record, limit: 1 })) ?? []) : [];
    return await (job === undefined ? this.#alterAt(action, record, queued) : this.#alterJob(action, job, queued));
  }

  /** Explains why `alterAt` had no effect on a job, whose state may have changed since the user saw it. */
  async explainUnchanged(action: JobAction, { id, record }: Pick<QueueJob, 'id' | 'record'>): Promise<string | null> {
    const job = (await this.list({ id, record, limit: 1 }))[0] ?? (await this.findToAlter(action, id)) ?? (await this.find(id));
    if (job === null) return null;
    if (isSamePosition(job.record, record) || job.state === 'finished') return explainUnchanged(action, job.state);
    return `the job is now ${job.state === 'backoff' ? 'in its backoff' : job.state}, so nothing was changed`;
  }

  /** Removes the jobs that are waiting, in their backoff or delayed, and on request the repeating and the dead ones. */
  async purge({ repeating = false, dead = false, validateOnly = false } = {}): Promise<PurgedJobs> {
    const none = { waiting: 0, delayed: 0, repeating: 0, dead: 0 };
    const queued = await this.#openQueued();
    await checkPurge(this.#cluster, queued.topic, dead ? 'deadLetters' : 'scheduledJobs');
    // The dead jobs go last, so a missing ACL for them must be found before any other job is removed.
    const deadJobs = dead ? await this.#openDead() : null;
    if (validateOnly) return none;
    await deadJobs?.expectWritable();
    // Follow the direction in which jobs move, so that one that comes due meanwhile is removed from the job topic.
    const store = await this.#openScheduled();
    const holder = store && (await findIdHolder(this.#cluster, store.topic));
    const release = (jobs: RemovedJob[]): Promise<void> => (holder === null ? Promise.resolve() : this.#releaseIds(holder, jobs));
    const scheduled = await store?.purge(repeating, release);
    const unstarted = holder === null ? [] : await queued.listUnstarted();
    const waiting = await queued.purge();
    const discarded = dead ? await this.#changeDeadLetters((store) => store.purge()) : 0;
    await release(unstarted).catch((error: unknown) => this.#expectFreeIds(error, unstarted));
    return { ...none, ...scheduled, waiting, dead: discarded ?? 0 };
  }

  async #findToAlter(action: JobAction, id: string, queued: QueuedJobs): Promise<QueueJob | null> {
    const job = await this.#findUnfinished(id, queued);
    if (action === 'retry' && job?.record.topic === this.#names.deadLetterTopic)
      return (await this.#isSuperseded(job, queued)) ? null : job;
    if (job?.record.topic !== this.#names.topic) return job;
    if (job.state === 'backoff' || (job.state === 'waiting' && action === 'remove')) return job;
    const newest = await this.#findNewest(id, queued).catch(unlessDenied);
    return newest?.state === 'dead' ? newest : withoutDying(job);
  }

  /**
   * Whether a later dead job with the same id has been retried, so that repeating that call would run older data. The redrive log
   * does not tell retried jobs from removed ones, but a removed one stays the newest job with its id.
   */
  async #isSuperseded(letter: QueueJob, queued: QueuedJobs): Promise<boolean> {
    if ((await (await this.#openDead())?.hasLaterLetter(letter)) !== true) return false;
    const newest = await this.#findNewest(letter.id, queued);
    return newest !== null && newest.outcome !== 'discarded' && !isSamePosition(newest.record, letter.record);
  }

  #findUnfinished(id: string, queued: QueuedJobs): Promise<QueueJob | null> {
    return this.#search(id, async () => (await queued.list({ id, limit: 1 }))[0] ?? null);
  }

  async #findNewest(id: string, queued: QueuedJobs): Promise<QueueJob | null> {
    const findQueued = async (): Promise<QueueJob | null> => await (await newestWithId(queued, id)).next();
    let job = await this.#search(id, findQueued);
    const dueMs = job?.state === 'delayed' ? (job.nextRunMs ?? Infinity) : Infinity;
    if (job !== null && dueMs <= this.#cluster.options.platform.clock.wallMs() + maxClockSkewMs) {
      // A delivered job stays pending until the schedule's leader has recorded the delivery, and may have run by then.
      job = (await (await newestWithId(queued, id)).peek(Math.max(job.timestamp, dueMs - maxDeliveryMs))) ?? job;
    }
    while (job?.record.topic === this.#names.topic && mayHaveDeadLetter(job)) {
      const { record } = job;
      const topicIds = await allTopicIdsOf(this.#cluster, queued.topic);
      const letter = await this.#findDeadLetter(id, ({ origin }) => topicIds.some((one) => isOriginal(record, origin, one)));
      if (letter !== null) return letter;
      if (job.outcome === null) return withoutDying(job);
      // A redrive stores the job before it marks the dead letter as handled. So if that was a redrive, the job is there now.
      const again = await findQueued();
      if (again !== null && !isSamePosition(again.record, record)) job = again;
      // A job that is identified by its position has another id after a redrive.
      else return id.startsWith(`${queued.topic.topicId}:`) ? { ...job, outcome: 'unknown' } : job;
    }
    return job;
  }

  /** Searches in the direction in which jobs move, so that a job that moves meanwhile is still found. */
  async #search(id: string, findQueued: () => Promise<QueueJob | null>): Promise<QueueJob | null> {
    const findScheduled = (): Promise<QueueJob | null> =>
      searching(
        this.#names.scheduleTopic,
        async () => (await (await this.#openScheduled())?.list({ id, limit: 1 }))?.[0] ?? null,
      );
    let denial: unknown;
    for (const find of [findScheduled, findQueued, () => this.#findDeadLetter(id, () => true)]) {
      // A topic that the user may not read matters only if the job is in no other.
      const job = await find().catch((error: unknown) => {
        denial ??= error;
        return unlessDenied(error);
      });
      if (job !== null) return job;
    }
    if (denial instanceof Error) throw denial;
    return null;
  }

  /** Returns the newest dead letter that has this id and passes the test. */
  #findDeadLetter(id: string, isWanted: (letter: QueueJob) => boolean): Promise<QueueJob | null> {
    return searching(this.#names.deadLetterTopic, async () => {
      const newest = await newestWithId(await this.#openDead(), id);
      for (let letter = await newest.next(); letter !== null; letter = await newest.next()) if (isWanted(letter)) return letter;
      return null;
    });
  }

  async #alterJob(action: JobAction, job: QueueJob, queued: QueuedJobs): Promise<boolean> {
    if (!(await this.#alterAt(action, job.record, queued))) return false;
    if (action === 'retry') return true;
    const { id, key, state, attempts, record } = job;
    if (state === 'delayed') {
      // The brokers detect that a delayed job duplicates a queued one only when it is due, so the job may be in both topics.
      const copies = await queued.list({ id, limit: queued.isOrdered ? maxListedJobs : 1 });
      const copy = copies.find((one) => !queued.isOrdered || one.key === key);
      if (copy !== undefined) await queued.alter(action, copy.record);
      await this.#freeId({ id, key, partition: record.partition });
    } else if (state === 'waiting' && attempts === 0) {
      await this.#freeId({ id, key }).catch(async (error: unknown) => {
        await this.#expectFreeIds(error, (await queued.hasJobId(record)) ? [job] : []);
      });
    }
    return true;
  }

  /** Handles a failed release of waiting jobs' ids. A missing ACL matters only if the schedule topic may hold one of them. */
  async #expectFreeIds(releaseError: unknown, jobs: readonly RemovedJob[]): Promise<void> {
    if (!isWriteDenial(releaseError)) throw releaseError;
    if (jobs.length === 0) return;
    const { scheduleTopic } = this.#names;
    const ids = new Set(jobs.map(({ id }) => id));
    const search = async (): Promise<Set<string>> => {
      const source = await this.#findTopic(scheduleTopic);
      return source === null ? new Set() : await findHeldIds(source, ids);
    };
    const held = (await search().catch(unlessDenied)) ?? ids;
    if (held.size > 0) throw unfreedIdsError(scheduleTopic, held);
  }

  async #freeId(job: RemovedJob): Promise<void> {
    const topic = await findTopic(this.#cluster, this.#names.scheduleTopic);
    const holder = topic && (await findIdHolder(this.#cluster, topic));
    if (holder !== null) await releaseIds(holder, [job], this.#options.send);
  }

  /** Uses a producer of its own, because the caller's may send each record in a request of its own. */
  async #releaseIds(holder: IdHolder, jobs: readonly RemovedJob[]): Promise<void> {
    if (jobs.length > 0) await withSender(this.#cluster, (send) => releaseIds(holder, jobs, send));
  }

  async #alterAt(action: JobAction, record: JobPosition, queued: QueuedJobs): Promise<boolean> {
    if (record.topic === this.#names.deadLetterTopic) {
      return (await this.#changeDeadLetters((store) => alterDeadJob(store, action, record))) ?? false;
    }
    return (await (await this.#open(record.topic, queued))?.alter(action, record)) ?? false;
  }

  /** Runs one change at a time. Concurrent ones would keep rewriting the redrive log to include each other's entries. */
  #changeDeadLetters<T>(change: (store: DeadJobs) => Promise<T>): Promise<T | null> {
    const changed = this.#lastDeadLetterChange.then(async () => {
      const store = await this.#openDead();
      return store && (await change(store));
    });
    this.#lastDeadLetterChange = changed.catch(() => undefined);
    return changed;
  }

  #topicsOf(state: JobState | undefined): string[] {
    const { topic, scheduleTopic, deadLetterTopic } = this.#names;
    if (state === undefined)
      return [topic, scheduleTopic, deadLetterTopic].filter((one) => this.#options.omittedTopics?.includes(one) !== true);
    if (state === 'delayed' || state === 'repeating') return [scheduleTopic];
    return state === 'dead' ? [deadLetterTopic] : [topic];
  }

  /** Returns null if the queue lacks this topic. */
  async #open(topic: string, queued: QueuedJobs): Promise<JobStore | null> {
    if (topic === this.#names.topic) return queued;
    return await (topic === this.#names.scheduleTopic ? this.#openScheduled() : this.#openDead());
  }

  /** Also checks that the queue exists, that the user may read it, and that the cluster is not Apache Kafka. */
  async #openQueued({ findsBlockers = true } = {}): Promise<QueuedJobs> {
    const { topic, groupId } = this.#names;
    const source = await this.#findTopic(topic);
    if (source === null) throw unknownQueue(topic);
    const draft = { groupId, topicId: source.topic.topicId, partitionIndex: 0, fromOffset: 0, maxRanges: 0 };
    const describe = async (): Promise<boolean> => {
      const body = await this.#cluster.callAny(apis.describeShareRecords, draft).catch((error: unknown) => {
        throw error instanceof UnsupportedError ? needsJackdaw('managing jobs') : error;
      });
      expectSuccess(body.errorCode, body.errorMessage);
      if (!body.isQueue) throw unknownQueue(topic);
      return body.isOrdered;
    };
    const isOrdered = await this.#cluster.retrying(describe, { what: `describe queue ${topic}` });
    const initializeGroup = (): Promise<void> =>
      (this.#initializing ??= joinBriefly(this.#cluster, this.#names).finally(() => (this.#initializing = undefined)));
    return new QueuedJobs({ ...source, isOrdered, findsBlockers: isOrdered && findsBlockers, initializeGroup });
  }

  async #openScheduled(): Promise<ScheduledJobs | null> {
    const source = await this.#findTopic(this.#names.scheduleTopic);
    return source && new ScheduledJobs(source);
  }

  async #openDead(): Promise<DeadJobs | null> {
    const source = await this.#findTopic(this.#names.deadLetterTopic);
    if (source === null) return null;
    const deadLetters = await DeadLetterTopic.open(this.#cluster, source.topic.name, this.#options);
    return new DeadJobs({ ...source, deadLetters, jobTopic: this.#names.topic, send: this.#options.send });
  }

  async #findTopic(name: string): Promise<JobTopic | null> {
    const topic = await findTopic(this.#cluster, name);
    const { maxTextBytes = Infinity } = this.#options;
    return topic && { topic, maxTextBytes, reader: new PageReader(this.#cluster, this.#options) };
  }
}

/**
 * A job has several dead letters if a leader has failed while writing one. The action applies to the newest, so that concurrent
 * callers agree, and the others are discarded first.
 */
async function alterDeadJob(store: DeadJobs, action: JobAction, record: JobPosition): Promise<boolean> {
  const [letter] = await store.list({ record, limit: 1 });
  const origin = letter?.origin ?? null;
  if (letter === undefined || origin === null) return await store.alter(action, record);
  const query = { id: letter.id, limit: 1 };
  const near = { from: record.offset - maxCopyDistance, to: record.offset + maxCopyDistance };
  const scans = (await store.scans(query))
    .filter(({ partition }) => partition === record.partition)
    .flatMap((scan) => clampRanges([scan.bounds], near).map((bounds) => ({ ...scan, bounds })));
  const letters = new NewestJobs(scans, filterOf(query));
  let newest: JobPosition | undefined;
  for (let one = await letters.next(); one !== null; one = await letters.next()) {
    if (one.origin === null || !isSamePosition(one.origin, origin) || one.origin.topicId !== origin.topicId) continue;
    if (newest === undefined) newest = one.record;
    else await store.alter('remove', one.record);
  }
  return await store.alter(action, newest ?? record);
}

/** Returns the timestamps of the dead jobs' original records, by topic id, partition and offset. Unreadable ones are left out. */
async function readOriginalTimes(source: JobTopic, jobs: readonly QueueJob[]): Promise<Map<string, number>> {
  const { name: topic, topicId, partitions } = source.topic;
  // Any producer can write a dead letter, so its headers may name a record that does not exist.
  const origins = jobs.flatMap(({ origin }) =>
    origin?.topicId === topicId && origin.partition < partitions.length ? [origin] : [],
  );
  const times = new Map<string, number>();
  for (const [partition, all] of Map.groupBy(origins, (origin) => origin.partition)) {
    const latest = { topic, partition, at: 'latest' } as const;
    const [end] = await listOffsets(source.reader.cluster, [latest], { isolationLevel: 'read_committed' });
    const ranges = clampRanges(mergeRanges(all.map(({ offset }) => ({ from: offset, to: offset + 1 }))), {
      from: 0,
      to: end?.offset ?? 0,
    });
    try {
      for await (const page of readRanges(source, partition, ranges, () => true))
        for (const [{ offset, timestamp }] of page) times.set(`${topicId}:${partition}:${offset}`, timestamp);
    } catch (error) {
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.INVALID_RECORD) throw error;
    }
  }
  return times;
}

async function newestWithId(store: JobStore | null, id: string): Promise<NewestJobs> {
  const query = { id, limit: 1 };
  return new NewestJobs((await store?.scans(query)) ?? [], filterOf(query));
}

/** A job whose dead letter has not been found counts as running, because it can be neither retried nor removed yet. */
function withoutDying(job: QueueJob): QueueJob {
  return job.state === 'dead' && !job.record.topic.startsWith(queueNames('').deadLetterTopic)
    ? { ...job, state: 'running' }
    : job;
}

function mayHaveDeadLetter({ state, outcome }: QueueJob): boolean {
  return state === 'dead' || outcome === 'discarded' || outcome === 'unknown';
}

function isOriginal(record: JobPosition, origin: QueueJob['origin'], topicId: string): boolean {
  return origin !== null && isSamePosition(record, origin) && (origin.topicId ?? topicId) === topicId;
}

function isSamePosition(one: JobPosition, other: JobPosition): boolean {
  return one.topic === other.topic && one.partition === other.partition && one.offset === other.offset;
}

/** Names the topic if the user may not read it. */
function searching<T>(topic: string, search: () => Promise<T>): Promise<T> {
  return search().catch((error: unknown) => {
    if (!isDenial(error)) throw error;
    throw new KafkaError(error.code, `the job may be in ${topic}, which cannot be searched: ${error.message}`);
  });
}

function isDenial(error: unknown): error is KafkaError {
  return error instanceof KafkaError && error.code === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
}

function unlessDenied(error: unknown): null {
  if (isDenial(error)) return null;
  throw error;
}

/** Explains why an action had no effect on a job that was last seen in this state. */
export function explainUnchanged(action: JobAction, state: JobState): string {
  if (state === 'finished') return 'the job has already finished';
  if (state === 'running') return 'the job is running; try again when this attempt has ended';
  return state === 'waiting' && action === 'retry'
    ? 'the job is already waiting for its turn'
    : 'the job has changed its state in the meantime';
}

/**
 * Joins the group without fetching, so that the coordinator initializes the partitions that have no state. Setting the group's
 * offsets would do that too, but could undo a concurrent removal.
 */
async function joinBriefly(cluster: Cluster, { groupId, topic }: QueueNames): Promise<void> {
  let failure: Error | undefined;
  const onError = (error: unknown): void => {
    if (error instanceof Error) failure = error;
  };
  const membership = new ShareMembership(cluster, { groupId, topics: [topic], rack: null, onHeartbeat: () => {}, onError });
  const expectAssignment = async (): Promise<void> => {
    // The membership names its partitions from the cached metadata, which a retry discards.
    await cluster.topic(topic);
    if (membership.partitions.length === 0) throw failure ?? new KafkaError(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  };
  membership.heartbeatNow();
  try {
    await cluster.retrying(expectAssignment, { what: `initialize group ${groupId}` });
  } finally {
    await membership.leave();
  }
}
