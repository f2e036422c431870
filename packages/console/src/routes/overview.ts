/**
 * Routes for cluster-wide data: the overview, brokers, timeline and recent history.
 */
import { ApiError } from '@jackdaw/http';
import type { History, HistoryPoint } from '../contract.ts';
import type { HistoryStats } from '../stats/stats.ts';
import { historyStepMs } from '../stats/history.ts';
import type { Route } from '../http/call.ts';
import { canSeeEvent } from '../permissions.ts';
import { brokerRows } from './broker-rows.ts';
import { overviewOf } from './health.ts';

export const overviewRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/overview',
    handle: async (call) => {
      call.rights.expectOnCluster('DESCRIBE');
      await Promise.all([call.stats.whenKnown(), call.counts.whenKnown()]);
      return overviewOf(call);
    },
  },
  {
    method: 'GET',
    path: '/brokers',
    handle: async (call) => {
      call.rights.expectOnCluster('DESCRIBE');
      await Promise.all([call.stats.whenKnown(), call.counts.whenKnown()]);
      return { brokers: brokerRows(call) };
    },
  },
  {
    method: 'GET',
    path: '/timeline',
    handle: ({ timeline, rights }) => {
      rights.expectOnCluster('DESCRIBE');
      return { events: timeline.events.filter((event) => canSeeEvent(rights, event)) };
    },
  },
  {
    method: 'GET',
    path: '/history',
    handle: async ({ host, stats, rights, query }): Promise<History> => {
      const topic = query.get('topic');
      if (topic === null) rights.expectOnCluster('DESCRIBE');
      else if (!rights.authorize('TOPIC', topic, 'DESCRIBE')) {
        throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `not authorized to describe topic ${topic}`);
      }
      await stats.whenKnown();
      const byBroker = topic === null ? stats.history : await stats.historyOf(topic);
      return { stepMs: historyStepMs, points: settledHistory(byBroker.values(), host.clock.wallMs()) };
    },
  },
];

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
