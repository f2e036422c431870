/**
 * A broker's Kafka client listeners. They are bound together at startup, and opened once the broker is ready to serve.
 */
import { TurnScheduler, type Clock, type Limits } from '@jackdaw/base';
import { perAddressLimits, type NumberKey } from '@jackdaw/metadata';
import type { BrokerConfig } from '../../runtime/config/broker-config.ts';
import type { ListenerConfig } from '../../runtime/config/network-config.ts';
import type { Platform } from '../../runtime/platform/platform.ts';
import { boundListener, type BoundListener } from '../../runtime/config/bound-listener.ts';
import { limitedNetwork, type ConnectionQuotas, type LimitedNetwork, type ListenerQuotas } from './limited-network.ts';
import { ListenerSettings } from '../security/listener-settings.ts';
import type { ListenerGuard } from '../security/listener-guard.ts';
import { BackpressurePool } from './backpressure-pool.ts';
import { loginGate } from './login-gate.ts';
import { Listener, type ListenerOptions } from './listener.ts';
import type { ResponseMemory } from './response-memory.ts';
import type { SocketNetwork } from '../../runtime/platform/socket-network.ts';

/** The maximum number of in-flight requests per connection. Java producers use 5. */
const maxOpenRequestsPerConnection = 64;
/** A connection starts no request while this many response bytes are unsent. Must be at least the socket's high-water mark. */
const maxUnreadResponseBytes = 64 * 1024;
/**
 * The approximate number of bytes already read from a connection that waits for request memory. It limits the number of waiting
 * connections, so that together they hold at most as much as the pool.
 */
const bytesPerWaitingConnection = 100 * 1024;
const minWaitingConnections = 1_000;
const connectionLimitKey = /^(listener\.name\..+\.)?max\.connections/;

export interface ClientListenersOptions {
  readonly view: BrokerConfig['view'];
  readonly limits: Limits;
  readonly platform: Platform;
  /** The clock of the group coordinator, which compares the times at which clients connect and disconnect with its own. */
  readonly clock: Clock;
  readonly memory: ResponseMemory;
  readonly handler: ListenerOptions['handler'];
  readonly onRejected: (remoteAddress: string, reason: string, isFull?: boolean) => void;
  /** Returns the connections per second that an address may open, or null for no limit. */
  readonly connectionRateOf: (address: string) => number | null;
  readonly guardOf: (config: ListenerConfig) => Promise<ListenerGuard | null>;
}

export class ClientListeners {
  readonly #running: { readonly listener: Listener; bound: BoundListener }[] = [];

  /** The listeners in configuration order, with their bound ports. */
  get bound(): readonly BoundListener[] {
    return this.#running.map(({ bound }) => bound);
  }

  get named(): readonly { readonly name: string; readonly listener: Listener }[] {
    return this.#running.map(({ bound, listener }) => ({ name: bound.name, listener }));
  }

  /** Binds the ports, but serves no client until `open` is called. Rejects if a port is in use. */
  async start(configs: readonly ListenerConfig[], options: ClientListenersOptions): Promise<void> {
    const network = limitedSockets(options);
    const requestMemory = requestMemoryOf(options);
    for (const config of configs) {
      const guard = await options.guardOf(config);
      const isExempt = configs.length > 1 && config.name === options.view.string('inter.broker.listener.name')?.toUpperCase();
      const own = network.withListenerQuotas({ ...listenerQuotasOf(new ListenerSettings(options.view, config.name)), isExempt });
      const running = {
        listener: newListener(config, options, { guard, requestMemory, network: own }),
        bound: boundListener(config, 0),
      };
      this.#running.push(running);
      await running.listener.listen();
      running.bound = boundListener(config, running.listener.port);
    }
  }

