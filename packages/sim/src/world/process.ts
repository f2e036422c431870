/**
 * A simulated process: one incarnation of a broker, or a client. A restart creates a new process.
 *
 * Each process has its own view of time: a monotonic clock with an offset and drift, a wall clock that may be skewed or jump,
 * and timers that die with it.
 */
import type { Clock, Scheduler, Timer } from '@jackdaw/base';
import type { EventLoop, Owner } from '../kernel/event-loop.ts';

/** The skew and drift of one machine's clocks. */
export interface ClockFault {
  /** The wall clock's offset from true time. It may change while the process runs. */
  wallOffsetMs: number;
  /** The rate of the monotonic clock: how many milliseconds it advances per millisecond of virtual time. */
  readonly rate: number;
  readonly monotonicStartMs: number;
}

export const rightClock: Readonly<ClockFault> = { wallOffsetMs: 0, rate: 1, monotonicStartMs: 0 };

/** The true wall-clock time at the start of a run. */
export const epochMs = 1_760_000_000_000;

/** Thrown to unwind the stack of a simulated process that has been killed, so that its code has no further effects. */
export class ProcessDied extends Error {
  override readonly name = 'ProcessDied';
}

export class SimProcess implements Owner {
  readonly name: string;
  /** The name of the machine. Network partitions and power cuts refer to the machine by this name. */
  readonly host: string;
  readonly loop: EventLoop;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  isDead = false;
  pausedUntilMs = 0;
  /** How long an event-loop turn takes. A process that is short of CPU receives many requests between two deferred callbacks. */
  turnMs = 0;
  readonly #onDeath: ((kind: DeathKind) => void)[] = [];

  constructor(options: { name: string; host: string; loop: EventLoop; clockFault?: Readonly<ClockFault> }) {
    this.name = options.name;
    this.host = options.host;
    this.loop = options.loop;
    const { loop } = options;
    const fault = options.clockFault ?? rightClock;
    this.clock = {
      monotonicMs: () => fault.monotonicStartMs + loop.nowMs * fault.rate,
      wallMs: () => Math.floor(epochMs + loop.nowMs + fault.wallOffsetMs),
    };
    this.scheduler = {
      setTimer: (delayMs, callback) => this.after(Math.max(minTimerMs, delayMs) / fault.rate, 'timer', callback),
      defer: (callback) => void this.after(this.turnMs, 'defer', callback),
    };
  }

  after(delayMs: number, label: string, callback: () => void): Timer {
    if (this.isDead) return { cancel: () => undefined };
    return this.loop.after(delayMs, { owner: this, label, callback });
  }

  /** Registers a listener for the process's death. */
  onDeath(listener: (kind: DeathKind) => void): void {
    this.#onDeath.push(listener);
  }

  /** Kills the process. None of its events run from now on. */
  die(kind: DeathKind): void {
    if (this.isDead) return;
    this.isDead = true;
    for (const listener of this.#onDeath) listener(kind);
    this.#onDeath.length = 0;
  }

  pause(durationMs: number): void {
    this.pausedUntilMs = Math.max(this.pausedUntilMs, this.loop.nowMs + durationMs);
  }
}

/**
 * If the cause is `killed`, the kernel closes the process's sockets. If the cause is `power` (a power loss), the machine simply
 * stops responding.
 */
export type DeathKind = 'killed' | 'power';

/** Node's timers wait at least one millisecond. */
const minTimerMs = 1;
