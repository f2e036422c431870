/**
 * Timers for session and rebalance timeouts, kept in a heap with lazy rescheduling.
 *
 * A heartbeat only updates a timestamp; a heap node that comes due too early is reinserted. Timers use the monotonic clock
 * minus all broker stalls (a long event-loop turn, a paused process). A stall thus postpones every deadline, because no
 * heartbeats could be received during it (D7).
 */
import { assert, sometimes } from '@jackdaw/base';
import TinyQueue from 'tinyqueue';
import { maxTickIntervalMs, stallThresholdMs } from './limits.ts';

/** A timer that can be armed, rescheduled and canceled. `Deadlines.runDue` disarms it and then runs `callback`. */
export class Deadline {
  readonly #owner: Deadlines;
  readonly callback: () => void;
  /** The firing time on the stall-adjusted clock, or Infinity if not armed. */
  atMs = Number.POSITIVE_INFINITY;
  /** This timer's current heap node, whose time is never later than `atMs`. */
  node: HeapNode | null = null;

  constructor(owner: Deadlines, callback: () => void) {
    this.#owner = owner;
    this.callback = callback;
  }

  isArmed(): boolean {
    return this.atMs !== Number.POSITIVE_INFINITY;
  }

  /** Schedules the timer to fire in `delayMs`, replacing any earlier schedule. */
  arm(delayMs: number): void {
    this.#owner.armAt(this, this.#owner.nowMs + delayMs);
  }

  cancel(): void {
    this.#owner.disarm(this);
  }
}

interface HeapNode {
  readonly atMs: number;
  /** Null for a stale node, so that it does not keep the callback's closure alive until `atMs`. */
  deadline: Deadline | null;
}

const byTime = (a: HeapNode, b: HeapNode): number => a.atMs - b.atMs;

/** Stale nodes are swept when the heap exceeds this size and more than half of it is stale. */
const sweepThreshold = 1_024;

export class Deadlines {
  #heap = new TinyQueue([], byTime);
  #armed = 0;
  #stalledMs = 0;
  #lastSeenMs: number | null = null;
  /** The time at which the broker's current call into the shard began: the monotonic clock minus all broker stalls. */
  nowMs = 0;

  create(callback: () => void): Deadline {
    return new Deadline(this, callback);
  }

  /**
   * Advances the clock and returns the length of any stall, in ms. The broker calls in at least every `maxTickIntervalMs`, so a
   * much longer gap means that it was stalled.
   */
  advanceTo(monotonicMs: number): number {
    const late = this.#lastSeenMs === null ? 0 : monotonicMs - this.#lastSeenMs - maxTickIntervalMs;
    const stalledMs = late > stallThresholdMs ? late : 0;
    if (stalledMs > 0) sometimes('groups: stall of the broker postpones deadlines');
    this.#stalledMs += stalledMs;
    this.#lastSeenMs = Math.max(monotonicMs, this.#lastSeenMs ?? monotonicMs);
    this.nowMs = this.#lastSeenMs - this.#stalledMs;
    return stalledMs;
  }

  /** The monotonic time by which `runDue` must next be called, to fire a timer or to keep stall detection working. */
  nextMonotonicMs(): number {
    const aliveMs = (this.#lastSeenMs ?? 0) + maxTickIntervalMs;
    const first = this.#heap.peek();
    return first === undefined ? aliveMs : Math.min(aliveMs, first.atMs + this.#stalledMs);
  }

  /** Fires all due timers in time order, including any that callbacks arm for the current time. */
  runDue(): void {
    for (let first = this.#heap.peek(); first !== undefined && first.atMs <= this.nowMs; first = this.#heap.peek()) {
      this.#heap.pop();
      const deadline = first.deadline;
      if (deadline === null) continue;
      assert(deadline.node === first, 'a timer has one live heap node');
      deadline.node = null;
      if (deadline.atMs <= this.nowMs) {
        deadline.atMs = Number.POSITIVE_INFINITY;
        this.#armed--;
        deadline.callback();
      } else {
        this.#push(deadline);
      }
    }
  }

  /** Implements `Deadline.arm`. */
  armAt(deadline: Deadline, atMs: number): void {
    if (!deadline.isArmed()) this.#armed++;
    deadline.atMs = atMs;
    if (deadline.node === null || deadline.node.atMs > atMs) this.#push(deadline);
  }

  /** Implements `Deadline.cancel`. */
  disarm(deadline: Deadline): void {
    if (!deadline.isArmed()) return;
    deadline.atMs = Number.POSITIVE_INFINITY;
    this.#armed--;
    detachNode(deadline);
    if (this.#heap.length <= Math.max(sweepThreshold, 2 * this.#armed)) return;
    const live = this.#heap.data.filter((node) => node.deadline !== null);
    this.#heap = new TinyQueue(live, byTime);
  }

  #push(deadline: Deadline): void {
    const node: HeapNode = { atMs: deadline.atMs, deadline };
    detachNode(deadline);
    deadline.node = node;
    this.#heap.push(node);
  }
}

function detachNode(deadline: Deadline): void {
  if (deadline.node !== null) deadline.node.deadline = null;
  deadline.node = null;
}
