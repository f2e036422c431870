/**
 * The admin HTTP server, which serves /metrics for Prometheus and /health/* for orchestrators. These endpoints are read-only
 * (GET and HEAD, no bodies or parameters), so only request sizes need limits. All other paths go to the broker's HTTP
 * applications, mainly the console. Each application has its own connection limit, so that probes always get through.
 *
 * - live: the process responds. It ignores the quorum's state, because restarting a broker does not repair a quorum.
 * - started: the broker has been ready at least once.
 * - ready: the broker is registered, has caught up and can take traffic.
 * - settled: another broker may be stopped.
 */

import { during, limitTable, settleWork, type Ledger } from '@jackdaw/base';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { HttpConnections } from '../../core/net/http-connections.ts';
import { closed, httpsRequired, listening, newHttpServer } from '../../core/net/http-port.ts';
import type { HttpTls } from '../../core/security/broker-security.ts';
import { pageFor } from './hidden-names.ts';
import type { NameAccess } from './name-access.ts';
import { bytesOf, type PagePiece } from './page-stream.ts';
import type { RequestFilter } from './public-requests.ts';

/** The result of a health check. */
export interface HealthReport {
  readonly isOk: boolean;
  /** Human-readable reasons for the failure. Empty if `isOk`. */
  readonly reasons: readonly string[];
  /** Problems that do not prevent the broker from serving. */
  readonly warnings?: readonly string[];
}

export interface AdminServerOptions {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly metrics: { readonly contentType: string; page(): Promise<PagePiece> };
  readonly isReady: () => HealthReport | Promise<HealthReport>;
  readonly isStarted: () => HealthReport | Promise<HealthReport>;
  readonly isSettled: () => HealthReport | Promise<HealthReport>;
  /** The timeout for receiving a whole request. Defaults to 10 s. */
  readonly requestTimeoutMs?: number;
  /** The certificates for HTTPS, or null for plain HTTP. */
  readonly tls?: HttpTls | null;
  /** Requests for other than metrics and health paths go to the first application that accepts the path. */
  readonly applications?: readonly HttpApplication[];
  /**
   * Recognizes requests from the public. Metrics and health details name topics and groups, so for these requests /metrics
   * returns 404, and a health check returns only its status.
   */
  readonly isPublic?: RequestFilter;
  /** A caller that must not see names gets only the other metrics, and only the status of a health check. */
  readonly nameAccess?: NameAccess;
  /** Called with what a handler threw; the client gets status 500. */
  readonly onError: (error: unknown) => void;
}

/** A broker component that is served over HTTP, such as the console. */
export interface HttpApplication {
  /** The name used in error messages, such as "the console". */
  readonly name: string;
  readonly maxConnections: Ledger | number;
  /** The broker config that raises `maxConnections`, if there is one. */
  readonly maxConnectionsKey?: string;
  takes(path: string): boolean;
  /**
   * Handles a request. Calls `onAuthenticated` with the request's user, so that the connection counts toward that user's share.
   */
  handle(request: IncomingMessage, response: ServerResponse, onAuthenticated: (owner: string) => void): Promise<void>;
  /** Called once the port is bound. */
  onListening(port: number): void;
}

export interface AdminServer {
  readonly host: string;
  /** The port that is bound. */
  readonly port: number;
  /** Closes open connections and releases the port. */
  close(): Promise<void>;
}

/** The connection limit for scrapers and probes, of which there are few. */
const maxProbeConnections = 64;
/** The header size limit when applications are served. Browsers also send the cookies of other programs on the same host. */
const maxApplicationHeaderBytes = limitTable.httpHeaderBytes.value;
/** The size limit for the request line and headers. */
const maxHeaderBytes = 8 * 1024;
const defaultRequestTimeoutMs = limitTable.httpHeaderTime.value;
const keepAliveTimeoutMs = 5_000;
const timeoutCheckMs = 1_000;
/** A scraper that reads nothing for this long is disconnected. */
const stuckMs = 60_000;

