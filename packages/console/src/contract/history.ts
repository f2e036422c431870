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

/** One step of a topic's, group's or broker's chart. A value is null if it is unknown or does not apply. */
export interface ChartPoint {
  /** The start of the step. Rates are its means per second, and the other values are from its last sample. */
  readonly at: number;
  readonly bytesIn: number | null;
  readonly bytesOut: number | null;
  /** The rate at which groups finished records. */
  readonly recordsOut: number | null;
  readonly bytes: number | null;
  readonly lag: number | null;
  readonly lagSeconds: number | null;
}

export interface ChartHistory {
  readonly stepMs: number;
  readonly points: readonly ChartPoint[];
  /** The brokers that are unreachable or have restarted during the period, so that their share of the values is missing. */
  readonly incompleteBrokers: readonly number[];
}
