/**
 * The thread in which the console looks through records: inflating a batch and comparing a hundred thousand records takes longer
 * than the event loop may stand still, which clients, the quorum and the other brokers wait for.
 *
 * One thread serves all users, who share its time equally. It rests after each request, so searches get at most a quarter of a
 * core.
 */
import type { Clock, Timers } from '@jackdaw/base';
import type { ScannedPart, ScanRequest } from '@jackdaw/console';
import { ApiError } from '@jackdaw/http';
import { TaskThread } from '../platform/task-thread.ts';
import type { ScanAnswer } from './scan-thread-main.ts';

export interface ScanThreadOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** For one request; default 10 s. */
  readonly timeoutMs?: number;
}

const program = new URL('../../scan-thread.cjs', import.meta.url);
/** After work for so long it rests three times as long. */
const restFactor = 3;
const defaultTimeoutMs = 10_000;

export class ScanThread {
  readonly #thread: TaskThread<ScanRequest, ScanAnswer>;

  constructor({ timeoutMs = defaultTimeoutMs, clock, timers }: ScanThreadOptions) {
    this.#thread = new TaskThread({
      clock,
      timers,
      program,
      timeoutMs,
      pack: withOwnBytes,
      restMs: ({ busyMs }) => busyMs * restFactor,
      tooLong: (request) => tooLong(request, timeoutMs),
      failed: ({ message }) => new ApiError(500, 'UNKNOWN_SERVER_ERROR', `these records cannot be looked through: ${message}`),
      stopping: () => new ApiError(503, 'BROKER_NOT_AVAILABLE', 'the broker is stopping'),
    });
  }

  async scan(request: ScanRequest, owner: string): Promise<ScannedPart[]> {
    const { parts, error, status = 500 } = await this.#thread.run(request, owner);
    if (error !== null) throw new ApiError(status, status === 500 ? 'CORRUPT_MESSAGE' : 'MESSAGE_TOO_LARGE', error);
    return parts;
  }

  close(): void {
    this.#thread.close();
  }
}

/** Which the thread takes over: those of an answer are a part of more. */
function withOwnBytes(request: ScanRequest): { readonly message: ScanRequest; readonly transfer: readonly ArrayBuffer[] } {
  const parts = request.parts.map((part) => ({ ...part, bytes: new Uint8Array(part.bytes) }));
  return { message: { ...request, parts }, transfer: parts.map(({ bytes }) => bytes.buffer) };
}

function tooLong({ topic }: ScanRequest, timeoutMs: number): ApiError {
  const message = `a batch of ${topic} took more than ${timeoutMs} ms to look through: look for something simpler`;
  return new ApiError(504, 'REQUEST_TIMED_OUT', message);
}
