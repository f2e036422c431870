/**
 * The client for requests to other brokers. It keeps one stream per broker, sends Kafka messages, and matches responses by
 * correlation id.
 *
 * It does not retry; the caller decides whether to, and on which broker. Requests to the local broker bypass the network.
 */
import type { NodeId, Timers } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';
import { decodeBody, encodeBody, ErrorCode, toErrorCode } from '@jackdaw/protocol';
import type { PeerRequestMessage, PeerResponseMessage } from '../../runtime/rpc/messages.ts';
import { withTimeout, PendingCalls } from '../../runtime/rpc/pending-calls.ts';
import type { RpcChannel, RpcNetwork, RpcStream } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { PeerApi } from './peer-apis.ts';

/** The broker was unreachable or rejected the request. `errorCode` is a Kafka error code. */
export class PeerError extends Error {
  override readonly name = 'PeerError';
  readonly errorCode: ErrorCode;

  constructor(errorCode: ErrorCode, message: string) {
    super(message);
    this.errorCode = errorCode;
  }
}

export interface PeerClientOptions {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly nodeId: NodeId;
  readonly clusterId: () => string;
  /** Returns the `host:port` of a broker's gRPC listener, or undefined if the broker is not registered. */
  readonly addressOf: (brokerId: NodeId) => string | undefined;
  /** Handles a request that is addressed to this broker. */
  readonly local: (apiKey: number, apiVersion: number, payload: Uint8Array) => Promise<Uint8Array>;
}

/** The maximum number of in-flight requests per broker. */
const maxCalls = 10_000;

interface Message {
  readonly apiKey: number;
  readonly apiVersion: number;
  readonly payload: Uint8Array;
}

interface Peer {
  readonly address: string;
  readonly channel: RpcChannel;
  readonly calls: PendingCalls<Uint8Array>;
  stream: RpcStream<PeerRequestMessage> | null;
}

export class PeerClient {
  readonly #options: PeerClientOptions;
  readonly #peers = new Map<NodeId, Peer>();
  #isClosed = false;

  constructor(options: PeerClientOptions) {
    this.#options = options;
  }

  /** Sends a request to a broker. Rejects with {@link PeerError}. */
  async call<RequestDraft, Response>(
    brokerId: NodeId,
    api: PeerApi<unknown, RequestDraft, Response, unknown>,
    { request, timeoutMs }: { readonly request: RequestDraft; readonly timeoutMs: number },
  ): Promise<Response> {
    const { apiKey, apiVersion } = api;
    const payload = encodeBody(api.request, apiVersion, request);
    const result =
      brokerId === this.#options.nodeId
        ? await this.#sendLocal({ apiKey, apiVersion, payload }, timeoutMs)
        : await this.#send(brokerId, { apiKey, apiVersion, payload }, timeoutMs);
    return decodeBody(api.response, apiVersion, result);
  }

  /**
   * Fails the requests to brokers that have just been sidelined, so that callers retry at the new leaders. A broker with a hung
   * disk keeps its stream alive, and would hold transaction markers until they time out.
   */
  onMetadata({ changedBrokers }: Pick<MetadataDelta, 'changedBrokers'>): void {
    for (const { brokerId, before, after } of changedBrokers.values()) {
      if (before?.sideline !== null || after === null || after.sideline === null) continue;
      this.#drop(brokerId, `broker ${brokerId} has been sidelined`);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const brokerId of [...this.#peers.keys()]) this.#drop(brokerId, 'this broker is stopping');
  }

  #sendLocal({ apiKey, apiVersion, payload }: Message, timeoutMs: number): Promise<Uint8Array> {
    const { local, timers, nodeId } = this.#options;
    return withTimeout(local(apiKey, apiVersion, payload), {
      timers,
      timeoutMs,
      timeoutError: () => new PeerError(ErrorCode.REQUEST_TIMED_OUT, `a local request on broker ${nodeId} timed out`),
    });
  }

  #send(brokerId: NodeId, message: Message, timeoutMs: number): Promise<Uint8Array> {
    // A caller that is still retrying must not open a new channel, which nothing would close.
    if (this.#isClosed) return Promise.reject(new PeerError(ErrorCode.NETWORK_EXCEPTION, 'this broker is stopping'));
    const peer = this.#peerAt(brokerId);
    if (peer === null) return Promise.reject(new PeerError(ErrorCode.NETWORK_EXCEPTION, `no address for broker ${brokerId}`));
    if (peer.calls.size >= maxCalls) {
      return Promise.reject(
        new PeerError(ErrorCode.THROTTLING_QUOTA_EXCEEDED, `${maxCalls} requests to broker ${brokerId} are already in flight`),
      );
    }
    const stream = (peer.stream ??= this.#open(brokerId, peer));
    return peer.calls.begin({
      timeoutMs,
      send: (correlationId) => void stream.write({ correlationId, ...message, clusterId: this.#options.clusterId() }),
      timeoutError: () => new PeerError(ErrorCode.REQUEST_TIMED_OUT, `the request to broker ${brokerId} timed out`),
    });
  }

  #peerAt(brokerId: NodeId): Peer | null {
    const address = this.#options.addressOf(brokerId);
    const known = this.#peers.get(brokerId);
    if (known !== undefined && known.address === address) return known;
    if (known !== undefined) this.#drop(brokerId, "the broker's address has changed");
    if (address === undefined) return null;
    const { rpc, timers, clusterId } = this.#options;
    const channel = rpc.channel(address, 'control', { clusterId: clusterId(), nodeId: brokerId });
    const peer: Peer = { address, channel, calls: new PendingCalls(timers), stream: null };
    this.#peers.set(brokerId, peer);
    return peer;
  }

  #open(brokerId: NodeId, peer: Peer): RpcStream<PeerRequestMessage> {
    const stream = peer.channel.open(
      rpcMethods.peerLink,
      {},
      {
        onMessage: (response) => onResponse(peer, response),
        onEnd: ({ reason }) => {
          if (peer.stream !== stream) return;
          peer.stream = null;
          peer.calls.rejectAll(new PeerError(ErrorCode.NETWORK_EXCEPTION, `the stream to broker ${brokerId} ended: ${reason}`));
        },
      },
    );
    return stream;
  }

  #drop(brokerId: NodeId, reason: string): void {
    const peer = this.#peers.get(brokerId);
    this.#peers.delete(brokerId);
    if (peer === undefined) return;
    const { stream } = peer;
    peer.stream = null;
    stream?.cancel();
    peer.calls.rejectAll(new PeerError(ErrorCode.NETWORK_EXCEPTION, reason));
    peer.channel.close();
  }
}

function onResponse({ calls }: Peer, { correlationId, error, payload }: PeerResponseMessage): void {
  if (error === ErrorCode.NONE) calls.resolve(correlationId, payload);
  else calls.reject(correlationId, new PeerError(toErrorCode(error), `the broker returned error ${error}`));
}
