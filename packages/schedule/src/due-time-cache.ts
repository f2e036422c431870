/**
 * Parses the due times of one batch. Records often share a value, so results are cached. The expensive parses are counted, so
 * that the caller can account for their time.
 */
import type { ValidationError } from '@jackdaw/base';
import { dueAfter, dueAt } from './due-time.ts';

const maxCachedValues = 1_000;
/** Matches header values that are cheap to parse: a whole number with at most one short unit, such as `30s`. */
const plainValue = /^\d{1,20}(?:ms|s|m|h|d)?$/;

export class DueTimeCache {
  readonly #nowMs: number;
  readonly #delays = new Map<string, number | ValidationError>();
  readonly #times = new Map<string, number | ValidationError>();
  #slowParseCount = 0;

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  /** The number of values so far that were neither plain nor cached. */
  get slowParseCount(): number {
    return this.#slowParseCount;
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
