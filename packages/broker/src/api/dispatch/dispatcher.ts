/**
 * Decodes request frames, calls their handlers and encodes the responses.
 *
 * As in Kafka, an invalid frame closes the connection, because the client could not parse any response to it. The exception is
 * an ApiVersions request with an unknown version, which gets a v0 response (F7).
 */
import { beginWork, endWork, limitTable, settleWork, Slices, YoungSet } from '@jackdaw/base';
import {
  apiDefinitions,
  ApiKey,
  decodeBody,
  encodeResponseFrame,
  encodeShortResponseFrame,
  ErrorCode,
  errorName,
  errorOnlyResponse,
  expectShortNames,
  LargeNumbersError,
  LongNameError,
  MessageLimitError,
  ProtocolError,
  Reader,
  readRequestHeader,
  repeatedNameElements,
  responseFrameSteps,
  type RequestHeader,
  type ResponseFrame,
} from '@jackdaw/protocol';
import type { Buffer } from 'node:buffer';
import type { BrokerServices } from './broker-services.ts';
import { clientIdLabel } from '../../runtime/metrics/group-label.ts';
import type { Connection, ConnectionHandler, ResponseSlot } from '../../core/net/connection.ts';
import { updateTraits } from '../../core/workarounds/recognition.ts';
import { ControllerError } from '../../core/quorum/controller-driver.ts';
import type { Admission } from './request-admission.ts';
import { FairTaskQueue } from '../../runtime/time/task-queue.ts';
import { apiVersionsForUnknownVersion } from '../18-api-versions.ts';
import {
  closeConnection,
  noResponse,
  type HandlerResponse,
  type ApiHandler,
  type RequestError,
  type RequestContext,
} from './handler.ts';

interface ReceivedRequest {
  readonly header: RequestHeader;
  readonly reader: Reader;
  readonly slot: ResponseSlot;
  readonly frame: Buffer;
  /** True if the request had to wait for memory and is now being decoded a second time. */
  readonly isAdmitted: boolean;
}

interface Call {
  readonly context: RequestContext;
  readonly slot: ResponseSlot;
  readonly frameBytes: number;
}

/** A completed request, as reported to metrics and logs. */
export interface CompletedRequest {
  readonly apiKey: number;
  readonly version: number;
  /** The time spent in the handler before its first await. */
  readonly localMs: number;
  /** The time spent waiting for replicas, data, a group or the controller. */
  readonly remoteMs: number;
  /** The throttle time returned to the client. */
  readonly throttleMs: number;
  /** The error code if the whole request failed. It is 0 if only parts of it failed. */
  readonly errorCode: ErrorCode;
  readonly context: RequestContext;
  readonly request: unknown;
  readonly response: HandlerResponse<unknown>;
}

export interface RequestObserver {
  onResponse(request: CompletedRequest): void;
  onError(apiKey: number, error: unknown): void;
  /** `header` is null if it could not be parsed. */
  onRejected(connection: Connection, reason: string, header: RequestHeader | null): void;
  onClosed(connection: Connection, reason: string): void;
}

/** A summary of one API's requests that are waiting to complete. */
export interface WaitingRequests {
  readonly request: string;
  readonly count: number;
  /** The age of the oldest request. */
  readonly ageMs: number;
}

/** A request of this size takes a whole event-loop turn to decode, so its handler runs in a later turn. */
const longRequestBytes = 131_072;
/**
 * In an OffsetFetch, this many partitions count as one element toward the limit on request elements. Lag exporters ask for every
 * partition once for each group, and a committed offset takes little memory.
 */
const offsetsPerElement = 4;
/**
 * A response's memory is counted only once it is fully encoded, so larger responses are encoded one at a time, when memory is
 * available.
 */
const largeResponseBytes = 1024 * 1024;

export class Dispatcher implements ConnectionHandler {
  readonly #broker: BrokerServices;
  readonly #handlers: ReadonlyMap<number, ApiHandler>;
  readonly #observer: RequestObserver;
  readonly #largeResponses = new FairTaskQueue();
  #open = 0;
  /** The open requests whose handlers are waiting asynchronously, in arrival order. */
  readonly #waiting = new YoungSet<RequestContext>();

