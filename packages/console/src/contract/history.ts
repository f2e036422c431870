/** The time series behind the charts. */
import type { Rates } from './cluster.ts';

export interface HistoryPoint extends Rates {
  readonly at: number;
  readonly produceMs: number | null;
  readonly fetchMs: number | null;
}

export interface History {
  readonly stepMs: number;
  readonly points: readonly HistoryPoint[];
}
