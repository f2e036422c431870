/**
 * A Kafka listener. It accepts connections, and closes those that are idle or do not authenticate in time.
 */
import {
  errorMessageOf,
  Ledger,
  setRepeating,
  sometimes,
  TurnScheduler,
  type Clock,
  type Limits,
  type Scheduler,
  type Timer,
} from '@jackdaw/base';
import { Connection, type ByteCounts, type ConnectionHandler, type ConnectionLimits } from './connection.ts';
import { isAllowedInReserve } from './reserved-connections.ts';
import { anonymous } from '../security/principal.ts';
import type { ListenerGuard, SecuredSocket } from '../security/listener-guard.ts';
import type { BoundServer, ClientSocket, SocketNetwork } from '../../runtime/platform/socket-network.ts';

export interface ListenerOptions {
  readonly name: string;
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  readonly limits: ConnectionLimits;
  /** Handles TLS and SASL for this listener. Null for PLAINTEXT. */
  readonly guard: ListenerGuard | null;
  readonly brokerLimits: Pick<Limits, 'admits' | 'valueOf'>;
  /** `connections.max.idle.ms`. A negative value disables the timeout. */
  readonly maxIdleMs: number;
  /** `socket.listen.backlog.size` */
  readonly backlog: number;
  readonly network: SocketNetwork;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly handler: ConnectionHandler;
  /** Called with the reason when a connection is rejected. `isFull` is true if the reason applies to every client. */
  readonly onRejected: (remoteAddress: string, reason: string, isFull?: boolean) => void;
}

/** How often to check for idle connections. */
const idleCheckMs = 5_000;
/** How often to check for connections that have not authenticated in time. */
const loginCheckMs = 1_000;
const rebindBackoffMs = 1_000;

export class Listener {
  readonly #options: ListenerOptions;
  /** Null while the port is not bound. */
  #server: BoundServer | null = null;
  readonly #connections = new Set<Connection>();
  /** Unauthenticated clients and when their current phase began. Keyed by socket during the TLS handshake, then by connection. */
  readonly #unauthenticated = new Map<object, { readonly ip: string; readonly sinceMs: number }>();
  readonly #unauthenticatedPerIp = new Ledger(Number.POSITIVE_INFINITY);
  #loginTimer: Timer | undefined;
  #nextId = 0;
  /** The bytes transferred since startup. */
  readonly bytes: ByteCounts = { incoming: 0, outgoing: 0 };
  #idleTimer: Timer | undefined;
  #isOpen = false;
  #isClosed = false;
  #isSuspended = false;
  /** Zero until the port has been bound. */
  #boundPort = 0;
  /** Serializes the attempts to bind the port again after a suspension. */
  #rebinding: Promise<void> = Promise.resolve();

  constructor(options: ListenerOptions) {
    this.#options = options;
  }

  /** The number of connections accepted since startup. */
  get connectionsCreated(): number {
    return this.#nextId;
  }

  get guard(): ListenerGuard | null {
    return this.#options.guard;
  }

