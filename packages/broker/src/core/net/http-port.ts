/**
 * HTTP and HTTPS server setup, shared by the admin port and the API port. HTTPS uses the broker's certificates.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { limitTable } from '@jackdaw/base';
import type { HttpTls } from '../security/broker-security.ts';
import { paceHandshakes } from '../security/handshake-pacing.ts';
import { sliceWrites } from '../security/sliced-writes.ts';
import { systemTurns } from '../../runtime/time/system-scheduler.ts';
import { addressOf } from './http-connections.ts';
import { HttpPipelining } from './http-pipelining.ts';
import { paceReads } from './http-read-pacing.ts';

type HttpOptions = Parameters<typeof createServer>[0];
type Listener = (request: IncomingMessage, response: ServerResponse) => void;

const handshakeTimeoutMs = limitTable.httpHeaderTime.value;
const absoluteTarget = /^https?:\/\/([^/?#@]+)([/?].*)?$/i;

/** Explains why a port rejects plain HTTP. `key` is the config of its protocol. */
export function httpsRequired(key: string): string {
  return (
    'this port uses TLS, because the Kafka clients do; use https:// in the URL. Behind a proxy that terminates TLS, set ' +
    `${key}=PLAINTEXT on the brokers`
  );
}

/**
 * Creates an HTTPS server, or HTTP if `tls` is null. `handle` gets one request per connection at a time, in origin form. If the
 * port has inherited its TLS, `handlePlain` gets the requests that arrive without it.
 */
export function newHttpServer(tls: HttpTls | null, options: HttpOptions, handle: Listener, handlePlain: Listener): Server {
  const route: Listener = (request, response) =>
    tls === null || request.socket instanceof TLSSocket ? handle(request, response) : handlePlain(request, response);
  const pipelining = new HttpPipelining();
  const inTurn =
    (respond: Listener): Listener =>
    (request, response) => {
      const start = (): void => {
        if (request.socket.destroyed) return;
        if (request.httpVersion === '1.1' && request.headers.host === undefined) {
          response.writeHead(400, { connection: 'close' }).end();
          return;
        }
        toOriginForm(request);
        respond(request, response);
      };
      // Schedule the start of each request by client address. Applications schedule their work by user, but that does not cover
      // requests that are rejected before the user is known.
      const owner = `requests from ${addressOf(request.socket)}`;
      pipelining.admit(request, response, () => systemTurns.enqueue('step', { owner, run: start }));
    };
  // Handle a missing Host and an unknown Expect header here. By default Node rejects such requests itself, which would bypass the
  // limit on pipelined requests.
  const server = newServer(tls, { ...options, requireHostHeader: false }, inTurn(route));
  server.on(
    'checkExpectation',
    inTurn((_request, response) => response.writeHead(417).end()),
  );
  server.on('connection', () => systemTurns.onAccepted());
  server.on(tls === null ? 'connection' : 'secureConnection', paceReads);
  return server;
}

function newServer(tls: HttpTls | null, options: HttpOptions, listener: Listener): Server {
  if (tls === null) return createServer(options, listener);
  const server = createTlsServer(
    {
      ...options,
      handshakeTimeout: handshakeTimeoutMs,
      // Node's default fails the handshake of a client that offers only HTTP/1.0.
      ALPNProtocols: ['http/1.1', 'http/1.0'],
      requestCert: tls.requiresClientCertificate,
      rejectUnauthorized: tls.requiresClientCertificate,
    },
    listener,
  );
  const httpStarters = server.listeners('secureConnection') as ((this: Server, socket: Socket) => void)[];
  const servePlain = (socket: Socket): void => {
    // As on a plain HTTP server, a client may close its sending side and still read the response.
    socket.allowHalfOpen = true;
    for (const start of httpStarters) start.call(server, socket);
    paceReads(socket);
  };
  paceHandshakes(server, handshakeTimeoutMs, tls.isInherited ? servePlain : undefined);
  server.on('secureConnection', sliceWrites);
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
