/**
 * Runs the replication stream on the lean transport, a minimal gRPC implementation that bypasses grpc-js. It has the follower's
 * side, which connects, and the leader's, which picks the lean followers out of the incoming connections.
 */
import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { connectLimits } from '../channel-options.ts';
import type { FollowerMessage } from '../messages.ts';
import { encodePushInPieces, type PartitionPush } from '../push-codec.ts';
import type { RpcHeaders, RpcStream, RpcStreamEvents, RpcStreamHandler } from '../rpc-network.ts';
import { rpcMethods } from '../services.ts';
import { acceptLeanStream, isLeanGreeting, openLeanStream, type LeanTarget } from './lean-calls.ts';
import type { LeanCodec } from './lean-stream.ts';

const { fetch } = rpcMethods;

const followerCodec: LeanCodec<FollowerMessage, PartitionPush[]> = {
  path: fetch.path,
  encode: (message) => [fetch.requestSerialize(message)],
  decode: fetch.responseDeserialize,
};

export const leaderCodec: LeanCodec<PartitionPush[], FollowerMessage> = {
  path: fetch.path,
  encode: encodePushInPieces,
  decode: fetch.requestDeserialize,
};

export function openLeanFetch(
  target: LeanTarget,
  headers: RpcHeaders,
  events: RpcStreamEvents<PartitionPush[]>,
): RpcStream<FollowerMessage> {
  return openLeanStream(target, followerCodec, headers, events);
}

/** Reads the first bytes of each connection, serves the lean followers, and passes all other connections on. */
export class LeanFetchServer {
  readonly #handler: RpcStreamHandler<FollowerMessage, PartitionPush[]>;
  readonly #onOtherConnection: (socket: Socket) => void;
  /** The connections that were not passed on, each with its stream once it has sent its greeting. */
  readonly #connections = new Map<Socket, RpcStream<PartitionPush[]> | null>();

  constructor(handler: RpcStreamHandler<FollowerMessage, PartitionPush[]>, onOtherConnection: (socket: Socket) => void) {
    this.#handler = handler;
    this.#onOtherConnection = onOtherConnection;
  }

  accept(socket: Socket): void {
    let received = Buffer.alloc(0);
    const timer = setTimeout(() => socket.destroy(), connectLimits.firstByteMs).unref();
    const onData = (chunk: Buffer): void => {
      received = Buffer.concat([received, chunk]);
      const isLean = isLeanGreeting(received);
      if (isLean === null) return;
      clearTimeout(timer);
      socket.off('data', onData);
      if (isLean) return this.#serve(socket, received);
      this.#connections.delete(socket);
      socket.pause().unshift(received);
      this.#onOtherConnection(socket);
    };
    this.#connections.set(socket, null);
    socket.on('error', () => undefined);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#connections.delete(socket);
    });
    socket.on('data', onData).resume();
  }

  close(): void {
    for (const [socket, stream] of this.#connections) {
      if (stream === null) socket.destroy();
      else stream.end();
    }
  }

  #serve(socket: Socket, received: Buffer): void {
    const certificate = certificateOf(socket);
    const stream = acceptLeanStream(socket, received, leaderCodec, (one, headers) => this.#handler(one, headers, certificate));
    this.#connections.set(socket, stream);
  }
}

/** A peer that has authenticated with a pre-shared key has no certificate. */
function certificateOf(socket: Socket): X509Certificate | null {
  const raw = socket instanceof TLSSocket ? (socket.getPeerCertificate().raw as Buffer | undefined) : undefined;
  return raw === undefined ? null : new X509Certificate(raw);
}
