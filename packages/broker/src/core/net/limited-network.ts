/**
 * Broker-wide connection limits: the total count, the count per address and the creation rate. A listener may have additional
 * limits of its own.
 *
 * A connection over a count limit is closed immediately. One that exceeds its address's rate quota is closed after a delay, so
 * that the client does not reconnect at once. Above `max.connection.creation.rate`, connections are delayed instead (KIP-402,
 * KIP-612). A limit that was set dynamically leaves a reserve for correcting it (see `reserved-connections.ts`).
 */
import { Ledger, LruMap, type Clock, type Timers } from '@jackdaw/base';
import { clientHost, RateMeter, type MeterWindows } from '@jackdaw/metadata';
import type { ClientSocket, ListenOptions, SocketNetwork } from '../../runtime/platform/socket-network.ts';
import { ReservedConnections } from './reserved-connections.ts';

export interface ConnectionQuotas {
  /**
   * Counts connections by address against `max.connections`. An exempt listener is counted separately, against a limit of the
   * same size.
   */
  readonly connections: Ledger;
  /** `max.connections.per.ip`, with its overrides. */
  readonly maxConnectionsOf: (address: string) => number;
  /** Whether a dynamic config sets any of the limits on the number of connections. */
  readonly hasDynamicLimit: () => boolean;
  /** `max.connection.creation.rate` */
  readonly perSecond: () => number;
  /** Returns the address's `connection_creation_rate` quota, or null for no limit. */
  readonly perSecondOf: (address: string) => number | null;
  readonly windows: MeterWindows;
}

/** Per-listener limits, such as `listener.name.<listener>.max.connections`. Infinity means no limit. */
export interface ListenerQuotas {
  readonly maxConnections: () => number;
  readonly perSecond: () => number;
  /**
   * If true, connections on other listeners do not count against this one. As in Kafka, this applies to the inter-broker
   * listener.
   */
  readonly isExempt?: boolean;
}

interface LimitedNetworkOptions {
  readonly quotas: ConnectionQuotas;
  readonly clock: Clock;
  readonly timers: Timers;
  /** `isFull` is true if the listener or the broker has reached `max.connections`, which affects every client. */
  readonly onRejected: (remoteAddress: string, reason: string, isFull?: boolean) => void;
}

/** The maximum number of addresses whose rate is tracked. The least recently seen is evicted first. */
const maxMeters = 20_000;

export interface LimitedNetwork extends SocketNetwork {
  /** Returns a network that also enforces the given per-listener limits. */
  withListenerQuotas(quotas: ListenerQuotas): SocketNetwork;
}

export function limitedNetwork(network: SocketNetwork, options: LimitedNetworkOptions): LimitedNetwork {
  const limits = new ConnectionLimiter(options);
  const withListenerQuotas = (own: ListenerQuotas): SocketNetwork => ({
    listen: async (listenOptions) => {
      const held = new Set<ClientSocket>();
      const listener: ListenerState = {
        serve: listenOptions.onSocket,
        held,
        own,
        open: 0,
        rate: new RateMeter(options.quotas.windows),
      };
      const onSocket = (socket: ClientSocket): void => limits.onSocket(socket, listener);
      const server = await network.listen({ ...listenOptions, onSocket });
      const close = (): Promise<void> => {
        const closed = server.close();
        for (const socket of held) socket.destroy();
        return closed;
      };
      return { port: server.port, close };
    },
  });
  return {
    ...withListenerQuotas({ maxConnections: () => Number.POSITIVE_INFINITY, perSecond: () => Number.POSITIVE_INFINITY }),
    withListenerQuotas,
  };
}

/** The limiter's state for one listener. */
interface ListenerState {
  readonly serve: ListenOptions['onSocket'];
  /** Sockets that are being delayed, before they are either served or closed. */
  readonly held: Set<ClientSocket>;
  readonly own: ListenerQuotas;
  open: number;
  readonly rate: RateMeter;
}

class ConnectionLimiter {
  readonly #options: LimitedNetworkOptions;
  /** The number of connections from each address, including those on listeners that are exempt from `max.connections`. */
  readonly #perAddress = new Ledger(Number.POSITIVE_INFINITY);
  readonly #all: RateMeter;
  readonly #meters = new LruMap<string, RateMeter>(maxMeters);
  readonly #reserve: ReservedConnections;

