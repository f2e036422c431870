/**
 * Applies the filters of `consume`. The times and the key are tested first, a batch at a time, so that only the remaining records
 * are decoded for `--contains`, `--match` and printing.
 */
import { errorMessageOf } from '@jackdaw/base';
import {
  filterWarnings,
  recordSearch,
  RecordSelector,
  SearchCandidates,
  type ConsumedRecord,
  type ConsumerOptions,
  type RecordSearch,
  type RecordSelection,
} from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import type { SchemaDecoder } from '../schema/schema-decoder.ts';
import { ExpressionFilter } from './expression-filter.ts';
import type { RecordSource } from './record-source.ts';

export interface FilterArguments {
  readonly contains: string | undefined;
  readonly match: string | undefined;
  readonly 'schema-registry': string | undefined;
}

interface Filters {
  readonly selector: RecordSelector | null;
  readonly search: RecordSearch | null;
  readonly expression: ExpressionFilter | null;
  /** False if the user has turned decoding off, so that a key that looks encoded is a plain key. */
  readonly expectsSchemas: boolean;
}

export interface Preparation {
  /** True to decode the selected records, even if no filter needs that. */
  readonly isDecoding: boolean;
  /** An additional filter, which is called once for each record and before all others. */
  readonly isCandidate?: ((record: ConsumedRecord) => boolean) | undefined;
}

export class RecordFilter {
  readonly #filters: Filters;
  readonly #decoder: SchemaDecoder;
  readonly #warn: (text: string) => void;
  /** The records of the last batch that passed `prepare`, or null if all did. */
  #candidates: ReadonlySet<ConsumedRecord> | null = null;
  #undecodedKeyCount = 0;

  static async compile(
    args: FilterArguments,
    selection: RecordSelection,
    decoder: SchemaDecoder,
    warn: (text: string) => void,
  ): Promise<RecordFilter> {
    const selector = asUsage('', () => RecordSelector.of(selection));
    const search = asUsage('--contains: ', () => recordSearch(args.contains ?? ''));
    const expression = args.match === undefined ? null : await ExpressionFilter.compile(args.match, warn);
    for (const warning of filterWarnings(args, '--match')) warn(warning);
    return new RecordFilter({ selector, search, expression, expectsSchemas: args['schema-registry'] !== 'off' }, decoder, warn);
  }

  constructor(filters: Filters, decoder: SchemaDecoder, warn: (text: string) => void) {
    this.#filters = filters;
    this.#decoder = decoder;
    this.#warn = warn;
  }

  /** Whether records were left out although they might match. */
  get isIncomplete(): boolean {
    return this.#undecodedKeyCount > 0 || this.#filters.expression?.isIncomplete === true;
  }

  /** Lets the consumer skip records that cannot match `--contains`. With `--key`, each record may add to a warning's count. */
  get prefilter(): ConsumerOptions['prefilter'] {
    const { search, selector, expectsSchemas } = this.#filters;
    if (search === null || selector?.hasKey === true) return undefined;
    return (records) => new SearchCandidates(search, records, expectsSchemas);
  }

  /** Wraps a source, so that each batch is prepared for `matches`. */
  source(source: RecordSource, preparation: Preparation): RecordSource {
    const poll = async (timeoutMs: number): Promise<ConsumedRecord[]> => {
      const records = await source.poll(timeoutMs);
      await this.prepare(records, preparation);
      return records;
    };
    return { ...source, poll };
  }

  async prepare(records: readonly ConsumedRecord[], { isDecoding, isCandidate }: Preparation): Promise<void> {
    const { selector, search, expression } = this.#filters;
    let candidates = isCandidate === undefined ? records : records.filter(isCandidate);
    if (selector !== null) candidates = candidates.filter(({ timestamp }) => selector.matchesTime(timestamp));
    if (selector?.hasKey === true) {
      await this.#decoder.decodeKeys(candidates);
      candidates = candidates.filter((record) => this.matchesKey(record, this.#decoder.keyJsonOf(record)));
    }
    this.#candidates = candidates.length === records.length ? null : new Set(candidates);
    if (isDecoding || search !== null || expression !== null) await this.#decoder.decode(candidates);
  }

  /** The record must be from the batch that was prepared last. */
  matches = (record: ConsumedRecord): boolean => {
    if (!this.matchesKeyAndTime(record)) return false;
    const { search, expression } = this.#filters;
    if (search === null && expression === null) return true;
    const shown = this.#decoder.shown(record);
    return (search?.matches(shown) ?? true) && (expression?.matches(shown, this.#decoder.isJson) ?? true);
  };

  /** Like `matches`, but without `--contains` and `--match`. */
  matchesKeyAndTime(record: ConsumedRecord): boolean {
    return this.#candidates?.has(record) ?? true;
  }

  matchesKey = (record: ConsumedRecord, keyJson: Uint8Array | null): boolean => {
    const verdict = this.#filters.selector?.matchesKey(record, keyJson) ?? true;
    if (typeof verdict === 'boolean') return verdict;
    if (this.#filters.expectsSchemas && this.#undecodedKeyCount++ === 0)
      this.#warn(`--key has no result for ${record.topic}-${record.partition} offset ${record.offset}: ${verdict.reason}`);
    return false;
  };

  reportTotals(): void {
    this.#filters.expression?.reportTotal();
    if (this.#undecodedKeyCount === 0) return;
    const remedy =
      'if the keys have no schema, add --schema-registry off, and find a binary key with --match \'key == b"\\x00…"\'';
    this.#warn(`--key had no result for ${this.#undecodedKeyCount} record(s), which were left out; ${remedy}`);
  }
}

function asUsage<T>(prefix: string, compile: () => T): T {
  try {
    return compile();
  } catch (error) {
    throw new UsageError(prefix + errorMessageOf(error));
  }
}
