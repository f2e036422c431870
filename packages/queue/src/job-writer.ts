/**
 * Writes the records of `add`, `replace`, `repeat` and `cancel`.
 *
 * A schedule partition knows only its own jobs. Which one has a job depends on its id or key, on the number of partitions when it
 * was added, and on the release that added it. So a cancellation goes to every partition, and a repeating job stays where it is.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  CancellationResults,
  countSchedules,
  cronMisreadingOf,
  isJackdawCluster,
  listScheduledRecords,
  QueueError,
  queueNames,
  type Cluster,
  type IdRules,
  type Producer,
  type ScheduledRecord,
  type TopicMetadata,
} from '@jackdaw/client';
import { dedupIdHeader, int32Max, skipOverlapHeader } from '@jackdaw/protocol';
import { CachedCheck } from './cached-check.ts';
import { expectDeduplication, findAgain, findIdRules, findJobTopic, findScheduleTopic } from './find-topic.ts';
import { cancellationOf, repeatPrefix, type OutgoingJob } from './job-options.ts';
import { JobSpreader } from './job-spreader.ts';
import { hashPartition, TopicWriter, type StoredJob, type TopicChecks } from './topic-writer.ts';

type Signal = AbortSignal | undefined;

/** The repeating jobs that are not in the partition to which their id hashes. */
interface MisplacedJobs {
  /** The partition of each such id. */
  readonly partitionOf: ReadonlyMap<string, number>;
  /** False if a partition may have more repeating jobs than its leader lists. */
  readonly isComplete: boolean;
}

const noListLimit = int32Max;
const maxListedPerPartition = 10_000;

export class JobWriter {
  readonly #cluster: Cluster;
  readonly #queue: string;
  readonly #jobChecks: TopicChecks;
  readonly #scheduleChecks: TopicChecks;
  readonly #scheduleIds: CachedCheck<IdRules>;
  readonly #jobs: TopicWriter;
  readonly #scheduledJobs: TopicWriter;
  /** For each id, the latest unfinished call that takes several writes. Later calls with the id wait for it. */
  readonly #calls = new Map<string, Promise<unknown>>();
  readonly #cancellations: CancellationResults;
  readonly #warnings = new Set<string>();
  #currentTopic: Promise<TopicMetadata> | undefined;
  #misplaced: { readonly partitionCount: number; readonly jobs: CachedCheck<MisplacedJobs> } | undefined;

