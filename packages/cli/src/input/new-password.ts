/**
 * Reads a new password from a file, or prompts for it twice without echo. Passing it as an option also works but causes a
 * warning, because it is visible in the process list and the shell history.
 */
import { readFile } from 'node:fs/promises';
import { createInterface } from 'node:readline/promises';
import { buffer } from 'node:stream/consumers';
import { Writable } from 'node:stream';
import type { Argv } from 'yargs';
import { withoutLastLineBreaks } from '@jackdaw/client/security';
import type { Context } from '../command.ts';
import { CommandError, exitCodes, UsageError } from '../failure.ts';
import { text } from './options.ts';
import { validText } from './valid-text.ts';

export interface PasswordArgs {
  readonly password: string | undefined;
  readonly 'password-file': string | undefined;
}

export function withPassword<T>(yargs: Argv<T>): Argv<T & PasswordArgs> {
  return yargs
    .option('password-file', text('password-file', 'A file that contains the password, or - for standard input'))
    .option('password', text('password', 'The password; visible to other users of this machine'));
}

export async function newPassword(context: Context, args: PasswordArgs, user: string): Promise<string> {
  const { password, 'password-file': file } = args;
  if (password !== undefined && file !== undefined) throw new UsageError('--password and --password-file are mutually exclusive');
  const given = password ?? (file === undefined ? await ask(context, user) : await readPassword(context, file));
  if (password !== undefined)
    context.out.warn('--password is visible to other users of this machine; use --password-file instead');
  if (given === '') throw new UsageError('the password is empty');
  return given;
}

/** Reads the password from a file or standard input, without the trailing newline. */
async function readPassword(context: Context, file: string): Promise<string> {
  const content = validText(await (file === '-' ? buffer(context.stdin) : readFile(file)), '--password-file');
  const password = withoutLastLineBreaks(content);
  if (/[\r\n]/.test(password)) throw new UsageError('--password-file: the file has more than one line');
  if (password !== password.trim()) context.out.warn('--password-file: the spaces around the password are part of it');
  return password;
}

async function ask(context: Context, user: string): Promise<string> {
  if (!context.stdin.isTTY || context.out.stderr.isTTY !== true)
    throw new UsageError(
      'cannot prompt for the password without a terminal',
      'use --password-file FILE, or --password-file - for standard input',
    );
  const first = await askWithoutEcho(context, `Password for ${user}: `);
  const second = await askWithoutEcho(context, 'Confirm password: ');
  if (first !== second) throw new CommandError('DIFFERENT_PASSWORDS', 'the passwords do not match; nothing was changed');
  return first;
}

async function askWithoutEcho(context: Context, question: string): Promise<string> {
  context.out.stderr.write(question);
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  const prompt = createInterface({ input: context.stdin, output: nowhere, terminal: true });
  const cancelled = new CommandError('CANCELLED', 'nothing was changed', { exitCode: exitCodes.interrupted });
  try {
    const ended = new Promise<never>((_resolve, reject) => prompt.once('close', () => reject(cancelled)));
    return await Promise.race([prompt.question('', { signal: context.signal }), ended]);
  } catch (error) {
    throw error instanceof Error && error.name === 'AbortError' ? cancelled : error;
  } finally {
    context.out.stderr.write('\n');
    prompt.close();
  }
}
