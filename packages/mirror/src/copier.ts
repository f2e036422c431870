/**
 * Mirrors the partitions that this broker leads for one mirror. It fetches from each source broker, and appends the fetched
 * batches.
 *
 * A copy never shows a record that the source hides, although a change of the delivery delay is copied only later. A partition
 * without a local delay fetches only visible records. One with a delay fetches all of them, and follows the source's visible
 * end. The two kinds need separate fetches, so up to two are in flight per source broker.
 */
import { assert, errorMessageOf, rethrowIfAssertion, RatePacer, scaledToMemory, Slices, type Timer } from '@jackdaw/base';
import { apis, isRetriable, KafkaError, listOffsets, sleepUnlessAborted, type Cluster } from '@jackdaw/client';
import { CorruptRecordError, ErrorCode, errorName, zeroUuid, type FetchResponse } from '@jackdaw/protocol';
import { DeletedTopics } from './deleted-topics.ts';
import { UnfitBatchError } from './fit-batches.ts';
import type { Connect, CopiedPartition, MirrorHost } from './host.ts';
import { PartitionCopy, type CopyProgress } from './partition-copy.ts';
import { latestOffsetQuery, partitionKey, permanentErrorOf, requestOf, type FindCopy } from './source-requests.ts';

export interface CopierOptions {
  readonly mirror: string;
  readonly host: MirrorHost;
  readonly connect: Connect;
  /** Returns the throttle rate, or null if there is none. */
  readonly bytesPerSecond: () => number | null;
  /** The broker's memory. A small broker fetches less at a time. */
  readonly memoryBytes?: number;
  readonly isPaused: () => boolean;
  readonly onCopied: (bytes: number) => void;
}

const maxWaitMs = 500;
const maxFetchBytes = 16 * 1024 * 1024;
const maxPartitionBytes = 2 * 1024 * 1024;
/**
 * The maximum number of partitions per fetch, so that a response does not block the event loop. Larger sets are fetched in
 * rotation, with a shorter max wait.
 */
const maxPartitions = 1_000;
const minWaitMs = 100;
/** The maximum number of topics per Metadata request, so that a response does not block the event loop. */
const maxTopics = 500;
/** The minimum fetch size, even with a very low throttle. */
const minBytesAtOnce = 64 * 1024;
/** The backoff after the source cluster or a partition has failed. */
const retryMs = 1_000;
/** The backoff after a transient error, such as a leader change. */
const retriableBackoffMs = 100;
/** How often a failed partition is retried, in case an operator has fixed the cause. */
const recheckMs = 30_000;
/** The timeout for ListOffsets at the source. It is short, because the broker's other partitions wait meanwhile. */
const offsetsDeadlineMs = 5_000;
/** The longest that a source broker's quota can hold back the next fetch. */
const maxThrottleMs = 60_000;

export class Copier {
  readonly #options: CopierOptions;
  readonly #copies = new Map<CopiedPartition, PartitionCopy>();
  /** The fetches in flight, by `fetchKey`. */
  readonly #inFlight = new Set<string>();
  readonly #deleted = new DeletedTopics();
  readonly #closing = new AbortController();
  #cluster: Cluster | null = null;
  readonly #pacer: RatePacer;
  #isRunning = false;
  /** Wakes up the main loop while it is idle. */
  #wake: (() => void) | null = null;
  /** Whether a wakeup arrived since the main loop last checked for work. */
  #isWoken = false;
  #recheck: Timer | null = null;
  /** The state of the scan for partitions whose mirroring must end. `again` means that it must be repeated. */
  #endingWalk: 'none' | 'running' | 'again' = 'none';

  constructor(options: CopierOptions) {
    this.#options = options;
    this.#pacer = new RatePacer(options.host.platform.clock, options.bytesPerSecond);
  }

