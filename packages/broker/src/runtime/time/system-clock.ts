/** The system clock: `performance.now` for intervals, and `Date.now` for timestamps. */
import type { Clock } from '@jackdaw/base';

export const systemClock: Clock = {
  monotonicMs: () => performance.now(),
  wallMs: () => Date.now(),
};
