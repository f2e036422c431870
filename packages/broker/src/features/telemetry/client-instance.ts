/**
 * One client instance that sends telemetry to this broker: the rules for when it may send requests (Kafka's
 * `ClientMetricsInstance`), and what it last reported.
 */
import { ErrorCode, type TelemetryState } from '@jackdaw/protocol';
import type { CounterReading, DecodedPush } from './decode-push.ts';
import type { ClientSubscription } from './subscriptions.ts';

/** A client's last telemetry push counts as recent for three push intervals, but for at least this long. */
export const minInstanceExpiryMs = 60_000;

export interface Report extends Pick<DecodedPush, 'latencyAvgMs' | 'latencyMaxMs' | 'seriesCount'> {
  readonly receivedMs: number;
  readonly hasRetries: boolean;
  readonly hasErrors: boolean;
  /** Null if there was no memory for the series. */
  readonly encodedSeries: Uint8Array | null;
}

/** A total that is built from a client's readings. It is NaN until the first one. */
export class ReportedCounter {
  total = Number.NaN;
  #lastCumulative = 0;

  /** Returns the increase, or NaN if there is no reading. */
  add(reading: CounterReading | null): number {
    if (reading === null) return Number.NaN;
    const { value, isDelta } = reading;
    // A cumulative value that falls has been reset.
    const increase = isDelta || value < this.#lastCumulative ? value : value - this.#lastCumulative;
    if (!isDelta) this.#lastCumulative = value;
    this.total = addKnown(this.total, increase);
    return increase;
  }
}

/** Adds two numbers of which either may be unknown (NaN). The sum is unknown only if both are. */
export function addKnown(a: number, b: number): number {
  return Number.isNaN(a) ? b : Number.isNaN(b) ? a : a + b;
}

export class ClientInstance {
  readonly id: string;
  readonly retries = new ReportedCounter();
  readonly errors = new ReportedCounter();
  report: Report | null = null;
  lastPushError: ErrorCode = ErrorCode.NONE;
  isTerminated = false;
  /** The version of the cluster's subscriptions from which `subscription` was computed, or null if it must be computed again. */
  subscriptionsVersion: number | null = null;
  subscription = { id: 0, intervalMs: 0, hasMetrics: false, isExcluded: false };
  #lastGetMs = Number.NEGATIVE_INFINITY;
  #lastPushMs = Number.NEGATIVE_INFINITY;
  /** The first push may come at any time, because clients add jitter to it. */
  #isFirstPush = true;

  constructor(id: string) {
    this.id = id;
  }

  get expiryMs(): number {
    return Math.max(minInstanceExpiryMs, 3 * this.subscription.intervalMs);
  }

  get state(): TelemetryState {
    if (this.subscription.isExcluded) return 'excluded';
    if (!this.subscription.hasMetrics) return 'not-subscribed';
    if (this.#mustResubscribe || this.lastPushError === ErrorCode.NONE) return this.report === null ? 'waiting' : 'reporting';
    return 'rejected';
  }

  get #mustResubscribe(): boolean {
    const error = this.lastPushError;
    return error === ErrorCode.UNKNOWN_SUBSCRIPTION_ID || error === ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
  }

  /** After a change of the subscriptions, or on a new connection, the client may send its next request at once. */
  subscribe({ id, intervalMs, metrics, isExcluded }: ClientSubscription, version: number): void {
    this.subscription = { id, intervalMs, hasMetrics: metrics.length > 0, isExcluded };
    if (version === this.subscriptionsVersion) return;
    this.subscriptionsVersion = version;
    this.#lastGetMs = Number.NEGATIVE_INFINITY;
    this.#lastPushMs = Number.NEGATIVE_INFINITY;
  }

  /** Returns whether a GetTelemetrySubscriptions request is allowed now, and if so records it. */
  tryGet(nowMs: number): boolean {
    if (!this.#mustResubscribe && nowMs - Math.max(this.#lastGetMs, this.#lastPushMs) < this.subscription.intervalMs)
      return false;
    if (this.#mustResubscribe) this.lastPushError = ErrorCode.NONE;
    this.#lastGetMs = nowMs;
    this.#isFirstPush = true;
    return true;
  }

  /** Returns whether a push is allowed now, and if so records it. */
  tryPush(nowMs: number): boolean {
    if (!this.#isFirstPush && nowMs - this.#lastPushMs < this.subscription.intervalMs) return false;
    this.#lastPushMs = nowMs;
    this.#isFirstPush = false;
    return true;
  }
}
