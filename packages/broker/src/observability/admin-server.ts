/**
 * The small HTTP server for machines: Prometheus asks /metrics, orchestrators ask /health/*. These are only read: GET and
 * HEAD, no bodies, no parameters, so there is nothing to guard but the sizes. All else belongs to the applications of the broker,
 * the console above all. Each has a limit of its own for its connections, so that machines always get through.
 *
 * live: the process answers (never the quorum's state: restarting a broker does not repair a quorum). started: the
 * broker has come up once. ready: it is registered, caught up and may get traffic. settled: another broker may be stopped.
 */

import { during, settleWork } from '@jackdaw/base';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { HttpConnections } from '../net/http-connections.ts';
import { closed, listening, newHttpServer } from '../net/http-port.ts';
import type { HttpTls } from '../security/broker-security.ts';
import { bytesOf, type PagePiece } from './page-stream.ts';

/** What keeps a broker from being ready or started; nothing when `isOk`. */
export interface HealthReport {
  readonly isOk: boolean;
  /** A sentence each, for people. */
  readonly reasons: readonly string[];
  /** What is wrong and does not keep it from serving. */
  readonly warnings?: readonly string[];
}

export interface AdminServerOptions {
  readonly host: string;
  /** 0 takes a free port. */
  readonly port: number;
  readonly metrics: { readonly contentType: string; page(): Promise<PagePiece> };
  readonly isReady: () => HealthReport;
  readonly isStarted: () => HealthReport;
  readonly isSettled: () => HealthReport;
  /** For a whole request to arrive; default 10 s. */
  readonly requestTimeoutMs?: number;
  /** HTTPS, with these certificates. Null: HTTP. */
  readonly tls?: HttpTls | null;
  /** A request that is not a machine's goes to the first one that takes its path. */
  readonly applications?: readonly HttpApplication[];
  /** Called with what a handler threw; the client gets status 500. */
  readonly onError: (error: unknown) => void;
}

/** Part of a broker that people or programs use over HTTP. */
export interface HttpApplication {
  /** As an error names it: "the console". */
  readonly name: string;
  readonly maxConnections: number;
  takes(path: string): boolean;
  /** Calls `onAuthenticated` with the user whose share of the connections this one counts against. */
  handle(request: IncomingMessage, response: ServerResponse, onAuthenticated: (owner: string) => void): Promise<void>;
  /** The port is bound. */
  onListening(port: number): void;
}

export interface AdminServer {
  readonly host: string;
  /** The port that is bound. */
  readonly port: number;
  /** Ends open connections and frees the port. */
  close(): Promise<void>;
}

/** Scrapers and probes are few; more connections than this are refused. */
const maxProbeConnections = 64;
/** A request line with its headers, where browsers come: cookies of other programs on the same machine are among them. */
const maxApplicationHeaderBytes = 32 * 1024;
/** A request line with its headers. */
const maxHeaderBytes = 8 * 1024;
const defaultRequestTimeoutMs = 10_000;
const keepAliveTimeoutMs = 5_000;
const timeoutCheckMs = 1_000;
/** A scraper that reads nothing for so long is gone, or has given up itself. */
const stuckMs = 60_000;

interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | PagePiece;
}

type Route = (options: AdminServerOptions) => Promise<Reply> | Reply;

const routes: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['/metrics', async ({ metrics }) => ({ status: 200, contentType: metrics.contentType, body: await metrics.page() })],
  ['/health/live', () => json(200, { status: 'ok' })],
  ['/health/ready', ({ isReady }) => healthReply(isReady())],
  ['/health/started', ({ isStarted }) => healthReply(isStarted())],
  ['/health/settled', ({ isSettled }) => healthReply(isSettled())],
]);

/** Binds the address; rejects with the system's error when it is taken. */
export async function startAdminServer(options: AdminServerOptions): Promise<AdminServer> {
  const { requestTimeoutMs = defaultRequestTimeoutMs } = options;
  const { applications = [] } = options;
  // A connection counts as a probe's until its first request for an application.
  const probes = new HttpConnections(maxProbeConnections);
  const hosted = applications.map((application) => ({
    application,
    connections: new HttpConnections(application.maxConnections),
  }));
  const server = newHttpServer(
    options.tls ?? null,
    {
      maxHeaderSize: applications.length === 0 ? maxHeaderBytes : maxApplicationHeaderBytes,
      requestTimeout: requestTimeoutMs,
      headersTimeout: requestTimeoutMs,
      keepAliveTimeout: keepAliveTimeoutMs,
      // Node looks for requests that take too long every 30 s by itself: silent connections would keep probes out for as long.
      connectionsCheckingInterval: timeoutCheckMs,
    },
    (request, response) => {
      const target = isMachinePath(request) ? undefined : hosted.find(({ application }) => application.takes(pathOf(request)));
      const answering =
        target === undefined
          ? during(workOf(request), () => handleRequest(options, request, response))
          : handOver(target, probes, { request, response });
      answering.catch((error: unknown) => {
        options.onError(error);
        response.destroy();
      });
    },
  );
  server.on('connection', (socket) => {
    if (!probes.tryAdd(socket)) socket.destroy();
  });
  await listening(server, options);
  const { port } = server.address() as AddressInfo;
  for (const application of applications) application.onListening(port);
  return { host: options.host, port, close: () => closed(server) };
}

