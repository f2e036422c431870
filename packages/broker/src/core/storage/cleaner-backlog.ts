/**
 * Decides from regular samples of the cleaner's backlog whether it is falling behind.
 *
 * A large backlog alone is no problem: it may be a topic's first compaction. And the backlog rises and falls as logs become due
 * and are compacted. So the cleaner is behind only if the lowest sample of each time window keeps rising.
 */

const minWindowMs = 120_000;
const minGrowthBytes = 1 << 20;
/** With the window that they are compared to, these take ten minutes. */
const minGrowingWindows = 4;

interface Window {
  readonly startMs: number;
  lowestBytes: number;
}

export class CleanerBacklog {
  #pendingBytes = 0;
  /** The current window, preceded by the latest finished ones in which the backlog grew. Empty if there is no backlog. */
  #windows: Window[] = [];
  #behindSinceMs: number | null = null;

  /** The latest sample. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** The monotonic time since which the backlog has grown, or null unless that has lasted long enough. */
  get behindSinceMs(): number | null {
    return this.#behindSinceMs;
  }

  /** `backoffMs` is the cleaner's sleep between rounds. A window is longer than that, so that it includes a round. */
  record(pendingBytes: number, nowMs: number, backoffMs: number): void {
    this.#pendingBytes = pendingBytes;
    if (pendingBytes === 0) return this.#restart([]);
    const current = this.#windows.at(-1);
    if (current !== undefined) {
      current.lowestBytes = Math.min(current.lowestBytes, pendingBytes);
      if (nowMs - current.startMs < Math.max(minWindowMs, 2 * backoffMs)) return;
      const previous = this.#windows.at(-2);
      if (previous !== undefined && current.lowestBytes < previous.lowestBytes + minGrowthBytes) this.#restart([current]);
      if (this.#windows.length > minGrowingWindows) this.#behindSinceMs ??= this.#windows[0]?.startMs ?? nowMs;
    }
    this.#windows = [...this.#windows.slice(-minGrowingWindows), { startMs: nowMs, lowestBytes: pendingBytes }];
  }

  #restart(windows: Window[]): void {
    this.#windows = windows;
    this.#behindSinceMs = null;
  }
}
