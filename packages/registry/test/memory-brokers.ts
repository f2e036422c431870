/**
 * Fake brokers, each with a registry, that share an in-memory `_schemas` topic. The leader's appends are committed immediately,
 * unless the test delays them.
 */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Limits, type Timers } from '@jackdaw/base';
import { RequestScopes } from '@jackdaw/http';
import type { Formats, RegistryRecord } from '@jackdaw/schemas';
import type { Caller, RegistryHost } from '../src/host.ts';
import { SchemaRegistry } from '../src/schema-registry.ts';
import type { SchemaWork, SchemaWorker, WorkResult } from '../src/schema-work.ts';
import { wordFormat } from './word-format.ts';

export interface TestResponse {
  readonly status: number;
  readonly type: string | null;
  readonly body: unknown;
}

const timers: Timers = {
  setTimer: (delayMs, callback) => {
    const timeout = setTimeout(callback, delayMs);
    return { cancel: () => clearTimeout(timeout) };
  },
};
const user = { principal: { type: 'User', name: 'anna', isTokenAuthenticated: false }, address: '127.0.0.1' };

export class MemoryBrokers {
  records: RegistryRecord[] = [];
  /** The index of the leader, or −1 if there is none. */
  leader = 0;
  /** If set, each append is committed only when the promise returned by this function resolves. */
  commit: (() => Promise<void>) | null = null;
  /** If set, reads of the topic return this instead. */
  outage: (() => Promise<never>) | null = null;
  readOnlyReason: string | null = null;
  /** The contexts that topic configs name. */
  readonly topicContexts = new Map<string, string>();
  /** Call counts and reported errors. */
  readonly calls = { read: 0, forward: 0, work: 0, errors: [] as unknown[] };
  /** How far the clock advances each time that it is read. */
  clockStepMs = 0;
  caller: Caller = { may: () => true };
  readonly #settings = new Map<string, number>();
  readonly #limits: Limits[] = [];
  #nowMs = 0;
  #committed = 0;
  readonly #registries: SchemaRegistry[] = [];
  readonly #servers: Server[] = [];

  /** Stands in for the worker thread. If null, the work runs inline. */
  readonly #worker: SchemaWorker | null;

  private constructor(worker: SchemaWorker | null) {
    this.#worker = worker;
  }

  static async start(
    count = 1,
    worker: SchemaWorker | null = null,
    formats: Formats = { formats: [wordFormat] },
  ): Promise<MemoryBrokers> {
    const brokers = new MemoryBrokers(worker);
    for (let i = 0; i < count; i++) await brokers.#add(i, formats);
    return brokers;
  }

  async request(method: string, path: string, { body, headers = {}, broker = 0 }: RequestOptions = {}): Promise<TestResponse> {
    const { port } = this.#servers[broker]!.address() as AddressInfo;
    const sent = body === undefined ? {} : { body: typeof body === 'string' ? body : JSON.stringify(body) };
    const type = 'application/vnd.schemaregistry.v1+json';
    const response = await fetch(`http://127.0.0.1:${port}${path}`, {
      method,
      headers: { 'content-type': type, ...headers },
      ...sent,
    });
    const text = await response.text();
    return { status: response.status, type: response.headers.get('content-type'), body: parsed(text) };
  }

  /** Sends a GET and returns the response body or the error code. */
  async get(path: string, options: RequestOptions = {}): Promise<unknown> {
    return bodyOrCode(await this.request('GET', path, options));
  }

  async send(method: string, path: string, body?: unknown): Promise<unknown> {
    return bodyOrCode(await this.request(method, path, { body }));
  }

  /** Sends a POST to the first broker and returns the response body. It bypasses HTTP, so requests arrive in call order. */
  async postInProcess(url: string, body: unknown): Promise<unknown> {
    return parsed((await this.#registries[0]!.execute({ method: 'POST', url, body }, this.caller)).text);
  }

  registry(index: number): SchemaRegistry {
    return this.#registries[index]!;
  }

  /** Advances the registries' clock, and returns the new time. */
  advance(ms: number): number {
    return (this.#nowMs += ms);
  }

  /** Appends committed records, as another writer would. */
  append(...records: readonly RegistryRecord[]): void {
    this.records.push(...records);
    this.#committed = this.records.length;
  }

  /** Truncates the topic, as if a new leader lacked the later records. */
  truncate(length: number): void {
    this.records.length = length;
    this.#committed = Math.min(this.#committed, length);
  }

  async close(): Promise<void> {
    for (const server of this.#servers) {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  }

  async #add(index: number, formats: Formats): Promise<void> {
    const host = this.#hostOf(index);
    const registry = new SchemaRegistry(host, formats);
    const clock = { monotonicMs: () => performance.now(), wallMs: () => 0 };
    const scheduler = { ...timers, defer: (next: () => void) => void setImmediate(next) };
    const scopes = new RequestScopes({ limits: host.limits, pool: 'apiMemory', clock, scheduler });
    const server = createServer(
      (request, response) =>
        void registry.handle(request, response, (serve) =>
          scopes.run({ request, response }, user, (scope) => serve(this.caller, scope)),
        ),
    );
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    this.#registries.push(registry);
    this.#servers.push(server);
  }

  /** Changes a broker config on all brokers. */
  configure(key: string, value: number): void {
    this.#settings.set(key, value);
    for (const limits of this.#limits) limits.refresh();
  }

  #hostOf(index: number): RegistryHost {
    const clock = { monotonicMs: () => this.#nowMs, wallMs: () => 0 };
    const limits = new Limits({ clock, setting: (key) => this.#settings.get(key) ?? null });
    this.#limits.push(limits);
    return {
      limits,
      clock: { monotonicMs: () => (this.#nowMs += this.clockStepMs), wallMs: () => 0 },
      scheduler: { defer: (next) => void setImmediate(next) },
      timers,
      read: (from) => this.#read(from),
      leadership: () => (this.leader === index ? 'here' : this.leader < 0 ? null : 'elsewhere'),
      append: (records, at) => {
        if (this.leader !== index || at !== this.records.length) return null;
        this.records.push(...records);
        const end = this.records.length;
        return (this.commit?.() ?? Promise.resolve()).then(() => void (this.#committed = Math.max(this.#committed, end)));
      },
      forward: (request, caller) => {
        this.calls.forward++;
        return this.#registries[this.leader]!.handleForwarded(request, caller);
      },
      contextOfTopic: (topic) => this.topicContexts.get(topic) ?? null,
      firstId: () => 1,
      whyReadOnly: () => this.readOnlyReason,
      ...(this.#worker !== null && { work: (work: SchemaWork) => this.#work(work) }),
      prepareWrite: () => Promise.resolve(),
      onError: (error) => void this.calls.errors.push(error),
    };
  }

  #work(work: SchemaWork): Promise<WorkResult> {
    this.calls.work++;
    return new Promise((resolve) => setImmediate(() => resolve(this.#worker!.do(work))));
  }

  #read(from: number): ReturnType<RegistryHost['read']> {
    this.calls.read++;
    if (this.outage !== null) return this.outage();
    if (from > this.records.length) return Promise.resolve(null);
    // Return only a few records per read, as a real log would.
    const next = Math.min(from + 7, Math.max(from, this.#committed));
    return Promise.resolve({ records: this.records.slice(from, next), next, isEnd: next >= this.#committed });
  }
}

export interface RequestOptions {
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly broker?: number;
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function bodyOrCode({ status, body }: TestResponse): unknown {
  return status === 200 ? body : (body as { readonly error_code: number }).error_code;
}
