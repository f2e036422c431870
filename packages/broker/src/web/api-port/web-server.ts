/**
 * The API port's HTTP server, which hosts the schema registry and the gateway. Each request goes to the first application that
 * claims its path. Applications authenticate through `WebCallers` and format errors as their clients expect.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { limitTable, type Timers } from '@jackdaw/base';
import { bodyTimeoutMs, writeJson } from '@jackdaw/http';
import type { HttpConnections } from '../../core/net/http-connections.ts';
import { closed, httpsRequired, listening, newHttpServer } from '../../core/net/http-port.ts';
import type { HttpTls } from '../../core/security/broker-security.ts';
import type { Cors } from './cors.ts';
import { RequestCounts, type HttpRequestStats } from './request-counts.ts';
import type { WebCallers } from './web-callers.ts';

export interface WebApplication {
  /** The application's label in metrics. */
  readonly name: string;
  /** Whether the application handles this path. The first match gets the request. */
  takes(path: string): boolean;
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>;
  /** Whether the request's body may be an unbounded stream. Other bodies must arrive within {@link bodyTimeoutMs}. */
  isEndless?(request: IncomingMessage): boolean;
  close(): void;
}

export interface WebServerOptions {
  readonly host: string;
  /** 0 selects a free port. */
  readonly port: number;
  readonly tls: HttpTls | null;
  readonly connections: HttpConnections;
  readonly applications: readonly WebApplication[];
  readonly callers: WebCallers;
  readonly cors: Cors;
  readonly timers: Timers;
  /** Whether the broker is serving clients. */
  readonly isOpen: () => boolean;
  readonly onError: (error: unknown) => void;
}

export interface WebServer {
  /** The port that is bound. */
  readonly port: number;
  requests(): readonly HttpRequestStats[];
  /** Closes open connections and releases the port. */
  close(): Promise<void>;
}

/** The limit for the request line and all headers, which may include a long access token. */
const maxHeaderBytes = limitTable.httpHeaderBytes.value;
const headersTimeoutMs = limitTable.httpHeaderTime.value;
/** Handlers that read a body return 408 after {@link bodyTimeoutMs}. This timeout closes connections whose body is never read. */
const unreadBodyTimeoutMs = bodyTimeoutMs + 15_000;
/** Longer than most proxies' idle timeout, so that they do not send requests on connections that are being closed. */
const keepAliveTimeoutMs = 75_000;
const timeoutCheckMs = 1_000;

/** Binds the address. Rejects with the system error if it is in use. */
export async function startWebServer(options: WebServerOptions): Promise<WebServer> {
  const counts = new RequestCounts();
  const server = newHttpServer(
    options.tls,
    {
      maxHeaderSize: maxHeaderBytes,
      headersTimeout: headersTimeoutMs,
      // Timeouts are set per request instead, because streaming bodies are unbounded.
      requestTimeout: 0,
      keepAliveTimeout: keepAliveTimeoutMs,
      connectionsCheckingInterval: timeoutCheckMs,
    },
    (request, response) => {
      const path = (request.url ?? '/').split('?', 1)[0] ?? '/';
      const application = options.applications.find((one) => one.takes(path));
      counts.watch(application?.name ?? 'none', response);
      handleRequest(options, application, request, response).catch((error: unknown) => {
        options.onError(error);
        response.destroy();
      });
    },
    (request, response) => {
      counts.watch('none', response);
      response.shouldKeepAlive = false;
      sendError(request, response, { status: 400, message: httpsRequired('schema.registry.security.protocol') });
    },
  );
  server.on('connection', (socket) => {
    if (!options.connections.tryAdd(socket)) socket.destroy();
  });
  await listening(server, options);
  const { port } = server.address() as AddressInfo;
  return {
    port,
    requests: () => counts.stats(),
    close: async () => {
      for (const application of options.applications) application.close();
      await closed(server);
    },
  };
}

async function handleRequest(
  options: WebServerOptions,
  application: WebApplication | undefined,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { callers, cors, isOpen } = options;
  response.setHeader('x-content-type-options', 'nosniff');
  cors.mark(request, response);
  if (cors.handlePreflight(request, response)) return;
  if (!isOpen()) {
    response.setHeader('retry-after', '1');
    sendError(request, response, { status: 503, message: 'this broker is starting or stopping' });
    return;
  }
  if (application === undefined) {
    sendError(request, response, { status: 404, message: 'HTTP 404 Not Found' });
    return;
  }
  if (application.isEndless?.(request) !== true) limitBody(options.timers, request);
  callers.expect(request, response);
  await application.handle(request, response);
}

/** Sends an error in the format that Confluent clients expect. */
function sendError(
  request: IncomingMessage,
  response: ServerResponse,
  { status, message }: { readonly status: number; readonly message: string },
): void {
  if (!request.complete) response.shouldKeepAlive = false;
  writeJson(request, response, { status, body: { error_code: status, message } });
}

function limitBody(timers: Timers, request: IncomingMessage): void {
  // Close the connection only if the request is still incomplete. The timer also fires for a fully received request whose
  // response takes long.
  const timer = timers.setTimer(unreadBodyTimeoutMs, () => {
    if (!request.complete) request.destroy(new Error('timed out reading the request body'));
  });
  request.once('close', () => timer.cancel());
}
