/** The time series behind the charts. */

export interface Rates {
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly recordsIn: number;
  readonly requests: number;
}

export interface HistoryPoint extends Rates {
  readonly at: number;
  readonly produceMs: number | null;
  readonly fetchMs: number | null;
}

export interface History {
  readonly stepMs: number;
  readonly points: readonly HistoryPoint[];
}