  constructor(broker: BrokerServices, handlers: readonly ApiHandler[], observer: RequestObserver) {
    this.#broker = broker;
    this.#handlers = new Map(handlers.map((handler) => [handler.apiKey, handler]));
    this.#observer = observer;
  }

  /** The number of requests that have been decoded and have no response yet. */
  get openRequests(): number {
    return this.#open;
  }

  /** The requests that are waiting to complete, in arrival order. */
  get waitingContexts(): Iterable<RequestContext> {
    return this.#waiting;
  }

  /** The requests that are waiting to complete, grouped by API. */
  get waitingRequests(): readonly WaitingRequests[] {
    const nowMs = this.#broker.clock.monotonicMs();
    const byApi = new Map<number, { request: string; count: number; ageMs: number }>();
    for (const { header, receivedMs } of this.#waiting) {
      const known = byApi.get(header.apiKey);
      if (known === undefined) byApi.set(header.apiKey, { request: apiName(header.apiKey), count: 1, ageMs: nowMs - receivedMs });
      else known.count++;
    }
    return [...byApi.values()];
  }

  isLarge(frame: Buffer): boolean {
    const apiKey = frame.readInt16BE(0);
    // OffsetFetch counts as having a large response too, because one request may ask for all offsets of all groups.
    return apiKey === ApiKey.Fetch || apiKey === ApiKey.ShareFetch || apiKey === ApiKey.OffsetFetch;
  }

  /**
   * Produce requests, and small OffsetCommit and UpdateShareLocks requests, are pipelined. They take their place in the order of
   * writes before their first await, so the next one need not wait for replication.
   */
  mayOverlap(frame: Buffer): boolean {
    const apiKey = frame.readInt16BE(0);
    if (apiKey === ApiKey.OffsetCommit || apiKey === ApiKey.UpdateShareLocks) return frame.length < longRequestBytes;
    return apiKey === ApiKey.Produce;
  }

  onRequest(connection: Connection, frame: Buffer, slot: ResponseSlot): void {
    this.#receive(connection, { frame, slot, isAdmitted: false });
  }

  #receive(connection: Connection, { frame, slot, isAdmitted }: Omit<ReceivedRequest, 'header' | 'reader'>): void {
    let header: RequestHeader | null = null;
    try {
      const reader = new Reader(frame, 0, this.#broker.admission.maxElements);
      header = readRequestHeader(reader);
      if (header.apiKey === ApiKey.OffsetFetch) reader.numbersPerElement = offsetsPerElement;
      this.#dispatch(connection, { header, reader, slot, frame, isAdmitted });
    } catch (error) {
      if (error instanceof MessageLimitError) {
        this.#rejectTooLarge(connection, { header, slot }, error);
        return;
      }
      if (!(error instanceof ProtocolError)) throw error;
      const what = header === null ? 'a malformed header' : `a malformed ${apiName(header.apiKey)} v${header.apiVersion}`;
      this.#reject(connection, { header, slot }, `${what}: ${error.message}`);
    }
  }

  onClosed(connection: Connection, reason: string): void {
    this.#observer.onClosed(connection, reason);
  }

