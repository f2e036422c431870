/** Spreads background fsyncs over time, so that those which requests wait for find the disk free. */
import type { Clock } from '@jackdaw/base';

export interface BackgroundPace {
  readonly sleep: (delayMs: number) => Promise<void>;
  /** Once this returns false, the remaining work is left for the next run. */
  readonly shouldContinue: () => boolean;
}

/** The work pauses once it has run for this long. */
const burstMs = 20;
/** With this ratio of pauses to work, the work takes a quarter of the time. */
const pauseFactor = 3;
/** A shutdown waits for the current pause. */
const maxPauseMs = 500;

/** Runs the steps one at a time, with pauses. At least one step runs, so that repeated runs finish on any disk. */
export async function runPaced(steps: Iterable<() => Promise<void>>, clock: Clock, pace: BackgroundPace): Promise<void> {
  let startMs = clock.monotonicMs();
  for (const step of steps) {
    await step();
    if (!pace.shouldContinue()) return;
    const busyMs = clock.monotonicMs() - startMs;
    if (busyMs < burstMs) continue;
    await pace.sleep(Math.min(pauseFactor * busyMs, maxPauseMs));
    startMs = clock.monotonicMs();
  }
}
