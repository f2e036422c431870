/**
 * One partition of a share group, as its leader keeps it (KIP-932): who has which records, and what became of them.
 *
 * Records between the start offset and the end offset are available, with a member for a while, or done. The start moves over
 * what is done. Whatever a member says about records counts once the persister has it: until then they stay where they are, so
 * that a write that fails changes nothing. The driver reads the log, writes what it is given, and calls `tick` when it is time.
 * Rules and errors are those of Kafka's `SharePartition`.
 */
import { sometimes, type Offset } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { acknowledgeType, type Acknowledgement } from './acknowledgements.ts';
import type { LogBatch } from './log-batches.ts';
import type { ShareState, StateBatch } from './persister.ts';
import { mostTogether } from './poison.ts';
import { RecordRuns, recordState, type RecordState, type Run, type RunFields } from './record-runs.ts';
import { releaseDelayMs, type ShareSettings } from './share-settings.ts';

export interface SharePartitionOptions {
  /** As the persister has it. */
  readonly state: ShareState;
  readonly settings: () => ShareSettings;
}

/** What to write to the persister; `onWritten` wants the same object. */
export interface ShareWrite extends ShareState {
  readonly deliveryCompleteCount: number;
}

export interface AcquireRequest {
  readonly memberId: string;
  /** Where the log was read from, and what it had there, in order. */
  readonly fromOffset: Offset;
  readonly batches: readonly Omit<LogBatch, 'bytes'>[];
  readonly maxRecords: number;
  /** Of ranges that are given; they end where batches of the log do. */
  readonly batchSize: number;
  /** Never more than `maxRecords`; else whole batches of the log, unless they are huge (KIP-1206). */
  readonly isRecordLimit: boolean;
  /** A hard limit on the acquired records, from the broker's memory. The record at the start offset is exempt. */
  readonly room?: number;
  readonly nowMs: number;
}

/** Records first…last now belong to the member. */
export interface AcquiredRecords {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
}

/** Records that nobody will get any more, and that are archived once somebody has written of them. */
export interface DeadLetters {
  readonly firstOffset: Offset;
  readonly lastOffset: Offset;
  readonly deliveryCount: number;
  /** By a member; else they were handed out too often. */
  readonly isRejected: boolean;
}

/**
 * How many new offsets of one producer batch are put in flight at a time. The record lock limit is soft, since members get whole
 * batches, and every record in flight can need its own state, so without this cap a producer would decide how large that state
 * gets. The value is librdkafka's default `batch.num.messages`: batches of ordinary producers are never split.
 */
const maxBatchRecordsInFlight = 10_000;

const newRecords: RunFields = {
  ...{ state: recordState.available, deliveryCount: 0, memberId: null },
  ...{ isRejected: false, dueMs: 0, pending: null },
};

export class SharePartition {
  readonly #settings: () => ShareSettings;
  readonly #stateEpoch: number;
  readonly #runs: RecordRuns;
  /** One beyond the last record that was given up by the clock; 0 once a start behind it is written. */
  #givenUpEnd: Offset = 0;

  constructor({ state, settings }: SharePartitionOptions) {
    this.#settings = settings;
    this.#stateEpoch = state.stateEpoch;
    this.#runs = new RecordRuns(state.startOffset);
    for (const batch of state.batches) this.#load(batch);
    this.#moveStart();
  }

  #load({ firstOffset, lastOffset, deliveryState, deliveryCount }: StateBatch): void {
    if (lastOffset < this.#runs.startOffset) return;
    // Nobody knows what became of those between: they were handed out, and the leader is another one.
    this.#runs.extend(firstOffset - 1, newRecords);
    const isLocked = deliveryState === recordState.acquired;
    const state = isLocked ? recordState.available : (deliveryState as RecordState);
    // As near as one can say: the persister does not know.
    const isRejected = state === recordState.archiving && deliveryCount < this.#settings().deliveryCountLimit;
    this.#runs.extend(lastOffset, { ...newRecords, state, deliveryCount, isRejected });
  }

  get stateEpoch(): number {
    return this.#stateEpoch;
  }

  /** The first record that is not done. */
  get startOffset(): Offset {
    return this.#runs.startOffset;
  }

  /** One beyond the last record that was ever handed out. */
  get endOffset(): Offset {
    return this.#runs.endOffset;
  }

  /** Ranges of records that are in the same state, for metrics. */
  get runs(): readonly Readonly<Run>[] {
    return this.#runs.all;
  }

  /** The most runs that the partition can have once its acquired records are acknowledged, each in its own way. */
  get maxRuns(): number {
    let count = 0;
    for (const { state, firstOffset, lastOffset } of this.#runs.all) {
      count += state === recordState.acquired ? lastOffset - firstOffset + 1 : 1;
    }
    return count;
  }

