/**
 * The client instances that a broker remembers, with the memory for their series and their totals for /metrics.
 *
 * Clients choose their instance ids, so instances are keyed by user and id: no user can affect another's. Nothing is evicted.
 * When the memory is full, new instances, series or metric labels are left out, except for users who hold little.
 */
import { setRepeating, type Clock, type Timer, type Timers } from '@jackdaw/base';
import type { Connection } from '../../core/net/connection.ts';
import { principalText } from '../../core/security/principal.ts';
import { addKnown, ClientInstance, minInstanceExpiryMs } from './client-instance.ts';
import type { DecodedPush } from './decode-push.ts';
import type { TelemetryMemory } from './telemetry-memory.ts';

/** Estimated memory of an instance without its series. */
const instanceBytes = 2 * 1024;
const expiryCheckMs = 10_000;

/** The instances with the same user and client id. They share series in /metrics, because instance ids change at every start. */
export interface ExportedClient {
  readonly key: string;
  /** The user whose memory quota this entry counts toward. */
  readonly owner: string;
  readonly user: string;
  readonly clientId: string;
  readonly entries: Set<InstanceEntry>;
  /** NaN until an instance reports them. */
  retries: number;
  errors: number;
}

export interface InstanceEntry {
  readonly key: string;
  readonly owner: string;
  readonly instance: ClientInstance;
  /** The connection of the instance's last request, or null once that has closed. */
  connection: Connection | null;
  readonly onClosed: () => void;
  /** The time of the last request, or of the disconnect after it. */
  activeMs: number;
  exported: ExportedClient | null;
}

export class InstanceTable {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #entries = new Map<string, InstanceEntry>();
  readonly #exported = new Map<string, ExportedClient>();
  /**
   * The client instance that last used each connection. A connection has more than one instance only behind a proxy that shares
   * connections.
   */
  readonly #lastEntries = new WeakMap<Connection, InstanceEntry>();
  readonly #memory: TelemetryMemory;
  #timer: Timer | null = null;

  constructor(clock: Clock, timers: Timers, memory: TelemetryMemory) {
    this.#clock = clock;
    this.#timers = timers;
    this.#memory = memory;
  }

  get entries(): ReadonlyMap<string, InstanceEntry> {
    return this.#entries;
  }

  get exported(): ReadonlyMap<string, ExportedClient> {
    return this.#exported;
  }

  get seriesBytes(): number {
    return this.#memory.series.ledger.used;
  }

  find({ owner }: Connection, instanceId: string): InstanceEntry | undefined {
    return this.#entries.get(instanceId + owner);
  }

  /** Returns null if the user has no room for another instance. */
  findOrAdd(connection: Connection, instanceId: string): InstanceEntry | null {
    const known = this.find(connection, instanceId);
    if (known !== undefined) return known;
    const { owner } = connection;
    if (!this.#memory.instances.tryTake(owner, instanceBytes)) return null;
    const entry: InstanceEntry = {
      key: instanceId + owner,
      owner,
      instance: new ClientInstance(instanceId),
      connection: null,
      onClosed: () => this.#onDisconnected(entry),
      activeMs: 0,
      exported: null,
    };
    this.#entries.set(entry.key, entry);
    this.#timer ??= setRepeating(this.#timers, expiryCheckMs, () => this.#expire());
    return entry;
  }

  /** Records a request of the instance. Call it after the instance has its subscription. */
  touch(entry: InstanceEntry, connection: Connection): void {
    entry.activeMs = this.#clock.monotonicMs();
    this.#lastEntries.set(connection, entry);
    if (!entry.instance.subscription.hasMetrics) this.#clearReport(entry);
    if (entry.connection === connection) return;
    entry.connection?.removeCloseListener(entry.onClosed);
    entry.connection = connection;
    connection.addCloseListener(entry.onClosed);
  }

  /** Stores a push. `sender` is its connection, which may have closed meanwhile. */
  store(entry: InstanceEntry, sender: Connection, push: DecodedPush): void {
    if (this.#entries.get(entry.key) !== entry) return;
    const { instance, owner } = entry;
    const { latencyAvgMs, latencyMaxMs, seriesCount } = push;
    this.#clearReport(entry);
    const encodedSeries = this.#memory.series.tryTake(owner, push.encodedSeries.length) ? push.encodedSeries : null;
    instance.report = {
      receivedMs: this.#clock.monotonicMs(),
      latencyAvgMs,
      latencyMaxMs,
      hasRetries: push.retries !== null,
      hasErrors: push.errors !== null,
      seriesCount,
      encodedSeries,
    };
    const retries = instance.retries.add(push.retries);
    const errors = instance.errors.add(push.errors);
    entry.exported ??= this.#export(entry, sender);
    if (entry.exported === null) return;
    entry.exported.retries = addKnown(entry.exported.retries, retries);
    entry.exported.errors = addKnown(entry.exported.errors, errors);
  }

  close(): void {
    this.#timer?.cancel();
  }

  #export(entry: InstanceEntry, { principal, clientId }: Connection): ExportedClient | null {
    const { owner } = entry;
    const user = principalText(principal);
    const key = JSON.stringify([user, clientId]);
    let client = this.#exported.get(key);
    if (client === undefined) {
      if (!this.#memory.exportedClients.tryTake(owner, 1)) return null;
      client = { key, owner, user, clientId, entries: new Set(), retries: Number.NaN, errors: Number.NaN };
      this.#exported.set(key, client);
    }
    client.entries.add(entry);
    return client;
  }

  /** The entry stays for a minute, so that its totals survive a reconnect and Prometheus can scrape its last push. */
  #onDisconnected(entry: InstanceEntry): void {
    entry.connection = null;
    entry.activeMs = this.#clock.monotonicMs();
    entry.instance.subscriptionsVersion = null;
  }

  #expire(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const entry of this.#entries.values()) {
      const { report, expiryMs } = entry.instance;
      if (nowMs - entry.activeMs >= this.#expiryMsOf(entry)) this.#remove(entry);
      else if (report !== null && nowMs - report.receivedMs >= expiryMs) this.#clearReport(entry);
    }
    if (this.#entries.size > 0) return;
    this.#timer?.cancel();
    this.#timer = null;
  }

  /**
   * Returns how long an idle instance is kept. It never expires while it is the last user of an open connection, because its
   * client may be pushing to another broker for a while, and its totals here must survive that.
   */
  #expiryMsOf(entry: InstanceEntry): number {
    if (entry.connection === null) return minInstanceExpiryMs;
    return this.#lastEntries.get(entry.connection) === entry ? Infinity : entry.instance.expiryMs;
  }

  #remove(entry: InstanceEntry): void {
    this.#entries.delete(entry.key);
    this.#memory.instances.ledger.add(entry.owner, -instanceBytes);
    this.#clearReport(entry);
    entry.connection?.removeCloseListener(entry.onClosed);
    const { exported } = entry;
    exported?.entries.delete(entry);
    if (exported === null || exported.entries.size > 0) return;
    this.#exported.delete(exported.key);
    this.#memory.exportedClients.ledger.add(exported.owner, -1);
  }

  #clearReport({ instance, owner }: InstanceEntry): void {
    this.#memory.series.ledger.add(owner, -(instance.report?.encodedSeries?.length ?? 0));
    instance.report = null;
  }
}

/** Returns the connection of an instance that is still running, or null. */
export function liveConnectionOf({ connection, instance }: InstanceEntry): Connection | null {
  return instance.isTerminated ? null : connection;
}
