/**
 * The interface for inter-broker streams and calls. It is gRPC in production (grpc-network.ts), and in-memory in the
 * simulator. Both carry bytes encoded by the services' codecs (services.ts).
 *
 * Each side gets exactly one end event, and no events after it. Messages arrive in order, but those written just before an end
 * may be lost. A cancelled stream delivers only its end. No event is delivered synchronously from `open`, a handler or a stream
 * method.
 */
import type { X509Certificate } from 'node:crypto';
import type { MethodDefinition } from '@grpc/grpc-js';
import type { NodeId } from '@jackdaw/base';
import type { BrokerStats } from '@jackdaw/console';
import type { RaftFrame } from './raft-codec.ts';
import type { PartitionPush } from './push-codec.ts';
import type { DnsOptions } from './host-lookup.ts';
import type { LinkSecurity } from './link-security.ts';
import type {
  ClientBytesMessage,
  ControllerRequestMessage,
  ControllerResponseMessage,
  StatsRequestMessage,
  FollowerMessage,
  PeerRequestMessage,
  PeerResponseMessage,
  PingRequestMessage,
  PingResponseMessage,
  SessionRequestMessage,
  SessionResponseMessage,
} from './messages.ts';

/** One method of a service: its path and the codecs of its messages. */
export type RpcMethod<Request extends object, Response extends object> = MethodDefinition<Request, Response>;

/** Metadata of a stream, sent ahead of its first message. */
export type RpcHeaders = Readonly<Record<string, string>>;

/** One end of a bidirectional stream. */
export interface RpcStream<Out> {
  /** The number of messages written but not yet sent. */
  readonly queuedMessages: number;
  /** Returns false to ask the caller to wait for `onDrain`; the message is still sent. Writes after the end are ignored. */
  write(message: Out): boolean;
  /** Ends the sending side, and notifies the peer. */
  end(): void;
  /** Aborts the stream immediately, dropping queued messages. If an error is given, the peer receives it. */
  cancel(error?: Error): void;
}

/** How a stream ended. */
export interface RpcEnd {
  readonly reason: string;
  /** True if the connection was refused, as opposed to a timeout or an error from the peer. */
  readonly isRefused: boolean;
}

/**
 * Whether a failure is a refused connection. It searches the message, because grpc-js does not expose the system's error code.
 */
export function isConnectionRefused(reason: string): boolean {
  return reason.includes('ECONNREFUSED');
}

export interface RpcStreamEvents<In> {
  /** Called on the client when the server has accepted the stream. */
  onOpen?(): void;
  /** The byte fields of a replication push are overwritten after this call, so the receiver must copy any that it keeps. */
  onMessage(message: In): void;
  onDrain?(): void;
  onEnd(end: RpcEnd): void;
}

/** No-op event handlers, for a stream that is rejected. */
export const noStreamEvents: RpcStreamEvents<unknown> = { onMessage: () => undefined, onEnd: () => undefined };

/**
 * Why a call got no response. `refused` means that the connection was refused, which is the only proof that a process is gone.
 * `failed` is anything else, such as a DNS failure, a broken connection or a timeout.
 */
export type RpcFailure = 'refused' | 'failed';

/** A channel to one address. It connects on first use, and reconnects after a failure. */
export interface RpcChannel {
  open<Out extends object, In extends object>(
    method: RpcMethod<Out, In>,
    headers: RpcHeaders,
    events: RpcStreamEvents<In>,
  ): RpcStream<Out>;
  call<Request extends object, Response extends object>(
    method: RpcMethod<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response | RpcFailure>;
  close(): void;
}

/**
 * Accepts a stream that a peer has opened, and returns its event handlers. `certificate` is the peer's TLS certificate, if it
 * presented one.
 */
export type RpcStreamHandler<In, Out> = (
  stream: RpcStream<Out>,
  headers: RpcHeaders,
  certificate?: X509Certificate | null,
) => RpcStreamEvents<In>;

/** The methods that a node serves to other nodes. A controller-only node has only the first three. */
export interface RpcHandlers {
  readonly raftLink: RpcStreamHandler<RaftFrame, RaftFrame>;
  readonly controllerLink: RpcStreamHandler<ControllerRequestMessage, ControllerResponseMessage>;
  readonly controllerPing: (request: PingRequestMessage) => PingResponseMessage;
  readonly fetch?: RpcStreamHandler<FollowerMessage, PartitionPush[]>;
  readonly peerLink?: RpcStreamHandler<PeerRequestMessage, PeerResponseMessage>;
  readonly peerClient?: RpcStreamHandler<ClientBytesMessage, ClientBytesMessage>;
  readonly peerStats?: RpcStreamHandler<StatsRequestMessage, BrokerStats>;
  readonly peerSessions?: RpcStreamHandler<SessionRequestMessage, SessionResponseMessage>;
}

export interface RpcServer {
  readonly port: number;
  /** Ends all streams, forcibly after a short grace period. */
  close(): Promise<void>;
}

/** `control` is for small messages that data must never delay. `data` is for replication, and has a large window. */
export type ChannelKind = 'control' | 'data';

/** Identifies a node. The cluster id is '' until it is known. */
export interface PeerId {
  readonly clusterId: string;
  readonly nodeId: NodeId;
}

export interface RpcNetwork {
  /**
   * `address` is `host:port`. With `expected`, the channel drops a connection that leads to another node, and looks the host up
   * again. That node may still receive the first messages. Omit it only if the caller checks which node has responded.
   */
  channel(address: string, kind: ChannelKind, expected?: PeerId): RpcChannel;
  /** Starts the server. If the port is in use, it rejects with the system error code and the port. */
  serve(host: string, port: number, handlers: RpcHandlers): Promise<RpcServer>;
  /** Returns the same network with a node's settings. Absent in the simulator. */
  readonly configured?: (settings: LinkSettings) => RpcNetwork;
}

export interface LinkSettings {
  /** Null for plaintext. */
  readonly security: LinkSecurity | null;
  /** Whether replication uses the lean transport instead of grpc-js (`jackdaw.replication.transport`). */
  readonly isReplicationLean: boolean;
  readonly dns?: DnsOptions;
}