const noPublicMetrics =
  "the console's public address does not serve metrics; scrape each broker's admin port, or see jackdaw.console.public.metrics";

interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | AsyncIterable<Buffer>;
}

/** `hiddenBecause` is null if the caller may see names. */
type Route = (options: AdminServerOptions, hiddenBecause: string | null) => Promise<Reply> | Reply;

export const routes: ReadonlyMap<string, Route> = new Map<string, Route>([
  ['/metrics', metricsReply],
  ['/health/live', () => json(200, { status: 'ok' })],
  ['/health/ready', async ({ isReady }, hiddenBecause) => healthReply(await isReady(), hiddenBecause)],
  ['/health/started', async ({ isStarted }, hiddenBecause) => healthReply(await isStarted(), hiddenBecause)],
  ['/health/settled', async ({ isSettled }, hiddenBecause) => healthReply(await isSettled(), hiddenBecause)],
]);

/** Starts the server. Rejects with the system error if the address is in use. */
export async function startAdminServer(options: AdminServerOptions): Promise<AdminServer> {
  const server = newAdminServer(options);
  await listening(server, options);
  const { port } = server.address() as AddressInfo;
  for (const application of options.applications ?? []) application.onListening(port);
  return { host: options.host, port, close: () => closed(server) };
}

/** Creates the server without binding a port. */
export function newAdminServer(options: AdminServerOptions): Server {
  const { requestTimeoutMs = defaultRequestTimeoutMs } = options;
  const { applications = [] } = options;
  // A connection counts toward the limit for probes and scrapers until its first request for an application, such as the console.
  const probes = new HttpConnections(maxProbeConnections);
  const mounted = applications.map((application) => ({
    application,
    connections: new HttpConnections(application.maxConnections),
  }));
  const plainOptions: AdminServerOptions = { ...options, nameAccess: () => 'use HTTPS' };
  const watch = (handling: Promise<void>, response: ServerResponse): void => {
    handling.catch((error: unknown) => {
      options.onError(error);
      response.destroy();
    });
  };
  const server = newHttpServer(
    options.tls ?? null,
    {
      maxHeaderSize: applications.length === 0 ? maxHeaderBytes : maxApplicationHeaderBytes,
      requestTimeout: requestTimeoutMs,
      headersTimeout: requestTimeoutMs,
      keepAliveTimeout: keepAliveTimeoutMs,
      // Check for request timeouts often. With Node's default of 30 s, idle connections could lock out health probes for that
      // long.
      connectionsCheckingInterval: timeoutCheckMs,
    },
    (request, response) => {
      const target = isMachinePath(request) ? undefined : mounted.find(({ application }) => application.takes(pathOf(request)));
      const handling =
        target === undefined
          ? during(workOf(request), () => handleRequest(options, request, response))
          : handOver(target, probes, request, response);
      watch(handling, response);
    },
    (request, response) => {
      if (isMachinePath(request))
        watch(
          during(workOf(request), () => handleRequest(plainOptions, request, response)),
          response,
        );
      else rejectPlain(response);
    },
  );
  server.on('connection', (socket) => {
    if (!probes.tryAdd(socket)) socket.destroy();
  });
  return server;
}

function rejectPlain(response: ServerResponse): void {
  response.shouldKeepAlive = false;
  const { status, contentType, body } = json(400, { error: httpsRequired('admin.security.protocol') });
  response.writeHead(status, { 'content-type': contentType }).end(body);
}

async function handOver(
  { application, connections }: { readonly application: HttpApplication; readonly connections: HttpConnections },
  probes: HttpConnections,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const { socket } = request;
  if (connections.has(socket) || connections.tryAdd(socket)) {
    probes.remove(socket);
    await application.handle(request, response, (owner) => connections.assign(socket, owner));
  } else {
    response.shouldKeepAlive = false;
    const remedy = application.maxConnectionsKey === undefined ? '' : `; raise ${application.maxConnectionsKey} to allow more`;
    const error = `${application.name} has reached its limit of ${connections.capacity} connections${remedy}`;
    const { status, contentType, body } = json(503, { error });
    response.writeHead(status, { 'content-type': contentType, 'retry-after': '1' }).end(body);
  }
}

