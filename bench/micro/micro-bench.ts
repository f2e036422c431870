/**
 * The micro-benchmark harness. A hot function is compared with its "limit": a baseline that does only the unavoidable work. The
 * two are timed alternately, so that background load affects both, and the best of several samples is reported.
 */
import type { MicroResult } from '../report/bench-record.ts';

export interface Micro {
  readonly name: string;
  /** Calls the benchmarked function `calls` times. The result is retained, so that the calls cannot be optimized away. */
  run(calls: number): unknown;
  /** Calls the baseline function `calls` times. */
  runLimit(calls: number): unknown;
  /** A short description of the baseline. */
  readonly limit: string;
  /** The number of bytes processed per call, if throughput is meaningful. */
  readonly bytes?: number;
  /** Caps the calls per sample, for functions that consume a resource such as disk space. */
  readonly maxCalls?: number;
  close?(): Promise<void>;
}

const samples = 7;
const minSampleMs = 25;
let sink: unknown;

export function measureMicro(micro: Micro): MicroResult {
  const calls = callsFor(micro, (count) => micro.run(count));
  const limitCalls = callsFor(micro, (count) => micro.runLimit(count));
  let best = Infinity;
  let bestLimit = Infinity;
  for (let i = 0; i < samples; i++) {
    best = Math.min(best, nanosecondsOf(() => micro.run(calls)) / calls);
    bestLimit = Math.min(bestLimit, nanosecondsOf(() => micro.runLimit(limitCalls)) / limitCalls);
  }
  return {
    name: micro.name,
    unit: 'ns',
    nanoseconds: best,
    limitNanoseconds: bestLimit,
    limit: micro.limit,
    bytes: micro.bytes ?? 0,
  };
}

/** Finds a call count that makes a sample long enough to time accurately. This also warms up the code. */
function callsFor({ maxCalls = Infinity }: Micro, run: (calls: number) => unknown): number {
  let calls = 1;
  for (;;) {
    const ms = nanosecondsOf(() => run(calls)) / 1e6;
    if (ms >= minSampleMs || calls >= maxCalls) return calls;
    calls = Math.min(maxCalls, Math.ceil(calls * Math.min(10, Math.max(2, (minSampleMs * 1.2) / Math.max(ms, 0.01)))));
  }
}

function nanosecondsOf(work: () => unknown): number {
  const began = process.hrtime.bigint();
  sink = work();
  return Number(process.hrtime.bigint() - began);
}

/** Exposes the last result, so that the compiler cannot treat it as unused. It has no callers. */
export function lastResult(): unknown {
  return sink;
}
