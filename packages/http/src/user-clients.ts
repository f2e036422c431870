/**
 * The per-user Kafka clients through which an HTTP application accesses its own cluster. They bypass the network listeners and
 * call the brokers' request handlers directly.
 */
import { setRepeating, type Clock, type Randomness, type Scheduler, type Timer } from '@jackdaw/base';
import { Cluster, type BrokerSocket, type CallGate, type ClientOptions, type ClientPlatform } from '@jackdaw/client';
import { newQueryGate, type QueryGate } from './query-gate.ts';

/** The Kafka principal and client address of a request's user. */
export interface HttpUser {
  readonly principal: {
    readonly type: string;
    readonly name: string;
    readonly isTokenAuthenticated: boolean;
    /** The groups in the user's access token, sorted. */
    readonly groups?: readonly string[];
    /** The `sub` claim of the user's access token. */
    readonly tokenSubject?: string;
  };
  readonly address: string;
  /**
   * Aborted when the user's console session ends or bearer token expires. Absent for other kinds of login. If the reason is an
   * `ApiError`, the user's requests fail with it.
   */
  readonly sessionEnded?: AbortSignal;
  /** The monotonic time at which the user's bearer token expires. Absent for other kinds of login. */
  readonly expiresMs?: number;
}

/** A key for anything that is cached with a user's permissions. Tokens with one user name can differ in the other fields. */
export function principalKey({ principal: { type, name, groups = [], tokenSubject } }: HttpUser): string {
  return JSON.stringify([type, name, groups, tokenSubject]);
}

/** The broker services that the clients need. */
export interface ClientsHost {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly random: Randomness;
  readonly codecs: NonNullable<ClientOptions['codecs']>;
  /** Opens a connection to a broker's request handlers that is already authenticated as the user. */
  connect(brokerId: number, user: HttpUser): BrokerSocket;
  /**
   * Maps a host name back to its broker ID. The host name comes from a Metadata response received over an internal connection
   * (see `connect`).
   */
  brokerAt(host: string): number | null;
}

/** The part of a `RequestScope` that a client's queries are charged to. */
export interface QueryScope {
  readonly signal: AbortSignal;
  receive<T>(query: (admit: (bytes: number) => boolean) => Promise<T>): Promise<T>;
}

interface Client {
  readonly queries: QueryGate;
  readonly cluster: Promise<Cluster>;
  uses: number;
  usedMs: number;
}

/** Once there are this many clients, idle ones are closed to make room for new ones. */
const maxClients = 200;
const idleMs = 30_000;
const requestTimeoutMs = 15_000;
/**
 * The deadline for a client operation, including its retries. It is shorter than the CLI's, because a user is waiting for the
 * response.
 */
const deadlineMs = 10_000;

export class UserClients {
  readonly #host: ClientsHost;
  readonly #clientId: string;
  readonly #clients = new Map<string, Client>();
  #timer: Timer | null = null;

  /** `clientId` identifies the application in broker logs, metrics and quotas. */
  constructor(host: ClientsHost, clientId: string) {
    this.#host = host;
    this.#clientId = clientId;
  }

  /** Runs `call` with the user's client, which stays open until the call finishes. */
  async with<T>(user: HttpUser, call: (cluster: Cluster) => Promise<T>): Promise<T> {
    const client = this.#clientOf(user);
    client.uses++;
    try {
      return await call(await client.cluster);
    } finally {
      client.uses--;
      client.usedMs = this.#host.clock.monotonicMs();
    }
  }

  /** Returns the user's client, which stays open until it is released. */
  borrow(user: HttpUser): Promise<{ readonly cluster: Cluster; readonly release: () => void }> {
    return new Promise((resolve, reject) => {
      this.with(user, (cluster) => new Promise<void>((release) => resolve({ cluster, release }))).catch((error: unknown) =>
        reject(error instanceof Error ? error : new Error(String(error))),
      );
    });
  }

  /**
   * Like `with`, but tied to an HTTP request: query responses are charged to the request's memory, and no query is sent after the
   * request has ended.
   */
  withinRequest<T>(scope: QueryScope, user: HttpUser, call: (cluster: Cluster) => Promise<T>): Promise<T> {
    const { queries } = this.#clientOf(user);
    const gate: CallGate = (nodeId, send) => scope.receive((admit) => queries(nodeId, scope.signal, () => send(admit)));
    return this.with(user, (cluster) => call(cluster.gatedBy(gate)));
  }

  close(): void {
    this.#timer?.cancel();
    for (const key of [...this.#clients.keys()]) this.#drop(key);
  }

  #clientOf(user: HttpUser): Client {
    const key = principalKey(user) + user.address;
    const known = this.#clients.get(key);
    if (known !== undefined) return known;
    if (this.#clients.size >= maxClients) this.#dropIdle(0);
    const cluster = this.#connect(user);
    const client: Client = { cluster, queries: newQueryGate(), uses: 0, usedMs: this.#host.clock.monotonicMs() };
    this.#clients.set(key, client);
    cluster.catch(() => {
      if (this.#clients.get(key) === client) this.#clients.delete(key);
    });
    this.#timer ??= setRepeating(this.#host.scheduler, idleMs, () => this.#dropIdle(idleMs));
    return client;
  }

  #connect(user: HttpUser): Promise<Cluster> {
    const { clock, scheduler, random, codecs, nodeId } = this.#host;
    const platform: ClientPlatform = {
      clock,
      scheduler,
      random,
      connect: ({ host }) => {
        const brokerId = this.#host.brokerAt(host);
        if (brokerId === null) return Promise.reject(new Error(`${host} is not a broker of this cluster`));
        return Promise.resolve().then(() => this.#host.connect(brokerId, user));
      },
    };
    return Cluster.connect({
      bootstrapServers: `broker-${nodeId}:1`,
      clientId: this.#clientId,
      adminBrokerId: nodeId,
      isPreauthenticated: true,
      platform,
      codecs,
      requestTimeoutMs,
      deadlineMs,
    });
  }

  #dropIdle(longerThanMs: number): void {
    const now = this.#host.clock.monotonicMs();
    for (const [key, { uses, usedMs }] of this.#clients) if (uses === 0 && now - usedMs >= longerThanMs) this.#drop(key);
    if (this.#clients.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  #drop(key: string): void {
    const client = this.#clients.get(key);
    this.#clients.delete(key);
    void client?.cluster.then(
      (cluster) => cluster.close(),
      () => undefined,
    );
  }
}
