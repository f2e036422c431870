/**
 * Copies the records that a search finds to a topic, with the user's client. One request covers a bounded part of the search,
 * and reports the ranges that remain.
 *
 * The ranges end at the log end offsets from before the first write, so a resend to the same topic never reads its own copies.
 */
import { errorMessageOf, limitTable, type Clock } from '@jackdaw/base';
import { KafkaError, type Cluster, type ProducerRecord } from '@jackdaw/client';
import { problemOf, type RequestScope } from '@jackdaw/http';
import type { OffsetSpan, ResendProblem, ResendResult, Unevaluated } from '../contract.ts';
import { foundLengthOf, unreadFirst, type LogReader, type SchemaLookup, type SteppedPart } from './log-reader.ts';
import type { OffsetRange } from './positions.ts';
import type { RecordQuery } from './query.ts';
import { storedRecordOf } from './record-forms.ts';
import type { FoundRecord } from './scan-request.ts';
import { addUnevaluated } from './unevaluated.ts';

export interface ResendOptions {
  readonly topic: string;
  readonly query: RecordQuery;
  readonly ranges: readonly OffsetRange[];
  readonly schemaOf: SchemaLookup | undefined;
  readonly destination: string;
  readonly keepPartitions: boolean;
  readonly keepTimestamps: boolean;
  /** Returns a warning if the destination would not keep a record with this timestamp. */
  readonly checkTimestamp: (timestamp: number) => string | null;
  /** Null for a dry run, which writes nothing. */
  readonly send: ((record: ProducerRecord) => Promise<unknown>) | null;
  readonly clock: Clock;
  readonly scope: RequestScope;
}

const maxResentRecords = 10_000;
const maxResendMs = 5_000;
/** The producer's maximum request size. */
const maxResentRecordBytes = limitTable.httpDataBytes.value / 2;
const maxStepText = 1024 * 1024;
/**
 * The maximum number of records in a round, which is a set of records that are in flight together. A resend stops after a round
 * in which a record fails, and reports all of that round's failures.
 */
const maxRoundRecords = 200;
const maxRoundText = 256 * 1024;
const maxReasonLength = 300;

interface Match extends FoundRecord {
  readonly partition: number;
}

export class Resend {
  readonly #options: ResendOptions;
  /** The offsets that have not been handled yet, by partition, in the order of the next fetch. */
  readonly #remaining: Map<number, OffsetRange>;
  /** The offsets from the first to the last match, by partition. */
  readonly #matched = new Map<number, OffsetSpan>();
  readonly #problems: ResendProblem[] = [];
  readonly #deadlineMs: number;
  #unevaluated: Unevaluated | undefined;
  #warning: string | null = null;
  #sent = 0;

  constructor(options: ResendOptions) {
    this.#options = options;
    this.#remaining = new Map(options.ranges.filter(({ from, to }) => from < to).map((range) => [range.partition, range]));
    this.#deadlineMs = options.clock.monotonicMs() + maxResendMs;
  }

