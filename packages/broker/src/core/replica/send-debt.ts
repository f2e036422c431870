/**
 * Gives replication its share of a busy leader's time before new writes get theirs (A32).
 *
 * A leader reads from a partition once per event-loop turn for each follower, but can append many times as much in that turn.
 * With `acks=1`, nothing else would slow the producers down. So each append that an in-sync follower is ready to receive adds to
 * a debt, which the pushes repay, and writes are held while the debt is large. A follower that is slow, dead or distant fills its
 * stream's window. The leader then owes it nothing, so no write waits for it.
 */
import { sometimes, type Timer, type Timers } from '@jackdaw/base';
import type { Partition } from './partition.ts';

/** The debt at which writes are held, and the most that is remembered, both in reads of the log. */
const holdReads = 4;
const maxReads = 64;
/** The leader owes a little more than it appends, so that a backlog shrinks. */
const interest = 1.25;
/** A hold ends if the leader has sent nothing for this long. It is then waiting for its disk, which no write would delay. */
const maxIdleMs = 250;

export class SendDebt {
  readonly #partition: Pick<Partition, 'holdWrites'>;
  readonly #timers: Timers;
  readonly #readBytes: number;
  #bytes = 0;
  #hold: { readonly release: () => void; timer: Timer } | null = null;
  /** True from a hold's timeout until the next push. */
  #isStuck = false;

  constructor(partition: Pick<Partition, 'holdWrites'>, timers: Timers, readBytes: number) {
    this.#partition = partition;
    this.#timers = timers;
    this.#readBytes = readBytes;
  }

  onAppended(bytes: number): void {
    this.#bytes = Math.min(this.#bytes + bytes * interest, maxReads * this.#readBytes);
    if (!this.#isLarge || this.#hold !== null || this.#isStuck) return;
    sometimes('broker: writes yield to replication');
    this.#hold = { release: this.#partition.holdWrites(), timer: this.#startTimer() };
  }

  onSent(bytes: number): void {
    this.#bytes = Math.max(0, this.#bytes - bytes);
    this.#isStuck = false;
    if (!this.#isLarge) return this.#release();
    if (this.#hold === null) return;
    this.#hold.timer.cancel();
    this.#hold.timer = this.#startTimer();
  }

  /** Called when the leader has sent the whole log, or the follower can take no more. */
  cancel(): void {
    this.#bytes = 0;
    this.#release();
  }

  get #isLarge(): boolean {
    return this.#bytes > holdReads * this.#readBytes;
  }

  #startTimer(): Timer {
    return this.#timers.setTimer(maxIdleMs, () => {
      this.#isStuck = true;
      this.#release();
    });
  }

  #release(): void {
    this.#hold?.timer.cancel();
    this.#hold?.release();
    this.#hold = null;
  }
}
