/**
 * Lets readers wait for a download. Every wait ends after a short time, so that a hanging store does not keep waiting readers in
 * memory.
 */
import type { Timer, Timers } from '@jackdaw/base';
import type { RemoteDelay } from '../../core/replica/remote-log.ts';

const maxWaitMs = 250;

export class WakeUp {
  readonly #timers: Timers;
  #wait: { readonly whenReady: Promise<void>; readonly resolve: () => void; readonly timer: Timer } | null = null;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  pending(): RemoteDelay {
    if (this.#wait === null) {
      let resolve = (): void => undefined;
      const whenReady = new Promise<void>((settle) => (resolve = settle));
      this.#wait = { whenReady, resolve, timer: this.#timers.setTimer(maxWaitMs, () => this.notify()) };
    }
    return { kind: 'pending', whenReady: this.#wait.whenReady };
  }

  notify(): void {
    this.#wait?.timer.cancel();
    this.#wait?.resolve();
    this.#wait = null;
  }
}
