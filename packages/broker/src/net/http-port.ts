/**
 * A port that speaks HTTP, or HTTPS with the certificates of the broker: what the admin port and the API port share.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { FairBudget } from '@jackdaw/base';
import type { HttpTls } from '../security/broker-security.ts';
import { addressOf } from './http-connections.ts';

type HttpOptions = Parameters<typeof createServer>[0];
type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/** Requests of all connections that wait behind an earlier request on the same connection. */
const maxPipelinedRequests = 256;
const handshakeTimeoutMs = 10_000;
const absoluteTarget = /^https?:\/\/([^/?#@]+)([/?].*)?$/i;

/** `tls` null: HTTP. `handle` gets one request of a connection at a time, with a target that begins with a slash. */
export function newHttpServer(tls: HttpTls | null, options: HttpOptions, handle: Listener): Server {
  const pipelined = new FairBudget(maxPipelinedRequests);
  const listener: Listener = (request, response) => {
    toOriginForm(request);
    if (response.socket === null) handleInTurn(pipelined, { request, response }, handle);
    else handle(request, response);
  };
  if (tls === null) return createServer(options, listener);
  const server = createTlsServer(
    { ...options, handshakeTimeout: handshakeTimeoutMs, requestCert: tls.isClientAsked, rejectUnauthorized: tls.isClientAsked },
    listener,
  );
  tls.serve(server);
  return server;
}

/** `GET http://host/path` is valid, and its host replaces the Host header (RFC 9112, section 3.2.2). */
function toOriginForm(request: IncomingMessage): void {
  const [, host, rest = ''] = absoluteTarget.exec(request.url ?? '') ?? [];
  if (host === undefined) return;
  request.headers.host = host;
  request.url = rest.startsWith('/') ? rest : `/${rest}`;
}

/**
 * Node starts pipelined requests at once, without a limit, and emits no `close` for their responses if the client disconnects
 * before their turn. Whatever their handlers held would leak, so they start only when the earlier responses are complete.
 */
function handleInTurn(
  pipelined: FairBudget,
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
  handle: Listener,
): void {
  const { socket } = request;
  const slot = pipelined.open(addressOf(socket), () => socket.destroy());
  if (socket.destroyed || !slot.tryGrow(1)) {
    socket.destroy();
    return;
  }
  // Node destroys the unanswered requests of a connection that closes.
  request.once('close', () => slot.release());
  response.once('socket', () => {
    slot.release();
    // Node is still in the middle of handing the socket over.
    queueMicrotask(() => handle(request, response));
  });
}

/** Rejects with the system's error when the address is taken. An empty host is every interface. */
export function listening(server: Server, { host, port }: { readonly host: string; readonly port: number }): Promise<void> {
  return new Promise((resolve, reject) => {
    // For good: a connection that cannot be accepted later on is an error, too, and must not end the broker.
    server.on('error', reject);
    server.listen({ host: host === '' ? undefined : host, port }, resolve);
  });
}

export function closed(server: Server): Promise<void> {
  return new Promise((resolve, reject) => {
    server.close((error) => (error === undefined ? resolve() : reject(error)));
    server.closeAllConnections();
  });
}
