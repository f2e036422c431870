/**
 * Monitors this process's event loop while it has subscribers, measuring its lag and the turns that block it.
 *
 * A timer samples every 40 ms while the loop is busy. When the loop is nearly idle, the monitor rests and samples only when
 * something else wakes the process. The first 5 ms of work restart the timer.
 *
 * There is one monitor per process. Brokers that share a process get the same reports, but only one of them logs them.
 */
import { availableParallelism } from 'node:os';
import { performance, PerformanceObserver } from 'node:perf_hooks';
import { setTurnWatch, type TurnWatch } from '@jackdaw/base';
import { StallDetector, stallMs, type LoopTimes, type Stall } from './stall-detector.ts';
import { threadTimesReader, type ThreadTimesReader } from './thread-time.ts';

export interface LoopFollower {
  /** Called at each sample, which is every 40 ms while the loop is busy. */
  readonly onSample?: () => void;
  /** Called with how late the timer was, or how long the loop was blocked. */
  readonly onLag?: (lagMs: number) => void;
  readonly onStall?: (stall: Stall) => void;
}

/** The event loop's busy and idle time since startup, and the number of cores that the process may use. */
export interface LoopLoad {
  readonly loopBusyMs: number;
  readonly loopIdleMs: number;
  readonly cores: number;
}

/** Cumulative times of the event loop, from an arbitrary origin. */
export interface LoopUsage {
  /** The time that the loop was not waiting for events. */
  readonly busyMs: number;
  /** The thread's CPU time, accurate to a few milliseconds. */
  readonly cpuMs: number;
}

/** A wake-up costs about 0.1 ms of CPU time, so this interval uses a quarter of a percent of a core. */
const intervalMs = 40;
/** The interval while resting, when the timer serves only to detect that the process was suspended. */
const restingIntervalMs = 500;
/** The loop counts as idle if it did less work than this between two samples. */
const quietMs = 5;
const quietSamplesBeforeRest = 12;

export class LoopWatch {
  readonly #followers = new Set<LoopFollower>();
  #detector: StallDetector | null = null;
  #timer: NodeJS.Timeout | null = null;
  #collections: PerformanceObserver | null = null;
  #thread: ThreadTimesReader | null = null;
  /** The loop's cumulative busy time as of the last sample. */
  #busyMs = 0;
  #sampledMs = 0;
  /** When the timer should fire. */
  #dueMs = 0;
  #quietSamples = 0;

  get isResting(): boolean {
    return this.#quietSamples >= quietSamplesBeforeRest;
  }

  /** Subscribes to the monitor. Returns a function that unsubscribes. */
  follow(follower: LoopFollower): () => void {
    this.#followers.add(follower);
    if (this.#followers.size === 1) this.#start();
    return () => {
      if (this.#followers.delete(follower) && this.#followers.size === 0) this.#stop();
    };
  }

  load(): LoopLoad {
    const { active, idle } = performance.eventLoopUtilization();
    return { loopBusyMs: Math.round(active), loopIdleMs: Math.round(idle), cores: availableParallelism() };
  }

  usage(): LoopUsage {
    this.#thread ??= threadTimesReader();
    return { busyMs: busyMsAt(performance.now()), cpuMs: this.#thread(false).cpuMs };
  }

  /** Records the duration of a synchronous disk call. */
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
    this.#quietSamples = 0;
    setTurnWatch(detector);
    this.#sampleEvery(intervalMs, (busyMs) => {
      this.#quietSamples = busyMs < quietMs ? this.#quietSamples + 1 : 0;
      if (this.isResting) this.#rest(detector);
    });
  }

  #rest(detector: StallDetector): void {
    const hasWoken = (): boolean => {
      const hasWork = busyMsAt(performance.now()) - this.#busyMs >= quietMs;
      if (hasWork) this.#wake(detector);
      return hasWork;
    };
    /** Takes a sample before work starts, so that the preceding idle time is not attributed to it. */
    const beforeWork = (): void => {
      if (!hasWoken() && detector.isBetweenWorks && performance.now() - this.#sampledMs >= intervalMs) this.#sample(null);
    };
    setTurnWatch({
      begin: (work) => (beforeWork(), detector.begin(work)),
      resume: (work) => (beforeWork(), detector.resume(work)),
      end: (outer) => (detector.end(outer), void hasWoken()),
      settle: (work) => (detector.settle(work), void hasWoken()),
    } satisfies TurnWatch);
    this.#sampleEvery(restingIntervalMs, (busyMs) => {
      if (busyMs >= quietMs) this.#wake(detector);
    });
  }

  /** Restarts the sampling timer. `then` receives the loop's busy time since the previous sample. */
  #sampleEvery(everyMs: number, then: (busyMs: number) => void): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#dueMs = performance.now() + everyMs;
    this.#timer = setInterval(() => {
      const busyBeforeMs = this.#busyMs;
      this.#sample(this.#dueMs);
      this.#dueMs = this.#sampledMs + everyMs;
      if (this.#detector !== null) then(this.#busyMs - busyBeforeMs);
    }, everyMs).unref();
  }

  /** Takes a sample. `dueMs` is null if it was not triggered by the timer, in which case there is no lag to measure. */
  #sample(dueMs: number | null): void {
    if (this.#detector === null || this.#thread === null) return;
    const expectedMs = dueMs === null ? Number.POSITIVE_INFINITY : dueMs - this.#sampledMs;
    const { lagMs, stall } = this.#detector.sample(this.#times(this.#thread), expectedMs);
    for (const { onSample, onLag, onStall } of this.#followers) {
      onSample?.();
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
    this.#sampledMs = nowMs;
    return { nowMs, idleMs, ...thread(mayBeStall) };
  }
}

function busyMsAt(nowMs: number): number {
  return nowMs - performance.nodeTiming.idleTime;
}
