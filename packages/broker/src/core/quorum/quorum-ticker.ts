/**
 * Delivers ticks to a Raft node, but sleeps through ticks that would only increment counters. An idle follower then wakes only
 * for the leader's heartbeats.
 *
 * The node behaves as it would with a timer per tick, provided that {@link QuorumTicker.catchUp} is called before each event
 * and {@link QuorumTicker.plan} after it.
 */
import { during, sometimes, type Clock, type Timer, type Timers } from '@jackdaw/base';

export interface TickerOptions {
  readonly node: { tick(): void; readonly ticksToNextAction: number };
  readonly tickMs: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Called for each tick that the node gets. */
  readonly onTick?: () => void;
  /** Called after the timer has delivered ticks. */
  readonly onTicks: () => void;
}

/** The longest sleep, slightly more than the heartbeat interval. */
const maxSleptTicks = 5;
/** Ticks that are later than this are dropped, so that a paused process does not see a whole election timeout pass at once. */
const maxLateTicks = 2;

export class QuorumTicker {
  readonly #options: TickerOptions;
  #timer: Timer | null = null;
  #lastTickMs = 0;
  /** When the timer fires, or infinity if none is set. */
  #wakeMs = Number.POSITIVE_INFINITY;
  #plannedTicks = 1;
  #isRunning = false;

  constructor(options: TickerOptions) {
    this.#options = options;
  }

  start(): void {
    this.#isRunning = true;
    this.#lastTickMs = this.#options.clock.monotonicMs();
    this.plan();
  }

  stop(): void {
    this.#isRunning = false;
    this.#timer?.cancel();
  }

  /**
   * Delivers the overdue ticks that only increment Raft's counters. A tick that may trigger an action, such as an election, is
   * left to the timer, so that received messages are handled first.
   */
  catchUp(): void {
    if (this.#isRunning) this.#deliver(Math.min(this.#dueTicks(), this.#plannedTicks - 1));
  }

  /** Sets the timer for the next tick that may act. */
  plan(): void {
    if (!this.#isRunning) return;
    const { node, tickMs, clock, timers } = this.#options;
    this.#plannedTicks = Math.min(node.ticksToNextAction, maxSleptTicks);
    const wakeMs = this.#lastTickMs + this.#plannedTicks * tickMs;
    if (Math.abs(wakeMs - this.#wakeMs) < tickMs / 2) return;
    this.#wakeMs = wakeMs;
    this.#timer?.cancel();
    // Node's timers may fire up to a millisecond early.
    const delayMs = Math.max(0, Math.ceil(wakeMs - clock.monotonicMs())) + 1;
    this.#timer = timers.setTimer(delayMs, () => during('quorum tick', () => this.#onTimer()));
  }

  #onTimer(): void {
    this.#wakeMs = Number.POSITIVE_INFINITY;
    const due = this.#dueTicks();
    const maxTicks = this.#plannedTicks + maxLateTicks;
    this.#deliver(Math.min(due, maxTicks));
    if (due > maxTicks) {
      sometimes('broker: late ticks of the quorum dropped');
      this.#lastTickMs = this.#options.clock.monotonicMs();
    }
    this.plan();
    this.#options.onTicks();
  }

  #dueTicks(): number {
    return Math.floor((this.#options.clock.monotonicMs() - this.#lastTickMs) / this.#options.tickMs);
  }

  #deliver(ticks: number): void {
    for (let i = 0; i < ticks; i++) {
      this.#lastTickMs += this.#options.tickMs;
      this.#plannedTicks = Math.max(1, this.#plannedTicks - 1);
      this.#options.node.tick();
      this.#options.onTick?.();
    }
  }
}
