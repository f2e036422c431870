/**
 * Implements `--watch`: redraws a command's output until Ctrl-C.
 *
 * On a terminal it draws on the alternate screen, which preserves the scrollback. Otherwise it prints the output again whenever
 * it changes. A failed refresh shows its error and the watch continues, so that the user can see a cluster go down and recover.
 * The draw callback ends the watch by returning null.
 */
import type { Context } from '../command.ts';
import { describeFailure } from '../failure.ts';
import { sleep } from '../sleep.ts';
import type { Paint } from './style.ts';

/** Switches to the alternate screen, hides the cursor and disables line wrapping. */
const enterAlternateScreen = '\u001b[?1049h\u001b[?25l\u001b[?7l';
const leaveAlternateScreen = '\u001b[?7h\u001b[?25h\u001b[?1049l';
const homeAndClear = '\u001b[H\u001b[2J';

export async function watch(
  context: Context,
  intervalMs: number,
  draw: (paint: Paint) => Promise<readonly string[] | null>,
): Promise<void> {
  const { out } = context;
  const signal = AbortSignal.any([context.signal, context.outputClosed]);
  const ended = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined), { once: true }));
  const isInPlace = out.isTerminal;
  let last = '';
  if (isInPlace) out.raw(enterAlternateScreen);
  try {
    while (!signal.aborted) {
      // A hung broker must not delay Ctrl-C, because a second Ctrl-C would exit without restoring the terminal.
      const lines = await Promise.race([drawOrExplain(context, draw), ended]);
      if (lines === undefined || lines === null) break;
      const text = lines.join('\n');
      if (isInPlace) {
        const head = out.paint('dim', `${new Date().toISOString()} every ${intervalMs} ms, press Ctrl-C to stop`);
        out.raw(
          `${homeAndClear}${[head, '', ...fitting(lines, out.screenLines - 2)].map((line) => out.escaped(line)).join('\n')}`,
        );
      } else if (text !== last) {
        if (last !== '') out.line('');
        for (const line of lines) out.line(line);
      }
      last = text;
      await sleep(intervalMs, signal).catch(() => undefined);
    }
  } finally {
    if (isInPlace) out.raw(leaveAlternateScreen);
  }
}

/** Truncates the lines to the screen height, ending with a count of the omitted lines. */
export function fitting(lines: readonly string[], rows: number): readonly string[] {
  if (lines.length <= rows) return lines;
  const shown = Math.max(0, rows - 1);
  return [...lines.slice(0, shown), `… and ${lines.length - shown} more line(s)`];
}

async function drawOrExplain(
  context: Context,
  draw: (paint: Paint) => Promise<readonly string[] | null>,
): Promise<readonly string[] | null> {
  try {
    return await draw(context.out.paint);
  } catch (error) {
    const failure = describeFailure(error);
    return [context.out.paint('bad', `error: ${failure.code}: ${failure.message}`)];
  }
}
