/**
 * Implements the `--match` option of `consume`. A record for which the expression has no result is left out, but it is counted
 * and reported, so that an incomplete result does not look complete.
 */
import type { ConsumedRecord } from '@jackdaw/client';
import type { RecordExpression } from '@jackdaw/client/expression';
import { UsageError } from '../failure.ts';
import { escapeControlsInLines } from '../output/table.ts';

export class ExpressionFilter {
  readonly #expression: RecordExpression;
  readonly #warn: (text: string) => void;
  #unevaluatedCount = 0;

  /** The expression library is loaded here, so that other commands do not wait for it. */
  static async compile(source: string, warn: (text: string) => void): Promise<ExpressionFilter> {
    const { compileExpression, ExpressionError } = await import('@jackdaw/client/expression');
    try {
      return new ExpressionFilter(compileExpression(source), warn);
    } catch (error) {
      throw error instanceof ExpressionError ? new UsageError(`--match: ${error.message}`) : error;
    }
  }

  constructor(expression: RecordExpression, warn: (text: string) => void) {
    this.#expression = expression;
    this.#warn = warn;
  }

  get isIncomplete(): boolean {
    return this.#unevaluatedCount > 0;
  }

  /** `isDecoded` tells whether a key or value has been replaced by its JSON. */
  matches(record: ConsumedRecord, isDecoded: (data: Uint8Array | null) => boolean): boolean {
    // Naming the fields is several times as fast as spreading the record and adding two.
    const { topic, partition, offset, timestamp, key, value, headers } = record;
    const isKeyDecoded = isDecoded(key);
    const isValueDecoded = isDecoded(value);
    const verdict = this.#expression({ topic, partition, offset, timestamp, key, value, headers, isKeyDecoded, isValueDecoded });
    if (typeof verdict === 'boolean') return verdict;
    if (this.#unevaluatedCount++ === 0) {
      const reason = escapeControlsInLines(verdict.reason);
      this.#warn(`--match has no result for ${record.topic}-${record.partition} offset ${record.offset}: ${reason}`);
    }
    return false;
  }

  reportTotal(): void {
    if (!this.isIncomplete) return;
    const remedy = 'test for an optional field first, as in has(json.coupon) && json.coupon == "A"';
    this.#warn(`--match had no result for ${this.#unevaluatedCount} record(s), which were left out; ${remedy}`);
  }
}