  get connections(): ReadonlySet<Connection> {
    return this.#connections;
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /** The bound port, which differs from the configured one if that was 0. */
  get port(): number {
    return this.#boundPort || this.#options.port;
  }

  /** Starts serving connections. Until then, the port is bound but every connection is rejected. */
  open(): void {
    this.#isOpen = true;
  }

  /** Binds the port. Rejects with the system's error (EADDRINUSE, EACCES, …). */
  async listen(): Promise<void> {
    const { scheduler, guard } = this.#options;
    await this.#bind();
    if (this.#isClosed) return;
    this.#idleTimer = setRepeating(scheduler, idleCheckMs, () => this.#reapIdle());
    if (guard !== null) this.#loginTimer = setRepeating(scheduler, loginCheckMs, () => this.#reapUnauthenticated());
  }

  /** Closes the port and its connections until `resume`. Every client knows how to avoid a broker that refuses connections. */
  suspend(reason: string): void {
    this.#isSuspended = true;
    this.#unbind(reason).catch(() => undefined);
  }

  resume(): void {
    this.#isSuspended = false;
    this.#rebind();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#idleTimer?.cancel();
    this.#loginTimer?.cancel();
    await this.#unbind('the broker is shutting down');
  }

  /** Releases the port for good, but keeps serving the open connections until `close`. */
  stopAccepting(): void {
    this.#isClosed = true;
    void this.#server?.close();
    this.#server = null;
  }

  async #bind(): Promise<void> {
    const { network, host, backlog, onRejected } = this.#options;
    const server = await network.listen({
      host,
      port: this.port,
      backlog,
      onSocket: (socket, isReserved = false) => this.#onSocket(socket, isReserved),
      onAcceptError: (error) => onRejected('-', `accept failed: ${error.message}`, true),
    });
    this.#boundPort = server.port;
    // Release the port if the listener was stopped during the bind.
    if (this.#isClosed || this.#isSuspended) await server.close();
    else this.#server = server;
  }

  #rebind(): void {
    this.#rebinding = this.#rebinding
      .then(() => (this.#isClosed || this.#isSuspended || this.#server !== null ? undefined : this.#bind()))
      .catch((error: unknown) => {
        this.#options.onRejected('-', `failed to reopen port ${this.port}, will retry: ${errorMessageOf(error)}`, true);
        this.#options.scheduler.setTimer(rebindBackoffMs, () => this.#rebind());
      });
  }

  async #unbind(reason: string): Promise<void> {
    const closed = this.#server?.close();
    this.#server = null;
    for (const client of this.#unauthenticated.keys()) if (!(client instanceof Connection)) (client as ClientSocket).destroy();
    for (const connection of this.#connections) connection.close(reason);
    await closed;
  }

  #onSocket(socket: ClientSocket, isReserved: boolean): void {
    TurnScheduler.of(this.#options).onAccepted();
    const ip = socket.remoteAddress;
    const reason = ip === undefined ? 'the client has already disconnected' : this.#rejectionReason(ip);
    if (ip === undefined || reason !== null) {
      socket.destroy();
      this.#options.onRejected(ip ?? '-', reason ?? '');
      return;
    }
    const { guard } = this.#options;
    if (guard === null) return this.#serve({ socket, principal: anonymous }, ip, isReserved);
    this.#addUnauthenticated(socket, ip);
    guard.secure(socket, (secured) => {
      this.#removeUnauthenticated(socket);
      if (secured !== null && !this.#isClosed) return this.#serve(secured, ip, isReserved);
      secured?.socket.destroy();
    });
  }

  #serve({ socket, principal }: SecuredSocket, ip: string, isReserved: boolean): void {
    const { guard } = this.#options;
    const beforeLogin = guard?.hasSasl === true ? { maxFrameBytes: guard.maxLoginFrameBytes } : null;
    const connection: Connection = new Connection(socket, {
      id: `${socket.localAddress}:${socket.localPort}-${ip}:${socket.remotePort}-${this.#nextId++}`,
      principal,
      ...(beforeLogin !== null && {
        beforeLogin: { ...beforeLogin, onAuthenticated: () => this.#removeUnauthenticated(connection) },
      }),
      listenerName: this.#options.name,
      limits: this.#options.limits,
      clock: this.#options.clock,
      bytes: this.bytes,
      handler: {
        isLarge: (frame) => this.#options.handler.isLarge(frame),
        mayOverlap: (frame) => this.#options.handler.mayOverlap(frame),
        onRequest: (source, frame, slot) => {
          if (isReserved && !isAllowedInReserve(frame)) slot.abort('a connection beyond the limit can only change configs');
          else this.#options.handler.onRequest(source, frame, slot);
        },
        onClosed: (source, reason) => {
          this.#connections.delete(source);
          this.#removeUnauthenticated(source);
          this.#options.handler.onClosed(source, reason);
        },
      },
    });
    connection.login = guard?.loginOf(connection) ?? null;
    if (beforeLogin !== null) this.#addUnauthenticated(connection, ip);
    this.#connections.add(connection);
  }

  #addUnauthenticated(client: object, ip: string): void {
    this.#unauthenticated.set(client, { ip, sinceMs: this.#options.clock.monotonicMs() });
    this.#unauthenticatedPerIp.add(ip, 1);
  }

  #removeUnauthenticated(client: object): void {
    const found = this.#unauthenticated.get(client);
    if (found === undefined) return;
    this.#unauthenticated.delete(client);
    this.#unauthenticatedPerIp.add(found.ip, -1);
  }

  /** Closes connections that have not authenticated in time. TLS handshakes enforce the same timeout themselves. */
  #reapUnauthenticated(): void {
    const { clock, guard } = this.#options;
    if (guard === null) return;
    const now = clock.monotonicMs();
    for (const [client, { sinceMs }] of this.#unauthenticated) {
      if (!(client instanceof Connection) || now - sinceMs <= guard.loginTimeoutMs) continue;
      guard.onLoginTimeout(client);
      client.close(`not authenticated within jackdaw.login.timeout.ms=${guard.loginTimeoutMs}`);
    }
  }

  #rejectionReason(ip: string): string | null {
    const { guard, brokerLimits } = this.#options;
    if (!this.#isOpen) return 'the broker is starting';
    if (guard === null || brokerLimits.admits('loginsPerAddress', this.#unauthenticatedPerIp.usedBy(ip) + 1)) return null;
    return `jackdaw.max.logins.per.ip=${brokerLimits.valueOf('loginsPerAddress')} reached`;
  }

  #reapIdle(): void {
    const { clock, maxIdleMs } = this.#options;
    if (maxIdleMs < 0) return;
    const now = clock.monotonicMs();
    for (const connection of this.#connections) {
      if (connection.openRequests === 0 && now - connection.lastActivityMs > maxIdleMs) {
        sometimes('broker: idle connection closed');
        connection.close(`idle for more than connections.max.idle.ms=${maxIdleMs}`);
      }
    }
  }
}
