/** The fake cluster's time lags, warnings and chart histories. */
import type { ChartHistory, GroupProgress, GroupRow } from '@jackdaw/console';

/** Group 42 is stuck and about to lose records, and group 3 is catching up. */
export function progressOf(index: number, lag: number): GroupProgress {
  const healthy = {
    stalledSeconds: 0,
    retentionUsed: 0.01,
    expiresInSeconds: 590_000,
    deletedRecords: 0,
    skippedRecords: 0,
    pendingReplayRecords: 0,
    mayOmitTopics: index === 1,
    warnings: [],
  };
  if (index === 42) {
    const risks = {
      stalledSeconds: 2_400,
      retentionUsed: 0.9,
      expiresInSeconds: 8_640,
      warnings: ['stuck', 'retention'] as const,
    };
    return { ...healthy, ...risks, lagSeconds: 77_760, trend: 'growing', growthRate: 310, catchUpSeconds: null };
  }
  if (index === 3) return { ...healthy, lagSeconds: 4_030, trend: 'shrinking', growthRate: -900, catchUpSeconds: 1_389 };
  if (index % 7 === 0 && lag > 0) return { ...healthy, lagSeconds: null, trend: null, growthRate: null, catchUpSeconds: null };
  const isCaughtUp = lag < 1_500;
  const trend = isCaughtUp ? 'caught-up' : 'steady';
  return { ...healthy, lagSeconds: lag / 300, trend, growthRate: 0, catchUpSeconds: isCaughtUp ? 0 : null };
}

export function topicLag(groups: Iterable<GroupRow>): { readonly groups: readonly GroupRow[] } {
  return { groups: [...groups].slice(0, 50) };
}

/** The history has a gap, as after an outage. */
export function chartHistory(query: URLSearchParams, incompleteBrokers: readonly number[]): ChartHistory {
  const [stepMs, length] = query.get('range') === '30m' ? [60_000, 31] : [300_000, 73];
  const last = Math.floor(Date.now() / stepMs) * stepMs;
  const points = Array.from({ length }, (_none, index) => {
    const known = (value: number): number | null => (index === 20 || index === 21 ? null : Math.round(value));
    const wave = 1 + Math.sin(index / 6) / 3;
    const behind = Math.max(0, index / length - 0.6) / 0.4;
    return {
      at: last - (length - 1 - index) * stepMs,
      bytesIn: known(2e6 * wave),
      bytesOut: known(3.4e6 * wave),
      recordsOut: known(behind > 0 ? 40 : 310 * wave),
      bytes: known(4e10 + index * 5e8),
      lag: known(900 + 1_250_000 * behind),
      lagSeconds: known(3 + 4_000 * behind),
    };
  });
  return { stepMs, points, incompleteBrokers, brokersAtLimit: incompleteBrokers };
}
