/**
 * The state of one schedule partition: its pending records, its deliveries in flight, and the next work to do.
 *
 * The state is derived entirely from the log. The leader replays every batch below the high watermark, including its own notes,
 * so a new leader arrives at the same state. Records with the same writer and target form a route. Each route has at most one
 * delivery round in flight, so an unavailable target does not block other routes. The routes to a queue's job topic share
 * their rounds, so that its jobs arrive in the order of their due times, whichever client added them.
 *
 * Assertions cover only this class's bookkeeping. They must hold for any control records, because those come from disk.
 */
import { assert, expectDefined, partOfText, SplitMap, type Offset } from '@jackdaw/base';
import {
  batchBaseOffset,
  batchMaxTimestamp,
  batchProducerId,
  batchSizeInBytes,
  eachBatch,
  isControlBatch,
  keyedIdBytes,
  KeyedIds,
  plainId,
} from '@jackdaw/protocol';
import { redeliveryBackoffMs, type DeliveryFailure } from './delivery-failure.ts';
import { DeliveryRate, type DeliveryLimits } from './delivery-rate.ts';
import { FreedIds } from './freed-ids.ts';
import { findOffsets, listAt, listOffsets, listRepeating, listSoonest, type ListedState, type WaitingRecord } from './listing.ts';
import { failureBytes, idBytes, offsetEntryBytes, recordBytes, routeBytes } from './memory-estimate.ts';
import {
  readNote,
  toDeadLetters,
  type CancelledNote,
  type DroppedNote,
  type FailedNote,
  type HastenedNote,
  type RepeatStep,
  type RoundNote,
  type RouteName,
  type ScheduleNote,
  type SettledNote,
  type Writer,
} from './notes.ts';
import { OvertakenSpans } from './overtaken-spans.ts';
import type { PendingRecord } from './pending-heap.ts';
import { offsetsPerRange, PendingIndex, rangeOf } from './pending-index.ts';
import { RecentCancellations } from './recent-cancellations.ts';
import { RepeatingRecords, type RepeatingEntry } from './repeating-records.ts';
import { hasRecords, isUnderWay, readyAtMs, urgency, waitingIn, withEarlierRecord, type OpenRoute, type Route } from './route.ts';
import { WrittenRecords, type WrittenRecord, type WrittenRecordsEvents } from './written-records.ts';

export type Work =
  /** The caller must send the round and then append a `settled` note. */
  | { readonly kind: 'send'; readonly route: Route; readonly round: RoundNote }
  /** The caller must append a `round`, `failed` or `dropped` note for some or all of these records, or `release` the route. */
  | { readonly kind: 'begin'; readonly route: Route; readonly offsets: readonly Offset[]; readonly reasons: readonly string[] };

/** The queue whose delayed jobs the partition holds. */
export interface ScheduledQueue {
  readonly jobTopic: string;
  readonly idWindowMs: number;
  readonly mayWrite: (writer: Writer) => boolean;
}

export interface SchedulePartitionOptions extends DeliveryLimits {
  /** If this returns false, rejected records are sent to their targets again. The default is true. */
  readonly hasDeadLetterTopic?: () => boolean;
  readonly queue?: () => ScheduledQueue | null;
  readonly onUnscheduled?: WrittenRecordsEvents['onUnscheduled'];
}

/**
 * The longest backoff before a route's deliveries are retried. If a remaining backoff appears to be longer, the clock must have
 * been set back since it started (B19).
 */
const maxBackoffMs = 5_000;
const retriesExhausted = 'The record has exhausted the retries in jackdaw.retry.delays.';
/** The backoff before a rejected dead letter is retried. */
const deadLetterBackoffMs = 60_000;
/** A sweep runs each time that this many records have been replaced or cancelled. */
const discardsPerSweep = offsetsPerRange / 4;

