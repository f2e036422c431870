/**
 * Decides from the options of `consume` where reading starts and ends, and which keys and times it selects.
 *
 * Without a start position, `consume` follows new records. With `--key`, `--since`, `--until` or `--latest`, it searches the
 * existing ones instead, and exits.
 */
import { timestampUnitWarning, type RecordSelection } from '@jackdaw/client';
import { UsageError } from '../failure.ts';
import { parseTimestamp } from '../input/quantities.ts';
import { parseOffsetRange, warningsOfRange, type OffsetRange } from '../input/start-offset.ts';

export interface SelectionArguments {
  readonly key: string | undefined;
  readonly since: string | undefined;
  readonly until: string | undefined;
}

export interface ReadArguments extends SelectionArguments {
  readonly latest: boolean;
  readonly offset: string | undefined;
  readonly 'from-beginning': boolean;
  readonly exit: boolean;
  readonly group: string | undefined;
  readonly range: readonly string[] | undefined;
  readonly 'isolation-level': string | undefined;
}

export interface ReadPlan {
  readonly range: OffsetRange;
  readonly selection: RecordSelection;
  /** Reading stops at the offsets where the partitions end at this time. It is 0 for their current ends, and may be Infinity. */
  readonly endsAtMs: number;
  readonly warnings: readonly string[];
}

export function parseReadPlan(args: ReadArguments): ReadPlan {
  const hasStart = args['from-beginning'] || (args.offset ?? args.group ?? args.range) !== undefined;
  const isSearch = args.latest || (!hasStart && (args.key ?? args.since ?? args.until) !== undefined);
  const given = parseOffsetRange(args.offset ?? (args['from-beginning'] || isSearch ? 'start' : 'end'));
  expectCompatible(args, given);
  const { selection: requested, warnings } = parseSelection(args);
  const { start, untilTimestamp } = given;
  const isTimeRange = untilTimestamp !== undefined && typeof start === 'object' && 'timestamp' in start;
  const selection = isTimeRange ? { key: args.key, sinceMs: start.timestamp, untilMs: untilTimestamp } : requested;
  const { sinceMs, untilMs } = selection;
  if (args.latest && untilMs !== undefined)
    warnings.push('--latest prints only current values, so --until leaves out the keys that have changed since then');
  return {
    // The broker finds the first record that is late enough, even if the timestamps are out of order.
    range: start === 'earliest' && sinceMs !== undefined ? { start: { timestamp: sinceMs }, untilTimestamp } : given,
    selection,
    endsAtMs: args.exit || isSearch ? 0 : (untilMs ?? Infinity),
    warnings: [...warningsOfRange(given), ...warnings],
  };
}

/** Parses `--key`, `--since` and `--until`. The warnings are about times that are probably not in milliseconds. */
export function parseSelection(args: SelectionArguments): { selection: RecordSelection; warnings: string[] } {
  const warnings: string[] = [];
  const [sinceMs, untilMs] = (['since', 'until'] as const).map((name) => {
    const text = args[name];
    if (text === undefined) return undefined;
    const timeMs = parseTimestamp(text.replace(/^@/, ''), `--${name}`);
    const warning = timestampUnitWarning(timeMs);
    if (warning !== null) warnings.push(`--${name}: ${warning}`);
    return timeMs;
  });
  return { selection: { key: args.key, sinceMs, untilMs }, warnings };
}

function expectCompatible(args: ReadArguments, { start, untilTimestamp }: OffsetRange): void {
  const time = (['since', 'until'] as const).find((name) => args[name] !== undefined);
  if (time !== undefined && untilTimestamp !== undefined)
    throw new UsageError(`--${time} cannot be combined with --offset @time:@time`, 'use --since and --until');
  if (time !== undefined && args.group !== undefined) {
    throw new UsageError(
      `--${time} cannot be combined with --group, which would commit the records of all other times`,
      'to move a group to a time, use `jackdaw group reset-offsets`',
    );
  }
  if (!args.latest) return;
  const other =
    (['group', 'range'] as const).find((name) => args[name] !== undefined) ?? (start === 'earliest' ? null : 'offset');
  if (other !== null) {
    throw new UsageError(
      `--latest cannot be combined with --${other}, because it must read the whole topic to know which values are current`,
      'to select among the current values, use --key, --since, --partition or --match',
    );
  }
  if (args['isolation-level'] === 'read_uncommitted')
    throw new UsageError('--latest cannot be combined with read_uncommitted, because only a committed value is current');
}
