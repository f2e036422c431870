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
  /**
   * The time at which the chart step starts. The point's rates are per-second means over the step, and its other values come from
   * the step's last sample.
   */
  readonly at: number;
  readonly bytesIn: number | null;
  readonly bytesOut: number | null;
  /** The rate at which groups consumed records, per second. */
  readonly recordsOut: number | null;
  readonly bytes: number | null;
  readonly lag: number | null;
  readonly lagSeconds: number | null;
}

export interface ChartHistory {
  readonly stepMs: number;
  readonly points: readonly ChartPoint[];
  /**
   * The brokers whose data is missing from the points, because they are unreachable, have restarted or have reached their limit
   * on stored history.
   */
  readonly incompleteBrokers: readonly number[];
  /**
   * The brokers in `incompleteBrokers` whose limit on stored history left no room for this topic, or for a group that reads it.
   */
  readonly brokersAtLimit: readonly number[];
}
