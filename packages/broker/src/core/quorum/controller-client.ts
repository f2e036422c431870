/**
 * A broker's client for the active controller. It uses one stream, sends Kafka messages, and matches responses by correlation
 * id.
 *
 * The controller is the quorum leader, which every node knows from Raft. Requests to the local node bypass the network. A
 * request is retried across controller changes until its deadline. That is safe because every controller operation is either a
 * compare-and-set or has its own "already done" error.
 */
import { FairSemaphore, sometimes, type Clock, type Denial, type NodeId, type Timers } from '@jackdaw/base';
import { decodeBody, encodeBody, ErrorCode, toErrorCode, type MessageSchema } from '@jackdaw/protocol';
import { withTimeout, callUntil, PendingCalls } from '../../runtime/rpc/pending-calls.ts';
import type { RpcChannel, RpcNetwork, RpcStream } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { ControllerRequestMessage, ControllerResponseMessage } from '../../runtime/rpc/messages.ts';
import { isUserRequest } from './client-requests.ts';
import { ControllerError } from './controller-driver.ts';

/** One controller API: the request and response schemas of a Kafka API, and the version that is sent. */
export interface ControllerApi<RequestDraft, Response> {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly request: MessageSchema<unknown, RequestDraft>;
  readonly response: MessageSchema<Response>;
  /** The client principal, such as `User:alice`, for requests where the controller needs it. */
  readonly principal?: string;
}

/** One encoded request for the controller. */
export interface ControllerCall {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly payload: Uint8Array;
  readonly principal: string;
}

export interface ControllerClientOptions {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  readonly brokerEpoch: () => number;
  /** Returns the quorum leader as known to this node, or null. */
  readonly controllerId: () => NodeId | null;
  readonly voterAddresses: ReadonlyMap<NodeId, string>;
  /** Called when the stream to the controller breaks. The broker should send a heartbeat soon. */
  readonly onBroken: () => void;
  /** Handles a request when the controller is on this node. */
  readonly local: (call: ControllerCall) => Promise<Uint8Array>;
}

type Stream = RpcStream<ControllerRequestMessage>;

/** The maximum retry backoff. Early retries are faster, because a newly elected leader becomes active almost immediately. */
const retryMs = 50;
const firstRetryMs = 5;
/** The maximum number of in-flight requests. */
const maxCalls = 10_000;
/** The part of `maxCalls` that is reserved for heartbeats and ISR changes, and unavailable to users' requests. */
const reservedCalls = 1_000;
/**
 * If the controller does not respond, a user's request counts toward the user's `windowBytes` for at least this long, however
 * short its timeout is.
 */
const minWindowHoldMs = 30_000;
/** The total size of the requests that one user may have in flight to the controller. A larger request is sent alone. */
const windowBytes = 16 * 1024;
export const maxCallsPerUser = 16;
/**
 * The most requests that may wait to be sent to the controller. The connection limit does not bound them, because a request keeps
 * waiting after its client has disconnected.
 */
export const maxWaitingCalls = 16_384;

export class ControllerClient {
  readonly #options: ControllerClientOptions;
  readonly #calls: PendingCalls<Uint8Array>;
  /**
   * Limits each user's requests in flight to the controller. Further requests wait here, and are dropped when they time out. If
   * they queued at the controller instead, they would run long after their clients had given up, and heartbeats would wait for
   * their records to commit.
   */
  readonly #windows = new FairSemaphore(Infinity, { maxPerOwner: windowBytes, maxWaiting: maxWaitingCalls });
  readonly #channels = new Map<NodeId, { readonly address: string; readonly channel: RpcChannel }>();
  readonly #retryCounts = new Map<number, number>();
  #stream: Stream | null = null;
  #streamTo: NodeId = -1;
  #isClosed = false;

  constructor(options: ControllerClientOptions) {
    this.#options = options;
    this.#calls = new PendingCalls(options.timers);
  }

