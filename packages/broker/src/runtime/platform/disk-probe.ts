/** Finds a stalled disk for health checks. An idle disk shows no symptom, so a check first gives it an fsync to do. */
import type { Clock } from '@jackdaw/base';
import type { DiskStall } from '@jackdaw/protocol';
import type { DiskMonitor } from './disk-monitor.ts';

/** Limits the fsyncs that clients can cause, because a health check needs no authorization. */
const minProbeIntervalMs = 1_000;

export class DiskProbe {
  readonly #disks: DiskMonitor;
  readonly #clock: Clock;
  #lastProbeMs = Number.NEGATIVE_INFINITY;

  constructor(disks: DiskMonitor, clock: Clock) {
    this.#disks = disks;
    this.#clock = clock;
  }

  /** The directory whose pending operations have made no progress for the longest time. */
  get longestStall(): DiskStall {
    let longest = { stalledDirectory: '', stalledMs: 0 };
    for (const stalledDirectory of this.#disks.directories) {
      const stalledMs = Math.ceil(this.#disks.stalledMs(stalledDirectory));
      if (stalledMs > longest.stalledMs) longest = { stalledDirectory, stalledMs };
    }
    return longest;
  }

  /** Starts an fsync in each idle directory, and returns `longestStall` without waiting. */
  probe(): DiskStall {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#lastProbeMs >= minProbeIntervalMs) {
      this.#lastProbeMs = nowMs;
      for (const directory of this.#disks.directories) {
        // A directory that fails does not hang, and the log manager reports it.
        if (this.#disks.pendingSyncMs(directory) === 0) this.#disks.fs.syncDirectory(directory).catch(() => undefined);
      }
    }
    return this.longestStall;
  }
}
