/**
 * Limits the requests that each user has at the controller, through this broker.
 *
 * The others wait here, where they are dropped when they time out. At the controller they would be executed
 * long after their clients had given up, and heartbeats would wait for their records to commit.
 */
import type { Timers } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { ControllerError } from './controller-driver.ts';

export interface WindowedCall<Response> {
  readonly user: string;
  readonly sizeBytes: number;
  readonly timeoutMs: number;
  /** The call occupies the window until this settles, even after the timeout. */
  readonly send: () => Promise<Response>;
  readonly timeoutError: (wasSent: boolean) => Error;
}

interface Waiting {
  readonly sizeBytes: number;
  readonly send: () => Promise<void>;
}

interface UserWindow {
  readonly waiting: Set<Waiting>;
  calls: number;
  sizeBytes: number;
}

export const maxCallsPerUser = 16;
/** A larger request is sent alone. */
const maxBytesPerUser = 16 * 1024;
/** A request keeps waiting after its client has disconnected, so the number of connections does not bound them. */
export const maxWaitingPerUser = 4_096;

export class UserWindows {
  readonly #timers: Timers;
  readonly #windows = new Map<string, UserWindow>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Sends the call once the user's earlier ones leave room for it. */
  run<Response>({ user, sizeBytes, timeoutMs, send, timeoutError }: WindowedCall<Response>): Promise<Response> {
    const window = this.#windows.get(user) ?? { waiting: new Set(), calls: 0, sizeBytes: 0 };
    if (window.waiting.size >= maxWaitingPerUser) {
      const text = `${maxWaitingPerUser} requests of this user are already waiting for the controller; retry later`;
      return Promise.reject(new ControllerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, text));
    }
    this.#windows.set(user, window);
    return new Promise((resolve, reject) => {
      const timer = this.#timers.setTimer(timeoutMs, () => {
        const wasSent = !window.waiting.delete(call);
        reject(timeoutError(wasSent));
        if (!wasSent) this.#sendWaiting(user, window);
      });
      const call: Waiting = {
        sizeBytes,
        send: async () => {
          await send().then(resolve, reject);
          timer.cancel();
        },
      };
      window.waiting.add(call);
      this.#sendWaiting(user, window);
    });
  }

  #sendWaiting(user: string, window: UserWindow): void {
    for (const call of window.waiting) {
      if (window.calls >= maxCallsPerUser || (window.calls > 0 && window.sizeBytes + call.sizeBytes > maxBytesPerUser)) return;
      window.waiting.delete(call);
      window.calls++;
      window.sizeBytes += call.sizeBytes;
      void call.send().finally(() => {
        window.calls--;
        window.sizeBytes -= call.sizeBytes;
        this.#sendWaiting(user, window);
      });
    }
    if (window.calls === 0) this.#windows.delete(user);
  }
}
