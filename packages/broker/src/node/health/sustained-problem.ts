/**
 * Decides whether a problem has lasted long enough to be reported, from one verdict per window of about a second. A burst or a
 * leader change spoils only a few windows. Windows without requests say nothing, so that sparse traffic is judged too.
 */
export type WindowVerdict = 'good' | 'bad';

interface Window {
  readonly atMs: number;
  readonly verdict: WindowVerdict;
}

/** A problem is sustained if it spoils most windows for this long. */
export const sustainedMs = 15_000;
const steadyHistoryMs = 30_000;
const minBadWindows = 3;
/** A problem that keeps recurring counts too, if it spoils this many windows in `historyMs`. */
const recurringWindows = 20;
const historyMs = 60_000;
/** A problem is over after this many good windows in a row, or after `steadyHistoryMs` without a bad one. */
const recoveryWindows = 10;

export class SustainedProblem {
  /** Oldest first. It is empty unless a recent window was bad. */
  #windows: Window[] = [];
  #sinceMs: number | null = null;

  /** The time of the first bad window, or null if there is no sustained problem. */
  get sinceMs(): number | null {
    return this.#sinceMs;
  }

  /** `verdict` is null if the window had no requests. */
  closeWindow(verdict: WindowVerdict | null, nowMs: number): void {
    if (this.#windows.length === 0 && verdict !== 'bad') return;
    if (verdict !== null) this.#windows.push({ atMs: nowMs, verdict });
    this.#windows = fromFirstBad(this.#windows, nowMs - historyMs);
    const recent = fromFirstBad(this.#windows, nowMs - steadyHistoryMs);
    if (this.#sinceMs !== null) {
      if (recent.slice(-recoveryWindows).some(isBad)) return;
      this.#sinceMs = null;
      this.#windows = [];
    } else if (verdict === 'bad') this.#sinceMs = this.#startOfProblem(recent, nowMs);
  }

  #startOfProblem(recent: readonly Window[], nowMs: number): number | null {
    const startMs = recent[0]?.atMs ?? nowMs;
    const badCount = recent.filter(isBad).length;
    if (nowMs - startMs >= sustainedMs && badCount >= minBadWindows && 2 * badCount > recent.length) return startMs;
    return this.#windows.filter(isBad).length >= recurringWindows ? (this.#windows[0]?.atMs ?? nowMs) : null;
  }
}

function isBad({ verdict }: Window): boolean {
  return verdict === 'bad';
}

function fromFirstBad(windows: readonly Window[], earliestMs: number): Window[] {
  const index = windows.findIndex((window) => window.atMs >= earliestMs && isBad(window));
  return index < 0 ? [] : windows.slice(index);
}
