/**
 * Tracks each client's quota usage on this broker and computes throttle times.
 *
 * As in Kafka, a client over its quota is throttled rather than rejected: the response carries `throttleTimeMs`, and the
 * connection is muted for that long (KIP-219). Only controller mutations are rejected, and only for clients that support the
 * error (KIP-599).
 */
import { LruMap, type Clock } from '@jackdaw/base';
import {
  connectionRates,
  limitsOf,
  maxQuotaClientIdLength,
  quotaScope,
  RateMeter,
  TokenBucket,
  type AccessDelta,
  type ClientLimit,
  type ClientLimits,
  type MetadataImage,
  type MeterWindows,
  type UserQuotaKind,
} from '@jackdaw/metadata';

export interface ClientQuotaManagerOptions {
  readonly clock: Clock;
  readonly image: () => Pick<MetadataImage, 'access'>;
  readonly windows: MeterWindows;
  /** The sample windows for the controller mutation quota. */
  readonly controllerWindows: MeterWindows;
}

/** One client's quotas, as they apply to the current request. */
export interface ClientQuota {
  /** Records the bytes of a Produce request and returns the throttle time in ms. */
  recordProduce(bytes: number): number;
  /**
   * Records the size of a Fetch response and returns the throttle time in ms. `bytesOf` is called only if the client has a
   * fetch quota. A throttled client gets an empty response instead, so the bytes are not counted.
   */
  recordFetch(bytesOf: () => number): number;
  /** Refunds recorded fetch bytes that were not sent after all. */
  refundFetch(bytes: number): void;
  /** The largest Fetch response that the quota can allow, in bytes. */
  readonly maxFetchBytes: number;
  /** Records the time spent handling a request and returns the throttle time in ms. */
  recordRequestTime(ms: number): number;
  /** Records handling time spent after the throttle time was computed. It affects the next request. */
  recordExtraRequestTime(ms: number): void;
  /** Charges the creation or deletion of partitions to the controller mutation quota. Returns false if the quota is exhausted. */
  tryChargeMutations(partitions: number): boolean;
  /** Charges mutations unconditionally. A negative count refunds mutations that did not happen. */
  chargeMutations(partitions: number): void;
  /** Returns the time until the controller mutation quota allows further changes. */
  mutationThrottleMs(): number;
}

/** The maximum number of cached clients and meters. The least recently used are evicted first. */
const maxCacheEntries = 20_000;

export class ClientQuotaManager {
  readonly #options: ClientQuotaManagerOptions;
  readonly #limits = new LruMap<string, ClientLimits>(maxCacheEntries);
  readonly #meters = new LruMap<string, RateMeter>(maxCacheEntries);
  readonly #buckets = new LruMap<string, TokenBucket>(maxCacheEntries);
  #connectionRates: ((address: string) => number | null) | null = null;
  /** The number and total duration of throttled responses since startup, by quota type. */
  readonly pauses: Record<UserQuotaKind, { count: number; ms: number }> = {
    produce: { count: 0, ms: 0 },
    fetch: { count: 0, ms: 0 },
    request: { count: 0, ms: 0 },
    controllerMutation: { count: 0, ms: 0 },
  };

  constructor(options: ClientQuotaManagerOptions) {
    this.#options = options;
  }

  publish({ quotas }: AccessDelta): void {
    if (quotas.size === 0) return;
    this.#limits.clear();
    this.#connectionRates = null;
  }

  /** Returns the connection creation rate allowed for an address, per second, or null if it is unlimited. */
  connectionRateOf(address: string): number | null {
    this.#connectionRates ??= connectionRates(this.#options.image().access.quotas);
    return this.#connectionRates(address);
  }

