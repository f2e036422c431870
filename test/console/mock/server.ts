/**
 * Serves the console's HTTP API for the mock cluster on a free loopback port. It serves the built pages under any path prefix,
 * with the same strict content security policy as a broker, and records the requests that it receives.
 */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ConsoleEvent, Session } from '@jackdaw/console';
import { MockCluster, type ClusterOptions } from './cluster.ts';
import { handleRequest, MockProblem, type MockRequest } from './handlers.ts';
import { messageAt } from './messages.ts';

export interface MockOptions extends ClusterOptions {
  /** A reverse proxy's path prefix, with leading and trailing slashes. */
  readonly prefix?: string;
  readonly session?: Partial<Session>;
  /** The credentials that the server accepts. If omitted, no login is required. */
  readonly login?: { readonly user: string; readonly password: string };
}

const pages = fileURLToPath(new URL('../../../../packages/console/dist/pages/', import.meta.url));
const types = new Map([
  ['.html', 'text/html; charset=utf-8'],
  ['.js', 'text/javascript; charset=utf-8'],
  ['.css', 'text/css; charset=utf-8'],
  ['.svg', 'image/svg+xml'],
]);
const policy = [
  "default-src 'none'",
  ...['script-src', 'style-src', 'img-src', 'base-uri', 'form-action', 'connect-src'].map((kind) => `${kind} 'self'`),
].join('; ');
const everyRight = { describeCluster: true, alterCluster: true, createTopics: true, describeConfigs: true, alterConfigs: true };
const overviewMs = 1000;

export class MockServer {
  readonly cluster: MockCluster;
  /** All API requests received so far, in the form `POST /topics`. */
  readonly requests: string[] = [];
  /** While set, the server keeps its connections open, but responds to nothing and sends no events. */
  isHanging = false;
  readonly #options: MockOptions;
  readonly #streams = new Set<ServerResponse>();
  /** All open event streams, including live tails. */
  readonly #listening = new Set<ServerResponse>();
  readonly #server = createServer((request, response) => void this.#handle(request, response));
  #timer: ReturnType<typeof setInterval> | undefined;
  #isLoggedIn = false;
  #port = 0;

  constructor(options: MockOptions = {}) {
    this.#options = options;
    this.cluster = new MockCluster(options);
    this.cluster.onEvent = (data) => this.send({ type: 'timeline', data });
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}${this.#options.prefix ?? '/'}`;
  }