  open(): void {
    for (const { listener } of this.#running) listener.open();
  }

  /** Closes the connections whose identity is no longer valid. Call it when users or delegation tokens have changed. */
  closeRevoked(): void {
    for (const { listener } of this.#running) {
      for (const connection of listener.connections) {
        const revocation = connection.login?.revocation ?? null;
        if (revocation === null) continue;
        // A user who deletes itself still gets the response. Other requests are dropped, so a waiting fetch gets no records.
        if (connection.isAlteringUsers) connection.closeAfterResponses(revocation);
        else connection.close(revocation);
      }
    }
  }

  suspend(reason: string): void {
    for (const { listener } of this.#running) listener.suspend(reason);
  }

  resume(): void {
    for (const { listener } of this.#running) listener.resume();
  }

  stopAccepting(): void {
    for (const { listener } of this.#running) listener.stopAccepting();
  }

  async close(): Promise<void> {
    await Promise.all(this.#running.map(({ listener }) => listener.close()));
  }
}

function requestMemoryOf({ limits, platform }: ClientListenersOptions): BackpressurePool {
  return new BackpressurePool({
    // A small broker's pool cannot hold the largest request, and steady traffic never leaves it empty.
    busyShare: 1 / 2,
    ledger: limits.ledgerOf('requestMemory'),
    description: 'the memory for requests (queued.max.request.bytes)',
    maxWaiting: () => Math.max(minWaitingConnections, Math.floor(limits.valueOf('requestMemory') / bytesPerWaitingConnection)),
    clock: platform.clock,
    scheduler: platform.scheduler,
  });
}

/** Returns the per-listener limits `listener.name.<listener>.max.connections` and `.max.connection.creation.rate`. */
function listenerQuotasOf(settings: ListenerSettings): ListenerQuotas {
  const own = (key: NumberKey) => (): number =>
    settings.prefixedText(key) === null ? Number.POSITIVE_INFINITY : settings.number(key);
  return { maxConnections: own('max.connections'), perSecond: own('max.connection.creation.rate') };
}

/** Applies the broker-wide connection limits, which all listeners share. */
function limitedSockets({ view, platform, limits, connectionRateOf, onRejected }: ClientListenersOptions): LimitedNetwork {
  const { sockets, clock, scheduler: timers } = platform;
  const overrides = (): ReadonlyMap<string, number> | null =>
    perAddressLimits(view.string('max.connections.per.ip.overrides') ?? '');
  const quotas: ConnectionQuotas = {
    connections: limits.ledgerOf('connections'),
    maxConnectionsOf: (address) => overrides()?.get(address) ?? view.number('max.connections.per.ip'),
    hasDynamicLimit: () =>
      [...view.layers.dynamicBroker.keys(), ...view.layers.dynamicDefault.keys()].some((name) => connectionLimitKey.test(name)),
    perSecond: () => view.number('max.connection.creation.rate'),
    perSecondOf: connectionRateOf,
    windows: { count: view.number('quota.window.num'), lengthMs: 1_000 * view.number('quota.window.size.seconds') },
  };
  return limitedNetwork(sockets, { quotas, clock, timers, onRejected });
}

interface ListenerParts {
  readonly guard: ListenerGuard | null;
  readonly requestMemory: BackpressurePool;
  readonly network: SocketNetwork;
}

function newListener(
  config: ListenerConfig,
  options: ClientListenersOptions,
  { guard, requestMemory, network }: ListenerParts,
): Listener {
  const { view, platform, clock, memory, handler, onRejected } = options;
  return new Listener({
    name: config.name,
    host: config.host,
    port: config.port,
    limits: {
      maxFrameBytes: view.number('socket.request.max.bytes'),
      maxOpenRequests: maxOpenRequestsPerConnection,
      maxQueuedResponseBytes: maxUnreadResponseBytes,
      memory,
      turns: TurnScheduler.of(platform),
      requestMemory,
      buffers: memory.buffers,
    },
    maxIdleMs: view.number('connections.max.idle.ms'),
    backlog: view.number('socket.listen.backlog.size'),
    network,
    clock,
    scheduler: platform.scheduler,
    handler: guard?.hasSasl === true ? loginGate(handler) : handler,
    guard,
    brokerLimits: options.limits,
    onRejected,
  });
}
