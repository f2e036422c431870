/**
 * Hands a password reset to a running broker through its data directory, and waits for the result. The broker's
 * `security/password-reset-files.ts` describes the files.
 */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  existsSync,
  fchownSync,
  openSync,
  readFileSync,
  renameSync,
  statSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PasswordResetRequest, PasswordResetResult } from '@jackdaw/broker';
import { removeFile } from '@jackdaw/log/system-files';
import { fromBroker } from '../broker-package.ts';
import { CommandError, exitCodes } from '../failure.ts';

const pollMs = 50;
/** How long a broker may take beyond the request's expiry to report the outcome of a request that it has accepted. */
const resultGraceMs = 7_000;

/**
 * Writes the request into the quorum's directory, and waits for the broker's result. Throws if the broker does not respond before
 * the request expires or `signal` is aborted.
 */
export async function submitPasswordReset(
  directory: string,
  request: PasswordResetRequest,
  signal: AbortSignal,
): Promise<PasswordResetResult> {
  const files = (await fromBroker('passwordResetFiles'))(directory, randomBytes(8).toString('hex'));
  writeRequest(directory, files.request, request);
  await waitForFile(files.result, request.expiresMs, signal);
  if (withdraw(files.request)) {
    if (signal.aborted) throw new CommandError('CANCELLED', 'nothing was changed', { exitCode: exitCodes.interrupted });
    throw new CommandError('BROKER_NOT_SERVING', `no broker accepted the request in ${directory} in time; nothing was changed`, {
      hint: 'wait until that broker serves clients, or raise --timeout. If it requires no login, use `jackdaw user password`',
      exitCode: exitCodes.unreachable,
    });
  }
  await waitForFile(files.result, request.expiresMs + resultGraceMs, signal);
  if (!existsSync(files.result)) return { kind: 'failed', reason: 'the broker accepted the request, but reported no result' };
  const result = JSON.parse(readFileSync(files.result, 'utf8')) as PasswordResetResult;
  removeFile(files.result);
  return result;
}

function writeRequest(directory: string, path: string, request: PasswordResetRequest): void {
  const temporary = `${path}.tmp`;
  const file = openSync(temporary, 'wx', 0o600);
  try {
    // When running as root, give the file to the directory's owner. The broker would be unable to read a private file that
    // belongs to root.
    const { uid, gid } = statSync(directory);
    if (process.getuid?.() === 0 && uid !== 0) fchownSync(file, uid, gid);
    writeFileSync(file, JSON.stringify(request));
  } catch (error) {
    removeFile(temporary);
    throw error;
  } finally {
    closeSync(file);
  }
  renameSync(temporary, path);
}

async function waitForFile(path: string, deadlineMs: number, signal: AbortSignal): Promise<void> {
  while (!existsSync(path) && Date.now() < deadlineMs && !signal.aborted) await sleep(pollMs);
}

/** Returns false if the broker has already accepted the request. */
function withdraw(path: string): boolean {
  try {
    unlinkSync(path);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return false;
    throw error;
  }
}
