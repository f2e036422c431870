/**
 * Event-loop metrics: recent lag, utilization, and the stalls since startup by cause.
 */
import { performance } from 'node:perf_hooks';
import type { LoopWatch } from '../../runtime/platform/loop-watch.ts';
import { unnamedWork, type Stall } from '../../runtime/platform/stall-detector.ts';
import { DurationCounts } from './duration-counts.ts';
import { gauge, type Family, type Sample } from '../../runtime/metrics/family.ts';

/**
 * The length of a window of lag samples. Two windows alternate, so that every scrape sees the worst lag of the last one to two
 * minutes, however many scrapers there are.
 */
const windowMs = 60_000;
/** The limit on distinct work names. They are defined by the broker and few; any excess is counted as 'other'. */
const maxNames = 500;
const otherWork = 'other';

interface Window {
  readonly lags: DurationCounts;
  samples: number;
  shortestMs: number;
  longestMs: number;
  sumMs: number;
  squaresMs: number;
}

function emptyWindow(lags = new DurationCounts()): Window {
  return { lags, samples: 0, shortestMs: Number.POSITIVE_INFINITY, longestMs: 0, sumMs: 0, squaresMs: 0 };
}

interface WorkStalls {
  count: number;
  readonly ms: Record<'computing' | 'garbage' | 'disk' | 'waiting', number>;
}

function noStalls(): WorkStalls {
  return { count: 0, ms: { computing: 0, garbage: 0, disk: 0, waiting: 0 } };
}

export class LoopStats {
  readonly #unfollow: (() => void) | undefined;
  #last = emptyWindow();
  #current = emptyWindow();
  #turnMs = performance.now() + windowMs;
  /**
   * The stalls by the name of their cause. It starts with a zero entry, so that Prometheus sees the first stall as an increase.
   */
  readonly #stalls = new Map<string, WorkStalls>([[unnamedWork, noStalls()]]);
  #utilization = performance.eventLoopUtilization();

  constructor(loop: LoopWatch | undefined) {
    const onLag = (lagMs: number): void => this.onLag(lagMs, performance.now());
    this.#unfollow = loop?.follow({ onLag, onStall: (stall) => this.onStall(stall) });
  }

  close(): void {
    this.#unfollow?.();
  }

  onLag(lagMs: number, nowMs: number): void {
    if (nowMs >= this.#turnMs) {
      const { lags } = this.#last;
      lags.clear();
      this.#last = this.#current;
      this.#current = emptyWindow(lags);
      this.#turnMs = nowMs + windowMs;
    }
    const current = this.#current;
    current.lags.add(lagMs);
    current.samples++;
    current.shortestMs = Math.min(current.shortestMs, lagMs);
    current.longestMs = Math.max(current.longestMs, lagMs);
    current.sumMs += lagMs;
    current.squaresMs += lagMs * lagMs;
  }

  onStall(stall: Stall): void {
    const name = this.#stalls.has(stall.work) || this.#stalls.size < maxNames ? stall.work : otherWork;
    const known = this.#stalls.get(name) ?? noStalls();
    known.count++;
    known.ms.computing += stall.computingMs;
    known.ms.garbage += stall.garbageMs;
    known.ms.disk += stall.diskMs;
    known.ms.waiting += stall.waitingMs;
    this.#stalls.set(name, known);
  }

  /** Returns the event loop's utilization since the last call, from 0 to 1. */
  busyShare(): number {
    const current = performance.eventLoopUtilization();
    const { utilization } = performance.eventLoopUtilization(current, this.#utilization);
    this.#utilization = current;
    return utilization;
  }

  families(): Family[] {
    return [
      {
        name: 'jackdaw_eventloop_lag_seconds',
        help: 'Delay of the event loop in the last one to two minutes',
        type: 'gauge',
        samples: () => this.#lagSamples(),
      },
      {
        name: 'jackdaw_eventloop_stalls_total',
        help: 'Event loop stalls of 20 ms or more, by the work that caused them',
        type: 'counter',
        samples: () => Array.from(this.#stalls, ([work, { count }]) => ({ labels: { work }, value: count })),
      },
      {
        name: 'jackdaw_eventloop_stall_seconds_total',
        help: 'Time spent in event loop stalls, by the work that caused them and how it was spent',
        type: 'counter',
        samples: () =>
          [...this.#stalls].flatMap(([work, { ms }]) =>
            Object.entries(ms).map(([spent, value]) => ({ labels: { work, spent }, value: value / 1_000 })),
          ),
      },
    ];
  }

  /** Replacements for prom-client's event-loop metrics, with the same names and help texts. */
  processFamilies(): Family[] {
    const [last, current] = [this.#last, this.#current];
    const samples = Math.max(1, last.samples + current.samples);
    const meanMs = (last.sumMs + current.sumMs) / samples;
    const varianceMs = Math.max(0, (last.squaresMs + current.squaresMs) / samples - meanMs * meanMs);
    const shortestMs = Math.min(last.shortestMs, current.shortestMs);
    const named = (name: string, help: string, ms: number): Family =>
      gauge(`nodejs_eventloop_lag_${name}_seconds`, help, () => ms / 1_000);
    return [
      named('min', 'The minimum recorded event loop delay.', Number.isFinite(shortestMs) ? shortestMs : 0),
      named('max', 'The maximum recorded event loop delay.', this.#lagMs(1)),
      named('mean', 'The mean of the recorded event loop delays.', meanMs),
      named('stddev', 'The standard deviation of the recorded event loop delays.', Math.sqrt(varianceMs)),
      ...[50, 90, 99].map((percent) =>
        named(`p${percent}`, `The ${percent}th percentile of the recorded event loop delays.`, this.#lagMs(percent / 100)),
      ),
    ];
  }

  #lagSamples(): Sample[] {
    return [0.5, 0.99, 1].map((quantile) => ({ labels: { quantile }, value: this.#lagMs(quantile) / 1_000 }));
  }

  #lagMs(quantile: number): number {
    const [last, current] = [this.#last, this.#current];
    return quantile === 1 ? Math.max(last.longestMs, current.longestMs) : current.lags.quantileMs(quantile, last.lags);
  }
}
