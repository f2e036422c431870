/**
 * Deduplicates the batches of one partition while this broker leads it in one epoch. The ids are loaded from the log when
 * the first batch with an id arrives, so a partition without ids costs neither reads nor memory.
 *
 * An id is taken for the window after its record was stored. A queue can also hold it until its job has finished, and
 * frees it early if the job is removed before its first attempt.
 */
import { errorMessageOf, limitTable, type Offset, type Quota, type Timer } from '@jackdaw/base';
import {
  dedupIdHeader,
  duplicateIdMessage,
  ErrorCode,
  idMarkers,
  maxRecordErrors,
  overlapIdPrefix,
  retryIdPrefix,
  type RecordError,
} from '@jackdaw/protocol';
import { accepted, rejected, type CheckResult, type ValidatedBatch } from '../../core/append/append-check.ts';
import type { AppendProgress } from '../../core/append/append-result.ts';
import type { Leadership, LeaderTask } from '../host/leader-tasks.ts';
import type { DedupBroker, IdState, JobProgress } from './dedup-broker.ts';
import { HeldIds } from './held-ids.ts';
import { bytesOfId, IdIndex } from './id-index.ts';
import { findWindowStart, loadIds } from './load-ids.ts';
import { eachRecordId, maxIdBytes, type Keying, type RecordId } from './record-ids.ts';
import { RetryIds, retryWindowMs } from './retry-ids.ts';

type LoadState =
  | { readonly kind: 'unloaded' | 'loading' | 'loaded' }
  /** Batches with ids get `rejection` until the monotonic time `retryAtMs`. */
  | { readonly kind: 'failed'; readonly rejection: CheckResult; readonly retryAtMs: number };

interface AcceptedBatch {
  readonly recordsCount: number;
  readonly ids: readonly RecordId[];
  readonly progress: AppendProgress;
  readonly atMs: number;
}

const maxIdsPerBatch = limitTable.dedupIdsPerBatch.value;
const expiryIntervalMs = 1_000;
/** Without workers, finding the finished jobs takes a load of the share partition. */
const idleSweepIntervalMs = 30_000;
const maxExpiredPerTurn = 10_000;
const reloadBackoffMs = 5_000;
/** Loaded ids may overdraw the pool by this fraction, so that two brokers can take over the full pool of a third. */
const loadOverdraft = 1 / 2;
const memoryRemedy = 'Add fewer ids, or lower jackdaw.dedup.window.ms.';
const uncertainIdMessage =
  'nothing was added, because the leader no longer knows whether the last job with this id ran or was removed; use another ' +
  'id, call replace, or wait until the id window has ended';
const unknownProgress = rejected(ErrorCode.LEADER_NOT_AVAILABLE, 'the leader does not know yet which jobs are finished');

export class DedupLeader implements LeaderTask {
  readonly #leadership: Leadership;
  readonly #broker: DedupBroker;
  readonly #windowMs: number;
  readonly #isUntilFinished: boolean;
  readonly #keying: Keying;
  /** Whether removing a job can free its id. A load then needs the workers' progress. */
  readonly #freesIds: boolean;
  readonly #memory: Quota;
  /** Memory is charged to the topic, because the log does not say which user wrote an id. */
  readonly #owner: string;
  #index: IdIndex;
  /**
   * The ids of which a load could not tell whether a removal has freed them. A producer gets an error for one, and a delayed job
   * is stored, because its producer has been told that it was added.
   */
  #uncertain: IdIndex;
  #held = new HeldIds();
  #retries = new RetryIds();
  /** Set by the first id that must be held. Only then does a load read all unfinished jobs, however old. */
  #holdsIds = false;
  /** Whether the last load has read all unfinished jobs. */
  #hasLoadedHeld = false;
  /** What the next sweep uses if no worker is connected. */
  #idleProgress: JobProgress | null = null;
  #idleSweepAtMs = 0;
  /** Set if jobs are removed during a load, which may have indexed their ids already. */
  #isLoadOutdated = false;
  #chargedBytes = 0;
  #state: LoadState = { kind: 'unloaded' };
  /** The batch that was accepted last. A later check or the log may have rejected it, so it is indexed afterwards. */
  #lastAccepted: AcceptedBatch | null = null;
  #timer: Timer | null = null;
  #isOver = false;

  constructor(leadership: Leadership, broker: DedupBroker, memory: Quota) {
    const { dedupWindowMs: windowMs, dedupsUntilFinished } = broker.topicConfigs.of(leadership.replica.topicName);
    this.#isUntilFinished = dedupsUntilFinished;
    this.#leadership = leadership;
    this.#windowMs = windowMs;
    this.#broker = broker;
    this.#memory = memory;
    this.#owner = `topic ${leadership.replica.topicName}`;
    const scope = broker.queues.idScopeOf(leadership.replica.topicName);
    const isSchedule = broker.topicConfigs.scheduledOf(leadership.replica.topicName) !== null;
    this.#keying = scope !== 'key' ? 'none' : isSchedule ? 'allButCancellations' : 'all';
    this.#freesIds = !isSchedule && windowMs > 0 && (scope === 'queue' || scope === 'key');
    this.#index = this.#newIndex();
    this.#uncertain = this.#newIndex();
  }

