/**
 * Deduplicates the batches of one partition for as long as this broker leads it in one epoch. The ids are loaded from the log when
 * the first batch with an id arrives, so a partition without ids costs neither reads nor memory.
 */
import { errorMessageOf, limitTable, type Quota, type Timer } from '@jackdaw/base';
import { dedupIdHeader, duplicateIdMessage, ErrorCode, maxRecordErrors, type RecordError } from '@jackdaw/protocol';
import { accepted, rejected, type CheckResult } from '../../core/append/append-check.ts';
import type { AppendProgress } from '../../core/append/append-result.ts';
import type { Leadership, LeaderTask } from '../host/leader-tasks.ts';
import type { DedupBroker } from './dedup-broker.ts';
import { bytesOfId, IdIndex } from './id-index.ts';
import { loadIds } from './load-ids.ts';
import { maxIdBytes, type RecordId } from './record-ids.ts';

type LoadState =
  | { readonly kind: 'unloaded' | 'loading' | 'loaded' }
  /** Batches with ids get `rejection` until the monotonic time `retryAtMs`. */
  | { readonly kind: 'failed'; readonly rejection: CheckResult; readonly retryAtMs: number };

interface AcceptedBatch {
  readonly ids: readonly RecordId[];
  readonly progress: AppendProgress;
  readonly atMs: number;
}

const maxIdsPerBatch = limitTable.dedupIdsPerBatch.value;
const expiryIntervalMs = 1_000;
const maxExpiredPerTurn = 10_000;
const reloadBackoffMs = 5_000;
/** Loaded ids may overdraw the pool by this fraction, so that two brokers can take over the full pool of a third. */
const loadOverdraft = 1 / 2;
const memoryRemedy = 'Add fewer ids, or lower jackdaw.dedup.window.ms.';

export class DedupLeader implements LeaderTask {
  readonly #leadership: Leadership;
  readonly #broker: DedupBroker;
  readonly #windowMs: number;
  readonly #memory: Quota;
  /** Memory is charged to the topic, because the log does not say which user wrote an id. */
  readonly #owner: string;
  #index: IdIndex;
  #chargedBytes = 0;
  #state: LoadState = { kind: 'unloaded' };
  /** The batch that was accepted last. A later check or the log may have rejected it, so it is indexed afterwards. */
  #lastAccepted: AcceptedBatch | null = null;
  #timer: Timer | null = null;
  #isOver = false;

  constructor(leadership: Leadership, windowMs: number, broker: DedupBroker, memory: Quota) {
    this.#leadership = leadership;
    this.#windowMs = windowMs;
    this.#broker = broker;
    this.#memory = memory;
    this.#owner = `topic ${leadership.replica.topicName}`;
    this.#index = new IdIndex(windowMs);
  }

  /** Checks a batch that will be appended, or rejected, before the next call. */
  check(ids: Iterable<RecordId>, progress: AppendProgress): CheckResult {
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
      const { batchIndex, id, isRelease } = recordId;
      const message = this.#problemOf(recordId, id === null ? undefined : isReleased.get(id), nowMs);
      if (message !== null && errors.push({ batchIndex, message }) === maxRecordErrors) break;
      if (message !== null || id === null) continue;
      isReleased.set(id, isRelease);
      valid.push(recordId);
      if (!isRelease) bytes += bytesOfId(id);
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
    if (bytes > 0 && !this.#memory.allows(this.#owner, bytes)) return this.#rejectForMemory(valid);
    this.#lastAccepted = { ids: valid, progress, atMs: nowMs };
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

  /** `isReleased` is undefined unless an earlier record of the same batch has the id. */
  #problemOf({ id, isRelease }: RecordId, isReleased: boolean | undefined, nowMs: number): string | null {
    if (id === null) return `${dedupIdHeader} must have 1 to ${maxIdBytes} bytes`;
    if (isRelease || isReleased === true) return null;
    // This is no duplicate yet, because the earlier record is rejected along with the batch.
    if (isReleased === false) return `an earlier record of the batch has the same ${dedupIdHeader}; send only one of them`;
    return this.#index.has(id, nowMs) ? duplicateIdMessage : null;
  }

  /** Returns null once the index is complete, and the response for batches with ids until then. */
  #loadIfNeeded(): CheckResult | null {
    const { bounds, name } = this.#leadership.replica;
    const state = this.#state;
    if (state.kind === 'failed' && this.#broker.clock.monotonicMs() < state.retryAtMs) return state.rejection;
    if (state.kind === 'unloaded' || state.kind === 'failed') {
      const isEmpty = bounds.logEndOffset === bounds.localLogStartOffset;
      this.#state = { kind: isEmpty ? 'loaded' : 'loading' };
      if (!isEmpty) void this.#load();
    }
    if (this.#state.kind === 'loaded') return null;
    return rejected(ErrorCode.LEADER_NOT_AVAILABLE, `the leader of ${name} is loading its deduplication ids`);
  }

  async #load(): Promise<void> {
    const { clock, limits, onError } = this.#broker;
    const { name, topicName } = this.#leadership.replica;
    const { ledger } = this.#memory;
    const fits = (): boolean => -ledger.free <= ledger.capacity * loadOverdraft || this.#memory.roomFor(this.#owner) > 0;
    let rejection: CheckResult | null = null;
    try {
      await loadIds(this.#leadership, this.#broker, {
        sinceMs: clock.wallMs() - this.#windowMs,
        onId: (id, storedMs) => this.#apply(id, storedMs),
        shouldContinue: () => {
          if (this.#isOver) return false;
          this.#charge(0);
          if (fits()) return true;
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
    this.#state =
      rejection === null ? { kind: 'loaded' } : { kind: 'failed', rejection, retryAtMs: clock.monotonicMs() + reloadBackoffMs };
  }

  #indexLastAccepted(): void {
    const batch = this.#lastAccepted;
    if (batch === null) return;
    this.#lastAccepted = null;
    if (batch.progress.lastOffset >= 0) for (const id of batch.ids) this.#apply(id, batch.atMs);
    this.#charge(0);
  }

  #apply({ id, isRelease }: RecordId, storedMs: number): void {
    if (id === null) return;
    if (isRelease) this.#index.delete(id);
    else this.#index.add(id, storedMs);
  }

  /** Charges the index and `extraBytes` to the pool, and keeps the expiry timer running while anything is charged. */
  #charge(extraBytes: number): void {
    const bytes = this.#index.bytes + extraBytes;
    this.#memory.ledger.add(this.#owner, bytes - this.#chargedBytes);
    this.#chargedBytes = bytes;
    if (bytes > 0) this.#expireIn(expiryIntervalMs);
  }

  #expireIn(delayMs: number): void {
    this.#timer ??= this.#broker.timers.setTimer(delayMs, () => {
      this.#indexLastAccepted();
      this.#timer = null;
      if (this.#index.expire(this.#broker.clock.wallMs(), maxExpiredPerTurn)) this.#expireIn(1);
      this.#charge(0);
    });
  }

  #clear(): void {
    this.#index = new IdIndex(this.#windowMs);
    this.#lastAccepted = null;
    this.#charge(0);
  }
}
