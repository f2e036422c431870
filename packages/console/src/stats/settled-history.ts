/**
 * Combines the brokers' histories into one for the cluster.
 */
import type { HistoryPoint } from '../contract.ts';
import { historyStepMs } from './history.ts';
import type { HistoryStats } from './stats.ts';

/** The time after a step's start by which every broker has reported its sample. */
const settlingMs = historyStepMs + 3_000;

/**
 * Sums the brokers' samples by step, for the steps after `afterMs`. Brokers sample at different times, so the latest step is
 * omitted until all have reported. Otherwise every chart would end with a dip.
 */
export function settledHistory(
  histories: Iterable<readonly HistoryStats[]>,
  nowMs: number,
  afterMs = Number.NEGATIVE_INFINITY,
): HistoryPoint[] {
  const steps = new Map<number, HistoryPoint>();
  for (const points of histories) {
    for (const point of points) {
      const at = Math.floor(point.at / historyStepMs) * historyStepMs;
      if (at <= afterMs) continue;
      const sum = steps.get(at);
      steps.set(at, {
        at,
        bytesIn: (sum?.bytesIn ?? 0) + point.bytesIn,
        bytesOut: (sum?.bytesOut ?? 0) + point.bytesOut,
        recordsIn: (sum?.recordsIn ?? 0) + point.recordsIn,
        requests: (sum?.requests ?? 0) + point.requests,
        produceMs: slower(sum?.produceMs ?? null, point.produceMs),
        fetchMs: slower(sum?.fetchMs ?? null, point.fetchMs),
      });
    }
  }
  return [...steps.values()].filter(({ at }) => at + settlingMs <= nowMs).sort((a, b) => a.at - b.at);
}

function slower(known: number | null, ms: number): number | null {
  return ms < 0 ? known : Math.max(known ?? 0, ms);
}