async function handOver(
  { application, connections }: { readonly application: HttpApplication; readonly connections: HttpConnections },
  probes: HttpConnections,
  { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
): Promise<void> {
  const { socket } = request;
  if (connections.has(socket) || connections.tryAdd(socket)) {
    probes.remove(socket);
    await application.handle(request, response, (owner) => connections.assign(socket, owner));
  } else {
    response.shouldKeepAlive = false;
    const error = `${application.name} has ${application.maxConnections} connections, its most`;
    const { status, contentType, body } = json(503, { error });
    response.writeHead(status, { 'content-type': contentType, 'retry-after': '1' }).end(body);
  }
}

/** Also who asks for `/` without wanting a page. */
function isMachinePath(request: IncomingMessage): boolean {
  const path = pathOf(request);
  return routes.has(path) || path.startsWith('/health') || (path === '/' && !isHtmlWanted(request));
}

/** Browsers name HTML; curl and probes take anything, and are told the paths that are for them. */
function isHtmlWanted({ headers }: IncomingMessage): boolean {
  return /\btext\/(html|\*)(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i.test(headers.accept ?? '');
}

function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('?', 1)[0] ?? '';
}

/** For the watch of the event loop, which remembers names: never a stranger's text. */
function workOf(request: IncomingMessage): string {
  const path = pathOf(request);
  return routes.has(path) ? `GET ${path}` : 'GET of an unknown path';
}

async function handleRequest(options: AdminServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  // A body is neither read nor waited for: the connection ends with the answer.
  if (hasBody(request)) response.shouldKeepAlive = false;
  const { status, contentType, body } = await replyTo(options, request);
  const bytes = typeof body === 'string' ? Buffer.from(body) : null;
  response.writeHead(status, {
    'content-type': contentType,
    ...(bytes === null ? {} : { 'content-length': bytes.length }),
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
    ...(status === 405 ? { allow: 'GET, HEAD' } : {}),
  });
  if (request.method === 'HEAD') response.end();
  else if (typeof body === 'string') response.end(bytes);
  else await sendPage(response, body);
  settleWork(workOf(request));
}

/** No faster than it is read. */
async function sendPage(response: ServerResponse, page: PagePiece): Promise<void> {
  response.setTimeout(stuckMs, () => response.destroy());
  try {
    await pipeline(Readable.from(bytesOf(page), { objectMode: true, highWaterMark: 1 }), response);
  } catch (error) {
    // A scraper that hangs up is no failure of this broker.
    if (!response.destroyed || !isHangUp(error)) throw error;
  }
}

function isHangUp(error: unknown): boolean {
  const code = error instanceof Error && 'code' in error ? error.code : '';
  return code === 'ERR_STREAM_PREMATURE_CLOSE' || code === 'ECONNRESET' || code === 'EPIPE';
}

async function replyTo(options: AdminServerOptions, request: IncomingMessage): Promise<Reply> {
  if (request.method !== 'GET' && request.method !== 'HEAD') return json(405, { error: 'only GET and HEAD' });
  if (hasBody(request)) return json(413, { error: 'a request has no body here' });
  const path = pathOf(request);
  const route = routes.get(path);
  if (path === '/') return json(200, { paths: [...routes.keys()] });
  if (route === undefined) return json(404, { error: 'not found', paths: [...routes.keys()] });
  try {
    return await route(options);
  } catch (error) {
    options.onError(error);
    return json(500, { error: 'internal error; see the log of the broker' });
  }
}

function hasBody(request: IncomingMessage): boolean {
  return request.headers['transfer-encoding'] !== undefined || Number(request.headers['content-length'] ?? 0) > 0;
}

function healthReply({ isOk, reasons, warnings = [] }: HealthReport): Reply {
  const more = warnings.length === 0 ? {} : { warnings };
  return isOk ? json(200, { status: 'ok', ...more }) : json(503, { status: 'unavailable', reasons, ...more });
}

function json(status: number, value: unknown): Reply {
  return { status, contentType: 'application/json; charset=utf-8', body: `${JSON.stringify(value)}\n` };
}
