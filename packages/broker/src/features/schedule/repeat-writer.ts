/**
 * Appends the copies of repeating records to their own partition: the occurrences that are due, and the records that retention
 * has reached. `RepeatingRecords` explains the scheme.
 */
import { rethrowIfAssertion, Slices, type Offset } from '@jackdaw/base';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import {
  dueOccurrences,
  encodeDecision,
  encodeMove,
  encodeOccurrences,
  everyInterval,
  type CopySource,
  type EncodedCopy,
  type RepeatingRecord,
  type RepeatWork,
  type SchedulePartition,
} from '@jackdaw/schedule';
import { cronOccurrences } from './cron-calendar.ts';
import { PendingRecords } from './pending-records.ts';
import { userOf } from './schedule-memory.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';

interface RepeatWriterOptions extends ScheduleLeaderOptions {
  readonly state: () => SchedulePartition;
  readonly isOver: () => boolean;
  /** Called when the writer has run out of work. */
  readonly onIdle: () => void;
}

const retryBackoffMs = 1_000;

export class RepeatWriter {
  readonly #options: RepeatWriterOptions;
  readonly #records: PendingRecords;
  /** The ids of the records that are waiting to be moved. */
  #toMove: string[] = [];
  #isRunning = false;

  constructor(options: RepeatWriterOptions) {
    this.#options = options;
    this.#records = new PendingRecords(options);
  }

  /** When `start` should be called again, or Infinity. */
  get wakeAtMs(): number {
    return this.#isRunning ? Infinity : this.#options.state().repeating.wakeAtMs;
  }

  /** Moves the records that keep the log from starting at `offset` to its end. */
  moveBefore(offset: Offset): void {
    this.#toMove = this.#options.state().repeating.idsBefore(offset);
    this.start();
  }

  /** Starts the work that is due, unless it is running already. */
  start(): void {
    const work = this.#isRunning ? null : this.#nextWork();
    if (work !== null) void this.#run(work);
  }

  /** Appends an occurrence for the current time, and keeps the planned ones. Resolves to null, or to why it has failed. */
  async addOccurrence(offset: Offset): Promise<string | null> {
    const { state, broker, onIdle } = this.#options;
    const work = state().repeating.takeExtra(offset);
    const problem = work && (await this.#tryCopy(work));
    if (work === null || problem === null) return null;
    state().repeating.release(work, broker.clock.wallMs(), null);
    onIdle();
    return problem;
  }

  #nextWork(): RepeatWork | null {
    const { state, broker, isOver } = this.#options;
    if (isOver()) return null;
    let work = state().repeating.take(broker.clock.wallMs());
    while (work === null) {
      const id = this.#toMove.pop();
      if (id === undefined) break;
      work = state().repeating.takeToMove(id);
    }
    return work;
  }

  async #run(first: RepeatWork): Promise<void> {
    const { state, replica, broker, onIdle } = this.#options;
    this.#isRunning = true;
    for (let work: RepeatWork | null = first; work !== null; work = this.#nextWork()) {
      const problem = await this.#tryCopy(work);
      if (problem === null || this.#options.isOver()) continue;
      const reason = `cannot repeat the record at offset ${work.record.offset}: ${problem}`;
      broker.onBlocked(replica.topicName, reason);
      state().repeating.release(work, broker.clock.wallMs() + retryBackoffMs, reason);
    }
    this.#isRunning = false;
    onIdle();
  }

  #tryCopy(work: RepeatWork): Promise<string | null> {
    return this.#copy(work).catch((error: unknown) => {
      rethrowIfAssertion(error);
      return error instanceof Error ? error.message : String(error);
    });
  }

  /** Resolves to null if it has appended the copy, and otherwise to the reason. */
  #copy({ kind, record }: RepeatWork): Promise<string | null> {
    const { replica, leader, broker } = this.#options;
    const task = { user: userOf(record.writer), source: replica.topicName, maxRecordBytes: 0 };
    return broker.copier.read(task, async () => {
      const stored = (await this.#records.read([record.offset])).records.get(record.offset);
      const nowMs = broker.clock.wallMs();
      if (stored === undefined) {
        replica.append(leader, encodeDecision('cancelled', [record.offset], nowMs));
        return 'it is no longer in the log, so it is cancelled. Produce it again';
      }
      if (stored.omitted !== undefined) return stored.omitted.reason;
      const { maxMessageBytes: maxBytes } = broker.topicConfigs.of(replica.topicName);
      const source = { record, stored, nowMs, maxBytes, codecs: broker.codecs };
      if (kind === 'extra') return this.#append(encodeOccurrences(source, [nowMs], () => record.dueMs));
      return this.#append(kind === 'moved' ? encodeMove(source) : await this.#encodeDue(source));
    });
  }

  async #encodeDue(source: CopySource): Promise<EncodedCopy> {
    const { repeat, dueMs } = source.record;
    const next = 'cron' in repeat ? cronOccurrences(repeat) : everyInterval(repeat.everyMs, dueMs);
    const slices = new Slices('schedules', this.#options.broker);
    const search = dueOccurrences(dueMs, source.nowMs, next);
    for (let step = search.next(); ; step = search.next()) {
      if (step.done === true) {
        this.#warnIfSkipped(source.record, step.value);
        return encodeOccurrences(source, step.value, next);
      }
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }

  #warnIfSkipped({ offset, dueMs }: RepeatingRecord, [firstMs = dueMs]: readonly number[]): void {
    if (firstMs === dueMs) return;
    const { replica, broker } = this.#options;
    const [from, to] = [dueMs, firstMs].map((atMs) => new Date(atMs).toISOString());
    const record = `the repeating record at offset ${offset} of ${replica.name}`;
    broker.onUndeliverable(replica.topicName, `${record} missed too many occurrences, and skips those from ${from} until ${to}`);
  }

  #append({ note, batch }: EncodedCopy): string | null {
    const { replica, leader, isOver } = this.#options;
    // Copies have the same requirements as acks=all writes (A13).
    let errorCode = isOver() ? ErrorCode.NOT_LEADER_OR_FOLLOWER : leader.checkAppend(-1);
    if (errorCode === ErrorCode.NONE) {
      const result = replica.append(leader, batch, { prefix: note });
      if (result.kind !== 'error') return null;
      errorCode = result.error;
    }
    return `${replica.name} is not accepting writes: ${errorName(errorCode)}`;
  }
}