  #dispatch(connection: Connection, request: ReceivedRequest): void {
    const { header, reader, slot, frame } = request;
    const handler = this.#handlers.get(header.apiKey);
    const definition = apiDefinitions.get(header.apiKey);
    if (handler === undefined || definition === undefined) {
      this.#reject(connection, request, `API key ${header.apiKey} is not supported`);
      return;
    }
    if (header.apiVersion < definition.minVersion || header.apiVersion > definition.maxVersion) {
      if (header.apiKey !== ApiKey.ApiVersions) {
        const range = `${definition.minVersion} to ${definition.maxVersion}`;
        this.#reject(
          connection,
          request,
          `${definition.name} v${header.apiVersion} is not supported; the supported versions are ${range}`,
        );
        return;
      }
      const body = apiVersionsForUnknownVersion();
      slot.send(encodeResponseFrame({ schema: handler.response, header: { ...header, apiVersion: 0 }, body }));
      return;
    }
    if (reader.hasLongName) expectShortNames(header.clientId, 'clientId');
    if (!request.isAdmitted) {
      connection.requestCount++;
      updateTraits(connection, header);
    }
    if (header.clientId !== null) connection.clientId = clientIdLabel(header.clientId);
    const context: RequestContext = {
      connection,
      header,
      clientId: header.clientId ?? '',
      clientHost: `/${connection.remoteAddress.replace(/^::ffff:/, '')}`,
      version: header.apiVersion,
      receivedMs: this.#broker.clock.monotonicMs(),
      access: this.#broker.access.guardFor(connection, header.apiKey, header.isProbe),
      quota: this.#broker.quotas.of(connection.principal.name, header.clientId ?? ''),
    };
    const outer = beginWork(definition.name);
    try {
      const body = decodeBody(handler.request, header.apiVersion, reader);
      if (reader.hasLongName) {
        expectShortNames(body);
        reader.addElements(repeatedNameElements(body));
      }
      const admitted = request.isAdmitted ? slot : this.#admit(connection, request, handler, body);
      if (admitted === null) return;
      const call = (): void => this.#call(handler, body, { context, slot: admitted, frameBytes: frame.length });
      // Handle a long request in a later event-loop turn, except for Produce, which must start before the connection's next
      // request. Even a long Produce request is cheap to decode, because it is mostly opaque record bytes.
      if (frame.length < longRequestBytes || header.apiKey === ApiKey.Produce) call();
      else new Slices(definition.name, this.#broker, { owner: connection.owner }).next(call);
    } finally {
      endWork(outer);
    }
  }

  /**
   * Reserves memory for the request. Returns its response slot, or null if it must wait; a waiting request retains only its
   * frame.
   */
  #admit(connection: Connection, request: ReceivedRequest, handler: ApiHandler, body: unknown): ResponseSlot | null {
    const { header, reader, slot, frame } = request;
    const impliedElements = handler.impliedElements(this.#broker, body, header.apiVersion);
    const cost = this.#broker.admission.costOf(handler.poolOf(body), reader.elements, impliedElements);
    if (cost === null) return slot;
    const admission = this.#broker.admission.admit(connection, cost);
    const releasing = releasingSlot(slot, admission);
    if (admission.whenAdmitted === null) return releasing;
    // Later pipelined requests must not overtake this one.
    connection.mute();
    void admission.whenAdmitted.then((isAdmitted) => {
      if (isAdmitted) this.#receive(connection, { frame, slot: releasing, isAdmitted });
      else releasing.abort('the connection was closed while its request was waiting for memory');
      return connection.unmute();
    });
    return null;
  }

  /** The request was not decoded, so only a response with a top-level error code can report the error. */
  #rejectTooLarge(connection: Connection, request: { header: RequestHeader | null; slot: ResponseSlot }, error: Error): void {
    const { header, slot } = request;
    const isFixedLimit = error instanceof LargeNumbersError || error instanceof LongNameError;
    if (!isFixedLimit) this.#broker.limits.admits('requestElements', this.#broker.admission.maxElements + 1);
    const remedy = isFixedLimit ? '' : ': split the request, or raise jackdaw.max.request.elements';
    const errorMessage = error.message + remedy;
    const schema = this.#handlers.get(header?.apiKey ?? -1)?.response;
    const rejection = { errorCode: ErrorCode.INVALID_REQUEST, errorMessage };
    const body = header === null || schema === undefined ? null : errorOnlyResponse(schema, header.apiVersion, rejection);
    this.#observer.onRejected(connection, errorMessage, header);
    if (header === null || schema === undefined || body === null) slot.abort(errorMessage);
    else slot.send(encodeResponseFrame({ schema, header, body }));
  }

  #call(handler: ApiHandler, body: unknown, { context, slot, frameBytes }: Call): void {
    this.#open++;
    const { clock } = this.#broker;
    const produceThrottleMs = this.#throttleProduce(handler.apiKey, context, frameBytes);
    let returnedMs: number | null = null;
    // Send the response before the bookkeeping: if encoding throws, `fail` completes the request instead.
    const finish = (handlerResponse: HandlerResponse<unknown>, errorCode: ErrorCode = ErrorCode.NONE, otherwise = fail): void => {
      const { apiKey } = handler;
      const respondedMs = clock.monotonicMs();
      const busyMs = (returnedMs ?? respondedMs) - context.receivedMs;
      const throttled = this.#applyThrottle(handlerResponse, { context, produceThrottleMs, busyMs });
      const onSent = (encodedMs?: number): void => {
        this.#open--;
        this.#waiting.delete(context);
        const nowMs = clock.monotonicMs();
        context.quota?.recordExtraRequestTime(encodedMs ?? nowMs - respondedMs);
        const localMs = (returnedMs ?? nowMs) - context.receivedMs;
        const remoteMs = returnedMs === null ? 0 : nowMs - returnedMs;
        const throttleMs = throttleTimeOf(throttled);
        const { version } = context;
        this.#observer.onResponse({
          apiKey,
          version,
          localMs,
          remoteMs,
          throttleMs,
          errorCode,
          context,
          request: body,
          response: throttled,
        });
        if (returnedMs !== null) settleWork(apiName(apiKey));
      };
      const sending = this.#sendResponse(handler, throttled, context, slot);
      if (sending === null) onSent();
      else sending.then(onSent).catch(otherwise);
    };
    const abort = (error: unknown): void => {
      this.#open--;
      this.#waiting.delete(context);
      this.#observer.onError(handler.apiKey, error);
      slot.abort(`failed to send a response to ${apiName(handler.apiKey)}`);
    };
    const fail = (error: unknown): void => {
      const rejection = this.#toRequestError(handler.apiKey, error);
      try {
        finish(handler.errorResponse(body, rejection, context), rejection.errorCode, abort);
      } catch (second) {
        abort(second);
      }
    };
    try {
      const handlerResponse = (context.access.isOpen ? handler.handle : handler.authorizeAndHandle)(this.#broker, body, context);
      if (handlerResponse instanceof Promise) {
        returnedMs = clock.monotonicMs();
        this.#waiting.add(context);
        handlerResponse.then((settled) => finish(settled), fail).catch(fail);
      } else finish(handlerResponse);
    } catch (error) {
      fail(error);
    }
  }

  /**
   * Charges the produce quota when the request arrives. Produce requests are pipelined, so if they were charged at response
   * time, a client could send everything before it is first throttled and would then face one long delay.
   */
  #throttleProduce(apiKey: number, { quota, connection }: RequestContext, frameBytes: number): number {
    if (apiKey !== ApiKey.Produce || quota === null) return 0;
    const throttleMs = quota.recordProduce(frameBytes);
    this.#muteFor(connection, throttleMs);
    return throttleMs;
  }

  /** Sets the throttle time in the response if the client has exceeded its quota, and mutes the connection for that long. */
  #applyThrottle(
    handlerResponse: HandlerResponse<unknown>,
    { context, produceThrottleMs, busyMs }: { context: RequestContext; produceThrottleMs: number; busyMs: number },
  ): HandlerResponse<unknown> {
    const { quota, connection } = context;
    // With acks=0 there is no response to carry a throttle time, so only the byte quota applies, as in Kafka.
    if (quota === null || handlerResponse === closeConnection || handlerResponse === noResponse) return handlerResponse;
    const throttleMs = Math.max(quota.recordRequestTime(busyMs), throttleTimeOf(handlerResponse));
    this.#muteFor(connection, throttleMs);
    const reportedMs = Math.max(throttleMs, produceThrottleMs);
    return reportedMs === 0 ? handlerResponse : { ...(handlerResponse as object), throttleTimeMs: reportedMs };
  }

  #muteFor(connection: Connection, throttleMs: number): void {
    if (throttleMs === 0) return;
    connection.mute();
    this.#broker.timers.setTimer(throttleMs, () => connection.unmute());
  }

  #sendResponse(
    handler: ApiHandler,
    handlerResponse: HandlerResponse<unknown>,
    context: RequestContext,
    slot: ResponseSlot,
  ): Promise<number> | null {
    if (handlerResponse === noResponse) slot.skip();
    else if (handlerResponse === closeConnection) slot.abort(`the ${apiName(handler.apiKey)} handler closed the connection`);
    else {
      const frame = { schema: handler.response, header: context.header, body: handlerResponse };
      const chunks = encodeShortResponseFrame(frame);
      if (chunks === null) return this.#sendResponseInSlices(frame, slot, context.connection);
      slot.send(chunks);
    }
    return null;
  }

  /** Returns the milliseconds spent encoding. */
  async #sendResponseInSlices(
    frame: ResponseFrame<unknown, unknown>,
    slot: ResponseSlot,
    connection: Connection,
  ): Promise<number> {
    const { responseMemory } = this.#broker;
    const slices = new Slices(apiName(frame.header.apiKey), this.#broker, { owner: connection.owner });
    const isFetch = frame.header.apiKey === ApiKey.Fetch || frame.header.apiKey === ApiKey.ShareFetch;
    const steps = responseFrameSteps(frame, isFetch ? Infinity : this.#broker.limits.valueOf('responseBytes'));
    const trySend = async (maxBytes: number): Promise<boolean> => {
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) {
        if (step.value > maxBytes) return false;
        if (slices.isOver) await new Promise<void>(slices.next);
      }
      if (!isFetch)
        this.#broker.limits.admits(
          'responseBytes',
          step.value.reduce((sum, { length }) => sum + length, 0),
        );
      slot.send(step.value);
      return true;
    };
    // A fetch has already reserved the memory for its records.
    if (await trySend(isFetch ? Infinity : largeResponseBytes)) return slices.spentMs;
    const spentMs = slices.spentMs;
    return this.#largeResponses.run(connection.owner, async () => {
      if (responseMemory.isFull) await responseMemory.whenAvailable(connection);
      const waitedMs = slices.spentMs - spentMs;
      if (connection.isClosed) slot.skip();
      else await trySend(Infinity);
      return slices.spentMs - waitedMs;
    });
  }

  #toRequestError(apiKey: number, error: unknown): RequestError {
    if (error instanceof ControllerError) return { errorCode: error.errorCode, errorMessage: error.message };
    if (error instanceof MessageLimitError) {
      // Many responses have no field for an error message. So also record that the ceiling was exceeded, which makes `cluster
      // health` name the config to raise.
      this.#broker.limits.admits('responseBytes', this.#broker.limits.valueOf('responseBytes') + 1);
      return {
        errorCode: ErrorCode.INVALID_REQUEST,
        errorMessage: `${error.message}: request less data at a time, or raise ${limitTable.responseBytes.key}`,
      };
    }
    this.#observer.onError(apiKey, error);
    return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: errorName(ErrorCode.UNKNOWN_SERVER_ERROR) };
  }

  #reject(connection: Connection, { header, slot }: { header: RequestHeader | null; slot: ResponseSlot }, reason: string): void {
    this.#observer.onRejected(connection, reason, header);
    slot.abort(reason);
  }
}

/** Wraps a slot so that the request's memory is released when the request completes. */
function releasingSlot(slot: ResponseSlot, admission: Admission): ResponseSlot {
  const releasing =
    <T extends unknown[]>(settle: (...args: T) => void) =>
    (...args: T): void => {
      admission.release();
      settle(...args);
    };
  return {
    send: releasing((chunks: readonly Uint8Array[]) => slot.send(chunks)),
    skip: releasing(() => slot.skip()),
    abort: releasing((reason: string) => slot.abort(reason)),
  };
}

/** Returns the throttle time that the handler set, for the fetch quota or the controller mutation quota. */
function throttleTimeOf(handlerResponse: unknown): number {
  const { throttleTimeMs } = handlerResponse as { readonly throttleTimeMs?: number };
  return throttleTimeMs ?? 0;
}

function apiName(apiKey: number): string {
  return apiDefinitions.get(apiKey)?.name ?? `API key ${apiKey}`;
}
