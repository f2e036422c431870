/**
 * Tests the confirmation prompt for destructive operations.
 */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { test } from 'node:test';
import type { Context } from '../../src/command.ts';
import { CommandError, UsageError } from '../../src/failure.ts';
import { confirm } from '../../src/input/confirm.ts';

interface Surroundings {
  readonly isTerminal: boolean;
  readonly yes?: boolean;
  readonly signal?: AbortSignal;
}

/** Builds a minimal context for `confirm`. `typed` supplies the user's input. */
function surroundings(typed: PassThrough, given: Surroundings): { context: Context; notes: string[] } {
  const { isTerminal, yes = false, signal } = given;
  const notes: string[] = [];
  const out = { stderr: { isTTY: isTerminal }, note: (text: string) => void notes.push(text) };
  const context = { stdin: Object.assign(typed, { isTTY: isTerminal }), out, globals: { yes }, signal };
  return { context: context as unknown as Context, notes };
}

const question = { warning: 'topic "t" holds 3 records', answer: 't' };

test('on a terminal only the expected text confirms; other text, end of input and Ctrl-C cancel', async () => {
  const responded = async (text: string): Promise<void> => {
    const typed = new PassThrough();
    const asking = confirm(surroundings(typed, { isTerminal: true }).context, question);
    typed.end(text);
    return asking;
  };
  await responded(' t \n');
  await assert.rejects(responded('yes\n'), (error) => error instanceof CommandError && error.exitCode === 1);
  await assert.rejects(responded(''), (error) => error instanceof CommandError && error.exitCode === 130);
  const interrupted = surroundings(new PassThrough(), { isTerminal: true, signal: AbortSignal.abort() });
  await assert.rejects(confirm(interrupted.context, question), /nothing was changed/);
});

test('without a terminal, confirm fails unless --yes is given', async () => {
  const script = surroundings(new PassThrough(), { isTerminal: false });
  await assert.rejects(
    confirm(script.context, question),
    (error) => error instanceof UsageError && /--yes/.test(error.hint ?? ''),
  );
  const certain = surroundings(new PassThrough(), { isTerminal: false, yes: true });
  await confirm(certain.context, question);
  assert.deepEqual(certain.notes, [question.warning]);
});
