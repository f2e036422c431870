/**
 * Asks for confirmation before an irreversible operation.
 *
 * On a terminal, the user must type the resource's name or "yes". Without a terminal the command fails. `--yes` confirms in
 * advance.
 */
import { createInterface } from 'node:readline/promises';
import type { Cluster } from '@jackdaw/client';
import type { Context } from '../command.ts';
import { CommandError, exitCodes, UsageError } from '../failure.ts';
import { printable } from '../output/printable.ts';

/** Describes the target cluster for a confirmation prompt: its bootstrap address and cluster id. */
export function describeTarget(context: Context, cluster: Cluster): string {
  return `${context.bootstrap} (cluster ${cluster.clusterId ?? 'without an id'})`;
}

export interface Question {
  /** Describes what will be lost. */
  readonly warning: string;
  /** The text that the user must type to confirm. */
  readonly answer: string;
}

/** Resolves if the operation is confirmed, and throws otherwise. */
export async function confirm(context: Context, { warning, answer }: Question): Promise<void> {
  if (!context.globals.yes && !hasTerminal(context)) {
    throw new UsageError(`${warning}; this requires confirmation, but there is no terminal`, 'add --yes to confirm');
  }
  const lines = warning.split('\n').map(printable);
  if (context.globals.yes) return lines.forEach((line) => context.out.note(line));
  if ((await ask(context, `${lines.join('\n')}.\nType "${printable(answer)}" to confirm: `)) !== answer)
    throw new CommandError('CANCELLED', 'the confirmation did not match; nothing was changed');
}

export function hasTerminal({ stdin, out }: Context): boolean {
  return stdin.isTTY && out.stderr.isTTY === true;
}

/** Returns the next line of standard input, without surrounding spaces. */
export async function ask(context: Context, question: string): Promise<string> {
  const prompt = createInterface({ input: context.stdin, output: process.stderr });
  const cancelled = new CommandError('CANCELLED', 'nothing was changed', { exitCode: exitCodes.interrupted });
  try {
    // Ctrl-D closes the input without an answer.
    const ended = new Promise<never>((_resolve, reject) => prompt.once('close', () => reject(cancelled)));
    const answer = await Promise.race([prompt.question(question, { signal: context.signal }), ended]);
    return answer.trim();
  } catch (error) {
    // The prompt was cancelled, typically by Ctrl-C, so finish its line.
    process.stderr.write('\n');
    throw error instanceof Error && error.name === 'AbortError' ? cancelled : error;
  } finally {
    prompt.close();
  }
}
