/**
 * The inter-broker network on gRPC: one listener for Raft, controller and replication traffic, and channels to other nodes.
 *
 * Everything runs on grpc-js, except that the replication stream has its own transport by default (lean/).
 */
import {
  Client,
  credentials,
  logVerbosity,
  Metadata,
  Server,
  ServerCredentials,
  setLogVerbosity,
  type ChannelOptions,
  type handleBidiStreamingCall,
  type handleUnaryCall,
  type MethodDefinition,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import type { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import type { OnReadOpts, Socket } from 'node:net';
import { assert } from '@jackdaw/base';
import { EncodablePush, type PartitionPush } from './push-codec.ts';
import { controlChannelOptions, dataChannelOptions, serverOptions } from './channel-options.ts';
import { connectOption, installConnector, unresolvedScheme, type Connect } from './connect-deadline.ts';
import type { LeanTarget } from './lean/lean-calls.ts';
import { LeanFetchServer, openLeanFetch } from './lean/lean-replication.ts';
import { LinkGate } from './link-gate.ts';
import { PeerDialer, type Ping } from './peer-dialer.ts';
import { clientStream, listenToServerStream, serverStream } from './grpc-stream.ts';
import {
  isConnectionRefused,
  type ChannelKind,
  type LinkSettings,
  type RpcChannel,
  type RpcFailure,
  type RpcHandlers,
  type RpcHeaders,
  type RpcNetwork,
  type RpcServer,
  type RpcStream,
  type RpcStreamEvents,
  type RpcStreamHandler,
} from './rpc-network.ts';
import { controllerService, peerService, raftService, replicationService, rpcMethods } from './services.ts';
import { listenOnTcp } from './tcp-listener.ts';

// Silence grpc-js. The same problems reach the broker as errors and appear in its own log.
setLogVerbosity(logVerbosity.NONE);
installConnector();

/** How long shutdown waits for peers to end their streams. */
const shutdownGraceMs = 200;

const channelOptions: Readonly<Record<ChannelKind, ChannelOptions>> = {
  control: controlChannelOptions,
  data: dataChannelOptions,
};

/** The timeout of the pings with which the dialer identifies a node. */
const identifyTimeoutMs = 1_000;

type ChannelConnect = (onread?: OnReadOpts) => Promise<Socket>;

export function createGrpcNetwork(settings: LinkSettings = { security: null, isReplicationLean: true }): RpcNetwork {
  const { security, isReplicationLean, dns = {} } = settings;
  const dialer = new PeerDialer(security, dns, ping);
  return {
    channel: (address, kind, expected) =>
      new GrpcChannel(address, kind, (onread) => dialer.connect(address, { expected, onread }), isReplicationLean),
    serve: (host, port, handlers) => serve(host, port, handlers, settings),
    configured: createGrpcNetwork,
  };
}

async function ping(address: string, connect: Connect): ReturnType<Ping> {
  const channel = new GrpcChannel(address, 'control', connect, false);
  const response = await channel.call(rpcMethods.controllerPing, { clusterId: '' }, identifyTimeoutMs);
  channel.close();
  return response;
}

class GrpcChannel implements RpcChannel {
  /** Null if replication runs on grpc-js. */
  readonly #leanTarget: LeanTarget | null;
  readonly #client: Client;

  constructor(address: string, kind: ChannelKind, connect: ChannelConnect, isReplicationLean: boolean) {
    this.#leanTarget = isReplicationLean ? { address, connect } : null;
    const options = { ...channelOptions[kind], [connectOption]: connect };
    this.#client = new Client(`${unresolvedScheme}:${address}`, credentials.createInsecure(), options);
  }

  open<Out extends object, In extends object>(
    method: MethodDefinition<Out, In>,
    headers: RpcHeaders,
    events: RpcStreamEvents<In>,
  ): RpcStream<Out> {
    if (this.#leanTarget !== null && method.path === rpcMethods.fetch.path)
      return openLeanFetch(this.#leanTarget, headers, events as RpcStreamEvents<object>);
    const metadata = new Metadata({ waitForReady: false });
    for (const [name, value] of Object.entries(headers)) metadata.set(name, value);
    const { path, requestSerialize, responseDeserialize } = method;
    const call = this.#client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    return clientStream(path, call, events);
  }

  call<Request extends object, Response extends object>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs: number,
  ): Promise<Response | RpcFailure> {
    const { path, requestSerialize, responseDeserialize } = method;
    const options = { deadline: Date.now() + timeoutMs };
    return new Promise((resolve) => {
      this.#client.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, options, (error, reply) => {
        if (error !== null) resolve(isConnectionRefused(error.details) ? 'refused' : 'failed');
        else resolve(reply ?? 'failed');
      });
    });
  }

  close(): void {
    this.#client.close();
  }
}

/**
 * Listens for inter-broker connections and authenticates them. A follower that uses the lean transport (lean/) is served
 * directly, and every other connection is handed to grpc-js.
 */
async function serve(host: string, port: number, handlers: RpcHandlers, settings: LinkSettings): Promise<RpcServer> {
  const { security, isReplicationLean } = settings;
  const server = grpcServerOf(handlers);
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const inject = (socket: Socket): void => injector.injectConnection(socket);
  const lean = isReplicationLean && handlers.fetch !== undefined ? new LeanFetchServer(handlers.fetch, inject) : null;
  const gate = new LinkGate(security, lean === null ? inject : (socket) => lean.accept(socket));
  const onSocket = (socket: Socket): void => gate.accept(socket);
  // Accept errors are ignored, because the peer will reconnect.
  const listener = await listenOnTcp({ host, port, onSocket, onAcceptError: () => undefined }).catch((error: Error) => {
    server.forceShutdown();
    throw bindError(error, host, port);
  });
  const close = async (): Promise<void> => {
    gate.close();
    void listener.close();
    lean?.close();
    injector.drain(shutdownGraceMs);
    await shutDown(server);
  };
  return { port: listener.port, close };
}

function grpcServerOf(handlers: RpcHandlers): Server {
  const server = new Server(serverOptions);
  server.addService(raftService, { Link: takeStream(handlers.raftLink) });
  server.addService(controllerService, {
    Link: takeStream(handlers.controllerLink),
    Ping: unaryHandler(handlers.controllerPing),
  });
  server.addService(
    withoutSpareCopy(replicationService),
    handlers.fetch === undefined ? {} : { Fetch: takeStream(handlers.fetch) },
  );
  const { peerLink, peerClient, peerStats, peerSessions } = handlers;
  server.addService(peerService, {
    ...(peerLink !== undefined && { Link: takeStream(peerLink) }),
    ...(peerClient !== undefined && { Client: takeStream(peerClient) }),
    ...(peerStats !== undefined && { Figures: takeStream(peerStats) }),
    ...(peerSessions !== undefined && { Sessions: takeStream(peerSessions) }),
  });
  return server;
}

/**
 * Avoids an extra copy of all record bytes per follower. A grpc-js server reads the serializer result's `byteLength` and calls
 * its `copy` to write it after the frame header. Returning a buffer-like push lets it encode itself directly into that frame.
 */
function withoutSpareCopy(service: ServiceDefinition): ServiceDefinition {
  const { Fetch: fetch } = service;
  assert(fetch !== undefined, 'the service of replication has a Fetch');
  return { ...service, Fetch: { ...fetch, responseSerialize: serializeIntoFrame } };
}

function serializeIntoFrame(partitions: PartitionPush[]): Buffer {
  const push = new EncodablePush(partitions);
  // Another grpc-js version may not call `copy`, and must not send uninitialized bytes.
  queueMicrotask(() => assert(push.isWritten, 'grpc-js has taken a push without its bytes'));
  return push as Pick<Buffer, 'byteLength' | 'copy'> as Buffer;
}

function takeStream<In extends object, Out extends object>(handler: RpcStreamHandler<In, Out>): handleBidiStreamingCall<In, Out> {
  return (call) => {
    const stream = serverStream(call);
    const shown = call.getAuthContext().sslPeerCertificate;
    const certificate = shown === undefined ? null : new X509Certificate(shown.raw);
    listenToServerStream(call, stream, handler(stream, headersOf(call.metadata), certificate));
    // This triggers `onOpen` at the client. A rejected stream only gets an end.
    if (!stream.isEnded) call.sendMetadata(new Metadata());
  };
}

function unaryHandler<Request extends object, Response extends object>(
  handler: (request: Request) => Response,
): handleUnaryCall<Request, Response> {
  return (call, reply) => reply(null, handler(call.request));
}

function headersOf(metadata: Metadata): RpcHeaders {
  const texts = Object.entries(metadata.getMap()).filter((entry): entry is [string, string] => typeof entry[1] === 'string');
  return Object.fromEntries(texts);
}

/** Wraps a failure to listen. The system's error code (such as EADDRINUSE) is kept, because callers check for it. */
function bindError(cause: NodeJS.ErrnoException, host: string, port: number): Error {
  const address = host === '' || host.includes(':') ? `[${host === '' ? '::' : host}]:${port}` : `${host}:${port}`;
  const error = new Error(`cannot listen for brokers on ${address}: ${cause.message}`, { cause });
  const code = ['EADDRINUSE', 'EACCES', 'EADDRNOTAVAIL'].find((one) => one === cause.code);
  return code === undefined ? error : Object.assign(error, { code, port });
}

function shutDown(server: Server): Promise<void> {
  return new Promise((resolve) => {
    const force = setTimeout(() => {
      server.forceShutdown();
      resolve();
    }, shutdownGraceMs);
    server.tryShutdown(() => {
      clearTimeout(force);
      resolve();
    });
  });
}