export class SchedulePartition {
  readonly overtaken = new OvertakenSpans();
  readonly repeating = new RepeatingRecords();
  /** The offsets of the cancellations that have removed a record. */
  readonly cancellations = new RecentCancellations();
  /** The offsets of the records that an operator has dropped. */
  readonly #drops = new RecentCancellations();
  readonly #options: SchedulePartitionOptions;
  readonly #rate: DeliveryRate;
  readonly #routes = new Map<string, OpenRoute>();
  /** The routes that have taken records, a round or retry groups, and so have records outside their heaps. */
  readonly #sending = new Set<OpenRoute>();
  /** Caches the route of the most recently added record. */
  #recent: { readonly name: RouteName; readonly route: OpenRoute } | null = null;
  readonly #written = new WrittenRecords({
    onScheduled: (record) => this.#add(record),
    onCopied: (step, records) => this.#onCopied(step, records),
    onUnscheduled: (firstOffset, count) => this.#options.onUnscheduled?.(firstOffset, count),
  });
  /** Indexes the pending records that have a `deliver-id`. */
  readonly #byId = new SplitMap<string, Offset>(partOfText);
  readonly #idOf = new SplitMap<Offset, string>(rangeOf);
  readonly #keyedIds = new KeyedIds();
  readonly #freedIds = new FreedIds();
  /** The time at which the last replayed note was written. */
  #noteTimeMs = 0;
  /** Offsets that are no longer pending but are still in a heap. They are removed when they reach the top, or by a sweep. */
  readonly #gone = new Set<Offset>();
  /** Offsets that this leader has cancelled, but whose note it has not replayed yet. */
  readonly #cancelled = new Set<Offset>();
  /** The undelivered records that their targets have rejected. */
  readonly #failures = new Map<Offset, DeliveryFailure>();
  /** The rejected records that have returned to their targets, each with the reason why it could not be dead-lettered. */
  readonly #deadLetterProblems = new Map<Offset, string>();
  /**
   * The first offset that this leader replayed. Notes in the log often refer to lower offsets, which cannot be pending here, so
   * no search for them is needed.
   */
  #firstOffset = Infinity;
  #idBytes = 0;
  #discardsSinceSweep = 0;

  constructor(options: SchedulePartitionOptions) {
    this.#options = options;
    this.#rate = new DeliveryRate(options);
  }

  /** The number of pending records, excluding those in flight. A repeating record counts once. */
  get waiting(): number {
    let count = -this.#gone.size;
    for (const { heap, taken } of this.#routes.values()) count += heap.size + taken.length;
    return Math.max(0, count) + this.repeating.count;
  }

  /** The number of records that may still be delivered, including those in flight and in open transactions. */
  get undelivered(): number {
    let count = this.#written.uncommitted + this.repeating.count - this.#gone.size;
    for (const { heap, taken, inFlight, retryGroups } of this.#routes.values()) {
      count += heap.size + taken.length + inFlight.size + retryGroups.flat().length;
    }
    return count;
  }

  /**
   * Yields the estimated memory per writer; a writer may appear several times. The memory for IDs and tombstones is split
   * evenly among the records.
   */
  *sizes(): Generator<readonly [writer: Writer, bytes: number]> {
    const offsetEntries = this.#gone.size + this.#deadLetterProblems.size;
    const sharedBytes = this.#idBytes + offsetEntryBytes * offsetEntries + failureBytes * this.#failures.size;
    const bytesPerRecord = recordBytes + sharedBytes / Math.max(1, this.waiting - this.repeating.count + this.#gone.size);
    for (const { name, heap, taken } of this.#routes.values()) {
      yield [name.writer, routeBytes + (heap.size + taken.length) * bytesPerRecord];
    }
    yield* this.#written.sizes();
    yield* this.repeating.sizes();
    yield* this.#freedIds.sizes();
  }

  /** Yields the topics to which records may still be delivered. A topic may appear several times. */
  *targets(): Generator<string> {
    for (const route of this.#routes.values()) {
      this.#prune(route);
      if (route.name.target !== toDeadLetters && hasRecords(route)) yield route.name.target;
    }
    for (const { record } of this.repeating.entries()) yield record.target;
  }

  /** The due time of the earliest undelivered record, or Infinity if there is none. */
  get earliestDueMs(): number {
    let earliest = this.repeating.earliestDueMs;
    for (const { round, heap, taken } of this.#routes.values()) {
      earliest = Math.min(earliest, round?.atMs ?? Infinity, taken[0]?.dueMs ?? Infinity, heap.first()?.dueMs ?? Infinity);
    }
    return earliest;
  }

  /** Why some due records are not being delivered, or null. */
  get stuckReason(): string | null {
    for (const route of this.#routes.values()) {
      this.#prune(route);
      if (route.blockedReason !== null && hasRecords(route)) return route.blockedReason;
    }
    const retried = this.#hasDeadLetterTopic ? this.#deadLetterProblems : this.#failures;
    const [offset] = retried.keys();
    if (offset === undefined) return this.repeating.stuckReason;
    const count = retried.size;
    return `${count} rejected ${count === 1 ? 'record is' : 'records are'} being retried: ${this.#stuckReasonOf(offset)}`;
  }

  /**
   * Returns why the record's target last rejected it, and why dead-lettering it failed, if it did. Returns null if the record was
   * never rejected.
   */
  #stuckReasonOf(offset: Offset): string | null {
    const deadLetterProblem = this.#deadLetterProblems.get(offset);
    const reasons = [this.#failures.get(offset)?.reason, this.#hasDeadLetterTopic ? deadLetterProblem : undefined];
    return reasons.filter((reason) => reason !== undefined).join('; ') || null;
  }

  get #hasDeadLetterTopic(): boolean {
    return this.#options.hasDeadLetterTopic?.() ?? true;
  }

  get #queue(): ScheduledQueue | null {
    return this.#options.queue?.() ?? null;
  }

  /** Whether an undelivered record has this `deliver-id`. */
  isPending(id: string): boolean {
    return this.#offsetsWith(id).length > 0;
  }

  /** Whether an operator has dropped the record, or null if that is no longer known. */
  wasDropped(offset: Offset): boolean | null {
    return offset < this.#firstOffset ? null : this.#drops.has(offset);
  }

  /** Returns the undelivered records that a record with this id replaces. A plain id matches the keyed ids of all keys. */
  #offsetsWith(id: string): Offset[] {
    const plain = plainId(id);
    return [id, ...(plain === id ? this.#keyedIds.of(id) : [plain])].flatMap((one) => this.#byId.get(one) ?? []);
  }

  /** Whether a cancellation has freed the record's id within the queue's id window. */
  hasFreedId(offset: Offset): boolean {
    const id = this.#idOf.get(offset);
    return id !== undefined && (this.#freedIds.has(id) || this.#freedIds.has(plainId(id)));
  }

  /** Applies complete batches in log order, skipping those before `fromOffset`. `exactIds` has the keys of their binary ids. */
  replay(chunk: Uint8Array, fromOffset: Offset, exactIds?: ReadonlyMap<Offset, string>): void {
    for (const position of eachBatch(chunk)) {
      if (batchBaseOffset(chunk, position) < fromOffset) continue;
      this.#firstOffset = Math.min(this.#firstOffset, batchBaseOffset(chunk, position));
      const batch = chunk.subarray(position, position + batchSizeInBytes(chunk, position));
      if (!isControlBatch(batch, 0)) this.#written.onData(batch, exactIds);
      else if (batchProducerId(batch, 0) >= 0) this.#written.onMarker(batch);
      else this.#onNote(readNote(batch), batchBaseOffset(batch, 0), batchMaxTimestamp(batch, 0));
    }
  }

  /** Returns the next work to do, or null if there is none before `wakeAtMs` or the next replayed batch. */
  next(nowMs: number): Work | null {
    // The job topic rounds the times of its ids up to seconds.
    this.#freedIds.expire(nowMs - (this.#queue?.idWindowMs ?? 0) - 1_000);
    const best = this.#mostUrgent(nowMs);
    if (best === null) return null;
    assert(!best.isBusy && best.taken.length === 0, 'a route gets new work only after its previous work has ended');
    if (best.round !== null) {
      best.isBusy = true;
      return { kind: 'send', route: best, round: best.round };
    }
    const allowed = Math.min(this.#rate.allowedAt(nowMs), this.#options.recordsPerRound);
    if (allowed < 1) return null;
    const offsets = best.retryGroups[0]?.slice(0, allowed) ?? this.#take(best, nowMs, allowed);
    best.isBusy = true;
    this.#rate.take(offsets.length);
    if (best.name.target !== toDeadLetters) return { kind: 'begin', route: best, offsets, reasons: [] };
    if (!this.#hasDeadLetterTopic && this.#returnToTargets(best)) return null;
    const reasons = offsets.map((offset) => this.#failures.get(offset)?.reason ?? retriesExhausted);
    return { kind: 'begin', route: best, offsets, reasons };
  }

  /**
   * Moves the rejected records in a dead-letter route's `taken` list back to the routes of their original targets, for when no
   * dead-letter topic is configured any more. Returns whether any record was moved.
   */
  #returnToTargets(route: OpenRoute): boolean {
    const { taken, name } = route;
    route.taken = taken.filter(({ offset }) => !this.#failures.has(offset));
    if (route.taken.length === taken.length) return false;
    for (const record of taken) {
      const target = this.#failures.get(record.offset)?.target;
      if (target !== undefined) this.#routeOf({ writer: name.writer, target }).heap.push(record);
    }
    this.#free(route);
    return true;
  }

  /** Returns the routes that may get work. While a round to a queue's job topic is under way, no other route begins one. */
  #eligibleRoutes(): Iterable<OpenRoute> {
    const jobTopic = this.#queue?.jobTopic;
    if (jobTopic === undefined) return this.#routes.values();
    const routes = [...this.#routes.values()];
    if (!routes.some((route) => route.name.target === jobTopic && isUnderWay(route))) return routes;
    return routes.filter((route) => route.name.target !== jobTopic || isUnderWay(route));
  }

  /** Returns the other routes that share their rounds with this one. */
  #siblingsOf(route: OpenRoute): OpenRoute[] {
    const { target } = route.name;
    if (target !== this.#queue?.jobTopic) return [];
    return [...this.#routes.values()].filter((other) => other !== route && other.name.target === target);
  }

  #mostUrgent(nowMs: number): OpenRoute | null {
    let best: OpenRoute | null = null;
    for (const route of this.#eligibleRoutes()) {
      if (route.notBeforeMs > nowMs + maxBackoffMs) route.notBeforeMs = nowMs;
      if (readyAtMs(route) > nowMs) continue;
      this.#prune(route);
      if (readyAtMs(route) <= nowMs && (best === null || urgency(route) < urgency(best))) best = route;
    }
    return best;
  }

  /** Returns when `next` should be called again, or Infinity if only a new batch can create work. */
  wakeAtMs(nowMs: number): number {
    let earliest = Infinity;
    for (const route of this.#eligibleRoutes()) earliest = Math.min(earliest, readyAtMs(route));
    if (earliest > nowMs) return earliest;
    return nowMs + Math.max(1, this.#rate.delayMs);
  }

  /**
   * Hands back a route whose delivery work the caller could not do. The work is retried at `notBeforeMs`. If `blockedReason` is
   * given, the route's due records are reported as stuck for that reason.
   */
  release({ name }: Route, notBeforeMs: number, blockedReason: string | null = null): void {
    const route = this.#routes.get(keyOf(name));
    if (route === undefined) return;
    route.notBeforeMs = notBeforeMs;
    this.#free(route);
    route.blockedReason = blockedReason;
  }

  /**
   * Releases a dead-letter route whose topic cannot be written. Its rejected records return to their targets, a round's worth at
   * a time. Records that have no retries left have no target, so they wait until `notBeforeMs`.
   */
  releaseDeadLetters({ name }: Route, notBeforeMs: number, problem: string): void {
    const route = this.#routes.get(keyOf(name));
    if (route === undefined) return;
    const rejected = new Map<Offset, DeliveryFailure>();
    for (const { offset } of waitingIn(route)) {
      if (rejected.size === Math.min(this.#options.recordsPerRound, this.#failures.size)) break;
      const failure = this.#failures.get(offset);
      if (failure !== undefined) rejected.set(offset, failure);
    }
    this.#removeFrom(route, new Set(rejected.keys()));
    for (const [offset, failure] of rejected) this.#retryAtTarget(offset, failure, problem);
    this.release(route, rejected.size > 0 ? -Infinity : notBeforeMs, problem);
  }

  #retryAtTarget(offset: Offset, { writer, target, retryAtMs }: DeliveryFailure, deadLetterProblem: string): void {
    this.#deadLetterProblems.set(offset, deadLetterProblem);
    this.#routeOf({ writer, target }).heap.push({ offset, dueMs: retryAtMs });
  }

  /** Returns the next pending records in due order, excluding those in flight. */
  soonest(limit: number, nowMs = -Infinity, omitsRepeating = false): WaitingRecord[] {
    return listSoonest(this.#listed, limit, nowMs, omitsRepeating);
  }

  at(offsets: ReadonlySet<Offset>, nowMs: number): WaitingRecord[] {
    return listAt(this.#listed, offsets, nowMs);
  }

  /** Returns the ascending offsets of the undelivered records, or null if there are more than `limit`. */
  offsets(limit: number): Offset[] | null {
    return this.undelivered > limit ? null : listOffsets(this.#listed);
  }

  /** Returns the repeating records whose next occurrences are the earliest. */
  soonestRepeating(limit: number): WaitingRecord[] {
    return listRepeating(this.#listed, limit);
  }

  /** Returns whether each offset is pending or in flight. Offsets that are neither are omitted. */
  find(offsets: ReadonlySet<Offset>): ReadonlyMap<Offset, 'waiting' | 'leaving'> {
    return findOffsets(this.#listed, offsets);
  }

  get #listed(): ListedState {
    const stuckReasonOf = (offset: Offset): string | null => this.#stuckReasonOf(offset);
    return { routes: this.#routes, repeating: this.repeating, gone: this.#gone, idOf: this.#idOf, stuckReasonOf };
  }

  /**
   * Cancels pending records as soon as their `cancelled` note is appended, so that they are not delivered before it is
   * replayed.
   */
  cancel(offsets: readonly Offset[]): void {
    for (const offset of offsets) {
      this.#drops.add(offset);
      // A repeating record is cancelled by the replay, in the same order as its copies.
      if (this.repeating.at(offset) !== undefined) continue;
      this.#discard(offset);
      this.#cancelled.add(offset);
    }
  }

  /** Returns the lowest offset that is still needed, or Infinity if there is none. */
  firstNeeded(): Offset {
    return Math.min(this.firstImmovable(), this.repeating.firstNeeded());
  }

  /** Like `firstNeeded`, but without the repeating records, which the leader can move. */
  firstImmovable(): Offset {
    let lowest = Infinity;
    const include = (offsets: Iterable<Offset>): void => {
      for (const offset of offsets) lowest = Math.min(lowest, offset);
    };
    for (const { heap, taken, retryGroups, round } of this.#routes.values()) {
      include([heap.lowestOffset(this.#gone), ...taken.map(({ offset }) => offset)]);
      for (const group of retryGroups) include(group);
      for (const { offsets } of round?.shipments ?? []) include(offsets);
    }
    return Math.min(lowest, this.#written.firstNeeded());
  }

  // Log replay ----------------------------------------------------------------------------------------------------

  #onNote(note: ScheduleNote | null, offset: Offset, timeMs: number): void {
    this.#noteTimeMs = timeMs;
    this.#written.onNote(note, offset);
    switch (note?.kind) {
      case 'round':
        this.#onRound(note, offset);
        break;
      case 'settled':
        this.#onSettled(note);
        break;
      case 'failed':
        this.#onFailed(note);
        break;
      case 'dropped':
        this.#onDropped(note);
        break;
      case 'hastened':
        this.#onHastened(note);
        break;
      case 'cancelled':
        this.#onCancelled(note);
        break;
      default:
    }
  }

  #add({ offset, record: { dueMs, target, id, repeat }, writer }: WrittenRecord): void {
    if (id !== null) {
      const repeating = this.repeating.get(plainId(id));
      if (repeating !== undefined) {
        this.overtaken.add(offset, repeating.lastOffset);
        if (repeat === undefined || !this.repeating.hasRepetition(id, repeat)) this.#endRepetition(repeating);
      }
      const earlier = this.#offsetsWith(id);
      if (dueMs < 0 && (repeating !== undefined || earlier.some((one) => !this.#isLeaving(one)))) this.cancellations.add(offset);
      for (const replaced of earlier) {
        this.#withdraw(replaced);
        this.overtaken.add(offset, replaced);
        this.#maybeSweep(1);
      }
      if (dueMs < 0) {
        if (this.#queue !== null) this.#freedIds.add(id, this.#noteTimeMs, writer);
        return;
      }
      if (repeat !== undefined) return this.repeating.put({ offset, id, writer, target, repeat, dueMs });
      this.#byId.set(id, offset);
      this.#idOf.set(offset, id);
      this.#keyedIds.add(id);
      this.#idBytes += idBytes(id) + keyedIdBytes(id);
    }
    const name = { writer, target };
    // Consecutive records usually share a route.
    if (this.#recent === null || !isSameRoute(this.#recent.name, name)) this.#recent = { name, route: this.#routeOf(name) };
    this.#recent.route.heap.push({ dueMs, offset });
  }

  /** Whether a delivery round has picked the record, so that it is too late to cancel it. */
  #isLeaving(offset: Offset): boolean {
    for (const { inFlight, taken, retryGroups, isBusy, round } of this.#sending) {
      if (inFlight.has(offset) || taken.some((one) => one.offset === offset)) return true;
      // A retry group stays in place until the note of its round is replayed.
      if (isBusy && round === null && retryGroups[0]?.includes(offset) === true) return true;
    }
    return false;
  }

  #onCopied(step: RepeatStep, copies: readonly WrittenRecord[]): void {
    const { kind, from, id, repeat, nextDueMs } = step;
    const { offset, record, writer } = expectDefined(copies[0], 'a batch has a record');
    const current = this.repeating.get(id)?.record.offset;
    // If the original has been deleted, the copy is valid, because the log never starts between an original and a stale copy.
    if (current === undefined ? from >= this.#firstOffset : from !== current) {
      this.overtaken.add(from, offset + copies.length - 1);
      return this.repeating.onStaleCopy(step);
    }
    const after = { offset: kind === 'moved' ? offset : from, id, writer, target: record.target, repeat, dueMs: nextDueMs };
    const offsets = copies.map((copy) => copy.offset);
    this.repeating.onCopy(step, after, offsets);
    if (kind === 'fired') for (const copy of copies) this.#add(copy);
  }

  #endRepetition(entry: Readonly<RepeatingEntry>): void {
    this.repeating.delete(entry);
    for (const offset of entry.occurrences) this.#withdraw(offset);
    this.#maybeSweep(entry.occurrences.length);
  }

  #onRound(note: RoundNote, noteOffset: Offset): void {
    const route = this.#routeOf(note.route);
    const offsets = note.shipments.flatMap((shipment) => shipment.offsets);
    route.inFlight = this.#remove(route, offsets);
    // A cancellation can be appended after the leader has picked a record, but before the round's note. That leader knows that it
    // came too late. A later leader has counted it as effective, and learns only now that some cancellation was not.
    if (!route.isBusy && route.inFlight.size < offsets.length) this.cancellations.forgetAll(noteOffset);
    route.round = note;
    this.#free(route);
  }

  #onSettled({ route: name, refusals: rejections, atMs }: SettledNote): void {
    const route = this.#routeOf(name);
    route.round = null;
    for (const { offsets: rejected, reason, isFinal } of rejections) {
      const offsets = rejected.filter((offset) => route.inFlight.delete(offset));
      if (offsets.length === 0) continue;
      const half = Math.ceil(offsets.length / 2);
      if (name.target === toDeadLetters) {
        for (const offset of offsets) {
          const failure = this.#failures.get(offset);
          if (isFinal && failure !== undefined) this.#retryAtTarget(offset, failure, reason);
          else route.heap.push({ offset, dueMs: atMs + deadLetterBackoffMs });
        }
      } else if (!isFinal) route.retryGroups.push(offsets);
      else if (offsets.length > 1) route.retryGroups.push(offsets.slice(0, half), offsets.slice(half));
      else for (const offset of offsets) this.#onRejected(name, { offset, dueMs: atMs }, reason);
    }
    for (const offset of route.inFlight) this.#forget(offset);
    route.inFlight.clear();
    this.#free(route);
    if (name.target === toDeadLetters) route.blockedReason = rejections[0]?.reason ?? null;
  }

  #onFailed({ route: name, offsets, reason, atMs }: FailedNote): void {
    const route = this.#routeOf(name);
    for (const offset of this.#remove(route, offsets)) this.#onRejected(name, { offset, dueMs: atMs }, reason);
    this.#free(route);
  }

  #onDropped({ route: name, offsets }: DroppedNote): void {
    const route = this.#routeOf(name);
    for (const offset of this.#remove(route, offsets)) this.#forget(offset);
    this.#free(route);
  }

  /** Makes the records due now. Those that were delivered in the meantime are ignored. */
  #onHastened({ offsets, atMs }: HastenedNote): void {
    const selected = new Set(offsets);
    for (const offset of offsets) {
      // For a repeating record, the next occurrence may be in the log already.
      const awaited = this.repeating.at(offset)?.awaited ?? [];
      if (awaited.length === 0) this.repeating.hasten(offset, atMs);
      for (const occurrence of awaited) selected.add(occurrence);
    }
    for (const { heap } of this.#routes.values()) heap.hasten(selected, atMs);
    for (const offset of selected) {
      const failure = this.#failures.get(offset);
      if (failure !== undefined) this.#failures.set(offset, { ...failure, retryAtMs: Math.min(failure.retryAtMs, atMs) });
    }
  }

  #onCancelled({ offsets }: CancelledNote): void {
    for (const offset of offsets) {
      this.#drops.add(offset);
      const repeating = this.repeating.at(offset);
      if (repeating !== undefined) this.#endRepetition(repeating);
    }
    const requested = new Set(offsets.filter((offset) => !this.#cancelled.delete(offset)));
    for (const [offset, state] of this.find(requested)) if (state === 'waiting') this.#discard(offset);
    this.#maybeSweep(offsets.length);
  }

  #discard(offset: Offset): void {
    this.#gone.add(offset);
    this.#forget(offset);
  }

  /**
   * Removes a record that a later record with the same `deliver-id` has replaced or cancelled. If the record is already being
   * sent, it may still arrive, but it is not retried.
   */
  #withdraw(offset: Offset): void {
    for (const route of this.#sending) {
      const isInGroup = route.retryGroups.some((group) => group.includes(offset));
      if (!route.inFlight.delete(offset) && !isInGroup) continue;
      const groups = route.retryGroups.map((group) => group.filter((one) => one !== offset));
      route.retryGroups = groups.filter((group) => group.length > 0);
      return this.#forget(offset);
    }
    this.#discard(offset);
  }

  #forget(offset: Offset): void {
    this.#forgetId(offset);
    this.repeating.onFinished(offset);
    this.#failures.delete(offset);
    this.#deadLetterProblems.delete(offset);
  }

  /**
   * Queues a record that its target rejected: for the dead-letter topic if there is one, or else for the same target after a
   * backoff. The record keeps its id and its writer, whose ACLs also apply to the dead-letter topic.
   */
  #onRejected({ writer, target }: RouteName, { offset, dueMs }: PendingRecord, reason: string): void {
    const count = (this.#failures.get(offset)?.count ?? 0) + 1;
    const failure = { writer, target, reason, count, retryAtMs: dueMs + redeliveryBackoffMs(count) };
    this.#failures.set(offset, failure);
    if (this.#hasDeadLetterTopic) this.#routeOf({ writer, target: toDeadLetters }).heap.push({ dueMs, offset });
    else this.#routeOf({ writer, target }).heap.push({ dueMs: failure.retryAtMs, offset });
  }

  // Routes --------------------------------------------------------------------------------------------------------

  #routeOf(name: RouteName): OpenRoute {
    const key = keyOf(name);
    const known = this.#routes.get(key);
    if (known !== undefined) return known;
    const route = {
      name,
      round: null,
      inFlight: new Set<Offset>(),
      heap: new PendingIndex(),
      taken: [],
      joined: [],
      retryGroups: [],
      isBusy: false,
      notBeforeMs: -Infinity,
      blockedReason: null,
    };
    this.#routes.set(key, route);
    return route;
  }

  /**
   * Removes the records that are pending for the route's target, and returns their offsets.
   *
   * A note can name other offsets: records that have since been deleted from the log, and records that release 0.3.0 made up from
   * orphaned notes. The offset of a made-up record may belong to a real record for another target, which must stay pending.
   */
  #remove(route: OpenRoute, offsets: readonly Offset[]): Set<Offset> {
    const candidates = offsets.filter((offset) => offset >= this.#firstOffset);
    const remaining = new Set(candidates);
    for (const sibling of this.#siblingsOf(route)) this.#removeEarliest(sibling, remaining);
    this.#removeFrom(route, remaining);
    // Release 0.3.0 put all dead letters on one route, whatever their writer.
    for (const other of remaining.size > 0 ? this.#routes.values() : []) {
      if (other !== route && other.name.target === route.name.target) this.#removeFrom(other, remaining);
    }
    // A rejected record is on its target's route or on the dead-letter route, depending on the config when it was replayed.
    for (const offset of remaining) {
      const failure = this.#failures.get(offset);
      if (failure === undefined || (route.name.target !== toDeadLetters && route.name.target !== failure.target)) continue;
      const otherTarget = route.name.target === toDeadLetters ? failure.target : toDeadLetters;
      const same = new Set([...remaining].filter((one) => this.#failures.get(one)?.target === failure.target));
      const candidates = [...same];
      for (const other of this.#routes.values()) if (other.name.target === otherTarget) this.#removeFrom(other, same);
      for (const one of candidates) if (!same.has(one)) remaining.delete(one);
    }
    // Leave out records that were replaced or cancelled after they were picked for the delivery round. They are sent with the
    // round, but must not become pending again if the target rejects it.
    return new Set(candidates.filter((offset) => !remaining.has(offset) && !this.#gone.delete(offset)));
  }

  /** Like `#removeFrom`, but without a search. A route contributes only its earliest records to a shared round. */
  #removeEarliest(route: OpenRoute, remaining: Set<Offset>): void {
    const { heap } = route;
    route.taken = route.taken.filter(({ offset }) => !remaining.delete(offset));
    for (let first = heap.first(); first !== null; first = heap.first()) {
      if (!remaining.delete(first.offset) && !this.#gone.delete(first.offset)) break;
      heap.pop();
    }
    if (!route.isBusy && !hasRecords(route)) this.#free(route);
  }

  /** Removes the records from the route, and deletes the offsets that it found from `remaining`. */
  #removeFrom(route: OpenRoute, remaining: Set<Offset>): void {
    route.taken = route.taken.filter(({ offset }) => !remaining.delete(offset));
    const groups = route.retryGroups.map((group) => group.filter((offset) => !remaining.delete(offset)));
    route.retryGroups = groups.filter((group) => group.length > 0);
    for (const offset of route.heap.remove(remaining, (one) => this.#gone.delete(one))) remaining.delete(offset);
  }

  /** Ends the route's current work, returns unused records to its heap, and deletes the route if it is empty. */
  #free(route: OpenRoute): void {
    for (const sibling of route.joined) this.#free(sibling);
    route.joined = [];
    for (const record of route.taken) route.heap.push(record);
    route.taken = [];
    route.isBusy = false;
    route.blockedReason = null;
    if (route.round !== null || route.retryGroups.length > 0) this.#sending.add(route);
    else this.#sending.delete(route);
    this.#prune(route);
    if (hasRecords(route)) return;
    const wasOpen = this.#routes.delete(keyOf(route.name));
    assert(wasOpen, 'only an open route is freed');
    if (this.#recent?.route === route) this.#recent = null;
  }

  #prune({ heap }: OpenRoute): void {
    for (let first = heap.first(); first !== null && this.#gone.delete(first.offset); first = heap.first()) heap.pop();
  }

  /** Takes the earliest due records of the route, and of its siblings whose writers are authorized. */
  #take(route: OpenRoute, nowMs: number, count: number): Offset[] {
    const mayWrite = ({ name }: OpenRoute): boolean => this.#queue?.mayWrite(name.writer) === true;
    const due = this.#siblingsOf(route).filter(({ heap }) => (heap.first()?.dueMs ?? Infinity) <= nowMs);
    route.joined = due.length > 0 && mayWrite(route) ? due.filter(mayWrite) : [];
    const sources = [route, ...route.joined];
    for (const source of sources) {
      source.isBusy = true;
      this.#prune(source);
    }
    const offsets: Offset[] = [];
    while (offsets.length < count) {
      const source = sources.reduce(withEarlierRecord);
      if ((source.heap.first()?.dueMs ?? Infinity) > nowMs) break;
      const record = expectDefined(source.heap.pop(), 'a heap with a due record is not empty');
      source.taken.push(record);
      this.#sending.add(source);
      offsets.push(record.offset);
      this.#prune(source);
    }
    assert(offsets.length > 0, 'a route that is ready has a due record');
    return offsets;
  }

  /** Periodically removes discarded records from the heaps. Otherwise, repeatedly rescheduling one record would leak memory. */
  #maybeSweep(discards: number): void {
    this.#discardsSinceSweep += discards;
    if (this.#discardsSinceSweep < discardsPerSweep) return;
    this.#discardsSinceSweep = 0;
    const share = Math.min(1, offsetsPerRange / (this.waiting + this.#gone.size));
    for (const { heap } of this.#routes.values()) heap.sweep(share, (offset) => this.#gone.delete(offset));
  }

  #forgetId(offset: Offset): void {
    const id = this.#idOf.get(offset);
    if (id === undefined) return;
    this.#idOf.delete(offset);
    this.#idBytes -= idBytes(id) + keyedIdBytes(id);
    assert(this.#idBytes >= 0, 'the memory of an id is released once', offset);
    if (this.#byId.get(id) !== offset) return;
    this.#byId.delete(id);
    this.#keyedIds.delete(id);
  }
}

function isSameRoute(one: RouteName, other: RouteName): boolean {
  const [groups, otherGroups] = [one.writer.groups, other.writer.groups];
  if (groups?.length !== otherGroups?.length || groups?.some((group, i) => group !== otherGroups?.[i]) === true) return false;
  return one.target === other.target && one.writer.principal === other.writer.principal && one.writer.host === other.writer.host;
}

function keyOf({ writer, target }: RouteName): string {
  return JSON.stringify([target, writer.principal, writer.host, ...(writer.groups ?? [])]);
}