  /** `connect` runs before each lookup of a topic. */
  constructor(
    cluster: Cluster,
    producer: Pick<Producer, 'send'>,
    queue: string,
    connect: () => Promise<void> = () => Promise.resolve(),
  ) {
    const { clock } = cluster.options.platform;
    const isJackdaw = new CachedCheck(clock, () =>
      cluster.retrying(() => isJackdawCluster(cluster), { what: 'describe the features' }),
    );
    const checksOf = (topicName: string, find: typeof findJobTopic): TopicChecks => ({
      isJackdaw,
      topic: new CachedCheck(clock, () => connect().then(() => find(cluster, queue))),
      deduplication: new CachedCheck(clock, () => expectDeduplication(cluster, queue, topicName)),
    });
    this.#cluster = cluster;
    this.#queue = queue;
    this.#cancellations = new CancellationResults(cluster);
    const spreader = new JobSpreader(cluster);
    this.#jobChecks = checksOf(queueNames(queue).topic, async () => {
      const topic = await findJobTopic(cluster, queue);
      await spreader.refresh(topic);
      return topic;
    });
    this.#scheduleChecks = checksOf(queueNames(queue).scheduleTopic, findScheduleTopic);
    this.#scheduleIds = new CachedCheck(clock, () => findIdRules(cluster, queue, queueNames(queue).scheduleTopic));
    this.#jobs = new TopicWriter(producer, this.#jobChecks, spreader);
    this.#scheduledJobs = new TopicWriter(producer, this.#scheduleChecks);
  }

  /** Makes the next job read the queue's id settings again. */
  onSettingsChanged(): void {
    for (const check of [this.#jobChecks.deduplication, this.#scheduleChecks.deduplication, this.#scheduleIds]) check.expire();
  }

  /** Resolves once the job, or an earlier one with its `jobId`, is committed. */
  add(job: OutgoingJob, signal?: Signal): Promise<StoredJob> {
    if (!job.isScheduled) return this.#jobs.write(job, signal);
    const { key } = job;
    if (!job.isDeduplicated || key === null) return this.#afterCalls(job.id, () => this.#scheduledJobs.write(job, signal));
    return this.#exclusively(job.id, async () => {
      const stored = await this.#scheduledJobs.write(job, signal);
      const scope = await this.#scheduleChecks.deduplication.get();
      const partition = hashPartition(scope === 'queue' ? key : job.id, await this.#scheduleChecks.topic.get());
      if (stored.isDuplicate || scope === 'key' || stored.partition === partition) return stored;
      if (scope === 'queue') {
        // The job replaces a pending one with its id, which release 0.8.0 has put in the key's partition.
        await this.#writeTo([partition], cancellationOf(job.id));
        return stored;
      }
      // Release 0.5.0 and calls without the key use the id's partition. An empty value takes the id there, and replaces its job.
      await this.#writeTo([partition], {
        ...cancellationOf(job.id, ['deliver-id', dedupIdHeader]),
        value: '',
        isDeduplicated: true,
      });
      return stored;
    });
  }

  replace(job: OutgoingJob, signal: Signal): Promise<unknown> {
    return this.#exclusively(job.id, async () => {
      const topic = await this.#fetchTopic();
      const { jobIdScope: scope } = await this.#scheduleIds.get();
      const partition = hashPartition(scope === 'queue' ? job.id : (job.key ?? job.id), topic);
      // In an ordered queue, a cancellation with a key spares the jobs of other keys.
      const cancellation = { ...cancellationOf(job.id), key: job.key };
      // Cancel first. Otherwise two processes that choose different partitions could cancel each other's job.
      await this.#writeTo(partitionsExcept(topic, partition), cancellation, signal);
      // A job without a key does not replace those of an ordered queue's keys, so a cancellation precedes it in the same batch.
      const records = scope === 'key' && job.key === null ? [cancellation, job] : [job];
      const lastSignal = topic.partitions.length === 1 ? signal : undefined;
      await Promise.all(records.map((record) => this.#writeTo([partition], record, lastSignal)));
    });
  }

  repeat(job: OutgoingJob, signal: Signal): Promise<unknown> {
    return this.#exclusively(job.id, async () => {
      const topic = await this.#fetchTopic();
      if (job.headers.some(({ key }) => key === skipOverlapHeader)) await this.#expectSkipping();
      const { partitionOf, isComplete } = await this.#findMisplaced(topic);
      const misplaced = partitionOf.get(job.id);
      const partition = misplaced ?? hashPartition(job.id, topic);
      if (misplaced !== undefined || !isComplete) {
        // Release 0.5.0 made a second copy after partitions were added.
        await this.#writeTo(partitionsExcept(topic, partition), cancellationOf(repeatPrefix + job.id), signal);
        return await this.#writeTo([partition], job);
      }
      return await this.#writeTo([partition], job, signal);
    });
  }

  /** Resolves to whether a job was cancelled, or to null if that is unknown. */
  async cancel(id: string, cancellations: readonly OutgoingJob[], signal: Signal): Promise<boolean | null> {
    const positions = await this.#exclusively(id, async () => {
      const topic = await this.#fetchTopic();
      const stored = await Promise.all(cancellations.map((one) => this.#writeTo(partitionsExcept(topic, null), one, signal)));
      return stored.flat().map(({ partition, offset }) => ({ topic: topic.name, partition: partition ?? -1, offset }));
    });
    return await this.#cancellations.hadEffect(positions);
  }

  async listRepeating(): Promise<ScheduledRecord[]> {
    const { name: topic } = await this.#fetchTopic();
    return await listScheduledRecords(this.#cluster, { topic, limit: noListLimit, onlyRepeating: true });
  }

  /** Like `listRepeating`, but throws instead of leaving jobs out. */
  async listAllRepeating(): Promise<ScheduledRecord[]> {
    const records = await this.listRepeating();
    const isCut = [...Map.groupBy(records, ({ partition }) => partition).values()].some(
      ({ length }) => length >= maxListedPerPartition,
    );
    const count = isCut ? (await countSchedules(this.#cluster, await this.#fetchTopic())).repeating : 0;
    if (count <= records.length) return records;
    const problem = `The queue has ${count} repeating jobs, but each partition lists at most ${maxListedPerPartition}.`;
    throw new QueueError('USAGE', `${problem} Use getJob(id) to find one, or counts() for their number.`);
  }

  /** Emits one process warning for each schedule that probably means something else than its author thinks. */
  async warnIfMisread(id: string, cron: string, timeZone: string): Promise<void> {
    const misreading = cronMisreadingOf(cron, timeZone);
    if (misreading === null || this.#warnings.has(misreading)) return;
    this.#warnings.add(misreading);
    // The brokers' version of the warning includes the next times.
    const listed = (await this.listRepeating().catch(() => [])).find(({ deliverId }) => deliverId === repeatPrefix + id);
    process.emitWarning(`The repeating job ${id}: ${listed?.warning ?? misreading}`, { code: 'JACKDAW_CRON' });
  }

  #writeTo(partitions: readonly number[], job: OutgoingJob, signal?: Signal): Promise<StoredJob[]> {
    return Promise.all(partitions.map((partition) => this.#scheduledJobs.write({ ...job, partition }, signal)));
  }

  #afterCalls<T>(id: string, start: () => Promise<T>): Promise<T> {
    return this.#calls.get(id)?.then(start, start) ?? start();
  }

  #exclusively<T>(id: string, start: () => Promise<T>): Promise<T> {
    const call: Promise<T> = this.#afterCalls(id, start).finally(() => {
      if (this.#calls.get(id) === call) this.#calls.delete(id);
    });
    this.#calls.set(id, call);
    return call;
  }

  /** Returns the schedule topic with its current partitions. Concurrent callers share one request. */
  async #fetchTopic(): Promise<TopicMetadata> {
    const { name } = await this.#scheduleChecks.topic.get();
    this.#currentTopic ??= findAgain(this.#cluster, this.#queue, name).finally(() => (this.#currentTopic = undefined));
    return await this.#currentTopic;
  }

  /** The result is cached, because a program may set thousands of repeating jobs when it starts. */
  async #findMisplaced(topic: TopicMetadata): Promise<MisplacedJobs> {
    const partitionCount = topic.partitions.length;
    if (partitionCount === 1) return misplacedAmong([], topic);
    if (this.#misplaced?.partitionCount !== partitionCount) {
      const jobs = new CachedCheck(this.#cluster.options.platform.clock, async () =>
        misplacedAmong(await this.listRepeating(), topic),
      );
      this.#misplaced = { partitionCount, jobs };
    }
    return await this.#misplaced.jobs.get();
  }

  async #expectSkipping(): Promise<void> {
    await this.#jobChecks.deduplication.get().catch((error: unknown) => {
      throw new QueueError('FAILED', `skipIfUnfinished relies on job ids. ${errorMessageOf(error)}`, { cause: error });
    });
  }
}

function misplacedAmong(records: readonly ScheduledRecord[], topic: TopicMetadata): MisplacedJobs {
  const partitionOf = new Map<string, number>();
  for (const { deliverId, deliverIdHex, partition } of records) {
    const name = deliverIdHex === null ? (deliverId ?? '') : Buffer.from(deliverIdHex, 'hex').toString();
    const id = name.slice(repeatPrefix.length);
    if (!name.startsWith(repeatPrefix) || partition === hashPartition(id, topic)) continue;
    partitionOf.set(id, Math.min(partition, partitionOf.get(id) ?? Infinity));
  }
  return { partitionOf, isComplete: records.length < maxListedPerPartition };
}

function partitionsExcept({ partitions }: TopicMetadata, excluded: number | null): number[] {
  return partitions.map(({ partition }) => partition).filter((partition) => partition !== excluded);
}