/** Whether the admin server handles the path itself. That includes `/` unless the client asks for HTML. */
function isMachinePath(request: IncomingMessage): boolean {
  const path = pathOf(request);
  return routes.has(path) || path.startsWith('/health') || (path === '/' && !acceptsHtml(request));
}

/** Browsers ask for HTML explicitly. curl and probes accept anything, and get a list of paths instead. */
function acceptsHtml({ headers }: IncomingMessage): boolean {
  return /\btext\/(html|\*)(?!\s*;\s*q=0(\.0*)?\s*(,|$))/i.test(headers.accept ?? '');
}

function pathOf({ url = '' }: IncomingMessage): string {
  return url.split('?', 1)[0] ?? '';
}

/** Names the request for the event-loop monitor. The monitor retains names, so this never includes client-supplied text. */
function workOf(request: IncomingMessage): string {
  const path = pathOf(request);
  return routes.has(path) ? `GET ${path}` : 'GET of an unknown path';
}

async function handleRequest(options: AdminServerOptions, request: IncomingMessage, response: ServerResponse): Promise<void> {
  // Close the connection after the response instead of reading a request body.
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

/**
 * Streams the page with backpressure. A scraper that disconnects is not a broker error. `pipeline` would reject in that case too,
 * with a code that depends on the moment and on Node's version.
 */
async function sendPage(response: ServerResponse, page: AsyncIterable<Buffer>): Promise<void> {
  response.setTimeout(stuckMs, () => response.destroy());
  for await (const bytes of page) {
    if (response.destroyed) return;
    if (!response.write(bytes)) await drainedOrClosed(response);
  }
  response.end();
}

function drainedOrClosed(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => {
    const onEvent = (): void => {
      response.off('drain', onEvent).off('close', onEvent);
      resolve();
    };
    response.on('drain', onEvent).on('close', onEvent);
  });
}

async function replyTo(options: AdminServerOptions, request: IncomingMessage): Promise<Reply> {
  if (request.method !== 'GET' && request.method !== 'HEAD') return json(405, { error: 'only GET and HEAD are allowed' });
  if (hasBody(request)) return json(413, { error: 'a request body is not allowed' });
  const path = pathOf(request);
  const route = routes.get(path);
  const isPublic = options.isPublic?.(request) === true;
  const paths = [...routes.keys()].filter((one) => !isPublic || one !== '/metrics');
  if (path === '/') return json(200, { paths });
  if (route === undefined) return json(404, { error: 'not found', paths });
  if (!paths.includes(path)) return json(404, { error: noPublicMetrics, paths });
  try {
    return await route(options, isPublic ? noPublicMetrics : (options.nameAccess?.(request) ?? null));
  } catch (error) {
    options.onError(error);
    return json(500, { error: "internal error; see the broker's log" });
  }
}

function hasBody(request: IncomingMessage): boolean {
  return request.headers['transfer-encoding'] !== undefined || Number(request.headers['content-length'] ?? 0) > 0;
}

async function metricsReply({ metrics }: AdminServerOptions, hiddenBecause: string | null): Promise<Reply> {
  return { status: 200, contentType: metrics.contentType, body: pageFor(bytesOf(await metrics.page()), hiddenBecause) };
}

function healthReply({ isOk, reasons, warnings = [] }: HealthReport, hiddenBecause: string | null): Reply {
  if (hiddenBecause !== null) return isOk ? json(200, { status: 'ok' }) : json(503, { status: 'unavailable' });
  const more = warnings.length === 0 ? {} : { warnings };
  return isOk ? json(200, { status: 'ok', ...more }) : json(503, { status: 'unavailable', reasons, ...more });
}

function json(status: number, value: unknown): Reply {
  return { status, contentType: 'application/json; charset=utf-8', body: `${JSON.stringify(value)}\n` };
}
