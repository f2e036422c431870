/**
 * A broker's web console. It handles the admin port's requests other than metrics and health checks, and serves static pages or
 * the API (`routes/`).
 *
 * Most responses come from the broker's memory. Reading records and making changes go through a Kafka client that acts as the
 * user (`UserClients`). While no page is open, only the timeline and a ring buffer of the last 15 minutes are maintained.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { during, limitTable, settleWork } from '@jackdaw/base';
import {
  ApiError,
  expectOwnHost,
  expectOwnPage,
  findRoute,
  notFound,
  ownerOf,
  problemOf,
  readJson,
  RequestScopes,
  setErrorHeaders,
  unavailable,
  UserClients,
  UserProducers,
  writeJson,
  writeJsonText,
  type ClusterState,
  type Exchange,
  type RequestScope,
} from '@jackdaw/http';
import { rejectedWrite } from './audit.ts';
import { ClusterStats } from './stats/cluster-stats.ts';
import { PartitionCounts } from './stats/partition-counts.ts';
import type { ClusterChange, ConsoleHost, ConsoleUser, QuorumState, SessionAction, SessionState } from './host.ts';
import { responseSent, JsonText, type Call, type Parts } from './http/call.ts';
import { expectInput, expectWrite } from './http/guards.ts';
import { Pages, pagesDirectory } from './http/pages.ts';
import { addressOf, Sessions } from './http/sessions.ts';
import { LogReader } from './messages/log-reader.ts';
import { ChangeFeed } from './change-feed.ts';
import { OverviewFeed } from './overview-feed.ts';
import { permissionsOf } from './permissions.ts';
import { expectTopicId } from './routes/topics.ts';
import { routes } from './routes/routes.ts';
import type { SeenEvents } from './timeline/cluster-event.ts';
import { importMissedEvents } from './timeline/missed-events.ts';
import { Timeline } from './timeline/timeline.ts';

const apiPrefix = '/api/v1';
const crossSitePaths = new Set(routes.filter(({ isCrossSite }) => isCrossSite === true).map(({ path }) => apiPrefix + path));
/** The longest that a request waits for memory. It is shorter than the admin port's timeout for receiving a request. */
const maxConsoleWaitMs = 6_000;
/** A login is parsed before the client is authenticated, so it may be no larger than a request's headers. */
const maxLoginBytes = limitTable.httpHeaderBytes.value;
const deliveryTimeoutMs = 10_000;
const named = { name: 'the console', remedy: 'set jackdaw.console.url to its public address' };

/**
 * Builds the Content-Security-Policy: scripts and styles load only from this broker, and pages cannot be framed. `others` lists
 * the origins of other consoles that a page may probe.
 */
function contentPolicy(others: readonly string[] = []): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self' data:",
    "font-src 'self'",
    ["connect-src 'self'", ...others].join(' '),
    "manifest-src 'self'",
    "base-uri 'self'",
    "form-action 'self'",
    "frame-ancestors 'none'",
  ].join('; ');
}

/** The path that other consoles' pages fetch to check that this one is reachable. It reveals nothing about the cluster. */
const probePath = '/favicon.svg';

export interface ConsoleOptions {
  /** The directory of the built pages. Defaults to this package's. */
  readonly pages?: string;
}

interface ApiRequest {
  readonly path: string;
  readonly query: URLSearchParams;
  readonly onAuthenticated: ((owner: string) => void) | undefined;
}

export class Console {
  readonly #host: ConsoleHost;
  readonly #parts: Parts;
  readonly #pages: Pages;
  readonly #scopes: RequestScopes;
  readonly #closed = new AbortController();