  constructor(options: LimitedNetworkOptions) {
    this.#options = options;
    this.#reserve = new ReservedConnections(options.timers);
    this.#all = new RateMeter(options.quotas.windows);
  }

  onSocket(socket: ClientSocket, listener: ListenerState): void {
    const { clock, quotas, onRejected } = this.#options;
    const { serve, held } = listener;
    if (socket.remoteAddress === undefined) return serve(socket);
    const address = clientHost(socket.remoteAddress).text;
    const fullReason = this.#fullReason(listener);
    const reason = fullReason ?? this.#addressReason(address);
    if (reason !== null) {
      if (quotas.hasDynamicLimit() && this.#reserve.tryAdmit(socket)) serve(socket, true);
      else socket.destroy();
      return onRejected(address, reason, fullReason !== null);
    }
    this.#count(socket, address, listener);
    const nowMs = clock.monotonicMs();
    const penaltyMs = this.#penaltyOf(address, nowMs);
    if (penaltyMs > 0) {
      onRejected(address, `connection_creation_rate=${quotas.perSecondOf(address)} exceeded`);
      return this.#after(penaltyMs, socket, held, () =>
        this.#reserve.tryAdmit(socket) ? serve(socket, true) : socket.destroy(),
      );
    }
    listener.rate.record(1, nowMs);
    const listenerThrottleMs = listener.rate.throttleTimeMs(listener.own.perSecond(), nowMs);
    if (listener.own.isExempt !== true) this.#all.record(1, nowMs);
    const throttleMs = listener.own.isExempt === true ? 0 : this.#all.throttleTimeMs(quotas.perSecond(), nowMs);
    const waitMs = this.#capAtWindow(Math.max(throttleMs, listenerThrottleMs));
    if (waitMs === 0) serve(socket);
    else this.#after(waitMs, socket, held, () => serve(socket));
  }

  #fullReason({ open, own }: ListenerState): string | null {
    const { quotas } = this.#options;
    if (open >= own.maxConnections()) return `the listener's max.connections=${own.maxConnections()} reached`;
    const { used, capacity } = quotas.connections;
    return (own.isExempt === true ? open : used) >= capacity ? `max.connections=${capacity} reached` : null;
  }

  #addressReason(address: string): string | null {
    const limit = this.#options.quotas.maxConnectionsOf(address);
    return this.#perAddress.usedBy(address) >= limit ? `max.connections.per.ip=${limit} reached` : null;
  }

  /** Counts a connection until it closes. Delayed connections count too, or their number would be unbounded. */
  #count(socket: ClientSocket, address: string, listener: ListenerState): void {
    const change = (count: number): void => {
      if (listener.own.isExempt !== true) this.#options.quotas.connections.add(address, count);
      listener.open += count;
      this.#perAddress.add(address, count);
    };
    change(1);
    socket.on('close', () => change(-1));
  }

  /**
   * Returns the delay for exceeding the address's rate quota. Rejected connections are not counted, so retries succeed at the
   * quota rate.
   */
  #penaltyOf(address: string, nowMs: number): number {
    const limit = this.#options.quotas.perSecondOf(address);
    if (limit === null) return 0;
    const meter = this.#meters.get(address) ?? new RateMeter(this.#options.quotas.windows);
    this.#meters.set(address, meter);
    meter.record(1, nowMs);
    const throttleMs = this.#capAtWindow(meter.throttleTimeMs(limit, nowMs));
    if (throttleMs > 0) meter.record(-1, nowMs);
    return throttleMs;
  }

  #capAtWindow(throttleMs: number): number {
    return Math.min(throttleMs, this.#options.quotas.windows.lengthMs);
  }

  #after(delayMs: number, socket: ClientSocket, held: ListenerState['held'], next: () => void): void {
    held.add(socket);
    const timer = this.#options.timers.setTimer(delayMs, () => {
      if (held.delete(socket)) next();
    });
    // Without an error listener, a client reset would crash the process.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      held.delete(socket);
      timer.cancel();
    });
  }
}
