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
    .option('throttle', text('throttle', 'Reassignment throttle per broker, in bytes per second, such as 50MB'))
    .option('watch', { ...flag('Show progress until the reassignments finish'), alias: 'w' })
    .option('interval', { ...duration('interval', 'Refresh interval for --watch'), default: '1s' })
    .option('dry-run', flag('Show the plan without running it'))
    .option('replace', { ...flag('Replace the target of reassignments that are already running'), alias: 'additional' })
    .option('cancel', flag('Cancel the reassignments and keep the original replicas'));
}

/**
 * Rejects `--dry-run` and `--from` together with `--cancel`. The user would expect them to limit the cancellation, but they would
 * not.
 */
export function expectPlainCancel(args: MoveArgs & { readonly from?: string | undefined }): void {
  if (!args.cancel) return;
  if (args['dry-run'])
    throw new UsageError(
      '--cancel cannot be combined with --dry-run',
      'see the running reassignments with `jackdaw partition list`',
    );
  if (args.from !== undefined) throw new UsageError('--cancel cannot be combined with --from', 'name the partitions instead');
}

/** Parses `--throttle` into bytes per second. Null means remove the throttle, and undefined means leave it unchanged. */
export function throttleOf({ throttle }: { readonly throttle: string | undefined }): number | null | undefined {
  if (throttle === undefined) return undefined;
  if (throttle === 'off' || throttle === 'none') return null;
  const bytes = parseBytes(throttle, '--throttle');
  if (bytes > 0) return bytes;
  throw new UsageError('--throttle must be greater than 0', 'to remove a throttle, use --throttle off');
}