  add(partition: CopiedPartition): void {
    this.#copies.set(partition, new PartitionCopy(partition, this.#options.host.platform.clock, () => this.#wakeUp()));
    if (!this.#isRunning) void this.#run();
    else this.#wakeUp();
  }

  remove(partition: CopiedPartition): void {
    this.#copies.delete(partition);
  }

  /** Called when the mirror's config or a topic's mirror state has changed. */
  onChange(): void {
    this.#endSome();
    this.#wakeUp();
  }

  progressOf(partition: CopiedPartition): CopyProgress | null {
    return this.#copies.get(partition)?.progress({ isPaused: this.#options.isPaused() }) ?? null;
  }

  get isEmpty(): boolean {
    return this.#copies.size === 0;
  }

  close(): void {
    this.#closing.abort();
    this.#recheck?.cancel();
    this.#copies.clear();
    this.#wakeUp();
    void this.#cluster?.close();
  }

  get #isClosed(): boolean {
    return this.#closing.signal.aborted;
  }

  async #run(): Promise<void> {
    assert(!this.#isRunning, 'a copier has one main loop');
    this.#isRunning = true;
    while (!this.#isClosed && this.#copies.size > 0) {
      this.#isWoken = false;
      this.#endSome();
      let waitMs = retryMs;
      try {
        if (this.#options.isPaused()) for (const copy of this.#copies.values()) copy.revalidate();
        else waitMs = await this.#fetchFromAll(await this.#connected());
      } catch (error) {
        rethrowIfAssertion(error);
        if (this.#isClosed) break;
        const failure = `cannot fetch from the source cluster: ${errorMessageOf(error)}`;
        this.#report(failure);
        for (const copy of this.#copies.values()) if (!copy.isFetching) copy.onFailure(failure);
        await this.#sleep(retryMs);
      }
      if (!this.#isWoken) await this.#whenDue(waitMs);
    }
    this.#isRunning = false;
  }

  /** Starts a scan for partitions whose mirroring must end. It does not depend on the source, which may be permanently down. */
  #endSome(): void {
    if (this.#endingWalk === 'none') void this.#walkEnding();
    else this.#endingWalk = 'again';
  }

  async #walkEnding(): Promise<void> {
    assert(this.#endingWalk === 'none', 'one scan for ending partitions runs at a time');
    const slices = this.#slices();
    do {
      this.#endingWalk = 'running';
      for (const copy of [...this.#copies.values()]) {
        if (slices.isOver) await new Promise<void>(slices.next);
        const { partition } = copy;
        const isEnding = this.#has(copy) && partition.end !== null && !partition.isFinished;
        if (isEnding && copy.problem === null) await this.#maybeEnd(copy);
      }
    } while (this.#mustWalkAgain);
    this.#endingWalk = 'none';
  }

  get #mustWalkAgain(): boolean {
    return this.#endingWalk === 'again';
  }

  #slices(): Slices {
    return new Slices('mirror', this.#options.host.platform);
  }

  /** Ends mirroring if the partition is being promoted immediately, or if a previous leader had started to end it. */
  async #maybeEnd(copy: PartitionCopy): Promise<void> {
    const { partition } = copy;
    try {
      await copy.prepare();
      if (this.#has(copy) && (partition.end === 'now' || partition.isEnding)) partition.finish();
    } catch (error) {
      this.#onFailedAppend(copy, error);
    }
  }

  #has(copy: PartitionCopy): boolean {
    return this.#copies.get(copy.partition) === copy;
  }

  async #connected(): Promise<Cluster> {
    if (this.#cluster === null || this.#cluster.isClosed) this.#cluster = await this.#options.connect();
    if (this.#isClosed) await this.#cluster.close();
    return this.#cluster;
  }

  /** Starts a fetch from each idle source broker that leads a fetchable partition. Returns the delay until the next check. */
  async #fetchFromAll(cluster: Cluster): Promise<number> {
    const limitMs = this.#pacer.delayMs;
    if (limitMs > 0) return Math.min(limitMs, retryMs);
    await this.#deleted.retryRecreated(cluster, this.#copies.values(), this.#nowMs());
    const nowMs = this.#nowMs();
    const slices = this.#slices();
    const ready: PartitionCopy[] = [];
    let nextMs = retryMs;
    for (const copy of [...this.#copies.values()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (!copy.isDue) continue;
      if (copy.backoffUntilMs <= nowMs) ready.push(copy);
      else nextMs = Math.min(nextMs, copy.backoffUntilMs - nowMs);
    }
    await this.#fetchMissingMetadata(cluster, ready);
    const byFetch = new Map<string, FetchTarget & { readonly copies: Map<string, PartitionCopy> }>();
    const staleTopics = new Set<string>();
    for (const copy of ready) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const leader = this.#leaderOf(cluster, copy, staleTopics);
      if (leader === null) continue;
      const target = { leader, withDelayed: copy.partition.isDelayed };
      const key = fetchKey(target);
      if (this.#inFlight.has(key)) continue;
      const fetch = byFetch.get(key) ?? { ...target, copies: new Map<string, PartitionCopy>() };
      byFetch.set(key, fetch);
      // Two local topics may mirror the same source topic. They are fetched in turn.
      const source = partitionKey(copy.partition.sourceTopic, copy.partition.partition);
      if (!fetch.copies.has(source)) fetch.copies.set(source, copy);
    }
    for (const { leader, withDelayed, copies } of byFetch.values()) {
      const waitMs = Math.max(minWaitMs, maxWaitMs / Math.ceil(copies.size / maxPartitions));
      void this.#fetch(cluster, { leader, withDelayed, copies: [...copies.values()].slice(0, maxPartitions), waitMs });
    }
    // Drop stale topic metadata only after the loop. Dropping it earlier would hide the leaders of the topic's remaining
    // partitions.
    for (const topic of staleTopics) cluster.forgetTopic(topic);
    return nextMs;
  }

  /** Fetches missing source metadata. If a topic was deleted at the source, mirroring stops and the local data is kept. */
  async #fetchMissingMetadata(cluster: Cluster, copies: readonly PartitionCopy[]): Promise<void> {
    const unknown = new Set(
      copies.map(({ partition }) => partition.sourceTopic).filter((name) => cluster.cachedTopic(name) === undefined),
    );
    if (unknown.size === 0) return;
    const permanentErrors = new Map<string, string | null>();
    const names = [...unknown];
    for (let start = 0; start < names.length; start += maxTopics) {
      const { topics } = await cluster.fetchMetadata(names.slice(start, start + maxTopics));
      for (const topic of topics) permanentErrors.set(topic.name, permanentErrorOf(topic));
    }
    const slices = this.#slices();
    for (const copy of copies) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const permanentError = permanentErrors.get(copy.partition.sourceTopic) ?? null;
      if (permanentError !== null) this.#stop(copy, permanentError);
    }
  }

  /** Returns the partition's leader at the source. If there is none, adds the topic to `staleTopics` and returns null. */
  #leaderOf(cluster: Cluster, copy: PartitionCopy, staleTopics: Set<string>): number | null {
    const { sourceTopic, sourceTopicId, partition } = copy.partition;
    if (copy.problem !== null) return null;
    const topic = cluster.cachedTopic(sourceTopic);
    const topicId = topic?.topicId ?? zeroUuid;
    if (topicId !== zeroUuid && sourceTopicId !== '' && topicId !== sourceTopicId) {
      this.#stop(copy, 'the topic was deleted and recreated in the source cluster');
      return null;
    }
    const leader = cluster.cachedLeaderOf(sourceTopic, partition) ?? -1;
    const isListed = leader >= 0 || (topic?.partitions.some((one) => one.partition === partition) ?? true);
    if (copy.onSourceMetadata(isListed)) this.#onAbsent(copy);
    else if (leader < 0) copy.onFailure('the partition has no leader in the source cluster');
    if (leader >= 0) return copy.readReplica ?? leader;
    staleTopics.add(sourceTopic);
    copy.backoffUntilMs = this.#nowMs() + retryMs;
    return null;
  }

  /** Handles a partition that exists only in this cluster. It has nothing to copy, so a promotion need not wait for it. */
  #onAbsent(copy: PartitionCopy): void {
    const { partition } = copy;
    if (!this.#has(copy) || partition.isEnding) return;
    if (partition.logEndOffset > 0) this.#stop(copy, `the source topic no longer has partition ${partition.partition}`);
    else if (partition.end !== null) this.#finish(copy);
  }

  async #fetch(cluster: Cluster, { leader, withDelayed, copies, waitMs }: FetchPlan): Promise<void> {
    const key = fetchKey({ leader, withDelayed });
    assert(!this.#inFlight.has(key), 'a source broker has at most one fetch of each kind in flight', leader);
    this.#inFlight.add(key);
    const lane = withDelayed ? 'mirror with delays' : 'mirror';
    for (const copy of copies) {
      assert(!copy.isFetching, 'a partition is in at most one fetch', copy.partition.topic);
      copy.isFetching = true;
    }
    this.#moveToBack(copies);
    try {
      const prepared = await this.#prepared(copies);
      if (prepared.length === 0) return;
      const names = [...new Set(prepared.map(({ partition }) => partition.sourceTopic))];
      const hasMoved = (): boolean =>
        prepared.every(
          ({ partition, readReplica }) =>
            (readReplica ?? cluster.cachedLeaderOf(partition.sourceTopic, partition.partition) ?? leader) !== leader,
        );
      const maxBytes = scaledToMemory(maxFetchBytes, this.#options.memoryBytes ?? Infinity);
      const most = Math.min(maxBytes, Math.max(minBytesAtOnce, this.#options.bytesPerSecond() ?? maxBytes));
      const { topics, hasIds, copyOf } = requestOf(cluster, prepared, Math.min(most, maxPartitionBytes));
      const sentMs = this.#nowMs();
      const response = await cluster.callLeader(
        leader,
        apis.fetch,
        { maxWaitMs: waitMs, minBytes: 1, maxBytes: most, isolationLevel: 0, withDelayed, topics },
        { lane, watch: { topics: names, hasMoved, maxWaitMs: waitMs }, ...(hasIds ? {} : { maxVersion: 12 }) },
      );
      if (response.errorCode !== 0) throw new KafkaError(response.errorCode);
      const failed = await this.#appendResponse(response, copyOf, { withDelayed, sentMs });
      for (const [copy, code] of failed) await this.#onError(cluster, copy, code);
      if (withDelayed)
        await this.#followVisibleEnds(
          cluster,
          prepared.filter((copy) => !failed.has(copy)),
        );
      await this.#checkEndOffsets(cluster, prepared);
      // The source does not read from the connection while a quota throttles it (KIP-219).
      if (response.throttleTimeMs > 0) await this.#sleep(Math.min(response.throttleTimeMs, maxThrottleMs));
      // Back off if the source returned an empty response without waiting, to avoid a busy loop.
      const hasNothing = response.responses.every((topic) =>
        topic.partitions.every(({ records }) => (records ?? []).length === 0),
      );
      if (hasNothing && this.#nowMs() - sentMs < waitMs / 2) await this.#sleep(retriableBackoffMs);
    } catch (error) {
      rethrowIfAssertion(error);
      if (!this.#isClosed) {
        const failure = `cannot fetch from source broker ${leader}: ${errorMessageOf(error)}`;
        this.#report(failure);
        for (const copy of copies) {
          copy.onFailure(failure);
          copy.revalidate();
          cluster.forgetTopic(copy.partition.sourceTopic);
        }
        await this.#sleep(retryMs);
      }
    } finally {
      for (const copy of copies) copy.isFetching = false;
      this.#inFlight.delete(key);
      this.#wakeUp();
    }
  }

  /** Reads the local log ends, and returns the partitions that still need fetching. */
  async #prepared(copies: readonly PartitionCopy[]): Promise<PartitionCopy[]> {
    const prepared: PartitionCopy[] = [];
    const slices = this.#slices();
    for (const copy of copies) {
      if (slices.isOver) await new Promise<void>(slices.next);
      try {
        copy.revalidateIfStale();
        await copy.prepare();
        if (this.#has(copy) && !copy.partition.isEnding) prepared.push(copy);
      } catch (error) {
        this.#onFailedAppend(copy, error);
      }
    }
    return prepared;
  }

  /** Appends the fetched batches. Returns the partitions that failed, with their error codes. */
  async #appendResponse(
    response: FetchResponse,
    copyOf: FindCopy,
    { withDelayed, sentMs }: { readonly withDelayed: boolean; readonly sentMs: number },
  ): Promise<Map<PartitionCopy, number>> {
    const failed = new Map<PartitionCopy, number>();
    const slices = this.#slices();
    for (const topic of response.responses) {
      for (const part of topic.partitions) {
        if (slices.isOver) await new Promise<void>(slices.next);
        const copy = copyOf(topic, part.partitionIndex);
        if (copy === undefined || !this.#has(copy)) continue;
        // Discard the records if the local topic's delivery delay was removed during the fetch. They may still be hidden at the
        // source, but would be visible here at once.
        if (withDelayed && !copy.partition.isDelayed) continue;
        const bytes = part.records?.length ?? 0;
        this.#pacer.record(bytes);
        try {
          const taken = copy.take(part, sentMs);
          if (taken.kind === 'failed') failed.set(copy, taken.errorCode);
          else if (taken.appendedBytes > 0) this.#options.onCopied(taken.appendedBytes);
          // The response had only batches that are already in the log. Back off to avoid a busy loop.
          else if (bytes > 0) copy.backoffUntilMs = this.#nowMs() + retriableBackoffMs;
        } catch (error) {
          this.#onFailedAppend(copy, error);
        }
        const { problem } = copy;
        if (problem !== null) this.#stop(copy, problem);
        if (bytes > 0) this.#moveToBack([copy]);
      }
    }
    return failed;
  }

  /**
   * Moves partitions to the end of the fetch order. Requests and responses are limited in size, so a fixed order would starve
   * the last ones.
   */
  #moveToBack(copies: readonly PartitionCopy[]): void {
    for (const copy of copies) {
      if (!this.#has(copy)) continue;
      this.#copies.delete(copy.partition);
      this.#copies.set(copy.partition, copy);
    }
  }

  async #onError(cluster: Cluster, copy: PartitionCopy, code: number): Promise<void> {
    const { sourceTopic: topic, partition } = copy.partition;
    copy.backoffUntilMs = this.#nowMs() + retriableBackoffMs;
    // Act only on errors from the source's leader. A follower can be behind, so its OFFSET_OUT_OF_RANGE proves nothing.
    const isFromFollower = copy.readReplica !== null;
    copy.onFailure(`the source cluster returned ${errorName(code)}`);
    if (isFromFollower) return;
    if (code !== ErrorCode.OFFSET_OUT_OF_RANGE) {
      copy.revalidate();
      cluster.forgetTopic(topic);
      const canRetry = isRetriable(new KafkaError(code)) || code === ErrorCode.FENCED_LEADER_EPOCH;
      if (!canRetry) this.#stop(copy, `the source cluster returned ${errorName(code)}`);
      return;
    }
    try {
      const [earliest] = await listOffsets(cluster, [{ topic, partition, at: 'earliest' }], { deadlineMs: offsetsDeadlineMs });
      assert(earliest !== undefined, 'listOffsets returns a result for each query');
      if (!this.#has(copy)) return;
      const { lostOffsets } = copy;
      copy.onOutOfRange(earliest.offset);
      const { problem } = copy;
      if (problem !== null) this.#stop(copy, problem);
      if (copy.lostOffsets > lostOffsets) {
        this.#report(`${nameOf(copy)}: the source has deleted ${copy.lostOffsets - lostOffsets} offsets before they were copied`);
      }
    } catch (error) {
      this.#onFailedAppend(copy, error);
    }
  }

  /** Lets delayed partitions show the records that have become visible at the source. */
  async #followVisibleEnds(cluster: Cluster, copies: readonly PartitionCopy[]): Promise<void> {
    const pending = copies.filter((copy) => copy.problem === null && copy.sourceVisibleEnd < copy.partition.logEndOffset);
    if (pending.length === 0) return;
    const ends = await listOffsets(cluster, pending.map(latestOffsetQuery), { deadlineMs: offsetsDeadlineMs });
    for (const [i, copy] of pending.entries()) {
      const end = ends[i]?.offset;
      if (!this.#has(copy) || end === undefined) continue;
      copy.sourceVisibleEnd = end;
      copy.partition.onSourceVisibleEnd(end);
    }
  }

  /** Gets the source's end offsets, to finish partitions that have caught up and to stop those whose source has lost records. */
  async #checkEndOffsets(cluster: Cluster, copies: readonly PartitionCopy[]): Promise<void> {
    const mayEnd = (copy: PartitionCopy): boolean =>
      copy.seemsComplete && copy.partition.end === 'when complete' && !copy.awaitsTransaction(this.#nowMs());
    const toCheck = copies.filter((copy) => mayEnd(copy) || copy.mayLackRecords);
    if (toCheck.length === 0) return;
    const queries = toCheck.map(latestOffsetQuery);
    const ends = await listOffsets(cluster, queries, { withDelayed: true, deadlineMs: offsetsDeadlineMs });
    const slices = this.#slices();
    for (const [i, copy] of toCheck.entries()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      const end = ends[i]?.offset;
      if (!this.#has(copy) || end === undefined) continue;
      if (copy.mayLackRecords) {
        copy.onSourceEnd(end);
        const { problem } = copy;
        if (problem !== null) this.#stop(copy, problem);
      } else if (mayEnd(copy) && end === copy.partition.logEndOffset) this.#finish(copy);
    }
  }

  #finish(copy: PartitionCopy): void {
    try {
      copy.partition.finish();
    } catch (error) {
      this.#onFailedAppend(copy, error);
    }
  }

  #onFailedAppend(copy: PartitionCopy, error: unknown): void {
    if (!copy.partition.isLeader || !this.#has(copy)) return;
    rethrowIfAssertion(error);
    if (error instanceof UnfitBatchError) this.#stop(copy, error.message);
    else if (error instanceof CorruptRecordError) {
      // The batch may have been corrupted in transit, so fetch it again.
      copy.backoffUntilMs = this.#nowMs() + retryMs;
      if (copy.onCorruptResponse()) this.#stop(copy, `the source cluster returned corrupt records: ${error.message}`);
      else this.#report(`${nameOf(copy)}: ${error.message}`);
    } else this.#stop(copy, `failed to append the records: ${errorMessageOf(error)}`);
  }

  #stop(copy: PartitionCopy, problem: string): void {
    copy.fail(problem);
    this.#report(`mirroring of ${nameOf(copy)} has stopped: ${problem}`);
    this.#recheck ??= this.#options.host.platform.scheduler.setTimer(recheckMs, () => {
      this.#recheck = null;
      for (const one of this.#copies.values()) if (one.problem !== null) one.retry();
      this.#wakeUp();
    });
  }

  #report(text: string): void {
    this.#options.host.onProblem({ mirror: this.#options.mirror, text });
  }

  #nowMs(): number {
    return this.#options.host.platform.clock.monotonicMs();
  }

  #wakeUp(): void {
    this.#isWoken = true;
    this.#wake?.();
  }

  /** Waits until a fetch completes, a partition becomes fetchable, the config changes, or `waitMs` has passed. */
  async #whenDue(waitMs: number): Promise<void> {
    await new Promise<void>((resolve) => {
      const timer = this.#options.host.platform.scheduler.setTimer(waitMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
    this.#wake = null;
  }

  async #sleep(delayMs: number): Promise<void> {
    await sleepUnlessAborted(this.#options.host.platform.scheduler, delayMs, this.#closing.signal).catch(() => undefined);
  }
}

interface FetchTarget {
  readonly leader: number;
  /** Whether the fetch includes the records that the source still hides. */
  readonly withDelayed: boolean;
}

interface FetchPlan extends FetchTarget {
  readonly copies: readonly PartitionCopy[];
  readonly waitMs: number;
}

function fetchKey({ leader, withDelayed }: FetchTarget): string {
  return `${leader}/${withDelayed}`;
}

function nameOf({ partition: { topic, partition } }: PartitionCopy): string {
  return `${topic}-${partition}`;
}
