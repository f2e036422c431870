/** Queues pushes for the thread that decodes them, and limits the memory of that queue and the thread's share of a core. */
import type { Clock, Quota, Timers } from '@jackdaw/base';
import { TaskThread } from '../../runtime/platform/task-thread.ts';
import type { Push, PushResult } from './decode-push.ts';
import type { TimedResult } from './telemetry-thread-main.ts';

const program = new URL('../../../telemetry-thread.cjs', import.meta.url);
const minCountedBytes = 4 * 1024;
const pushDecodeTimeoutMs = 10_000;
/** The thread sleeps this many times as long as it has worked, so it uses at most a quarter of a core. */
const restFactor = 3;
/**
 * How long the decoding thread is kept while idle. It is longer than the default push interval, because a push that has to start
 * the thread delays its connection.
 */
const idleMs = 600_000;

export class PushDecoder {
  readonly #thread: TaskThread<Push, TimedResult>;
  readonly #queuedBytes: Quota;

  constructor(clock: Clock, timers: Timers, queuedBytes: Quota) {
    this.#queuedBytes = queuedBytes;
    this.#thread = new TaskThread({
      clock,
      timers,
      program,
      idleMs,
      timeoutMs: pushDecodeTimeoutMs,
      restMs: ({ spentMs }) => restFactor * spentMs,
      tooLong: () => new Error(`decoding took more than ${pushDecodeTimeoutMs} ms`),
      busy: (message) => new Error(message),
      failed: (error) => error,
      stopping: () => new Error('the broker is stopping'),
    });
  }

  /** Returns null if the queue has no room for the user's push. Rejects if the thread fails. */
  decode(push: Push, owner: string): Promise<PushResult> | null {
    const bytes = Math.max(push.payload.length, minCountedBytes);
    if (!this.#queuedBytes.tryTake(owner, bytes)) return null;
    // Copy the payload, because it is a view into the request's buffer, and may outlive the request.
    return this.#thread
      .run({ ...push, payload: new Uint8Array(push.payload) }, owner)
      .then(({ result }) => result)
      .finally(() => this.#queuedBytes.ledger.add(owner, -bytes));
  }

  close(): void {
    this.#thread.close();
  }
}
