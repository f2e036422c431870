/** Node's timers and event loop. */
import { beginWork, endWork, maxTimerMs, setLongTimer, TurnScheduler, type Scheduler } from '@jackdaw/base';
import { systemClock } from './system-clock.ts';

export const systemScheduler: Scheduler = {
  setTimer(delayMs, callback) {
    if (delayMs > maxTimerMs) return setLongTimer(systemScheduler, delayMs, callback);
    const timer = setTimeout(run, delayMs, callback);
    return { cancel: () => clearTimeout(timer) };
  },
  defer: (callback) => void setImmediate(run, callback),
};

/**
 * The real event loop's scheduler, for Node's HTTP and TLS servers, which never run in the simulator. Other code gets the
 * scheduler from its platform.
 */
export const systemTurns = TurnScheduler.of({ clock: systemClock, scheduler: systemScheduler });

/** Runs a callback under the event-loop monitor, labeled with its source code unless it names its own work. */
function run(callback: () => void): void {
  const outer = beginWork(callback);
  try {
    callback();
  } finally {
    endWork(outer);
  }
}
