/**
 * Keeps nodes of different generations of the quorum apart (generation.ts).
 *
 * A recovered quorum keeps its cluster id, so the id checks of the inter-broker services do not exclude former members. Every
 * stream therefore starts with the sender's generation, and is rejected if the receiver's differs. A sender that is rejected by a
 * later generation must stop. Pings are not fenced, because they change nothing.
 *
 * The same handshake compares the origins of the nodes' metadata (origin-check.ts).
 */
import type { RaftIndex } from '@jackdaw/base';
import {
  noStreamEvents,
  type RpcChannel,
  type RpcHandlers,
  type RpcHeaders,
  type RpcMethod,
  type RpcNetwork,
  type RpcStream,
  type RpcStreamEvents,
  type RpcStreamHandler,
} from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import { generationOf } from './generation.ts';
import type { OriginCheck } from './origin-check.ts';
import { clusterMismatch } from './raft-transport.ts';

/**
 * The gRPC header with the sender's quorum generation. It is omitted in generation 0, which matches releases that cannot recover
 * a quorum.
 */
const generationHeader = 'jackdaw-quorum-generation';
const anyGeneration = 'any';
const rejoiningHeader = 'jackdaw-rejoining';
const rejectionText = 'the peer is in quorum generation ';

export interface FenceListener {
  readonly clusterId: string;
  /** Returns the last index of this node's metadata log. */
  readonly lastIndex: () => RaftIndex;
  readonly origin?: OriginCheck;
  /** Whether `jackdaw server rejoin` has been run on this node. */
  readonly hasRejoined?: boolean;
  readonly onSuperseded: () => void;
  /** Called when this node rejects a stream from another generation. */
  readonly onRejected: () => void;
}

export class GenerationFence {
  /** Null until the metadata log is open. The node counts as having an empty log until then. */
  #listener: FenceListener | null = null;

  attach(listener: FenceListener): void {
    this.#listener = listener;
  }

  /** Returns a network whose outgoing streams carry this node's generation. */
  outgoing(rpc: RpcNetwork): RpcNetwork {
    return {
      serve: (host, port, handlers) => rpc.serve(host, port, handlers),
      channel: (address, kind, expected): RpcChannel => {
        const channel = rpc.channel(address, kind, expected);
        return {
          open: (method, headers, events) => this.#open(channel, method, headers, events),
          call: (method, request, timeoutMs) => channel.call(method, request, timeoutMs),
          close: () => channel.close(),
        };
      },
    };
  }

  /** Returns handlers that reject the streams of other generations. */
  incoming(handlers: RpcHandlers): RpcHandlers {
    const { raftLink, controllerLink, controllerPing, fetch, peerLink, peerClient, peerStats, peerSessions } = handlers;
    return {
      controllerPing,
      raftLink: this.#guard((stream, headers) => this.#untilJoined(() => stream, raftLink(stream, headers))),
      controllerLink: this.#guard(controllerLink),
      ...(fetch !== undefined && { fetch: this.#guard(fetch) }),
      ...(peerLink !== undefined && { peerLink: this.#guard(peerLink) }),
      ...(peerClient !== undefined && { peerClient: this.#guard(peerClient) }),
      ...(peerStats !== undefined && { peerStats: this.#guard(peerStats) }),
      ...(peerSessions !== undefined && { peerSessions: this.#guard(peerSessions) }),
    };
  }

  get #generation(): number | null {
    return generationOf(this.#listener?.lastIndex() ?? 0);
  }

  get #isRejoining(): boolean {
    return this.#listener?.hasRejoined === true && this.#generation === null;
  }

  /**
   * Returns the reason to reject a stream between a rejoining node and a peer that is not in a recovered quorum, or null. The
   * empty replacements of the lost voters may have formed a new cluster, in which all of the rejoining node's partitions would be
   * strays.
   */
  #rejoinProblem(headers: RpcHeaders): string | null {
    if (this.#isRejoining && !(Number(headers[generationHeader]) > 0)) return 'the peer waits for a recovered quorum';
    return rejoiningHeader in headers && (this.#generation ?? 0) === 0 ? 'the peer is not in a recovered quorum' : null;
  }

  #open<Out extends object, In extends object>(
    channel: RpcChannel,
    method: RpcMethod<Out, In>,
    headers: RpcHeaders,
    events: RpcStreamEvents<In>,
  ): RpcStream<Out> {
    const generation = this.#generation;
    const labeled = generation === 0 ? headers : { ...headers, [generationHeader]: String(generation ?? anyGeneration) };
    const inner = method.path === rpcMethods.raftLink.path ? this.#untilJoined(() => stream, events) : events;
    const stream: RpcStream<Out> = channel.open(
      method,
      { ...labeled, ...this.#listener?.origin?.headers, ...(this.#isRejoining && { [rejoiningHeader]: 'true' }) },
      {
        ...forwardedTo(inner),
        onEnd: (end) => {
          this.#listener?.origin?.onStreamEnd(end.reason);
          inner.onEnd(end);
          const [, theirs = ''] = end.reason.split(rejectionText);
          if (Number.parseInt(theirs) > (this.#generation ?? Infinity)) this.#listener?.onSuperseded();
        },
      },
    );
    return stream;
  }

  #guard<In, Out>(handler: RpcStreamHandler<In, Out>): RpcStreamHandler<In, Out> {
    return (stream, headers) => {
      const problem = this.#listener?.origin?.checkIncoming(headers) ?? this.#rejoinProblem(headers);
      if (problem !== null) {
        stream.cancel(new Error(problem));
        return noStreamEvents;
      }
      const own = this.#generation;
      const theirs = headers[generationHeader] ?? '0';
      if (own === null || theirs === anyGeneration || theirs === String(own)) return handler(stream, headers);
      // Let the stream's handler reject a node of another cluster. Rejected for its generation, that node could wrongly conclude
      // that its own quorum was recovered.
      if (clusterMismatch(headers, this.#listener?.clusterId ?? '') !== null) return handler(stream, headers);
      this.#listener?.onRejected();
      stream.cancel(new Error(`${rejectionText}${own}`));
      return noStreamEvents;
    };
  }

  /**
   * Wraps the events of a stream that is opened while this node's log is empty. Such a node may have Raft streams to former
   * voters as well as to the recovered quorum. Once it has received a recovered log, the stream is cancelled, so that its
   * generation is checked again.
   */
  #untilJoined<In>(stream: () => Pick<RpcStream<never>, 'cancel'>, events: RpcStreamEvents<In>): RpcStreamEvents<In> {
    if (this.#generation !== null) return events;
    return {
      ...forwardedTo(events),
      onMessage: (message) => {
        if ((this.#generation ?? 0) === 0) events.onMessage(message);
        else stream().cancel(new Error('this node has joined a recovered quorum, and reconnects'));
      },
    };
  }
}

/** Forwards each event explicitly, because the handlers may be methods of a class, which a spread would not copy. */
function forwardedTo<In>(events: RpcStreamEvents<In>): RpcStreamEvents<In> {
  return {
    onOpen: () => events.onOpen?.(),
    onMessage: (message) => events.onMessage(message),
    onDrain: () => events.onDrain?.(),
    onEnd: (end) => events.onEnd(end),
  };
}