  constructor(host: ConsoleHost, { pages = pagesDirectory }: ConsoleOptions = {}) {
    this.#host = host;
    this.#pages = new Pages(pages);
    this.#scopes = new RequestScopes({
      limits: host.limits,
      pool: 'consoleMemory',
      maxWaitMs: maxConsoleWaitMs,
      clock: host.clock,
      scheduler: host.scheduler,
    });
    const changes = new ChangeFeed();
    const counts = new PartitionCounts(host);
    const stats = new ClusterStats({
      clock: host.clock,
      scheduler: host.scheduler,
      brokerIds: () => [...host.cluster().brokers.values()].filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId),
      sourceOf: (brokerId) => host.statsOf(brokerId),
    });
    this.#parts = {
      host,
      changes,
      counts,
      stats,
      overviews: new OverviewFeed({ host, changes, counts, stats }),
      sessions: new Sessions(host),
      clients: new UserClients(host, 'jackdaw-console'),
      producers: new UserProducers({ deliveryTimeoutMs, isolatesRejections: true }),
      timeline: new Timeline({
        nodeId: host.nodeId,
        wallMs: () => host.clock.wallMs(),
        silentSince: (brokerId) => host.silentSince(brokerId),
        isSecret: (type, key) => host.isSecret(type, key),
        onEvent: (event) => changes.publishEvent(event),
      }),
      logs: new LogReader(host),
      runningSkips: new Set(),
    };
  }

  /** Starts the timeline. Called once the broker's metadata has caught up. */
  begin(): void {
    const { timeline } = this.#parts;
    if (timeline.beganIndex !== null) return;
    timeline.begin(this.#host.quorum());
    importMissedEvents(timeline, this.#host, this.#closed.signal).catch((error: unknown) => this.#host.onError(error));
  }

  /** This broker's timeline events, which other brokers fetch after a restart. */
  get seenEvents(): SeenEvents {
    // Report the metadata image's applied index. The timeline's own index can lag, because the timeline is not notified of log
    // entries that change nothing.
    return { appliedIndex: this.#host.cluster().appliedIndex, happenings: this.#parts.timeline.happenings };
  }

  onChange(change: ClusterChange, cluster: ClusterState): void {
    const { counts, sessions } = this.#parts;
    counts.onChange(change);
    const { users } = change.access;
    if (users.size > 0) {
      this.#scopes.abortUsers(users);
      sessions.endSessionsOf(users);
    }
    this.#parts.timeline.onChange(change, cluster);
    this.#parts.changes.publishChange(change);
  }

  /**
   * Authenticates a request to another HTTP port of this broker by its console session cookie. Returns null if the request has no
   * valid session.
   */
  userOfSession(exchange: Exchange): Promise<ConsoleUser | null> {
    return this.#parts.sessions.userOfSession(exchange);
  }

  /** Handles another broker's query for a session that began on this broker. */
  querySession(secret: string, action: SessionAction): Promise<SessionState | null> {
    return this.#parts.sessions.store.query(secret, action);
  }

  onQuorum(quorum: Pick<QuorumState, 'leaderId'>): void {
    this.#parts.timeline.onQuorum(quorum);
  }

  /**
   * Handles an HTTP request for a page or the API. Once an API request's user is known, `onAuthenticated` is called with the key
   * under which the request's memory and connection are counted.
   */
  async handle(request: IncomingMessage, response: ServerResponse, onAuthenticated?: (owner: string) => void): Promise<void> {
    response.setHeader('content-security-policy', contentPolicy());
    response.setHeader('x-content-type-options', 'nosniff');
    response.setHeader('referrer-policy', 'no-referrer');
    response.setHeader('cross-origin-resource-policy', 'same-origin');
    try {
      expectOwnHost(request, this.#host.settings, named);
      if (request.url?.startsWith('/') === false) throw notFound('page not found');
      const url = new URL(`http://console${request.url ?? '/'}`);
      const path = this.#pathOf(url);
      if (path === '/api' || path.startsWith('/api/'))
        await this.#handleApiRequest(request, response, { path, query: url.searchParams, onAuthenticated });
      else await this.#servePage(path, request, response);
    } catch (error) {
      this.#sendError(request, response, error);
    }
  }

  close(): void {
    this.#closed.abort();
    const { clients, sessions, stats } = this.#parts;
    this.#scopes.abortAll(unavailable('the broker is stopping'));
    sessions.store.close();
    clients.close();
    stats.close();
  }

  /** Strips the public URL's path prefix, unless the proxy has already done so. */
  #pathOf({ pathname }: URL): string {
    const prefix = this.#host.settings.publicUrl?.pathname.replace(/\/$/, '') ?? '';
    const isUnder = prefix !== '' && (pathname === prefix || pathname.startsWith(`${prefix}/`));
    return isUnder ? pathname.slice(prefix.length) || '/' : pathname;
  }

  async #servePage(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      throw new ApiError(405, 'BAD_REQUEST', 'only GET and HEAD are allowed');
    }
    if (path === probePath) response.setHeader('cross-origin-resource-policy', 'cross-origin');
    if (path === '/') response.setHeader('content-security-policy', contentPolicy(await this.#othersFor(request)));
    if (this.#pages.serve(path, request, response)) return;
    throw notFound(path === '/' ? "the console's pages have not been built; run npm run build" : 'page not found');
  }

  /** Returns the origins of the consoles that the user can fail over to without logging in. */
  async #othersFor(request: IncomingMessage): Promise<string[]> {
    const { sessions, stats } = this.#parts;
    if (!sessions.isKnownEverywhere(request)) return [];
    await stats.whenKnown();
    const urls = Array.from(stats.brokers.values(), ({ stats: { consoleUrl } }) => consoleUrl);
    return urls.flatMap((url) => (/^https?:/.test(url) && URL.canParse(url) ? [new URL(url).origin] : []));
  }

  async #handleApiRequest(
    request: IncomingMessage,
    response: ServerResponse,
    { path, query, onAuthenticated }: ApiRequest,
  ): Promise<void> {
    if (!path.startsWith(`${apiPrefix}/`)) throw notFound(`not found; API paths start with ${apiPrefix}`);
    if (!crossSitePaths.has(path)) expectOwnPage(request, this.#host.settings);
    const { route, name } = findRoute(routes, request.method ?? '', path.slice(apiPrefix.length));
    const isRead = route.method === 'GET' || route.isOpen === true;
    if (!isRead && this.#host.settings.isReadOnly) {
      const author = (await this.#parts.sessions.userOf({ request, response })) ?? {
        principal: null,
        address: addressOf(request),
      };
      this.#host.audit(author, rejectedWrite(route, name, 'READ_ONLY'));
    }
    if (route.method !== 'GET') expectWrite(request, { ...this.#host.settings, ...(isRead && { isReadOnly: false }) });
    // A login must not wait for the browser's previous session, whose broker or identity provider may be down.
    const user: ConsoleUser | null =
      route.isOpen === true
        ? { principal: unauthenticatedPrincipal, address: addressOf(request) }
        : await this.#parts.sessions.userOf({ request, response });
    if (user === null)
      throw new ApiError(401, 'LOGIN_REQUIRED', 'log in first: POST /api/v1/session, or send a valid bearer token');
    onAuthenticated?.(ownerOf(user));
    await this.#scopes.run({ request, response }, user, async (scope) => {
      const body = route.method === 'GET' ? undefined : await readJson(scope, route.isOpen === true ? maxLoginBytes : Infinity);
      if (route.method !== 'GET') expectInput(route, { name, query, body });
      // The label under which the broker reports event-loop stalls caused by this request.
      const work = `${route.method} ${apiPrefix}${route.path}`;
      const json = await scope.respond(async () => {
        const call = { ...this.#callOf(scope, user), name, query, body };
        if (route.path.startsWith('/topics/:name')) expectTopicId(call);
        const result = await during(work, () => route.handle(call));
        if (result === responseSent) return null;
        if (result instanceof JsonText) return result;
        await scope.nextTurn('continue');
        return { text: during(work, () => JSON.stringify(result ?? null)) };
      });
      if (json !== null) writeJsonText(scope, json.text);
      settleWork(work);
    });
  }

  #callOf(scope: RequestScope, user: ConsoleUser): Omit<Call, 'name' | 'query' | 'body'> {
    const { request, response } = scope;
    const rights = permissionsOf(this.#host, user);
    const withClient: Call['withClient'] = (question) =>
      scope.resumeAfter(this.#parts.clients.withinRequest(scope, user, question));
    return { ...this.#parts, user, rights, request, response, scope, withClient };
  }

  #sendError(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    const problem = problemOf(error);
    if (problem === null) this.#host.onError(error);
    if (response.headersSent) {
      response.destroy();
      return;
    }
    setErrorHeaders(response, error);
    // Close the connection instead of waiting for the rest of the body.
    if (!request.complete) response.shouldKeepAlive = false;
    const unknown = {
      status: 500,
      body: { error: { code: 'UNKNOWN_SERVER_ERROR', message: "internal error; see the broker's log" } },
    };
    writeJson(request, response, problem ?? unknown);
  }
}

const unauthenticatedPrincipal = { type: 'User', name: '', isTokenAuthenticated: false };
