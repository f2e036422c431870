/**
 * Combines the `--contains`, `--where` and `--filter` options of `consume`. A record is printed only if all of them accept it.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { filterWarnings, recordSearch, type ConsumedRecord, type RecordSearch, type SearchTerms } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import { recordFilter, type RecordFilter } from './record-filter.ts';

export interface FilterArguments {
  readonly filter: string | undefined;
  readonly contains: string | undefined;
  readonly where: string | undefined;
}

/** Returns the combined filter, or undefined if no filter option is given. */
export function acceptedRecords({ filter, contains = '', where = '' }: FilterArguments): RecordFilter | undefined {
  const search = searchOf({ contains, where });
  const isAccepted = filter === undefined ? null : recordFilter(filter);
  if (search === null) return isAccepted ?? undefined;
  return async (records) => {
    await nextTurn();
    const found = records.filter((record) => search.matches(record));
    const verdicts = isAccepted === null ? found.map(() => true) : found.length === 0 ? [] : await isAccepted(found);
    // The expression may have evaluated only some of the records within its time slice.
    const end = verdicts.length < found.length ? records.indexOf(found[verdicts.length] as ConsumedRecord) : records.length;
    const accepted = new Set(found.filter((_, i) => verdicts[i] === true));
    return records.slice(0, end).map((record) => accepted.has(record));
  };
}

/** Returns warnings about filters that probably do not mean what the user intended, such as `=` in place of `==`. */
export function warningsOfFilters(args: FilterArguments & { readonly match: string | undefined }): string[] {
  const warnings = filterWarnings(args, '--match');
  const [, field, value] = /^\s*([\w.]+)\s*=(?![=>])(.*)$/s.exec(args.filter ?? '') ?? [];
  if (value === undefined) return warnings;
  return [...warnings, `--filter assigns to ${field} instead of comparing it; you probably mean ${field} == ${value.trim()}`];
}

function searchOf(terms: SearchTerms): RecordSearch | null {
  try {
    return recordSearch(terms);
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}
