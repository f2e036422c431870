/**
 * The inter-broker network on grpc-js: one listener for Raft, controller and replication traffic, and channels to other nodes.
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
import { createServer, type Server as TcpServer } from 'node:net';
import { assert } from '@jackdaw/base';
import { EncodablePush, type PartitionPush } from './push-codec.ts';
import { controlChannelOptions, dataChannelOptions, serverOptions } from './channel-options.ts';
import { installConnectDeadline, linkTargetOption } from './connect-deadline.ts';
import { acceptLink, type LinkSecurity, type LinkTarget } from './link-security.ts';
import { clientStream, isConnectionRefused, listenToServerStream, serverStream } from './grpc-stream.ts';
import type {
  ChannelKind,
  RpcChannel,
  RpcFailure,
  RpcHandlers,
  RpcHeaders,
  RpcNetwork,
  RpcServer,
  RpcStream,
  RpcStreamEvents,
  RpcStreamHandler,
} from './rpc-network.ts';
import { controllerService, peerService, raftService, replicationService } from './services.ts';

// Silence grpc-js. The same problems reach the broker as errors and appear in its own log.
setLogVerbosity(logVerbosity.NONE);
installConnectDeadline();

/** How long shutdown waits for peers to end their streams. */
const shutdownGraceMs = 200;

const channelOptions: Readonly<Record<ChannelKind, ChannelOptions>> = {
  control: controlChannelOptions,
  data: dataChannelOptions,
};

export function createGrpcNetwork(security: LinkSecurity | null = null): RpcNetwork {
  return {
    channel: (address, kind) => new GrpcChannel(address, { ...channelOptions[kind], ...targetOf(address, security) }),
    serve: (host, port, handlers) => serve({ host, port, security }, handlers),
    secured: createGrpcNetwork,
  };
}

function targetOf(address: string, security: LinkSecurity | null): ChannelOptions {
  if (security === null) return {};
  const host = address.slice(0, address.lastIndexOf(':')).replace(/^\[|\]$/g, '');
  return { [linkTargetOption]: { security, host } satisfies LinkTarget };
}

interface ListenAddress {
  readonly host: string;
  readonly port: number;
  readonly security: LinkSecurity | null;
}

class GrpcChannel implements RpcChannel {
  readonly #client: Client;

  constructor(address: string, options: ChannelOptions) {
    this.#client = new Client(address, credentials.createInsecure(), options);
  }

  open<Out extends object, In extends object>(
    method: MethodDefinition<Out, In>,
    headers: RpcHeaders,
    events: RpcStreamEvents<In>,
  ): RpcStream<Out> {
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

async function serve({ host, port, security }: ListenAddress, handlers: RpcHandlers): Promise<RpcServer> {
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
  const { peerLink, peerClient, peerStats } = handlers;
  server.addService(peerService, {
    ...(peerLink !== undefined && { Link: takeStream(peerLink) }),
    ...(peerClient !== undefined && { Client: takeStream(peerClient) }),
    ...(peerStats !== undefined && { Figures: takeStream(peerStats) }),
  });
  if (security !== null) return await serveSecured(server, { host, port, security });
  const bound = await bind(server, host, port).catch((error: unknown) => {
    server.forceShutdown();
    throw error;
  });
  return { port: bound, close: () => shutDown(server) };
}

/** Serves with TLS. This code owns the listening socket, and passes only authenticated connections to gRPC. */
async function serveSecured(
  server: Server,
  { host, port, security }: ListenAddress & { security: LinkSecurity },
): Promise<RpcServer> {
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
  const listener = createServer({ noDelay: true }, (socket) =>
    acceptLink(socket, security, (secured) => injector.injectConnection(secured)),
  );
  const bound = await listen(listener, host, port);
  const close = async (): Promise<void> => {
    listener.close();
    injector.drain(shutdownGraceMs);
    await shutDown(server);
  };
  return { port: bound, close };
}

function listen(listener: TcpServer, host: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    // Keep this listener attached: a later accept failure also emits an error, which must not crash the broker.
    listener.on('error', (error) => reject(bindError(error, `${host}:${port}`, port)));
    listener.listen({ port, ...(host === '' ? {} : { host }) }, () => {
      const address = listener.address();
      resolve(typeof address === 'object' && address !== null ? address.port : port);
    });
  });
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

/** Binds the listener, on all interfaces if `host` is empty, and returns the port. Rejects if the port is in use. */
async function bind(server: Server, host: string, port: number): Promise<number> {
  if (host !== '') return await bindAddress(server, host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`, port);
  try {
    return await bindAddress(server, `[::]:${port}`, port);
  } catch (error) {
    // The machine has no IPv6.
    if (!/EAFNOSUPPORT|EADDRNOTAVAIL|EINVAL/.test(String(error))) throw error;
    return await bindAddress(server, `0.0.0.0:${port}`, port);
  }
}

function bindAddress(server: Server, address: string, port: number): Promise<number> {
  return new Promise((resolve, reject) => {
    server.bindAsync(address, ServerCredentials.createInsecure(), (error, bound) => {
      if (error === null) return resolve(bound);
      reject(bindError(error, address, port));
    });
  });
}

/** Adds Node's error code, which callers check for. grpc-js includes it only in the message. */
function bindError(cause: Error, address: string, port: number): Error {
  const code = ['EADDRINUSE', 'EACCES', 'EADDRNOTAVAIL'].find((one) => cause.message.includes(one));
  const error = new Error(`cannot listen for brokers on ${address}: ${cause.message}`, { cause });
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
