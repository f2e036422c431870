/**
 * Measures event-loop turns from inside the process: timer delay, and the CPU time of the longest turns. Garbage collection is
 * reported separately. Time spent waiting for a CPU on a busy machine is excluded from the CPU time.
 *
 * A timer takes samples. The interval between two samples bounds the length of any turn in it, and only a long turn makes that
 * interval long.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { constants, performance, PerformanceObserver } from 'node:perf_hooks';

export interface TurnReport {
  /** How late the sampling timer fired, in milliseconds. */
  readonly lateness: { readonly maxMs: number; readonly p99Ms: number; readonly p50Ms: number };
  /** The CPU time of the longest turn, excluding GC. It can be too high by up to one sampling interval. */
  readonly longestMs: number;
  /** The most CPU time spent on garbage collection in a single turn. */
  readonly longestGarbageMs: number;
  /** The longest turns, in descending order of CPU time. */
  readonly longest: readonly LongTurn[];
  /** The total duration of all garbage collections. */
  readonly garbageMs: number;
  readonly fullCollections: number;
}

interface Sample {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly cpuMs: number;
}

export interface LongTurn {
  /** The start of the turn, on the `performance.now()` clock. */
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly computingMs: number;
}

interface Collection {
  readonly startMs: number;
  readonly durationMs: number;
  readonly isFull: boolean;
}

/** How long to wait for the last GC events, which Node reports with a short delay. */
const settleMs = 30;
/** The number of longest turns to include in the report. */
const maxLongest = 20;
/** Samples with less CPU time than this are discarded. */
const minCpuMs = 4;

export class TurnRecorder {
  readonly #everyMs: number;
  readonly #statistics = openSync('/proc/thread-self/schedstat', 'r');
  readonly #text = Buffer.alloc(64);
  readonly #lateMs: number[] = [];
  readonly #samples: Sample[] = [];
  readonly #collections: Collection[] = [];
  readonly #observer: PerformanceObserver;
  readonly #timer: NodeJS.Timeout;
  #lastMs: number;
  #lastCpuMs: number;

  constructor(everyMs: number) {
    this.#everyMs = everyMs;
    this.#observer = new PerformanceObserver((list) => {
      for (const entry of list.getEntries()) {
        const { kind } = (entry as { detail?: { kind?: number } }).detail ?? {};
        const isFull = kind === constants.NODE_PERFORMANCE_GC_MAJOR;
        this.#collections.push({ startMs: entry.startTime, durationMs: entry.duration, isFull });
      }
    });
    this.#observer.observe({ entryTypes: ['gc'] });
    this.#lastMs = performance.now();
    this.#lastCpuMs = this.#cpuMs();
    this.#timer = setInterval(() => this.#takeSample(), everyMs);
    this.#timer.unref();
  }

  async end(): Promise<TurnReport> {
    this.#takeSample();
    clearInterval(this.#timer);
    await new Promise((resolve) => setTimeout(resolve, settleMs));
    this.#observer.disconnect();
    closeSync(this.#statistics);
    const late = Float64Array.from(this.#lateMs).toSorted();
    const at = (share: number): number => late[Math.min(late.length - 1, Math.floor(share * late.length))] ?? 0;
    const turns = this.#samples.map((sample) => this.#withoutGarbage(sample));
    return {
      lateness: { maxMs: at(1), p99Ms: at(0.99), p50Ms: at(0.5) },
      longestMs: turns.reduce((most, { computingMs }) => Math.max(most, computingMs), 0),
      longestGarbageMs: turns.reduce((most, { garbageMs }) => Math.max(most, garbageMs), 0),
      longest: turns.toSorted((a, b) => b.computingMs - a.computingMs).slice(0, maxLongest),
      garbageMs: this.#collections.reduce((sum, { durationMs }) => sum + durationMs, 0),
      fullCollections: this.#collections.filter(({ isFull }) => isFull).length,
    };
  }

  #takeSample(): void {
    const nowMs = performance.now();
    const cpuMs = this.#cpuMs();
    this.#lateMs.push(Math.max(0, nowMs - this.#lastMs - this.#everyMs));
    const sample = { sinceMs: this.#lastMs, untilMs: nowMs, cpuMs: cpuMs - this.#lastCpuMs };
    if (sample.cpuMs >= minCpuMs) this.#samples.push(sample);
    this.#lastMs = nowMs;
    this.#lastCpuMs = cpuMs;
  }

  /** Splits a sample's CPU time into GC and other work. Assumes that both were preempted to the same degree. */
  #withoutGarbage({ sinceMs, untilMs, cpuMs }: Sample): LongTurn & { readonly garbageMs: number } {
    const collected = this.#collections.filter(({ startMs }) => startMs >= sinceMs && startMs < untilMs);
    const collectedMs = collected.reduce((sum, { durationMs }) => sum + durationMs, 0);
    const garbageMs = cpuMs * Math.min(1, collectedMs / (untilMs - sinceMs));
    return { sinceMs, untilMs, computingMs: cpuMs - garbageMs, garbageMs };
  }

  #cpuMs(): number {
    // This call makes Linux update the running thread's CPU time in schedstat.
    process.cpuUsage();
    const length = readSync(this.#statistics, this.#text, 0, this.#text.length, 0);
    return Number.parseInt(this.#text.toString('latin1', 0, length), 10) / 1e6;
  }
}