  async run(cluster: Cluster, logs: LogReader): Promise<ResendResult> {
    try {
      while (this.#remaining.size > 0 && !this.#isOver) await this.#step(cluster, logs);
      return this.#result;
    } catch (error) {
      // Once records have been written, the user needs the report more than an error status.
      const problem = problemOf(error);
      if (problem === null || this.#options.send === null || this.#sent === 0) throw error;
      return { ...this.#result, error: problem.body.error.message };
    }
  }

  get #isOver(): boolean {
    const isLate = this.#options.clock.monotonicMs() >= this.#deadlineMs;
    return isLate || this.#problems.length > 0 || this.#sent >= maxResentRecords;
  }

  get #result(): ResendResult {
    return {
      sent: this.#sent,
      problems: this.#problems,
      ranges: [...this.#matched.values()],
      remaining: [...this.#remaining.values()],
      ...(this.#unevaluated !== undefined && { unevaluated: this.#unevaluated }),
      ...(this.#warning !== null && { warning: this.#warning }),
    };
  }

  async #step(cluster: Cluster, logs: LogReader): Promise<void> {
    const { topic, query, schemaOf, scope } = this.#options;
    const parts = await logs.take(cluster, {
      topic,
      terms: query.terms,
      isCommittedOnly: query.isCommittedOnly,
      isBackward: false,
      form: 'stored',
      maxText: maxStepText,
      maxRecordText: Math.ceil((maxResentRecordBytes * 4) / 3),
      limit: maxResentRecords - this.#sent,
      wanted: [...this.#remaining.values()].map((range) => ({ ...range, offset: range.from })),
      schemaOf,
      signal: scope.signal,
      owner: scope.owner,
    });
    // Reserve memory for the records' text, and as much again for the bytes that are decoded from it.
    const reservedBytes = 2 * foundLengthOf(parts);
    await scope.reserveSoon(reservedBytes);
    const pending = parts.flatMap(({ partition, found }) => found.map((record) => ({ ...record, partition })));
    try {
      do {
        await scope.nextTurn('continue');
        scope.signal.throwIfAborted();
        await this.#sendRound(takeRound(pending, maxResentRecords - this.#sent));
      } while (pending.length > 0 && !this.#isOver);
    } finally {
      this.#advance(parts, pending);
      scope.release(reservedBytes);
    }
  }

  async #sendRound(round: readonly Match[]): Promise<void> {
    const problems = await Promise.all(round.map((match) => this.#send(match)));
    for (const [i, { partition, offset }] of round.entries()) {
      const problem = problems[i] ?? null;
      if (problem === null) this.#sent++;
      else this.#problems.push({ partition, offset, ...problem });
      this.#matched.set(partition, { partition, from: this.#matched.get(partition)?.from ?? offset, to: offset + 1 });
    }
  }

  /** Returns null on success. */
  async #send({ partition, timestamp, json }: Match): Promise<Pick<ResendProblem, 'reason' | 'mayBeWritten'> | null> {
    const { destination, keepPartitions, keepTimestamps, checkTimestamp, send } = this.#options;
    if (json === '') {
      const reason = `the record exceeds ${maxResentRecordBytes} bytes, or has too many or invalid headers; use a Kafka client`;
      return { reason, mayBeWritten: false };
    }
    if (keepTimestamps) this.#warning ??= checkTimestamp(timestamp);
    try {
      await send?.({
        topic: destination,
        ...storedRecordOf(json),
        ...(keepPartitions && { partition }),
        ...(keepTimestamps && { timestamp }),
      });
      return null;
    } catch (error) {
      const isRejected = error instanceof KafkaError && !error.isRetriable;
      return { reason: errorMessageOf(error).slice(0, maxReasonLength), mayBeWritten: !isRejected };
    }
  }

  /**
   * Updates each partition's remaining range after a step, so that it starts at the first record that was not sent or not
   * scanned. `unsent` is in offset order for each partition.
   */
  #advance(parts: readonly SteppedPart[], unsent: readonly Match[]): void {
    const firstUnsent = new Map(unsent.toReversed().map(({ partition, offset }) => [partition, offset]));
    this.#remaining.clear();
    for (const { partition, from, to, unevaluated } of unreadFirst(parts)) {
      const rest = { partition, from: firstUnsent.get(partition) ?? from, to };
      this.#unevaluated = addUnevaluated(this.#unevaluated, unevaluated, rest);
      if (rest.from < rest.to) this.#remaining.set(partition, rest);
    }
  }
}

/** Removes and returns the records of the next round. */
function takeRound(pending: Match[], maxCount: number): Match[] {
  let count = 0;
  let length = 0;
  for (const { json } of pending) {
    if (count >= Math.min(maxCount, maxRoundRecords) || length >= maxRoundText) break;
    count++;
    length += json.length;
  }
  return pending.splice(0, count);
}