  /** Starts the server. After a stop it reuses the same port, like a restarted broker. */
  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(this.#port, '127.0.0.1', resolve));
    this.#port = (this.#server.address() as AddressInfo).port;
    this.#timer = setInterval(() => {
      this.send({ type: 'heartbeat', data: null });
      this.send({ type: 'overview', data: this.cluster.overview() });
      this.send({ type: 'history', data: this.cluster.historyPoint(Date.now()) });
    }, overviewMs);
    return this;
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await new Promise((resolve) => {
      this.#server.close(resolve);
      this.#server.closeAllConnections();
    });
  }

  /** Resolves once all event streams are closed. */
  async whenLeft(): Promise<void> {
    await Promise.all([...this.#listening].map((response) => once(response, 'close')));
  }

  /** Kills a mock broker and immediately pushes a new overview, as a real broker would. */
  kill(id: number): void {
    this.cluster.kill(id);
    this.send({ type: 'overview', data: this.cluster.overview() });
  }

  revive(id: number): void {
    this.cluster.start(id);
    this.send({ type: 'overview', data: this.cluster.overview() });
  }

  endStreams(): void {
    for (const stream of this.#streams) stream.destroy();
  }

  send({ type, data }: ConsoleEvent): void {
    if (this.isHanging) return;
    for (const stream of this.#streams) stream.write(`event: ${type}\ndata: ${JSON.stringify(data)}\n\n`);
  }

  async #handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (this.isHanging) return;
    const { prefix = '/' } = this.#options;
    const url = new URL(request.url ?? '/', 'http://mock');
    const { secondConsole } = this.#options;
    response.setHeader(
      'content-security-policy',
      `${policy}${secondConsole === undefined ? '' : ` ${new URL(secondConsole).origin}`}`,
    );
    try {
      if (!url.pathname.startsWith(prefix)) throw new MockProblem(404, 'NOT_FOUND', `${url.pathname} is outside of ${prefix}`);
      const path = url.pathname.slice(prefix.length);
      if (path.startsWith('api/v1/')) await this.#answer({ path: path.slice('api/v1/'.length), url, request, response });
      else await servePage(path === '' ? 'index.html' : path, response);
    } catch (error) {
      const problem = error instanceof MockProblem ? error : new MockProblem(500, 'UNKNOWN', String(error));
      reply(response, problem.status, { error: { code: problem.code, message: problem.message } });
    }
  }

  async #answer({ path, url, request, response }: Call): Promise<void> {
    const method = request.method ?? 'GET';
    this.requests.push(`${method} /${decodeURIComponent(path)}${url.search}`);
    if (method !== 'GET' && request.headers['x-jackdaw-console'] !== '1')
      throw new MockProblem(403, 'BAD_REQUEST', 'the header is missing');
    const body = method === 'GET' ? null : ((await readBody(request)) as MockRequest['body']);
    if (path === 'session') {
      reply(response, 200, this.#session(method, body));
      return;
    }
    if (this.#options.login !== undefined && !this.#isLoggedIn) throw new MockProblem(401, 'LOGIN_REQUIRED', 'log in first');
    if (path === 'events' || path.endsWith('/tail')) {
      this.#listening.add(response);
      response.on('close', () => this.#listening.delete(response));
    }
    if (path === 'events') this.#openStream(response);
    else if (path.endsWith('/tail')) tail(response);
    else
      reply(
        response,
        200,
        handleRequest(this.cluster, { method, parts: path.split('/').map(decodeURIComponent), query: url.searchParams, body }),
      );
  }

  #session(method: string, body: MockRequest['body']): Session {
    const { login, session } = this.#options;
    if (method === 'DELETE') this.#isLoggedIn = false;
    if (method === 'POST') {
      this.#isLoggedIn = login?.user === body?.['user'] && login?.password === body?.['password'];
      if (!this.#isLoggedIn) throw new MockProblem(401, 'LOGIN_REQUIRED', 'Invalid username or password.');
    }
    return {
      isLoginRequired: login !== undefined,
      isKnownEverywhere: login === undefined,
      groups: [],
      hasToken: false,
      hasSingleSignOn: false,
      principal: login === undefined ? 'User:ANONYMOUS' : this.#isLoggedIn ? `User:${login.user}` : null,
      clusterId: 'q1Sh-9_ISia_zwGINzRvyQ',
      nodeId: 1,
      version: '0.3.0',
      isReadOnly: false,
      command: 'npx jackdaw',
      devOptions: '',
      hasSchemas: true,
      rights: everyRight,
      ...session,
    };
  }

  #openStream(response: ServerResponse): void {
    openStream(response);
    this.#streams.add(response);
    response.on('close', () => this.#streams.delete(response));
    response.write(`event: backlog\ndata: ${JSON.stringify(this.cluster.events)}\n\n`);
    response.write(`event: overview\ndata: ${JSON.stringify(this.cluster.overview())}\n\n`);
  }
}

interface Call {
  readonly path: string;
  readonly url: URL;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

function openStream(response: ServerResponse): void {
  response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' });
  response.write(': hello\n\n');
}

const tailMs = 40;

/** Streams messages indefinitely, at 25 per second. */
function tail(response: ServerResponse): void {
  openStream(response);
  let offset = 10_000;
  const timer = setInterval(() => {
    response.write(`event: message\ndata: ${JSON.stringify({ ...messageAt(0, offset), timestamp: Date.now() })}\n\n`);
    offset++;
    response.write(`event: progress\ndata: ${JSON.stringify({ scanned: offset - 10_000, skipped: 0 })}\n\n`);
  }, tailMs);
  response.on('close', () => clearInterval(timer));
}

async function servePage(name: string, response: ServerResponse): Promise<void> {
  const type = types.get(extname(name));
  if (type === undefined || name.includes('..')) throw new MockProblem(404, 'NOT_FOUND', name);
  const content = await readFile(pages + name);
  response.writeHead(200, { 'content-type': type }).end(content);
}

function reply(response: ServerResponse, status: number, body: unknown): void {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body ?? null));
}

async function readBody(request: IncomingMessage): Promise<unknown> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  const text = Buffer.concat(chunks).toString();
  return text === '' ? {} : JSON.parse(text);
}
