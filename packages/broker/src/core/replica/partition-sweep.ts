/**
 * Visits every partition on this broker after a change that affects them all, such as a broker's state or the default configs.
 *
 * It runs in time slices, because there may be ten thousand. Each visit reads the current state, so no partition sees an older
 * state than the one before it. A change during a sweep triggers another sweep.
 */
import { Slices, sometimes, type EventLoop } from '@jackdaw/base';
import type { Partition } from './partition.ts';

export interface PartitionSweepOptions {
  readonly work: string;
  readonly isUrgent?: boolean;
  readonly loop: EventLoop;
  readonly partitions: () => Iterable<Partition>;
  readonly visit: (partition: Partition) => void;
}

export class PartitionSweep {
  readonly #options: PartitionSweepOptions;
  readonly #slices: Slices;
  #isRequested = false;
  #isRunning = false;

  constructor(options: PartitionSweepOptions) {
    this.#options = options;
    this.#slices = new Slices(options.work, options.loop, options);
  }

  /** Starts a sweep in a later event-loop turn. */
  begin(): void {
    this.#isRequested = true;
    if (this.#isRunning) sometimes('broker: a partition sweep is repeated');
    else void this.#run();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#isRequested) {
      await new Promise<void>(this.#slices.next);
      this.#isRequested = false;
      for (const partition of [...this.#options.partitions()]) {
        if (this.#slices.isOver) await new Promise<void>(this.#slices.next);
        if (!partition.isRemoved) this.#options.visit(partition);
      }
    }
    this.#isRunning = false;
  }
}
