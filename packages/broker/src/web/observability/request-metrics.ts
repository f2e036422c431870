/**
 * Request counts and latencies by API, kept as plain numbers for /metrics to read. The tables are bounded, because their keys
 * are the broker's own APIs, versions and error codes.
 *
 * Quantiles favor the last few minutes, like Kafka's "biased" histograms: a sample weighs e times as much as one that is 67 s
 * older.
 */
import type { Clock } from '@jackdaw/base';
import type { ErrorCode } from '@jackdaw/protocol';
import { DurationCounts } from './duration-counts.ts';
import { LatencyHistogram } from '../../runtime/metrics/latency-histogram.ts';

/** One completed request. */
export interface RequestObservation {
  /** The API's name as in Kafka's metrics ("Produce", "FetchConsumer", "FetchFollower", …), never client-supplied text. */
  readonly api: string;
  readonly version: number;
  /** The error code if the whole request failed, or 0. */
  readonly errorCode: ErrorCode;
  /** The time spent in the handler before its first await. */
  readonly localSeconds: number;
  /** The time spent waiting for replicas, data or the group. */
  readonly remoteSeconds: number;
  /** The throttle time returned to the client. */
  readonly throttleSeconds: number;
}

export interface ApiMetrics {
  readonly api: string;
  /** Requests by version. */
  readonly requests: ReadonlyMap<number, number>;
  /** Responses by error code, 0 included. */
  readonly errors: ReadonlyMap<number, number>;
  /** All latencies since startup, unweighted. */
  readonly sinceStart: LatencyHistogram;
  /** Latencies weighted toward recent samples. */
  readonly total: DurationCounts;
  readonly local: DurationCounts;
  readonly remote: DurationCounts;
  readonly throttle: DurationCounts;
}

/** More than Kafka's number of APIs, versions or error codes. Any excess indicates a bug and is not counted. */
const maxEntries = 512;

/** Kafka's sample decay rate, per millisecond. */
const decay = 0.015 / 1_000;
/** Decay is implemented by giving new samples ever larger weights, so all weights are rescaled at this interval. */
const rescaleMs = 3_600_000;

export class RequestMetrics {
  readonly #clock: Clock;
  #weightOneMs: number;
  readonly #apis = new Map<string, ApiMetrics & { requests: Map<number, number>; errors: Map<number, number> }>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#weightOneMs = clock.monotonicMs();
  }

  observe(observation: RequestObservation): void {
    const metrics = this.#apis.get(observation.api) ?? this.#add(observation.api);
    if (metrics === null) return;
    increment(metrics.requests, observation.version);
    increment(metrics.errors, observation.errorCode);
    const { localSeconds, remoteSeconds, throttleSeconds } = observation;
    const weight = this.#weightNow();
    metrics.sinceStart.observe(localSeconds + remoteSeconds);
    metrics.total.add((localSeconds + remoteSeconds) * 1_000, weight);
    metrics.local.add(localSeconds * 1_000, weight);
    metrics.remote.add(remoteSeconds * 1_000, weight);
    metrics.throttle.add(throttleSeconds * 1_000, weight);
  }

  apis(): Iterable<ApiMetrics> {
    return this.#apis.values();
  }

  #weightNow(): number {
    const nowMs = this.#clock.monotonicMs();
    const ageMs = nowMs - this.#weightOneMs;
    if (ageMs < rescaleMs) return Math.exp(decay * ageMs);
    for (const { total, local, remote, throttle } of this.#apis.values()) {
      for (const durations of [total, local, remote, throttle]) durations.scale(Math.exp(-decay * ageMs));
    }
    this.#weightOneMs = nowMs;
    return 1;
  }

  #add(api: string): (ApiMetrics & { requests: Map<number, number>; errors: Map<number, number> }) | null {
    if (this.#apis.size >= maxEntries) return null;
    const metrics = {
      api,
      requests: new Map<number, number>(),
      errors: new Map<number, number>(),
      sinceStart: new LatencyHistogram(),
      total: new DurationCounts(),
      local: new DurationCounts(),
      remote: new DurationCounts(),
      throttle: new DurationCounts(),
    };
    this.#apis.set(api, metrics);
    return metrics;
  }
}

function increment(counts: Map<number, number>, key: number): void {
  const count = counts.get(key);
  if (count === undefined && counts.size >= maxEntries) return;
  counts.set(key, (count ?? 0) + 1);
}
