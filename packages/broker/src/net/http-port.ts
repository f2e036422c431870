/**
 * HTTP and HTTPS server setup, shared by the admin port and the API port. HTTPS uses the broker's certificates.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { FairBudget } from '@jackdaw/base';
import type { HttpTls } from '../security/broker-security.ts';
import { addressOf } from './http-connections.ts';

type HttpOptions = Parameters<typeof createServer>[0];
type Listener = (request: IncomingMessage, response: ServerResponse) => void;

/** The limit, across all connections, on requests that are queued behind an earlier one on the same connection. */
const maxPipelinedRequests = 256;
const handshakeTimeoutMs = 10_000;
const absoluteTarget = /^https?:\/\/([^/?#@]+)([/?].*)?$/i;

/** Creates an HTTPS server, or HTTP if `tls` is null. `handle` gets one request per connection at a time, in origin form. */
export function newHttpServer(tls: HttpTls | null, options: HttpOptions, handle: Listener): Server {
  const pipelined = new FairBudget(maxPipelinedRequests);
  const listener: Listener = (request, response) => {
    toOriginForm(request);
    if (response.socket === null) handleInTurn(pipelined, request, response, handle);
    else handle(request, response);
  };
  if (tls === null) return createServer(options, listener);
  const server = createTlsServer(
    {
      ...options,
      handshakeTimeout: handshakeTimeoutMs,
      requestCert: tls.requiresClientCertificate,
      rejectUnauthorized: tls.requiresClientCertificate,
    },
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
function handleInTurn(pipelined: FairBudget, request: IncomingMessage, response: ServerResponse, handle: Listener): void {
  const { socket } = request;
  const slot = pipelined.open(addressOf(socket), () => socket.destroy());
  if (socket.destroyed || !slot.tryGrow(1)) {
    socket.destroy();
    return;
  }
  // Node destroys a connection's pending requests when it closes.
  request.once('close', () => slot.release());
  response.once('socket', () => {
    slot.release();
    // Node is still in the middle of handing the socket over.
    queueMicrotask(() => handle(request, response));
  });
}

/** Starts listening, and rejects with the system error if the address is in use. An empty host means all interfaces. */
export function listening(server: Server, { host, port }: { readonly host: string; readonly port: number }): Promise<void> {
  return new Promise((resolve, reject) => {
    // Keep this listener attached: a later accept failure also emits an error, which must not crash the broker.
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
