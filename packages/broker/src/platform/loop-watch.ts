/**
 * Watches the event loop of this process for as long as somebody wants to know: how late it is, and which turns hold it up.
 *
 * A timer looks every 20 ms while the loop has work. Beside a loop that has next to none, the watch rests: it looks when
 * something else has woken the process, and the first 5 ms of work start the timer again.
 *
 * There is one for the process. Brokers that share it are told the same, but only one of them logs it.
 */
import { performance, PerformanceObserver } from 'node:perf_hooks';
import { setTurnWatch, type TurnWatch } from '@jackdaw/base';
import { StallDetector, stallMs, type LoopTimes, type Stall } from './stall-detector.ts';
import { threadTimesReader, type ThreadTimesReader } from './thread-time.ts';

export interface LoopFollower {
  /** At each look, which is every 20 ms while the loop has work. */
  readonly onLook?: () => void;
  /** By how much the loop was late for the timer, or held up. */
  readonly onLag?: (lagMs: number) => void;
  readonly onStall?: (stall: Stall) => void;
}

/** A wake-up costs some 0.1 ms of CPU time: this is half a percent of a core. */
const intervalMs = 20;
/** At rest the timer only finds a process that was stopped. */
const restingIntervalMs = 500;
/** Less work than this between two looks is next to none. */
const quietMs = 5;
const quietLooksBeforeRest = 25;

export class LoopWatch {
  readonly #followers = new Set<LoopFollower>();
  #detector: StallDetector | null = null;
  #timer: NodeJS.Timeout | null = null;
  #collections: PerformanceObserver | null = null;
  #thread: ThreadTimesReader | null = null;
  /** At the last look: the time that the loop had not spent on waiting for events, in all. */
  #busyMs = 0;
  #lookedMs = 0;
  /** When the timer should fire. */
  #dueMs = 0;
  #quietLooks = 0;

  get isResting(): boolean {
    return this.#quietLooks >= quietLooksBeforeRest;
  }

  /** Returns what ends it. */
  follow(follower: LoopFollower): () => void {
    this.#followers.add(follower);
    if (this.#followers.size === 1) this.#start();
    return () => {
      if (this.#followers.delete(follower) && this.#followers.size === 0) this.#stop();
    };
  }

  /** A synchronous call to the disk took so long. */
  onDisk(durationMs: number): void {
    this.#detector?.onDisk(durationMs);
  }

  #start(): void {
    this.#thread ??= threadTimesReader();
    const detector = new StallDetector(() => performance.now(), this.#times(this.#thread));
    this.#detector = detector;
    this.#collections = new PerformanceObserver((list) => {
      for (const { startTime, duration } of list.getEntries()) detector.onGarbageCollection(startTime, duration);
    });
    this.#collections.observe({ entryTypes: ['gc'] });
    this.#wake(detector);
  }

  #stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#collections?.disconnect();
    setTurnWatch(null);
    this.#detector = null;
  }

  #wake(detector: StallDetector): void {
    this.#quietLooks = 0;
    setTurnWatch(detector);
    this.#lookEvery(intervalMs, (busyMs) => {
      this.#quietLooks = busyMs < quietMs ? this.#quietLooks + 1 : 0;
      if (this.isResting) this.#rest(detector);
    });
  }

  #rest(detector: StallDetector): void {
    const hasWoken = (): boolean => {
      const hasWork = busyMsAt(performance.now()) - this.#busyMs >= quietMs;
      if (hasWork) this.#wake(detector);
      return hasWork;
    };
    /** A wait for events must not count for the work that follows it. */
    const beforeWork = (): void => {
      if (!hasWoken() && detector.isBetweenWorks && performance.now() - this.#lookedMs >= intervalMs) this.#look(null);
    };
    setTurnWatch({
      begin: (work) => (beforeWork(), detector.begin(work)),
      resume: (work) => (beforeWork(), detector.resume(work)),
      end: (outer) => (detector.end(outer), void hasWoken()),
      settle: (work) => (detector.settle(work), void hasWoken()),
    } satisfies TurnWatch);
    this.#lookEvery(restingIntervalMs, (busyMs) => {
      if (busyMs >= quietMs) this.#wake(detector);
    });
  }

  /** `then` gets for how long the loop was busy since the look before. */
  #lookEvery(everyMs: number, then: (busyMs: number) => void): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#dueMs = performance.now() + everyMs;
    this.#timer = setInterval(() => {
      const busyBeforeMs = this.#busyMs;
      this.#look(this.#dueMs);
      this.#dueMs = this.#lookedMs + everyMs;
      if (this.#detector !== null) then(this.#busyMs - busyBeforeMs);
    }, everyMs).unref();
  }

  /** `dueMs` is null where no timer has fired, and so nothing can be late. */
  #look(dueMs: number | null): void {
    if (this.#detector === null || this.#thread === null) return;
    const expectedMs = dueMs === null ? Number.POSITIVE_INFINITY : dueMs - this.#lookedMs;
    const { lagMs, stall } = this.#detector.look(this.#times(this.#thread), expectedMs);
    for (const { onLook, onLag, onStall } of this.#followers) {
      onLook?.();
      if (dueMs !== null || lagMs > 0) onLag?.(lagMs);
      if (stall !== null) onStall?.(stall);
    }
  }

  #times(thread: ThreadTimesReader): LoopTimes {
    const nowMs = performance.now();
    const idleMs = performance.nodeTiming.idleTime;
    const busyMs = nowMs - idleMs;
    const mayBeStall = busyMs - this.#busyMs >= stallMs;
    this.#busyMs = busyMs;
    this.#lookedMs = nowMs;
    return { nowMs, idleMs, ...thread(mayBeStall) };
  }
}

function busyMsAt(nowMs: number): number {
  return nowMs - performance.nodeTiming.idleTime;
}