  /**
   * Sends a request to the active controller. Rejects with {@link ControllerError}: REQUEST_TIMED_OUT if no controller
   * responded within `timeoutMs`, or the controller's own error.
   */
  async call<RequestDraft, Response>(
    api: ControllerApi<RequestDraft, Response>,
    request: RequestDraft,
    timeoutMs: number,
  ): Promise<Response> {
    const { clock, timers } = this.#options;
    const { apiKey, apiVersion, principal = '' } = api;
    const call = { apiKey, apiVersion, principal, payload: encodeBody(api.request, apiVersion, request) };
    const backoff = { initialBackoffMs: firstRetryMs, maxBackoffMs: retryMs };
    let attempts = 0;
    return await callUntil(
      { clock, timers, timeoutMs, isRetriable, ...backoff, shouldContinue: () => !this.#isClosed },
      async (leftMs) => {
        if (++attempts > 1) this.#retryCounts.set(apiKey, this.retryCountOf(apiKey) + 1);
        return decodeBody(api.response, api.apiVersion, await this.#sendInTurn(call, leftMs));
      },
      (last) => {
        const reason = last instanceof Error ? last.message : 'no controller is known';
        const text = `the controller did not respond within ${Math.round(timeoutMs)} ms: ${reason}`;
        return new ControllerError(ErrorCode.REQUEST_TIMED_OUT, text);
      },
    );
  }

  /** How often requests of this API have been retried. The response to a retry does not show what earlier attempts changed. */
  retryCountOf(apiKey: number): number {
    return this.#retryCounts.get(apiKey) ?? 0;
  }

  /** Called when the quorum leader changes, so that in-flight requests are retried on the new controller. */
  onControllerChanged(): void {
    if (this.#streamTo !== this.#options.controllerId()) this.#dropStream('the active controller has changed');
  }

  close(): void {
    this.#isClosed = true;
    this.#dropStream('this broker is stopping');
    for (const { channel } of this.#channels.values()) channel.close();
  }

  #sendInTurn(call: ControllerCall, timeoutMs: number): Promise<Uint8Array> {
    if (call.principal === '' || !isUserRequest(call.apiKey)) return this.#send(call, timeoutMs);
    const { timers } = this.#options;
    const amount = Math.max(call.payload.length, windowBytes / maxCallsPerUser);
    return new Promise((resolve, reject) => {
      const timer = timers.setTimer(timeoutMs, () => {
        cancel();
        reject(new ControllerError(ErrorCode.REQUEST_TIMED_OUT, 'the request timed out'));
      });
      const cancel = this.#windows.acquire({ owner: call.principal, amount }, (permit) => {
        if (typeof permit === 'string') {
          timer.cancel();
          return reject(deniedError(permit));
        }
        // The request counts toward the user's window until the controller responds, even after the caller has timed out.
        void this.#send(call, Math.max(timeoutMs, minWindowHoldMs))
          .then(resolve, reject)
          .finally(() => {
            timer.cancel();
            permit.release();
          });
      });
    });
  }

  #send(call: ControllerCall, timeoutMs: number): Promise<Uint8Array> {
    if (this.#isClosed) return Promise.reject(new ControllerError(ErrorCode.NOT_CONTROLLER, 'this broker is stopping'));
    const controllerId = this.#options.controllerId();
    if (controllerId === null) return Promise.reject(new ControllerError(ErrorCode.NOT_CONTROLLER, 'no controller is known'));
    if (controllerId === this.#options.nodeId) return this.#sendLocal(call, timeoutMs);
    const stream = this.#streamFor(controllerId);
    if (stream === null) {
      return Promise.reject(new ControllerError(ErrorCode.NOT_CONTROLLER, `no address for controller ${controllerId}`));
    }
    const limit = isUserRequest(call.apiKey) ? maxCalls - reservedCalls : maxCalls;
    if (this.#calls.size >= limit) {
      return Promise.reject(
        new ControllerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, `${limit} requests to the controller are already in flight`),
      );
    }
    const { clusterId, nodeId: brokerId, brokerEpoch } = this.#options;
    const sender = { clusterId: clusterId(), brokerId, brokerEpoch: brokerEpoch() };
    return this.#calls.begin({
      timeoutMs,
      send: (correlationId) => void stream.write({ correlationId, ...call, ...sender }),
      timeoutError: () => {
        sometimes('broker: controller is silent');
        return new ControllerError(ErrorCode.REQUEST_TIMED_OUT, `the request to controller ${controllerId} timed out`);
      },
    });
  }

  /**
   * Calls the local controller with a timeout, because it too depends on other voters' disks and could block a heartbeat
   * forever.
   */
  #sendLocal(call: ControllerCall, timeoutMs: number): Promise<Uint8Array> {
    return withTimeout(this.#options.local(call), {
      timers: this.#options.timers,
      timeoutMs,
      timeoutError: () => {
        sometimes('broker: its own controller is silent');
        return new ControllerError(ErrorCode.REQUEST_TIMED_OUT, `the request to controller ${this.#options.nodeId} timed out`);
      },
    });
  }

  #streamFor(controllerId: NodeId): Stream | null {
    const address = this.#options.voterAddresses.get(controllerId);
    // If the controller's address has changed, another node may be at the old one and would reject every request.
    const isSame = this.#streamTo === controllerId && this.#channels.get(controllerId)?.address === address;
    if (this.#stream !== null && isSame) return this.#stream;
    this.#dropStream('the active controller has changed');
    if (address === undefined) return null;
    const channel = this.#channelTo(controllerId, address);
    const stream = channel.open(
      rpcMethods.controllerLink,
      {},
      {
        onMessage: (response) => this.#onResponse(response),
        onEnd: () => {
          if (this.#stream !== stream) return;
          this.#dropStream(`the stream to controller ${controllerId} broke`);
          if (!this.#isClosed) this.#options.onBroken();
        },
      },
    );
    this.#stream = stream;
    this.#streamTo = controllerId;
    return stream;
  }

  /** Returns the channel to the controller, replacing it if the address has changed. */
  #channelTo(controllerId: NodeId, address: string): RpcChannel {
    const known = this.#channels.get(controllerId);
    if (known?.address === address) return known.channel;
    known?.channel.close();
    const { rpc, clusterId } = this.#options;
    const channel = rpc.channel(address, 'control', { clusterId: clusterId(), nodeId: controllerId });
    this.#channels.set(controllerId, { address, channel });
    return channel;
  }

  #onResponse(response: ControllerResponseMessage): void {
    const { correlationId, error, errorMessage, payload } = response;
    const isAwaited =
      error === ErrorCode.NONE
        ? this.#calls.resolve(correlationId, payload)
        : this.#calls.reject(correlationId, new ControllerError(toErrorCode(error), errorMessage));
    if (!isAwaited) sometimes('broker: controller response arrived after the timeout');
  }

  #dropStream(reason: string): void {
    const stream = this.#stream;
    this.#stream = null;
    this.#streamTo = -1;
    stream?.cancel();
    if (this.#calls.size > 0) sometimes('broker: calls were open when the stream to the controller ended');
    this.#calls.rejectAll(new ControllerError(ErrorCode.NOT_CONTROLLER, reason));
  }
}

function deniedError(denial: Denial): ControllerError {
  if (denial !== 'overflow') {
    return new ControllerError(
      ErrorCode.REQUEST_TIMED_OUT,
      'earlier requests of this user are still running; send fewer at a time',
    );
  }
  const text = `${maxWaitingCalls} requests are already waiting for the controller, and this user has the most; retry later`;
  return new ControllerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, text);
}

function isRetriable(error: unknown): boolean {
  if (!(error instanceof ControllerError)) return false;
  return error.errorCode === ErrorCode.NOT_CONTROLLER || error.errorCode === ErrorCode.REQUEST_TIMED_OUT;
}
