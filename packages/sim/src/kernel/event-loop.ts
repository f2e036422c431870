/**
 * The simulator's event loop: one queue for all processes, ordered by virtual time and then by creation order.
 *
 * After each event, all pending microtasks are drained, as Node does between callbacks, so that a run depends only on its seed.
 * An event may belong to a process. A paused process's events are delayed, and a dead process's events are dropped.
 */
import type { Trace } from './trace.ts';

/** The part of a simulated process's state that the event queue needs. */
export interface Owner {
  readonly name: string;
  isDead: boolean;
  /** The virtual time when the process resumes from its pause. The events that were delayed by the pause then run in order. */
  pausedUntilMs: number;
}

export interface Scheduled {
  cancel(): void;
}

interface Event {
  dueMs: number;
  readonly order: number;
  readonly owner: Owner | null;
  readonly label: string;
  callback: (() => void) | null;
}

/** Runs all pending promise continuations and ticks. Node calls the same function between callbacks. */
const drainMicrotasks = (process as unknown as { _tickCallback: () => void })._tickCallback;

export class EventLoop {
  readonly trace: Trace;
  /** Called after each event; throws when a check fails. */
  onSettled: (() => void) | null = null;
  /** Called when an event's callback throws. */
  onUncaught: ((owner: Owner | null, error: unknown) => void) | null = null;
  readonly #heap: Event[] = [];
  #nowMs = 0;
  #nextOrder = 0;
  #executed = 0;
  #current: Owner | null = null;

  constructor(trace: Trace) {
    this.trace = trace;
  }

  get nowMs(): number {
    return this.#nowMs;
  }

  /** The number of events executed so far. */
  get executed(): number {
    return this.#executed;
  }

  /** The process that owns the current event. This field remains set while the `onSettled` callback runs. */
  get current(): Owner | null {
    return this.#current;
  }

  after(delayMs: number, event: { owner: Owner | null; label: string; callback: () => void }): Scheduled {
    return this.at(this.#nowMs + Math.max(0, delayMs), event);
  }

  /** Schedules an event at an exact virtual time. Events with the same time run in creation order. */
  at(dueMs: number, event: { owner: Owner | null; label: string; callback: () => void }): Scheduled {
    const entry: Event = { dueMs: Math.max(this.#nowMs, dueMs), order: this.#nextOrder++, ...event };
    this.#push(entry);
    return {
      cancel: () => {
        entry.callback = null;
      },
    };
  }

  /**
   * Runs events until `isOver` returns true or no event is due by `untilMs`. Must be called from a callback of Node's event
   * loop, because microtasks cannot be drained from inside a promise continuation.
   */
  run(untilMs: number, isOver: () => boolean = () => false): void {
    while (!isOver()) {
      const next = this.#heap[0];
      if (next === undefined || next.dueMs > untilMs) {
        this.#nowMs = Math.max(this.#nowMs, untilMs);
        return;
      }
      this.#pop();
      this.#execute(next);
    }
  }

  /** Discards all pending events. */
  clear(): void {
    this.#heap.length = 0;
  }

  #execute(event: Event): void {
    const { owner, callback, label } = event;
    if (callback === null || owner?.isDead === true) return;
    if (owner !== null && owner.pausedUntilMs > event.dueMs) {
      event.dueMs = owner.pausedUntilMs;
      this.#push(event);
      return;
    }
    this.#nowMs = event.dueMs;
    this.#executed++;
    this.trace.event(this.#nowMs, owner === null ? '-' : owner.name, label);
    this.#current = owner;
    try {
      callback();
    } catch (error) {
      this.onUncaught?.(owner, error);
    }
    drainMicrotasks();
    this.onSettled?.();
    this.#current = null;
  }

  #push(event: Event): void {
    const heap = this.#heap;
    let at = heap.length;
    heap.push(event);
    while (at > 0) {
      const parent = (at - 1) >> 1;
      if (!isBefore(event, heap[parent] as Event)) break;
      heap[at] = heap[parent] as Event;
      at = parent;
    }
    heap[at] = event;
  }

  #pop(): void {
    const heap = this.#heap;
    const last = heap.pop() as Event;
    const size = heap.length;
    if (size === 0) return;
    let at = 0;
    for (;;) {
      let child = 2 * at + 1;
      if (child >= size) break;
      if (child + 1 < size && isBefore(heap[child + 1] as Event, heap[child] as Event)) child++;
      if (!isBefore(heap[child] as Event, last)) break;
      heap[at] = heap[child] as Event;
      at = child;
    }
    heap[at] = last;
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}
