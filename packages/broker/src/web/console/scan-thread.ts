/**
 * The worker thread that scans records for the console. Decompressing a batch and matching 100,000 records would block the
 * event loop for too long, delaying clients, the quorum and other brokers.
 *
 * One thread serves all users, who share its time equally. It idles after each request, so searches use at most a quarter of a
 * core.
 */
import { scaledToMemory, type Clock, type Timers } from '@jackdaw/base';
import type { ScannedPart, ScanRequest } from '@jackdaw/console';
import { ApiError, unavailable } from '@jackdaw/http';
import type { Platform } from '../../runtime/platform/platform.ts';
import { TaskThread } from '../../runtime/platform/task-thread.ts';
import type { ScanMessage, ScanResult } from './scan-thread-main.ts';

export interface ScanThreadOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The timeout for one request. Defaults to 10 s. */
  readonly timeoutMs?: number;
  /** The broker's memory. */
  readonly memoryBytes?: number;
  readonly batchMemory?: Platform['batchMemory'];
}

const program = new URL('../../../scan-thread.cjs', import.meta.url);
/** After each request, the thread idles for this multiple of the CPU time that it used. */
const restFactor = 3;
const defaultTimeoutMs = 10_000;
const maxUncollectedBytes = 64 * 1024 * 1024;
const errorCodes = { 400: 'BAD_REQUEST', 422: 'MESSAGE_TOO_LARGE', 500: 'CORRUPT_MESSAGE' } as const;

export class ScanThread {
  readonly #thread: TaskThread<ScanRequest, ScanResult>;
  readonly #batchMemory: Platform['batchMemory'];

  constructor({ timeoutMs = defaultTimeoutMs, memoryBytes = Infinity, batchMemory, clock, timers }: ScanThreadOptions) {
    this.#batchMemory = batchMemory;
    this.#thread = new TaskThread({
      clock,
      timers,
      program,
      timeoutMs,
      pack: (request) => withCopiedBatches({ ...request, maxUncollectedBytes: scaledToMemory(maxUncollectedBytes, memoryBytes) }),
      restMs: ({ busyMs }) => busyMs * restFactor,
      tooLong: (request) => tooLong(request, timeoutMs),
      failed: ({ message }) => new ApiError(500, 'UNKNOWN_SERVER_ERROR', `failed to scan the records: ${message}`),
      busy: unavailable,
      stopping: () => new ApiError(503, 'BROKER_NOT_AVAILABLE', 'the broker is stopping'),
    });
  }

  async scan(request: ScanRequest, owner: string): Promise<ScannedPart[]> {
    // A scan copies its batches and decompresses them, so it waits for memory like any other work on batches.
    if (this.#batchMemory !== undefined) await this.#batchMemory.whenAvailable();
    const { parts, error, status = 500 } = await this.#thread.run(request, owner);
    if (error !== null) throw new ApiError(status, errorCodes[status], error);
    return parts;
  }

  close(): void {
    this.#thread.close();
  }
}

/** Copies each batch so that it can be transferred to the worker. The originals are views into a shared response buffer. */
function withCopiedBatches(request: ScanMessage): { readonly message: ScanMessage; readonly transfer: readonly ArrayBuffer[] } {
  const parts = request.parts.map((part) => ({ ...part, bytes: new Uint8Array(part.bytes) }));
  return { message: { ...request, parts }, transfer: parts.map(({ bytes }) => bytes.buffer) };
}

function tooLong({ topic }: ScanRequest, timeoutMs: number): ApiError {
  const message = `scanning a batch of ${topic} timed out after ${timeoutMs} ms; use a simpler filter`;
  return new ApiError(504, 'REQUEST_TIMED_OUT', message);
}
