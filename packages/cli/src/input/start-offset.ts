/**
 * Parses the `--offset` option of `consume`: start, end, N, +N, -N, @time or @time:@time.
 */
import {
  listOffsets,
  timestampUnitWarning,
  type Assignment,
  type Cluster,
  type StartPosition,
  type TopicPartition,
} from '@jackdaw/client';
import { parseTimestamp } from './quantities.ts';
import { UsageError } from '../failure.ts';

export interface OffsetRange {
  readonly start: StartPosition | { readonly afterStart: number } | { readonly beforeEnd: number };
  /** Set by `@time:@time`, which selects records like `--since` and `--until`. */
  readonly untilTimestamp: number | undefined;
}

export function parseOffsetRange(given: string): OffsetRange {
  const range = (start: OffsetRange['start'], untilTimestamp?: number): OffsetRange => ({ start, untilTimestamp });
  if (['start', 'beginning', 'earliest', 'oldest'].includes(given)) return range('earliest');
  if (['end', 'latest', 'newest'].includes(given)) return range('latest');
  if (given.startsWith('@')) {
    const [from, to] = given.slice(1).split(':@') as [string, string | undefined];
    return range({ timestamp: parseTimestamp(from, '--offset') }, to === undefined ? undefined : parseTimestamp(to, '--offset'));
  }
  if (!/^[+-]?\d+$/.test(given))
    throw new UsageError(
      `--offset: invalid value "${given}"`,
      'start, end, N, +N (after the start), -N (before the end), @time, @time:@time',
    );
  if (given.startsWith('+')) return range({ afterStart: Number(given) });
  return given.startsWith('-') ? range({ beforeEnd: -Number(given) }) : range(Number(given));
}

/** Returns warnings about times that are probably not in milliseconds. */
export function warningsOfRange({ start, untilTimestamp }: OffsetRange): string[] {
  const from = typeof start === 'object' && 'timestamp' in start ? start.timestamp : undefined;
  return [from, untilTimestamp].flatMap((timestamp) => {
    const warning = timestamp === undefined ? null : timestampUnitWarning(timestamp);
    return warning === null ? [] : [`--offset: ${warning}`];
  });
}

export interface Starts {
  readonly assignments: readonly Assignment[];
  /** Warnings about requested offsets that are outside the log. */
  readonly warnings: readonly string[];
}

interface Reader {
  readonly cluster: Cluster;
  readonly isolationLevel: 'read_uncommitted' | 'read_committed';
}

/** Resolves the start position for each partition, clamping offsets to the log's range. */
export async function startsOf(reader: Reader, partitions: readonly TopicPartition[], { start }: OffsetRange): Promise<Starts> {
  if (typeof start !== 'number' && (typeof start !== 'object' || 'timestamp' in start))
    return { assignments: partitions.map((one) => ({ ...one, start })), warnings: [] };
  // `-N` counts back from the end that this reader can see. Any other offset is valid up to the high watermark.
  const isFromEnd = typeof start === 'object' && 'beforeEnd' in start;
  const ends = await offsetsAt(isFromEnd ? reader : { ...reader, isolationLevel: 'read_uncommitted' }, partitions, 'latest');
  const firsts = await offsetsAt(reader, partitions, 'earliest');
  const warnings: string[] = [];
  const assignments = partitions.map((one, i) => {
    const [first, end] = [firsts[i] as number, ends[i] as number];
    const requested =
      typeof start === 'number' ? start : 'afterStart' in start ? first + start.afterStart : end - start.beforeEnd;
    const name = `${one.topic}-${one.partition}`;
    if (requested > end) warnings.push(`${name} ends at offset ${end}, before ${requested}; waiting for new records`);
    // Asking for the last N records of a shorter log needs no warning.
    if (requested < first && typeof start === 'number')
      warnings.push(`${name} starts at offset ${first}; offset ${requested} has been deleted`);
    return { ...one, start: Math.min(Math.max(requested, first), end) };
  });
  return { assignments, warnings };
}

async function offsetsAt(
  { cluster, isolationLevel }: Reader,
  partitions: readonly TopicPartition[],
  at: 'earliest' | 'latest',
): Promise<number[]> {
  return (
    await listOffsets(
      cluster,
      partitions.map(({ topic, partition }) => ({ topic, partition, at })),
      { isolationLevel },
    )
  ).map((found) => found.offset);
}
