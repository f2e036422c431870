/** Selects the records of `topic copy` with the filters of `consume`. */
import type { ConsumedRecord, CopyFilter } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { parseSelection, type SelectionArguments } from '../consume/read-plan.ts';
import { RecordFilter, type FilterArguments } from '../consume/record-filter.ts';
import { parseDuration } from '../input/quantities.ts';
import { SchemaDecoder } from '../schema/schema-decoder.ts';

interface SliceArguments extends FilterArguments, SelectionArguments {
  readonly 'any-schema': boolean;
}

/** The variables of an expression in which a tombstone differs from the records that it deletes. */
const contentVariables = /\b(value|json|headers)\b/;

export class SliceFilter implements CopyFilter {
  readonly id: string;
  readonly #args: SliceArguments;
  readonly #context: Context;
  readonly #decoder: SchemaDecoder;
  #filter: RecordFilter | undefined;

  /** Returns null if the options select all records. Throws UsageError if they are invalid. */
  static async of(args: SliceArguments, context: Context): Promise<SliceFilter | null> {
    if ((args.match ?? args.contains ?? args.key ?? args.since ?? args.until) === undefined) return null;
    const slice = new SliceFilter(args, context);
    const { selection, warnings } = parseSelection(args);
    await RecordFilter.compile(args, selection, slice.#decoder, () => undefined);
    for (const warning of warnings) context.out.warn(warning);
    return slice;
  }

  private constructor(args: SliceArguments, context: Context) {
    const { match, contains, key, since, until } = args;
    // The last two options decide what the filters see.
    this.id = JSON.stringify([match, contains, key, since, until, args['any-schema'], args['schema-registry'] === 'off']);
    this.#args = args;
    this.#context = context;
    this.#decoder = new SchemaDecoder(context, { ...args, 'avro-json-encoding': false });
  }

  /** Whether records were left out although they might match. */
  get isIncomplete(): boolean {
    return this.#filter?.isIncomplete === true || this.#decoder.isIncomplete;
  }

  open: CopyFilter['open'] = async (startedMs, isCompacted) => {
    const args = this.#args;
    const [since, until] = [args.since, args.until].map((text) => absoluteTime(text, startedMs));
    const { selection } = parseSelection({ key: args.key, since, until });
    const filter = await RecordFilter.compile(args, selection, this.#decoder, (text) => this.#context.out.warn(text));
    const testsContent = args.contains !== undefined || contentVariables.test(args.match ?? '');
    const matches = (record: ConsumedRecord): boolean =>
      isCompacted && testsContent && record.value === null ? filter.matchesKeyAndTime(record) : filter.matches(record);
    this.#filter = filter;
    return {
      sinceTimestamp: selection.sinceMs,
      select: async (records) => {
        await filter.prepare(records, { isDecoding: false });
        // The copy never returns to a record, so it must not pass one because the registry is down.
        this.#decoder.expectRegistryReached();
        return records.map(matches);
      },
    };
  };

  reportTotals(): void {
    this.#filter?.reportTotals();
  }
}

/** Resolves a valid time such as `-1h` against `nowMs`. */
function absoluteTime(text: string | undefined, nowMs: number): string | undefined {
  const time = text?.replace(/^@/, '');
  if (time === 'now') return String(nowMs);
  return time?.startsWith('-') === true ? String(Math.max(0, Math.round(nowMs - parseDuration(time.slice(1), 'a time')))) : time;
}