  /** Where to read for the next member; null when all that may be locked is. */
  nextOffset(nowMs: number): Offset | null {
    for (const run of this.#runs.all) if (isAvailable(run, nowMs)) return run.firstOffset;
    return this.#runs.size < this.#settings().partitionMaxRecordLocks ? this.#runs.endOffset : null;
  }

  /** When a lock ends or a released record may be handed out again; null: never by itself. */
  get nextDueMs(): number | null {
    let next = Infinity;
    for (const { state, dueMs, pending } of this.#runs.all) {
      const isTimed = state === recordState.acquired || (state === recordState.available && dueMs > 0);
      if (isTimed && pending === null && dueMs < next) next = dueMs;
    }
    return next === Infinity ? null : next;
  }

  // Handing out ---------------------------------------------------------------------------------------------------

  /** Locks available records of what was read for the member. */
  acquire(request: AcquireRequest): AcquiredRecords[] {
    const { fromOffset, batches } = request;
    const acquired: AcquiredRecords[] = [];
    const settings = this.#settings();
    const room = settings.partitionMaxRecordLocks - this.#runs.size;
    const lastAllowed = room > 0 ? Infinity : this.#runs.endOffset - 1;
    let left = Math.min(request.maxRecords, room > 0 ? room : Math.max(0, this.#runs.endOffset - fromOffset));
    // The first record is always delivered, so that every partition makes progress and its state can drain.
    let hardLeft = Math.max(request.room ?? Infinity, fromOffset <= this.#runs.startOffset ? 1 : 0);
    let nextOffset = fromOffset;
    for (const batch of batches) {
      if (left <= 0 || hardLeft <= 0 || batch.firstOffset > lastAllowed) break;
      // Compaction may have taken what was handed out before.
      this.#passOver(nextOffset, batch.firstOffset - 1);
      nextOffset = batch.lastOffset + 1;
      const lastOffset = Math.min(batch.lastOffset, lastAllowed);
      if (batch.isHidden) {
        this.#passOver(batch.firstOffset, lastOffset);
        continue;
      }
      const lastInFlight = Math.min(lastOffset, this.#runs.endOffset + maxBatchRecordsInFlight - 1);
      this.#runs.extend(lastInFlight, newRecords);
      const limit = Math.min(hardLeft, request.isRecordLimit ? left : Infinity);
      const taken = this.#acquireOf({ ...batch, lastOffset: lastInFlight }, request, { limit, acquired, settings });
      // Moving on to the next batch would skip the rest of this one.
      if (taken.isLast || lastInFlight < batch.lastOffset) break;
      left -= taken.count;
      hardLeft -= taken.count;
    }
    this.#runs.merge();
    this.#moveStart();
    return acquired;
  }

  /** Available records of one batch of the log. */
  #acquireOf(
    batch: Omit<LogBatch, 'bytes'>,
    { memberId, nowMs, isRecordLimit, batchSize }: AcquireRequest,
    { limit, acquired, settings }: { limit: number; acquired: AcquiredRecords[]; settings: ShareSettings },
  ): { count: number; isLast: boolean } {
    const batchRecords = Math.min(batch.lastOffset - batch.firstOffset + 1, maxBatchRecordsInFlight);
    let count = 0;
    for (const run of this.#runs.cut(batch.firstOffset, batch.lastOffset)) {
      if (!isAvailable(run, nowMs)) continue;
      const most = mostTogether(run.deliveryCount, { deliveryCountLimit: settings.deliveryCountLimit, batchRecords });
      if (most < Infinity && acquired.length > 0) return { count, isLast: true };
      const wanted = Math.min(most, limit - count);
      // From here on the run is what remains of it; the rest stays available.
      this.#runs.cut(run.firstOffset, Math.min(run.lastOffset, run.firstOffset + wanted - 1));
      run.state = recordState.acquired;
      run.deliveryCount++;
      run.memberId = memberId;
      run.dueMs = nowMs + settings.recordLockDurationMs;
      count += run.lastOffset - run.firstOffset + 1;
      addAcquired(acquired, run, isRecordLimit ? Infinity : batchSize);
      if (most < Infinity || count >= limit) return { count, isLast: true };
    }
    return { count, isLast: false };
  }

  /** These are not in the log, or nothing for members. */
  #passOver(firstOffset: Offset, lastOffset: Offset): void {
    this.#runs.extend(lastOffset, { ...newRecords, state: recordState.archived });
    for (const run of this.#runs.cut(firstOffset, lastOffset)) {
      if (run.state === recordState.available) finish(run, recordState.archived);
    }
  }

  // What becomes of records -----------------------------------------------------------------------------------------

  /** All of it or nothing: an error code, or what to write; null when there is nothing to write. */
  acknowledge(memberId: string, ranges: readonly Acknowledgement[], nowMs: number): ShareWrite | number | null {
    const settings = this.#settings();
    for (const range of ranges) {
      const error = this.#checkOwner(memberId, range);
      if (error !== ErrorCode.NONE) return error;
      const isRenewal = range.type === acknowledgeType.renew;
      if (isRenewal && !settings.isRenewEnabled) return ErrorCode.INVALID_RECORD_STATE;
    }
    const write = {};
    const changed: Run[] = [];
    this.#runs.splitAround(ranges);
    for (const { firstOffset, lastOffset, type } of ranges) {
      for (const run of this.#runs.cut(firstOffset, lastOffset)) {
        if (type === acknowledgeType.renew) {
          run.dueMs = nowMs + settings.recordLockDurationMs;
          continue;
        }
        const state = stateAfter(type, run.deliveryCount, settings);
        const delayMs = state === recordState.available ? releaseDelayMs(settings, run.deliveryCount) : 0;
        run.pending = { write, state, dueMs: delayMs === 0 ? 0 : nowMs + delayMs };
        run.isRejected = type === acknowledgeType.reject;
        changed.push(run);
      }
    }
    // The start is beyond what was given up at once, though the next leader may hand that out again until it is written.
    const isStartNews = ranges.some(({ firstOffset }) => firstOffset < Math.min(this.#givenUpEnd, this.#runs.startOffset));
    return this.#toWrite(changed, write, isStartNews);
  }

  #checkOwner(memberId: string, { firstOffset, lastOffset }: Acknowledgement): number {
    const { startOffset, endOffset } = this.#runs;
    // Retention, or an earlier answer, was faster.
    if (lastOffset < startOffset) return ErrorCode.NONE;
    if (startOffset === endOffset) return ErrorCode.INVALID_RECORD_STATE;
    if (lastOffset >= endOffset) return ErrorCode.INVALID_REQUEST;
    for (const run of this.#runs.touching(Math.max(firstOffset, startOffset), lastOffset)) {
      const isOwn = run.state === recordState.acquired && run.memberId === memberId;
      if (!isOwn || run.pending !== null) return ErrorCode.INVALID_RECORD_STATE;
    }
    return ErrorCode.NONE;
  }

  /**
   * Releases the records of a member whose session has ended. The delivery counts, as it does when a lock times out: otherwise a
   * record that crashes its consumers would be redelivered forever (KAFKA-19972).
   */
  release(memberId: string, nowMs: number): ShareWrite | null {
    const held = this.#runs.all.filter((run) => run.memberId === memberId && run.pending === null);
    return this.#endLocks(held, nowMs);
  }

  /** Ends the locks whose time is over, and the delays of released records. */
  tick(nowMs: number): ShareWrite | null {
    for (const run of this.#runs.all) if (run.dueMs > 0 && isAvailable(run, nowMs)) run.dueMs = 0;
    const isOver = ({ state, dueMs, pending }: Run): boolean =>
      state === recordState.acquired && dueMs <= nowMs && pending === null;
    const late = this.#runs.all.filter(isOver);
    if (late.length > 0) sometimes('share: lock of a record timed out');
    return this.#endLocks(late, nowMs);
  }

  /** Makes unacknowledged records available again, or archives those that have reached the delivery count limit. */
  #endLocks(runs: readonly Run[], nowMs: number): ShareWrite | null {
    const settings = this.#settings();
    const write = {};
    for (const run of runs) {
      const state = stateAfter(acknowledgeType.release, run.deliveryCount, settings);
      if (state !== recordState.archiving) {
        finish(run, state);
        if (isDone(state)) this.#givenUpEnd = Math.max(this.#givenUpEnd, run.lastOffset + 1);
        continue;
      }
      // Before the persister knows, another leader would hand out what has a dead letter. A write that fails is tried again.
      run.pending = { write, state, dueMs: 0 };
      run.dueMs = nowMs + settings.recordLockDurationMs;
      run.isRejected = false;
    }
    return this.#toWrite(runs, write);
  }

  /** The persister has what `write` says, or has refused it: then the records are where they were. */
  onWritten(write: ShareWrite, isWritten: boolean): void {
    if (!isWritten) sometimes('share: what became of records could not be written');
    if (isWritten && write.startOffset >= this.#givenUpEnd) this.#givenUpEnd = 0;
    for (const run of this.#runs.all) {
      const { pending } = run;
      if (pending === null || pending.write !== write) continue;
      run.pending = null;
      if (!isWritten) continue;
      finish(run, pending.state);
      run.dueMs = pending.dueMs;
    }
    this.#runs.merge();
    this.#moveStart();
  }

  /** Records before the offset have been deleted. */
  onLogStart(logStartOffset: Offset): void {
    this.#runs.dropBefore(logStartOffset);
    this.#moveStart();
  }

  // Dead letters ----------------------------------------------------------------------------------------------------

  /** Those that are new; `archive` says when they are written. */
  takeDeadLetters(): DeadLetters[] {
    const taken: DeadLetters[] = [];
    for (const run of this.#runs.all) {
      if (run.state !== recordState.archiving || run.dueMs === Infinity) continue;
      run.dueMs = Infinity;
      const { firstOffset, lastOffset, deliveryCount, isRejected } = run;
      taken.push({ firstOffset, lastOffset, deliveryCount, isRejected });
    }
    return taken;
  }

  /** Archives ascending ranges whose dead letters are written. Call it again if the persister rejects the write. */
  archive(ranges: readonly DeadLetters[]): ShareWrite | null {
    this.#runs.splitAround(ranges);
    const runs = ranges
      .flatMap(({ firstOffset, lastOffset }) => this.#runs.cut(firstOffset, lastOffset))
      .filter(({ state }) => state === recordState.archiving);
    const write = {};
    for (const run of runs) run.pending = { write, state: recordState.archived, dueMs: 0 };
    return this.#toWrite(runs, write);
  }

  // -----------------------------------------------------------------------------------------------------------------

  /** The write that these changes make, known by `identity` to those that wait for it. */
  #toWrite(changed: readonly Run[], identity: object, isStartNews = false): ShareWrite | null {
    const batches: { firstOffset: Offset; lastOffset: Offset; deliveryState: number; deliveryCount: number }[] = [];
    for (const { firstOffset, lastOffset, pending, state, deliveryCount } of changed) {
      const deliveryState = pending?.state ?? state;
      const last = batches.at(-1);
      const isSame = last?.deliveryState === deliveryState && last.deliveryCount === deliveryCount;
      if (last !== undefined && isSame && last.lastOffset + 1 === firstOffset) last.lastOffset = lastOffset;
      else batches.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
    }
    const { startOffset } = this.#runs;
    const deliveryCompleteCount = this.#countDone();
    this.#runs.merge();
    this.#moveStart();
    if (batches.length === 0 && !isStartNews) return null;
    return Object.assign(identity, { stateEpoch: this.#stateEpoch, startOffset, batches, deliveryCompleteCount });
  }

  #countDone(): number {
    let count = 0;
    for (const { state, pending, firstOffset, lastOffset } of this.#runs.all) {
      if (isDone(pending?.state ?? state)) count += lastOffset - firstOffset + 1;
    }
    return count;
  }

  #moveStart(): void {
    let offset = this.#runs.startOffset;
    for (const { state, lastOffset } of this.#runs.all) {
      if (!isDone(state)) break;
      offset = lastOffset + 1;
    }
    this.#runs.dropBefore(offset);
  }
}

function isAvailable({ state, dueMs, pending }: Run, nowMs: number): boolean {
  return state === recordState.available && dueMs <= nowMs && pending === null;
}

function isDone(state: RecordState): boolean {
  return state === recordState.acknowledged || state === recordState.archived;
}

/** Nobody has the records any more. */
function finish(run: Run, state: RecordState): void {
  run.state = state;
  run.memberId = null;
  run.dueMs = 0;
}

function stateAfter(type: number, deliveryCount: number, settings: ShareSettings): RecordState {
  if (type === acknowledgeType.accept) return recordState.acknowledged;
  if (type === acknowledgeType.gap) return recordState.archived;
  const comesBack = type === acknowledgeType.release && deliveryCount < settings.deliveryCountLimit;
  if (comesBack) return recordState.available;
  return settings.hasDeadLetters ? recordState.archiving : recordState.archived;
}

/** Ranges grow up to the size that the member asked for. */
function addAcquired(acquired: AcquiredRecords[], { firstOffset, lastOffset, deliveryCount }: Run, batchSize: number): void {
  const last = acquired.at(-1);
  const isNext = last?.deliveryCount === deliveryCount && last.lastOffset + 1 === firstOffset;
  if (last !== undefined && isNext && last.lastOffset - last.firstOffset + 1 < batchSize) {
    acquired[acquired.length - 1] = { ...last, lastOffset };
  } else acquired.push({ firstOffset, lastOffset, deliveryCount });
}
