/**
 * Writes lines to a pipe, socket, terminal or file without ever waiting for it.
 *
 * A line is written at once if there is room, so that a crash loses nothing. Otherwise it is queued and retried. A full queue
 * drops its oldest lines, because the newest ones explain why a process has stopped, and a notice takes their place.
 *
 * Each line is a write of its own. A pipe takes a write of up to PIPE_BUF bytes whole or not at all, so other processes on the
 * same pipe cannot cut into such a line.
 */
import { Buffer } from 'node:buffer';

/** Writes what fits, and returns the number of bytes. Throws the system's error, which is EAGAIN if nothing fits. */
export type WriteNow = (bytes: Buffer) => number;

export interface DroppedLines {
  readonly count: number;
  /** The wall-clock time of the latest drop, or 0. */
  readonly lastMs: number;
}

/** `full` means that the reader is behind. `failed` is any other error, such as a closed pipe or a full disk. */
type FlushResult = 'done' | 'full' | 'failed';

export const maxQueuedLineBytes = 1 << 20;
const retryMs = { full: 20, failed: 1_000 };

export class LineOutput {
  /** Returns the line that stands in for dropped ones. */
  describeGap = (count: number): string => `dropped ${count} lines, because they could not be written\n`;
  readonly #writeNow: WriteNow;
  readonly #lines: Buffer[] = [];
  #queuedBytes = 0;
  /** The rest of a line that was written in part. It is never dropped. */
  #rest: Buffer | null = null;
  /** The lines that were dropped since the last notice. */
  #gapLines = 0;
  #dropped: DroppedLines = { count: 0, lastMs: 0 };
  #isRetryScheduled = false;
  readonly #onDrained: (() => void)[] = [];

  constructor(writeNow: WriteNow) {
    this.#writeNow = writeNow;
  }

  get dropped(): DroppedLines {
    return this.#dropped;
  }

  /** `line` ends with a line break. Returns false if it had to be queued. */
  write(line: string | Uint8Array): boolean {
    const bytes = Buffer.from(line);
    this.#lines.push(bytes);
    this.#queuedBytes += bytes.length;
    if (this.#flushOrRetry()) return true;
    while (this.#queuedBytes > maxQueuedLineBytes && this.#lines.length > 1) {
      this.#removeOldest();
      this.#gapLines++;
      this.#dropped = { count: this.#dropped.count + 1, lastMs: Date.now() };
    }
    return false;
  }

  /** Calls back once, when the lines that are queued now have been written. */
  onceDrained(callback: () => void): void {
    this.#onDrained.push(callback);
  }

  /** Blocks the thread until the reader has taken the queued lines, or for `timeoutMs`. It is for a process that is exiting. */
  flushBlocking(timeoutMs: number): void {
    const deadlineMs = performance.now() + timeoutMs;
    const never = new Int32Array(new SharedArrayBuffer(4));
    while (this.#flush() === 'full' && performance.now() < deadlineMs) Atomics.wait(never, 0, 0, retryMs.full);
  }

  #flushOrRetry(): boolean {
    const result = this.#flush();
    if (result === 'done') {
      for (const callback of this.#onDrained.splice(0)) callback();
      return true;
    }
    if (this.#isRetryScheduled) return false;
    this.#isRetryScheduled = true;
    setTimeout(() => {
      this.#isRetryScheduled = false;
      this.#flushOrRetry();
    }, retryMs[result]).unref();
    return false;
  }

  #flush(): FlushResult {
    for (;;) {
      const next = this.#rest ?? (this.#gapLines > 0 ? Buffer.from(this.describeGap(this.#gapLines)) : this.#lines[0]);
      if (next === undefined) return 'done';
      let writtenBytes: number;
      try {
        writtenBytes = this.#writeNow(next);
      } catch (error) {
        return (error as NodeJS.ErrnoException).code === 'EAGAIN' ? 'full' : 'failed';
      }
      if (this.#rest === null && this.#gapLines > 0) this.#gapLines = 0;
      else if (this.#rest === null) this.#removeOldest();
      this.#rest = writtenBytes < next.length ? next.subarray(writtenBytes) : null;
      if (writtenBytes === 0 && this.#rest !== null) return 'full';
    }
  }

  #removeOldest(): void {
    this.#queuedBytes -= this.#lines.shift()?.length ?? 0;
  }
}
