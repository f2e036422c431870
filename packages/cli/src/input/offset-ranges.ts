/**
 * Parses the `--range` option of `consume`, such as `0:17-42,2:5`: partitions with their first and last offsets.
 */
import { UsageError } from '../failure.ts';

export interface PartitionRange {
  readonly partition: number;
  readonly from: number;
  /** The exclusive end offset. */
  readonly to: number;
}

export interface RangeArguments {
  readonly range: readonly string[] | undefined;
  readonly offset: string | undefined;
  readonly partition: readonly string[] | undefined;
  readonly group: string | undefined;
  readonly 'from-beginning': boolean;
}

/** Returns the ranges, or null if `--range` is absent. */
export function parseOffsetRanges({ range: given, ...others }: RangeArguments): PartitionRange[] | null {
  if (given === undefined) return null;
  const other = (['offset', 'partition', 'group', 'from-beginning'] as const).find((name) => (others[name] ?? false) !== false);
  if (other !== undefined) throw new UsageError(`--range cannot be combined with --${other}`);
  const ranges = given.flatMap((list) => list.split(',')).map(parseRange);
  const twice = ranges.find(({ partition }, i) => ranges.findIndex((one) => one.partition === partition) < i);
  if (twice !== undefined) throw new UsageError(`--range lists partition ${twice.partition} twice`);
  return ranges;
}

function parseRange(text: string): PartitionRange {
  const [, partition, first, last = first] = /^(\d{1,9}):(\d{1,15})(?:-(\d{1,15}))?$/.exec(text) ?? [];
  const range = { partition: Number(partition), from: Number(first), to: Number(last) + 1 };
  if (partition !== undefined && range.from < range.to) return range;
  throw new UsageError(
    `--range: "${text}" is not a valid range`,
    'PARTITION:FIRST-LAST or PARTITION:OFFSET, such as 0:17-42,2:5',
  );
}