  /** `records` are the uncompressed records of a valid batch. */
  idsOf(records: Uint8Array): Generator<RecordId, void> {
    return eachRecordId(records, this.#keying);
  }

  /** Frees the id of a job that has just been removed, unless the job has had an attempt. */
  async onJobRemoved(offset: Offset): Promise<void> {
    if (!this.#freesIds) return;
    const progress = this.#broker.queues.loadedProgressOf(this.#leadership.replica);
    if (this.#state.kind !== 'loaded' || progress === null) return this.reload();
    if (progress.idStateOf(offset) === 'taken') return;
    this.#indexLastAccepted();
    const index = this.#index;
    await loadIds(this.#leadership, this.#broker, {
      fromOffset: offset,
      endOffset: offset + 1,
      readIds: (records) => this.idsOf(records),
      onId: ({ id, batchIndex, marker }, _storedMs, baseOffset) => {
        if (id !== null && baseOffset + batchIndex === offset && marker !== idMarkers.redriven) index.release(id);
      },
      shouldContinue: () => !this.#isOver,
    }).catch(() => this.reload());
    if (!this.#isOver) this.#charge(0);
  }

  /** Makes the next batch with an id load the ids again, without those of the jobs that have been removed. */
  reload(): void {
    if (!this.#freesIds) return;
    if (this.#state.kind === 'loading') this.#isLoadOutdated = true;
    else this.#state = { kind: 'unloaded' };
  }

  /** Frees those of a batch's ids whose jobs have finished. In a queue's job topic, it precedes `check`. */
  async freeFinished(recordIds: readonly RecordId[]): Promise<CheckResult> {
    const ids = recordIds.flatMap(({ id, marker }) => (id !== null && this.#mustHold(id) ? { id, marker } : []));
    if (ids.length === 0) return accepted;
    this.#holdsIds = true;
    const notLoaded = this.#loadIfNeeded();
    if (notLoaded !== null) return notLoaded;
    this.#indexLastAccepted();
    const nowMs = this.#broker.clock.wallMs();
    const held = ids.filter(
      ({ id, marker }) => this.#held.has(id) && (marker === idMarkers.freed || !this.#index.has(id, nowMs)),
    );
    if (held.length === 0) return accepted;
    const progress = await this.#broker.queues.progressOf(this.#leadership.replica);
    if (progress === null) return unknownProgress;
    for (const { id } of held) this.#held.freeIfFinished(id, progress);
    return accepted;
  }

  /** Checks a batch that will be appended, or rejected, before the next call. `pendingIds` are taken too. */
  check(ids: Iterable<RecordId>, batch: ValidatedBatch, pendingIds: ReadonlySet<string> | undefined): CheckResult {
    const isDelivery = batch.origin.kind === 'broker';
    const notLoaded = this.#loadIfNeeded();
    if (notLoaded !== null) return notLoaded;
    this.#indexLastAccepted();
    const nowMs = this.#broker.clock.wallMs();
    const errors: RecordError[] = [];
    const valid: RecordId[] = [];
    /** For each id of this batch, whether its latest record has released it. */
    const isReleased = new Map<string, boolean>();
    let bytes = 0;
    for (const recordId of ids) {
      const { batchIndex, id, isRelease, marker } = recordId;
      const isRedriven = marker === idMarkers.redriven;
      if (isRedriven && (id === null || !this.#mustHold(id))) continue;
      const hasWindow = !isDelivery || marker !== idMarkers.freed;
      const isRetry = id?.startsWith(retryIdPrefix) === true;
      const isRecent = id !== null && (isRetry ? this.#retries.has(id) : hasWindow && this.#index.has(id, nowMs));
      const isTaken = isRecent || (id !== null && (this.#held.has(id) || pendingIds?.has(id) === true));
      const isExempt = isRedriven || (isDelivery && (marker === idMarkers.replacement || id === null));
      const isUncertain = !isDelivery && id !== null && this.#uncertain.bytes > 0 && this.#uncertain.has(id, nowMs);
      const state = isTaken ? 'taken' : isUncertain ? 'unknown' : 'free';
      const message = isExempt ? null : problemOf(recordId, id === null ? undefined : isReleased.get(id), state);
      if (message !== null && errors.push({ batchIndex, message }) === maxRecordErrors) break;
      if (message !== null || id === null) continue;
      isReleased.set(id, isRelease);
      valid.push(recordId);
      if (!isRelease && !isRetry) bytes += bytesOfId(id);
      if (valid.length > maxIdsPerBatch) {
        return rejected(ErrorCode.MESSAGE_TOO_LARGE, `a batch can have at most ${maxIdsPerBatch} ids; send smaller batches`);
      }
    }
    const [first] = errors;
    if (first !== undefined) {
      // The producer takes a duplicate as proof that the original is stored, so the response must wait for the original's commit.
      const requiredOffset = this.#leadership.replica.bounds.logEndOffset;
      return { ...rejected(ErrorCode.INVALID_RECORD, first.message, errors), requiredOffset };
    }
    // A delayed job has been accepted already, so it may overdraw the pool, and beyond that it waits instead of failing.
    if (isDelivery && !this.#fits(loadOverdraft / 2)) return rejected(ErrorCode.THROTTLING_QUOTA_EXCEEDED, memoryRemedy);
    if (!isDelivery && bytes > 0 && !this.#memory.allows(this.#owner, bytes)) return this.#rejectForMemory(valid);
    this.#lastAccepted = { ids: valid, recordsCount: batch.valid.recordsCount, progress: batch.progress, atMs: nowMs };
    this.#charge(bytes);
    return accepted;
  }

  abort(): void {
    this.#isOver = true;
    this.#timer?.cancel();
    this.#clear();
  }

  /** Names the records that need memory, so that the producer can send the others again. */
  #rejectForMemory(ids: readonly RecordId[]): CheckResult {
    const message = `${memoryRemedy} ${this.#broker.limits.explain('dedupIds')}`;
    const added = ids.filter(({ isRelease }) => !isRelease).slice(0, maxRecordErrors);
    return rejected(
      ErrorCode.POLICY_VIOLATION,
      message,
      added.map(({ batchIndex }) => ({ batchIndex, message })),
    );
  }

  #mustHold(id: string): boolean {
    return this.#isUntilFinished ? !id.startsWith(retryIdPrefix) : id.startsWith(overlapIdPrefix);
  }

  /** Whether the pool is overdrawn by at most this fraction. */
  #fits(overdraft: number): boolean {
    const { ledger } = this.#memory;
    return -ledger.free <= ledger.capacity * overdraft || this.#memory.roomFor(this.#owner) > 0;
  }

  /** Returns null once the index is complete, and the response for batches with ids until then. */
  #loadIfNeeded(): CheckResult | null {
    const { bounds, name } = this.#leadership.replica;
    const state = this.#state;
    if (state.kind === 'failed' && this.#broker.clock.monotonicMs() < state.retryAtMs) return state.rejection;
    if (
      state.kind === 'unloaded' ||
      state.kind === 'failed' ||
      (state.kind === 'loaded' && this.#holdsIds && !this.#hasLoadedHeld)
    ) {
      this.#clear();
      this.#hasLoadedHeld = this.#holdsIds;
      const isEmpty = bounds.logEndOffset === bounds.logStartOffset;
      this.#state = { kind: isEmpty ? 'loaded' : 'loading' };
      if (!isEmpty) void this.#load();
    }
    if (this.#state.kind === 'loaded') return null;
    return rejected(ErrorCode.LEADER_NOT_AVAILABLE, `the leader of ${name} is loading its deduplication ids`);
  }

  async #load(): Promise<void> {
    const { clock, limits, onError } = this.#broker;
    const { name, topicName } = this.#leadership.replica;
    let rejection: CheckResult | null = null;
    const { replica } = this.#leadership;
    const { logEndOffset: endOffset } = replica.bounds;
    this.#isLoadOutdated = false;
    try {
      const progress = this.#holdsIds || this.#freesIds ? await this.#broker.queues.progressOf(replica) : undefined;
      const windowStart = await findWindowStart(this.#leadership, clock.wallMs() - Math.max(this.#windowMs, retryWindowMs));
      if (progress === null || windowStart === null) {
        this.#state = { kind: 'unloaded' };
        return;
      }
      await loadIds(this.#leadership, this.#broker, {
        fromOffset: Math.min(windowStart, this.#hasLoadedHeld ? (progress?.startOffset ?? Infinity) : Infinity),
        endOffset,
        readIds: (records) => this.idsOf(records),
        onId: (id, storedMs, baseOffset) => this.#apply(id, storedMs, baseOffset, progress),
        shouldContinue: () => {
          if (this.#isOver) return false;
          this.#charge(0);
          if (this.#fits(loadOverdraft)) return true;
          rejection = rejected(
            ErrorCode.POLICY_VIOLATION,
            `The ids of ${name} do not fit. ${memoryRemedy} ${limits.explain('dedupIds')}`,
          );
          return false;
        },
      });
    } catch (error) {
      if (!this.#isOver) onError(topicName, error);
      rejection = rejected(ErrorCode.LEADER_NOT_AVAILABLE, `cannot load the deduplication ids: ${errorMessageOf(error)}`);
    }
    if (rejection !== null) this.#clear();
    const kind = this.#isLoadOutdated ? 'unloaded' : 'loaded';
    this.#state = rejection === null ? { kind } : { kind: 'failed', rejection, retryAtMs: clock.monotonicMs() + reloadBackoffMs };
  }

  #indexLastAccepted(): void {
    const batch = this.#lastAccepted;
    if (batch === null) return;
    this.#lastAccepted = null;
    const { lastOffset } = batch.progress;
    if (lastOffset >= 0) for (const id of batch.ids) this.#apply(id, batch.atMs, lastOffset + 1 - batch.recordsCount);
    this.#charge(0);
  }

  #apply({ id, isRelease, batchIndex, marker }: RecordId, storedMs: number, baseOffset: Offset, progress?: JobProgress): void {
    if (id === null) return;
    if (isRelease) {
      this.#index.release(id);
      this.#uncertain.release(id);
      return this.#held.delete(id);
    }
    // A load can read far more than the window. The index rounds times up to seconds.
    const ageMs = this.#broker.clock.wallMs() - storedMs - 1_000;
    if (id.startsWith(retryIdPrefix)) {
      const { free, capacity } = this.#memory.ledger;
      if (ageMs < retryWindowMs) this.#retries.add(id, storedMs, free < capacity / 2);
      return;
    }
    const isInWindow = this.#windowMs > 0 && ageMs <= this.#windowMs;
    const offset = baseOffset + batchIndex;
    if (isInWindow && marker !== idMarkers.redriven && !id.startsWith(overlapIdPrefix)) {
      const state = progress?.idStateOf(offset) ?? 'taken';
      if (state === 'taken') this.#index.add(id, storedMs);
      else this.#index.release(id);
      if (state === 'unknown') this.#uncertain.add(id, storedMs);
      else if (this.#uncertain.bytes > 0) this.#uncertain.release(id);
    }
    if (this.#holdsIds && this.#mustHold(id) && progress?.isFinished(offset) !== true) this.#held.add(id, offset);
  }

  /** Charges the index and `extraBytes` to the pool, and keeps the expiry timer running while anything is charged. */
  #charge(extraBytes: number): void {
    const bytes = this.#index.bytes + this.#uncertain.bytes + this.#held.bytes + this.#retries.bytes + extraBytes;
    this.#memory.ledger.add(this.#owner, bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
    if (bytes > 0) this.#expireIn(expiryIntervalMs);
  }

  #expireIn(delayMs: number): void {
    this.#timer ??= this.#broker.timers.setTimer(delayMs, () => {
      this.#indexLastAccepted();
      this.#timer = null;
      for (const index of [this.#index, this.#uncertain])
        if (index.expire(this.#broker.clock.wallMs(), maxExpiredPerTurn)) this.#expireIn(1);
      this.#retries.expire(this.#broker.clock.wallMs());
      if (this.#held.bytes > 0) this.#sweepHeld();
      this.#charge(0);
    });
  }

  #sweepHeld(): void {
    const { queues, clock, onError } = this.#broker;
    const { replica } = this.#leadership;
    const progress = queues.loadedProgressOf(replica) ?? this.#idleProgress;
    if (progress !== null && this.#held.sweep(progress, maxExpiredPerTurn)) return this.#expireIn(1);
    this.#idleProgress = null;
    if (progress !== null || clock.monotonicMs() < this.#idleSweepAtMs) return;
    this.#idleSweepAtMs = clock.monotonicMs() + idleSweepIntervalMs;
    queues.progressOf(replica).then(
      (found) => (this.#idleProgress = found),
      (error: unknown) => onError(replica.topicName, error),
    );
  }

  #newIndex(): IdIndex {
    return new IdIndex(this.#windowMs, this.#keying === 'allButCancellations');
  }

  #clear(): void {
    this.#held = new HeldIds();
    this.#retries = new RetryIds();
    this.#index = this.#newIndex();
    this.#uncertain = this.#newIndex();
    this.#lastAccepted = null;
    this.#charge(0);
  }
}

/** `isReleased` is undefined unless an earlier record of the same batch has the id. */
function problemOf({ id, isRelease }: RecordId, isReleased: boolean | undefined, state: IdState): string | null {
  if (id === null) return `${dedupIdHeader} must have 1 to ${maxIdBytes} bytes`;
  if (isRelease || isReleased === true) return null;
  // This is no duplicate yet, because the earlier record is rejected along with the batch.
  if (isReleased === false) return `an earlier record of the batch has the same ${dedupIdHeader}; send only one of them`;
  if (state === 'unknown') return uncertainIdMessage;
  return state === 'taken' ? duplicateIdMessage : null;
}
