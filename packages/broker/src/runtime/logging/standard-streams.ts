/**
 * Standard output and standard error for a process that must keep serving when their reader stalls. All brokers of a process
 * share them, so that no line cuts into another.
 */
import { fstatSync, writeSync } from 'node:fs';
import { LineOutput, type DroppedLines, type WriteNow } from './line-output.ts';

type StandardStream = typeof process.stdout | typeof process.stderr;

/** How long an exiting process waits for a stalled reader. After a failure it waits longer, because its last lines say why. */
const exitTimeoutsMs = { stopped: 1_000, failed: 10_000 };
/** By convention, the exit codes from this one up stand for a signal. */
const firstSignalCode = 128;

let stdout: LineOutput | null = null;
let stderr: LineOutput | null = null;

export function standardOutput(): LineOutput {
  return (stdout ??= open(process.stdout));
}

/** If both streams lead to the same place, they share a queue, which keeps their lines whole and in order. */
export function standardError(): LineOutput {
  return (stderr ??= isSameFile(process.stdout.fd, process.stderr.fd) ? standardOutput() : open(process.stderr));
}

export function droppedLogLines(): DroppedLines {
  return stdout?.dropped ?? { count: 0, lastMs: 0 };
}

function open(stream: StandardStream): LineOutput {
  const output = new LineOutput(nonBlockingWriter(stream));
  process.once('exit', (code) => {
    output.flushBlocking(code === 0 || code >= firstSignalCode ? exitTimeoutsMs.stopped : exitTimeoutsMs.failed);
  });
  return output;
}

/**
 * The mode is set before every write, because all processes on a pipe share it, and Node makes the pipe blocking when one of them
 * starts or exits. A terminal gets its blocking mode back, which Node's own writes rely on. Files have no such mode, and neither
 * has Windows.
 */
function nonBlockingWriter(stream: StandardStream): WriteNow {
  const { _handle: nativeHandle } = stream as { _handle?: { setBlocking?(isBlocking: boolean): number } };
  const handle = process.platform === 'win32' ? undefined : nativeHandle;
  return (bytes) => {
    handle?.setBlocking?.(false);
    try {
      return writeSync(stream.fd, bytes);
    } finally {
      if (stream.isTTY) handle?.setBlocking?.(true);
    }
  };
}

function isSameFile(oneFd: number, otherFd: number): boolean {
  if (process.platform === 'win32') return false;
  // After a stat of a pipe without `bigint`, Node stops resolving symlinks in imports.
  const [one, other] = [fstatSync(oneFd, { bigint: true }), fstatSync(otherFd, { bigint: true })];
  return one.ino !== 0n && one.ino === other.ino && one.dev === other.dev;
}
