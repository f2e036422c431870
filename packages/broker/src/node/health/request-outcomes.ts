/**
 * Watches what clients get from this broker, and reports the kinds of request that keep failing or are slow, whatever the cause.
 *
 * Slowness is judged by connection. A fast client completes many more requests than a slow one, and would outvote it.
 */
import type { Clock, Limits, NodeId } from '@jackdaw/base';
import type { NodeReport } from '@jackdaw/client';
import type { MetadataImage } from '@jackdaw/metadata';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import type { CompletedRequest } from '../../api/dispatch/dispatcher.ts';
import type { RequestContext } from '../../api/dispatch/request-context.ts';
import type { Notices } from '../../runtime/logging/notices.ts';
import { findFailures, hasErrors, watchedApis } from './request-failures.ts';
import type { Operation, RequestFailure, WatchedRequest, WatchedResponse } from './request-failures.ts';
import { SustainedProblem, type WindowVerdict } from './sustained-problem.ts';

export interface RequestOutcomesOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly log: Pick<Notices, 'warn' | 'info'>;
  readonly image: () => MetadataImage;
  /** `jackdaw.health.slow.request.ms` */
  readonly slowMs: () => number;
  readonly limits: Pick<Limits, 'usage'>;
  /** The requests that have no response yet. */
  readonly waiting: () => Iterable<RequestContext>;
}

type Symptom = NodeReport['symptoms'][number];

/** A window is slow if this share of its connections mostly had slow requests. */
const slowConnectionShare = 0.25;
const maxNamedTopics = 3;
/** The memory limits that make a broker reject new clients with a retriable error, whose usual cause is another. */
const limitKeysByError: ReadonlyMap<number, string> = new Map([
  [ErrorCode.NOT_ENOUGH_REPLICAS, 'jackdaw.producer.state.max.bytes'],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 'jackdaw.coordinator.max.bytes'],
]);
const fullShare = 0.9;
/** Longer than the reconnect backoff of the common clients. */
const recentRejectionMs = 15_000;

export class RequestOutcomes {
  readonly #options: RequestOutcomesOptions;
  readonly #trackers: Readonly<Record<Operation, OperationTracker>> = {
    write: new OperationTracker(),
    read: new OperationTracker(),
    commit: new OperationTracker(),
    coordinator: new OperationTracker(),
  };
  readonly #creationErrors = new Map<string, string>();
  #slowMs: number;
  /** How long a request waits in its socket before the event loop reads it, as estimated in the last window. */
  #loopDelayMs = 0;
  #symptoms: readonly Symptom[] = [];
  #rejection = { reason: '', atMs: Number.NEGATIVE_INFINITY };

  constructor(options: RequestOutcomesOptions) {
    this.#options = options;
    this.#slowMs = options.slowMs();
  }

  get symptoms(): readonly Symptom[] {
    return this.#symptoms;
  }

  /** The limit that has just made this broker reject a connection, or ''. */
  get connectionLimit(): string {
    return this.#options.clock.monotonicMs() - this.#rejection.atMs < recentRejectionMs ? this.#rejection.reason : '';
  }

  /** Called when `max.connections` or `ulimit -n` rejects a client. A limit for one address affects only that client. */
  onConnectionsFull(reason: string): void {
    this.#rejection = { reason, atMs: this.#options.clock.monotonicMs() };
  }

  onInternalTopicRejected(topic: string, reason: string): void {
    this.#creationErrors.set(topic, reason);
  }

  onResponse({ apiKey, localMs, remoteMs, throttleMs, context, request: body, response }: CompletedRequest): void {
    const api = watchedApis.get(apiKey);
    // A producer with acks=0 gets no response.
    if (api === undefined || typeof response === 'symbol') return;
    const tracker = this.#trackers[api.operation];
    const request = body as WatchedRequest;
    const delayMs = localMs + remoteMs + this.#loopDelayMs - Math.max(0, request.maxWaitMs ?? 0);
    const isSlow = delayMs >= this.#slowMs;
    tracker.hasRequests = true;
    if (hasErrors(response as WatchedResponse)) {
      for (const failure of this.#failuresOf(response as WatchedResponse, request, context)) {
        // A request that times out before it counts as slow was given too short a timeout by its client.
        if (failure.errorCode !== ErrorCode.REQUEST_TIMED_OUT || isSlow) tracker.onFailure(failure);
      }
    }
    if (api.isTimed && throttleMs === 0) tracker.onDuration(context.connection, delayMs, isSlow);
  }

  /** Call it about once per second. */
  closeWindow(loopDelayMs: number): void {
    const { clock, waiting, slowMs } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const { header, receivedMs, connection } of waiting()) {
      const api = watchedApis.get(header.apiKey);
      // A waiting read is usually a long poll.
      if (api?.isTimed !== true || api.operation === 'read' || nowMs - receivedMs < this.#slowMs) continue;
      this.#trackers[api.operation].onDuration(connection, nowMs - receivedMs, true);
    }
    this.#slowMs = slowMs();
    this.#loopDelayMs = loopDelayMs;
    const before = this.#symptoms;
    this.#symptoms = Object.entries(this.#trackers).flatMap(([operation, tracker]) =>
      tracker.closeWindow(nowMs).map((one) => ({
        ...one,
        operation,
        cause: one.cause || this.#fullLimit(one.errorCode),
        sinceMs: Math.round(clock.wallMs() - nowMs + one.sinceMs),
      })),
    );
    if (before.length > 0 || this.#symptoms.length > 0) this.#logChanges(before);
  }

  #failuresOf(
    response: WatchedResponse,
    request: WatchedRequest,
    { header, connection }: RequestContext,
  ): Iterable<RequestFailure> {
    const { nodeId, image } = this.#options;
    const { listenerName } = connection;
    const creationErrors = this.#creationErrors;
    return findFailures(response, { nodeId, image: image(), listenerName, apiKey: header.apiKey, request, creationErrors });
  }

  /** Returns a clause about the full limit that explains the error, or ''. */
  #fullLimit(errorCode: number): string {
    const limitKey = limitKeysByError.get(errorCode);
    if (limitKey === undefined) return '';
    const isFull = this.#options.limits.usage().some(({ key, used, limit }) => key === limitKey && used >= fullShare * limit);
    return isFull ? `new clients are rejected, because ${limitKey} is reached` : '';
  }

  #logChanges(before: readonly Symptom[]): void {
    const { log } = this.#options;
    const nameOf = ({ operation, errorCode }: Symptom): string =>
      `${operation} requests ${errorCode === ErrorCode.NONE ? 'are slow' : 'keep failing'}`;
    for (const symptom of this.#symptoms) {
      if (before.some((old) => nameOf(old) === nameOf(symptom))) continue;
      const { errorCode, durationMs, cause, topics } = symptom;
      const fields = errorCode === ErrorCode.NONE ? { durationMs } : { error: errorName(errorCode), cause, topics };
      log.warn(fields, `${nameOf(symptom)}; \`jackdaw cluster health\` names the likely cause`);
    }
    for (const old of before) {
      if (!this.#symptoms.some(({ operation }) => operation === old.operation))
        log.info({}, `${old.operation} requests have recovered`);
    }
  }
}

