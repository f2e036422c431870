/** Lets a request wait briefly for a state that has no event of its own. */
import type { Timers } from '@jackdaw/base';
import { sleep } from './sleep.ts';

export interface Polling {
  readonly intervalMs: number;
  /** Ends the wait although the condition does not hold, as at a deadline. */
  readonly isOver?: () => boolean;
}

/** Polls until the condition holds or the wait is over, and resolves to whether it holds. */
export async function waitUntil(timers: Timers, isMet: () => boolean, { intervalMs, isOver }: Polling): Promise<boolean> {
  while (!isMet()) {
    if (isOver?.() === true) return false;
    await sleep(timers, intervalMs);
  }
  return true;
}
