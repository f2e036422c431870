/** Lists the obstacles to a restore or a move, and implements `--accept`, which overrides them by their codes. */
import { unacceptedObstacles, type Obstacle } from '@jackdaw/client';
import { CommandError, UsageError } from './failure.ts';
import { namesFrom, repeated } from './input/options.ts';
import type { Output } from './output/output.ts';
import { escapeControls } from './output/table.ts';

export const acceptOption = repeated('Go ahead despite the obstacles with these codes, which a refused run lists');

/** Parses the values of `--accept`. `codes` are those that the command can report. */
export function parseAccepted(given: readonly string[] | undefined, codes: readonly string[]): ReadonlySet<string> {
  const accepted = namesFrom([], given);
  const unknown = accepted.find((code) => !codes.includes(code));
  if (unknown === undefined) return new Set(accepted);
  throw new UsageError(`--accept: ${unknown} is not the code of an obstacle`, `the codes are ${codes.join(', ')}`);
}

/**
 * Warns about the accepted obstacles. If there are others, lists all of them and throws an error with the given code. Its
 * message should state what was not done, as in "nothing was restored".
 */
export function expectNoObstacles(
  out: Output,
  obstacles: readonly Obstacle[],
  accepted: ReadonlySet<string>,
  failure: { readonly code: string; readonly message: string },
): void {
  for (const { code, message } of obstacles) if (accepted.has(code)) out.warn(`accepted ${code}: ${escapeControls(message)}`);
  const remaining = unacceptedObstacles(obstacles, accepted);
  if (remaining.length === 0) return;
  out.errorLines(
    remaining.flatMap(({ code, message, remedy }) => [
      `${out.paintErr('bad', `${code}:`)} ${escapeControls(message)}`,
      `  remedy: ${escapeControls(out.expandCommands(remedy))}`,
    ]),
  );
  const codes = new Set([...accepted, ...remaining.map(({ code }) => code)]);
  throw new CommandError(failure.code, failure.message, {
    hint: `apply the remedies, or go ahead regardless with --accept ${[...codes].join(',')}`,
  });
}
