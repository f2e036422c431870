/**
 * Labels the work that runs in each event-loop turn, so that logs and metrics can attribute a stall to a request, a job or a
 * timer.
 *
 * The labels are purely diagnostic. When no watcher is installed, as in the simulator, each call costs one null check.
 */

/** A label, or a callback that is identified by its source text if it causes a stall. */
export type Work = string | (() => void);

export interface TurnWatch {
  /** Starts a labelled section. Returns the enclosing work, which must be passed to {@link end}. */
  begin(work: Work): Work | null;
  end(outer: Work | null): void;
  /** Attributes the unlabelled time from now on to `work`, which has just resumed after a wait. */
  resume(work: string): void;
  /** Charges the event loop time since the last labelled task to `work`. Use it for code that resumed after an await. */
  settle(work: string): void;
}

let watch: TurnWatch | null = null;

/** Installs the process-wide watcher. Pass null to remove it. */
export function setTurnWatch(next: TurnWatch | null): void {
  watch = next;
}

/** Runs `run` under a label. In nested calls the outermost label applies. */
export function during<T>(work: string, run: () => T): T {
  const outer = beginWork(work);
  try {
    return run();
  } finally {
    endWork(outer);
  }
}

/** A variant of `during` for hot paths that needs no closure. Pass the result to {@link endWork} in a `finally` block. */
export function beginWork(work: Work): Work | null {
  return watch === null ? null : watch.begin(work);
}

export function endWork(outer: Work | null): void {
  if (watch !== null) watch.end(outer);
}

/** Call after an asynchronous wait to attribute the rest of this turn to `work`. */
export function resumeWork(work: string): void {
  if (watch !== null) watch.resume(work);
}

/** Call when an asynchronous task yields or finishes, to attribute the unlabelled time so far to `work`. */
export function settleWork(work: string): void {
  if (watch !== null) watch.settle(work);
}
