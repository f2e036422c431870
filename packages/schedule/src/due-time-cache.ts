/**
 * Parses the due times of one batch. Records often share a value, so results are cached. The expensive parses are counted, so
 * that the caller can account for their time.
 */
import type { ValidationError } from '@jackdaw/base';
import { dueAfter, dueAt, intervalOf } from './due-time.ts';
import type { CronRepetition, FirstCronOccurrence } from './repetition.ts';

const maxCachedValues = 1_000;
/** Matches header values that are cheap to parse: a whole number with at most one short unit, such as `30s`. */
const plainValue = /^\d{1,20}(?:ms|s|m|h|d)?$/;

export class DueTimeCache {
  readonly #nowMs: number;
  readonly #delays = new Map<string, number | ValidationError>();
  readonly #times = new Map<string, number | ValidationError>();
  readonly #intervals = new Map<string, number | ValidationError>();
  readonly #crons = new Map<string, number | ValidationError>();
  readonly #firstCronOccurrence: FirstCronOccurrence;
  #slowParseCount = 0;

  constructor(nowMs: number, firstCronOccurrence: FirstCronOccurrence) {
    this.#nowMs = nowMs;
    this.#firstCronOccurrence = firstCronOccurrence;
  }

  /** The number of values so far that were neither plain nor cached. */
  get slowParseCount(): number {
    return this.#slowParseCount;
  }

  /** The number of different cron expressions and time zones so far. The caller must limit it. */
  get cronCount(): number {
    return this.#crons.size;
  }

  interval(text: string): number | ValidationError {
    return this.#parse(text, intervalOf, this.#intervals);
  }

  firstOccurrence(repeat: CronRepetition): number | ValidationError {
    const key = `${repeat.cron}\n${repeat.timeZone}`;
    const dueMs = this.#crons.get(key) ?? this.#firstCronOccurrence(repeat, this.#nowMs);
    this.#crons.set(key, dueMs);
    return dueMs;
  }

  after(text: string): number | ValidationError {
    return this.#parse(text, dueAfter, this.#delays);
  }

  at(text: string): number | ValidationError {
    return this.#parse(text, dueAt, this.#times);
  }

  #parse(text: string, parse: typeof dueAt, cache: Map<string, number | ValidationError>): number | ValidationError {
    const cached = cache.get(text);
    if (cached !== undefined) return cached;
    if (!plainValue.test(text)) this.#slowParseCount++;
    const dueMs = parse(text, this.#nowMs);
    if (cache.size < maxCachedValues) cache.set(text, dueMs);
    return dueMs;
  }
}