  /** Returns null if no quotas are configured, which keeps the common case free of overhead. */
  of(user: string, clientId: string): ClientQuota | null {
    const { quotas } = this.#options.image().access;
    if (quotas.size === 0) return null;
    const lookUp = (): ClientLimits => limitsOf(quotas, { user, clientId });
    const isCached = clientId.length <= maxQuotaClientIdLength;
    const limits = isCached ? getOrCreateCached(this.#limits, quotaScope(user, clientId), lookUp) : lookUp();
    return this.#quotaWith(limits);
  }

  #quotaWith({ produce, fetch, request, controllerMutation }: ClientLimits): ClientQuota {
    const { clock, windows } = this.#options;
    const window = windows.lengthMs;
    return {
      recordProduce: (bytes) => this.#record('produce', produce, { value: bytes }),
      recordFetch: (bytesOf) => (fetch === null ? 0 : this.#recordFetch(fetch, bytesOf())),
      refundFetch: (bytes) => {
        if (fetch !== null) this.#meterOf('fetch', fetch).record(-bytes, clock.monotonicMs());
      },
      maxFetchBytes: fetch === null ? Number.POSITIVE_INFINITY : (fetch.limit * (windows.count - 1) * window) / 1_000,
      // The quota is a percentage of one thread: 100% is 1,000 ms per second. As in Kafka, throttling is capped at one window.
      recordRequestTime: (ms) => this.#record('request', request, { value: ms / 10, maxThrottleMs: window }),
      recordExtraRequestTime: (ms) => {
        if (request !== null) this.#meterOf('request', request).record(ms / 10, clock.monotonicMs());
      },
      tryChargeMutations: (partitions) => {
        if (controllerMutation === null) return true;
        const bucket = this.#bucketOf(controllerMutation);
        const nowMs = clock.monotonicMs();
        if (bucket.throttleTimeMs(controllerMutation.limit, nowMs) > 0) return false;
        bucket.spend(partitions, controllerMutation.limit, nowMs);
        return true;
      },
      chargeMutations: (partitions) => {
        if (controllerMutation === null) return;
        this.#bucketOf(controllerMutation).spend(partitions, controllerMutation.limit, clock.monotonicMs());
      },
      mutationThrottleMs: () => {
        if (controllerMutation === null) return 0;
        const throttleTimeMs = this.#bucketOf(controllerMutation).throttleTimeMs(controllerMutation.limit, clock.monotonicMs());
        return this.#count('controllerMutation', throttleTimeMs);
      },
    };
  }

  #record(
    kind: UserQuotaKind,
    limit: ClientLimit | null,
    { value, maxThrottleMs = Number.POSITIVE_INFINITY }: { readonly value: number; readonly maxThrottleMs?: number },
  ): number {
    if (limit === null) return 0;
    const meter = this.#meterOf(kind, limit);
    const nowMs = this.#options.clock.monotonicMs();
    meter.record(value, nowMs);
    return this.#count(kind, Math.min(maxThrottleMs, meter.throttleTimeMs(limit.limit, nowMs)));
  }

  #recordFetch(limit: ClientLimit, bytes: number): number {
    const meter = this.#meterOf('fetch', limit);
    const nowMs = this.#options.clock.monotonicMs();
    // Never throttle a client that has not fetched anything recently. Otherwise a batch larger than the quota's burst size could
    // never be sent.
    const isFirst = meter.total(nowMs) <= 0;
    meter.record(bytes, nowMs);
    const throttleTimeMs = isFirst ? 0 : meter.throttleTimeMs(limit.limit, nowMs);
    if (throttleTimeMs > 0) meter.record(-bytes, nowMs);
    return this.#count('fetch', throttleTimeMs);
  }

  #count(kind: UserQuotaKind, throttleTimeMs: number): number {
    if (throttleTimeMs > 0) {
      this.pauses[kind].count++;
      this.pauses[kind].ms += throttleTimeMs;
    }
    return throttleTimeMs;
  }

  #meterOf(kind: UserQuotaKind, { scope }: ClientLimit): RateMeter {
    return getOrCreateCached(this.#meters, `${kind} ${scope}`, () => new RateMeter(this.#options.windows));
  }

  #bucketOf({ scope }: ClientLimit): TokenBucket {
    return getOrCreateCached(this.#buckets, scope, () => new TokenBucket(this.#options.controllerWindows));
  }
}

function getOrCreateCached<T>(all: LruMap<string, T>, key: string, make: () => T): T {
  const known = all.get(key);
  if (known !== undefined && all.size < maxCacheEntries / 2) return known;
  // A hit counts as a use only once the cache is half full, because reordering it costs time on every request.
  const value = known ?? make();
  all.set(key, value);
  return value;
}
