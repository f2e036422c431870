/**
 * Keeps a hung disk from blocking a node's shutdown forever. The timeout applies to a disk's progress and not to the shutdown as
 * a whole, so a slow disk gets all the time that it needs.
 */
import type { Timer, Timers } from '@jackdaw/base';
import type { DiskMonitor } from '../runtime/platform/disk-monitor.ts';

export interface ShutdownWatchOptions {
  readonly disks: Pick<DiskMonitor, 'directories' | 'stalledMs' | 'idleMs'>;
  readonly timers: Timers;
  readonly timeoutMs: number;
  /** Called once for each directory that has made no progress for `timeoutMs`. */
  readonly onHung: (directory: string) => void;
}

const checkIntervalMs = 250;
/** A step that leaves the healthy disks idle for this many consecutive checks is taken to be waiting for a hung one. */
const maxIdleChecks = 4;

export class ShutdownWatch {
  readonly #options: ShutdownWatchOptions;
  readonly #hung = new Set<string>();
  #overdue: readonly string[] = [];

  constructor(options: ShutdownWatchOptions) {
    this.#options = options;
  }

  /** Waits until the step ends or a disk is found to be hung. */
  untilHung(step: Promise<void>): Promise<void> {
    return this.#wait(step, () => true);
  }

  /** Waits until the step ends, or until a disk is hung and the step has finished its work on the others. */
  untilStuck(step: Promise<void>): Promise<void> {
    const { disks } = this.#options;
    let idleChecks = 0;
    return this.#wait(step, () => {
      const healthy = disks.directories.filter((directory) => !this.#hung.has(directory));
      idleChecks = healthy.every((directory) => disks.idleMs(directory) >= checkIntervalMs) ? idleChecks + 1 : 0;
      return healthy.length === 0 || idleChecks >= maxIdleChecks;
    });
  }

  #wait(step: Promise<void>, shouldGiveUp: () => boolean): Promise<void> {
    const { timers } = this.#options;
    let timer: Timer;
    const givenUp = new Promise<void>((resolve) => {
      const check = (): void => {
        this.#findHungDisks();
        if (this.#hung.size > 0 && shouldGiveUp()) resolve();
        else timer = timers.setTimer(checkIntervalMs, check);
      };
      timer = timers.setTimer(checkIntervalMs, check);
    });
    return Promise.race([step, givenUp]).finally(() => timer.cancel());
  }

  /** A disk must be overdue in two consecutive checks. After a pause of the process, timers run before I/O completions. */
  #findHungDisks(): void {
    const { disks, timeoutMs, onHung } = this.#options;
    const before = this.#overdue;
    this.#overdue = disks.directories.filter((directory) => disks.stalledMs(directory) >= timeoutMs);
    for (const directory of this.#overdue) {
      if (!before.includes(directory) || this.#hung.has(directory)) continue;
      this.#hung.add(directory);
      onHung(directory);
    }
  }
}
