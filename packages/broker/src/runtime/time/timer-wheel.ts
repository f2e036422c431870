/**
 * A hashed timer wheel for request timeouts, in which setting and cancelling a timer are cheap.
 *
 * Produce and Fetch requests almost always finish before their timeout, and a Node timer for each would cost more than the
 * request itself. Deadlines are accurate to one slot. The wheel sleeps until the next non-empty slot.
 */
import { YoungSet, type Clock, type Timer, type Timers } from '@jackdaw/base';

const slotMs = 20;
const slotCount = 512;

interface Entry {
  readonly dueSlot: number;
  readonly callback: () => void;
}

export class TimerWheel implements Timers {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #slots: YoungSet<Entry>[] = Array.from({ length: slotCount }, () => new YoungSet<Entry>());
  #size = 0;
  #cursor = 0;
  #timer: Timer | null = null;
  /** The absolute slot number for which the timer is set, or infinity if none is set. */
  #wakeSlot = Number.POSITIVE_INFINITY;

  constructor(clock: Clock, timers: Timers) {
    this.#clock = clock;
    this.#timers = timers;
  }

  get size(): number {
    return this.#size;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const now = this.#clock.monotonicMs();
    if (this.#size === 0) this.#cursor = Math.floor(now / slotMs);
    const dueSlot = Math.max(this.#cursor + 1, Math.ceil((now + delayMs) / slotMs));
    const entry: Entry = { dueSlot, callback };
    const slot = this.#slots[dueSlot % slotCount] as YoungSet<Entry>;
    slot.add(entry);
    this.#size++;
    this.#wakeAt(Math.min(dueSlot, this.#cursor + slotCount), now);
    return {
      cancel: () => {
        if (slot.delete(entry)) this.#size--;
      },
    };
  }

  close(): void {
    this.#timer?.cancel();
    this.#wakeSlot = Number.POSITIVE_INFINITY;
    for (const slot of this.#slots) slot.clear();
    this.#size = 0;
  }

  /**
   * Moves the timer earlier if needed. It stays set when its entry is cancelled, as most are, so the next request can reuse it.
   */
  #wakeAt(slot: number, now: number): void {
    if (slot >= this.#wakeSlot) return;
    this.#wakeSlot = slot;
    this.#timer?.cancel();
    // Node's timers may fire up to a millisecond early.
    this.#timer = this.#timers.setTimer(Math.max(0, Math.ceil(slot * slotMs - now)) + 1, () => this.#advance());
  }

  #advance(): void {
    const target = Math.floor(this.#clock.monotonicMs() / slotMs);
    // Keep callbacks from setting the timer. Entries that they add are picked up below.
    this.#wakeSlot = Number.NEGATIVE_INFINITY;
    // After a stall of more than one revolution, a single pass over all slots is enough.
    if (target - this.#cursor > slotCount) this.#cursor = target - slotCount;
    try {
      while (this.#cursor < target && this.#size > 0)
        this.#fire(this.#slots[++this.#cursor % slotCount] as YoungSet<Entry>, target);
    } finally {
      this.#wakeSlot = Number.POSITIVE_INFINITY;
      if (this.#size > 0) this.#wakeAt(this.#nextSlot(), this.#clock.monotonicMs());
    }
  }

  /** Fires a slot's due entries. Those for a later revolution stay. */
  #fire(slot: YoungSet<Entry>, target: number): void {
    for (const entry of slot) {
      if (entry.dueSlot > target) continue;
      slot.delete(entry);
      this.#size--;
      entry.callback();
    }
  }

  #nextSlot(): number {
    let slot = this.#cursor + 1;
    while (this.#slots[slot % slotCount]?.size === 0) slot++;
    return slot;
  }
}