/** Collects one operation's outcomes in the current window, and keeps its history. */
class OperationTracker {
  hasRequests = false;
  /** Each connection's slow requests minus its fast ones. */
  readonly #balances = new Map<object, number>();
  #slowCount = 0;
  #slowTotalMs = 0;
  #durationMs = 0;
  readonly #slowness = new SustainedProblem();
  readonly #failures = new FailureTracker();
  /** These are also tracked alone, so that one stray fault does not turn a tenant's failures into the broker's. */
  readonly #faults = new FailureTracker();

  onDuration(connection: object, durationMs: number, isSlow: boolean): void {
    this.#balances.set(connection, (this.#balances.get(connection) ?? 0) + (isSlow ? 1 : -1));
    if (!isSlow) return;
    this.#slowCount++;
    this.#slowTotalMs += durationMs;
  }

  onFailure(failure: RequestFailure): void {
    this.#failures.add(failure);
    if (failure.isBrokerFault) this.#faults.add(failure);
  }

  /** Returns the sustained problems, with times on the monotonic clock. */
  closeWindow(nowMs: number): Omit<Symptom, 'operation'>[] {
    const verdict = this.#slownessVerdict();
    if (verdict === 'bad') this.#durationMs = Math.min(Math.round(this.#slowTotalMs / this.#slowCount), 2 ** 31 - 1);
    this.#slowness.closeWindow(verdict, nowMs);
    const fault = this.#faults.closeWindow(this.hasRequests, nowMs);
    const failure = this.#failures.closeWindow(this.hasRequests, nowMs);
    this.hasRequests = false;
    this.#balances.clear();
    this.#slowCount = 0;
    this.#slowTotalMs = 0;
    const durationMs = this.#durationMs;
    const { sinceMs } = this.#slowness;
    const slow = { errorCode: ErrorCode.NONE, isBrokerFault: false, durationMs, cause: '', topics: [] };
    return [
      ...(fault !== null ? [{ ...fault, durationMs, isBrokerFault: true }] : []),
      ...(fault === null && failure !== null ? [{ ...failure, durationMs, isBrokerFault: false }] : []),
      ...(sinceMs === null ? [] : [{ ...slow, sinceMs }]),
    ];
  }

  #slownessVerdict(): WindowVerdict | null {
    if (this.#balances.size === 0) return null;
    let slowConnections = 0;
    for (const balance of this.#balances.values()) if (balance > 0) slowConnections++;
    return slowConnections >= slowConnectionShare * this.#balances.size ? 'bad' : 'good';
  }
}

class FailureTracker {
  readonly #problem = new SustainedProblem();
  #inWindow: RequestFailure[] = [];
  /** A sample from the latest window that had failures, with at most one per topic. */
  #latest: readonly RequestFailure[] = [];

  add(failure: RequestFailure): void {
    if (this.#inWindow.length >= maxNamedTopics || this.#inWindow.some(({ topic }) => topic === failure.topic)) return;
    this.#inWindow.push(failure);
  }

  closeWindow(hasRequests: boolean, nowMs: number): Pick<Symptom, 'errorCode' | 'cause' | 'topics' | 'sinceMs'> | null {
    const hasFailures = this.#inWindow.length > 0;
    if (hasFailures) [this.#latest, this.#inWindow] = [this.#inWindow, []];
    this.#problem.closeWindow(hasFailures ? 'bad' : hasRequests ? 'good' : null, nowMs);
    const { sinceMs } = this.#problem;
    const [first] = this.#latest;
    if (sinceMs === null || first === undefined) return null;
    const { errorCode, cause } = first;
    const topics = this.#latest.flatMap((one) => (one.errorCode === errorCode && one.topic !== null ? [one.topic] : []));
    return { errorCode, cause, topics, sinceMs };
  }
}
