/**
 * The options shared by the commands that reassign partitions.
 */
import type { Argv } from 'yargs';
import { UsageError } from '../failure.ts';
import { duration, flag, text } from '../input/options.ts';
import { parseBytes } from '../input/quantities.ts';

export interface MoveArgs {
  readonly throttle: string | undefined;
  readonly watch: boolean;
  readonly interval: number | undefined;
  readonly 'dry-run': boolean;
  readonly replace: boolean;
  readonly cancel: boolean;
}

export function withMoveOptions<Args>(yargs: Argv<Args>): Argv<Args & MoveArgs> {
  return yargs
    .option('throttle', text('throttle', 'Most bytes a second that each broker gives and takes for moves, such as 50MB'))
    .option('watch', { ...flag('Show the progress until all have arrived'), alias: 'w' })
    .option('interval', { ...duration('interval', 'With --watch: how often'), default: '1s' })
    .option('dry-run', flag('Only show what would be done'))
    .option('replace', { ...flag('Also partitions that are moving already: they get the new target'), alias: 'additional' })
    .option('cancel', flag('Call moves off: the partitions stay where they were'));
}

/** Parses `--throttle` into bytes per second. Null means remove the throttle, and undefined means leave it unchanged. */
export function throttleOf({ throttle }: { readonly throttle: string | undefined }): number | null | undefined {
  if (throttle === undefined) return undefined;
  if (throttle === 'off' || throttle === 'none') return null;
  const bytes = parseBytes(throttle, '--throttle');
  if (bytes > 0) return bytes;
  throw new UsageError('--throttle: with 0 bytes a second nothing would ever arrive', 'take a limit away with --throttle off');
}
