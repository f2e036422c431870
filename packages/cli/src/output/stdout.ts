/**
 * Detects failed writes to standard output.
 */
import { fstatSync, writeSync } from 'node:fs';
import { Writable } from 'node:stream';
import { CommandError } from '../failure.ts';

/**
 * Returns the stream to use for standard output. For a file it is a replacement that reports a partial write, because
 * `process.stdout` drops the rest and reports success when the disk fills up.
 */
export function openStdout(): Writable {
  const { fd } = process.stdout;
  if (!isFile(fd)) return process.stdout;
  return new Writable({
    write(chunk: Buffer, _encoding, callback) {
      let failure: Error | undefined;
      try {
        for (let written = 0; written < chunk.length;) written += writeSync(fd, chunk, written);
      } catch (error) {
        failure = error instanceof Error ? error : new Error(String(error));
      }
      callback(failure);
    },
  });
}

function isFile(fd: number): boolean {
  try {
    // Use a bigint stat to avoid a Node bug: after an ordinary stat of a pipe, Node stops resolving symlinks in imports. A bigint
    // stat uses a different internal buffer.
    return fstatSync(fd, { bigint: true }).isFile();
  } catch {
    // On Windows, fstat can fail for an inherited handle that is writable.
    return false;
  }
}

/** Throws if writing to stdout failed for a reason other than a closed pipe, such as a full disk. */
export function expectWritten(failure: Error | undefined): void {
  if (failure === undefined || isBrokenPipe(failure)) return;
  throw new CommandError('OUTPUT', `cannot write to standard output: ${failure.message}`, { cause: failure });
}

/** Whether the error is a closed pipe, as in `jackdaw consume t | head`, which is not a failure. */
export function isBrokenPipe(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'EPIPE';
}
