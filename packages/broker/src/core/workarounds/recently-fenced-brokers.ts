/**
 * Helps clients built on librdkafka, and @platformatic/kafka, to move on from a fenced broker. Others never see it.
 *
 * A broker that has stopped stays in the broker list of Metadata responses for a while. librdkafka ends its thread for a broker
 * that disappears from that list, and if it is a cached group coordinator, `send_offsets_to_transaction` hangs (librdkafka#5511).
 * While the broker is listed, the client fails to connect and looks up the new coordinator. A fenced broker is never reported as
 * a leader, a coordinator or the controller.
 *
 * The .NET client is the exception. Listing groups yields an error for each listed broker that is down, and Confluent.Kafka frees
 * that error twice, which kills the process. It never sees a fenced broker, and `onOffsetsAdded` ends its hangs instead.
 *
 * @platformatic/kafka forgets its coordinator only after a failed connection. If that broker has disappeared from the list by its
 * next heartbeat, it never heartbeats or commits again. So it sees stopped brokers too.
 *
 * A silent broker needs the opposite. Its connections stay open, so librdkafka waits a minute for its requests unless the broker
 * disappears from the list. The client also has no reason to fetch that list, so each of its connections to this broker gets
 * NOT_LEADER_OR_FOLLOWER once. Merely disconnecting is not enough: that causes a single Metadata request, which may go to the
 * silent broker, whereas after this error librdkafka retries until it has a response.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';
import { ApiKey } from '@jackdaw/protocol';
import type { Connection } from '../net/connection.ts';
import { isDotnet, isLibrdkafka, isPlatformatic, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

export type ClientConnection = ClientTraits & Pick<Connection, 'closeGracefully' | 'addCloseListener'>;

export interface RecentlyFencedOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly switches: WorkaroundSwitches;
  /** `jackdaw.fenced.broker.listing.ms` */
  readonly listingMs: () => number;
  /** Returns the connections that may be prompted to refresh their metadata. */
  readonly connections: () => readonly ClientConnection[];
  /** Pings a broker. Resolves to true if it neither responds nor refuses the connection. */
  readonly isUnreachable: (brokerId: NodeId, timeoutMs: number) => Promise<boolean>;
}

interface Fencing {
  readonly atMs: number;
  isSilent: boolean;
}

const pingTimeoutMs = 250;
/** librdkafka sends one Produce request per partition. Those that arrive within this time are rejected together. */
const produceBurstMs = 20;
/** A producer that has not ended its transaction this long after AddOffsetsToTxn is presumed to hang. */
const hangingProducerMs = 3_000;
/** Several heartbeat intervals. It is short because the admin client fails on a listed broker that is down. */
const platformaticListingMs = 20_000;
/** How long librdkafka keeps an unused coordinator in its cache by default. */
const coordinatorCacheMs = 15 * 60_000;

export class RecentlyFencedBrokers {
  readonly #options: RecentlyFencedOptions;
  readonly #fencings = new Map<NodeId, Fencing>();
  /** The librdkafka connections that have not fetched metadata since a broker fell silent. Null while no broker is silent. */
  #staleConnections: WeakSet<ClientConnection> | null = null;
  readonly #closingConnections = new WeakSet<ClientConnection>();
  /** For each producer that has added offsets to its open transaction, the timer that checks it for a hang. */
  readonly #hangTimers = new WeakMap<ClientConnection, Timer>();
  /** By transactional id, the timers that check for a hang after a restart. Each is removed when it fires. */
  readonly #restartTimers = new Map<string, Timer>();
  /** The open connections on which a .NET client has listed groups. */
  readonly #listingConnections = new Set<ClientConnection>();
  #lastSilenceMs = -Infinity;
  /** Starts at this broker's startup: in a rolling restart, it does not remember the brokers that stopped before it. */
  #lastFencingMs: number;

  constructor(options: RecentlyFencedOptions) {
    this.#options = options;
    this.#lastFencingMs = options.clock.monotonicMs();
  }

  /** Records when brokers become fenced. */
  onMetadata({ changedBrokers }: Pick<MetadataDelta, 'changedBrokers'>): void {
    for (const { brokerId, before, after } of changedBrokers.values()) {
      if ((before?.fenced ?? true) !== (after?.fenced ?? true)) this.#closeListingConnections();
      if (after?.fenced !== true) {
        this.#fencings.delete(brokerId);
        if (![...this.#fencings.values()].some(({ isSilent }) => isSilent)) this.#staleConnections = null;
      } else if (before?.fenced === false) {
        const fencing = { atMs: this.#options.clock.monotonicMs(), isSilent: false };
        this.#fencings.set(brokerId, fencing);
        this.#lastFencingMs = fencing.atMs;
        if (brokerId === this.#options.nodeId || before.inControlledShutdown) continue;
        // An older verdict says nothing about this fencing: the broker may have been killed during its probation.
        if (before.sideline === null && after.sideline?.reason === 'silent') this.#markSilent(fencing);
        else void this.#checkSilence(brokerId, fencing);
      }
    }
  }

  /** Returns the fenced brokers to list in a Metadata response. From now on, the connection's client counts as up to date. */
  listedFor(connection: ClientConnection, version: number): NodeId[] {
    if (this.#fencings.size === 0) return [];
    const { listingMs, switches } = this.#options;
    if (isPlatformatic(connection, ApiKey.Metadata, version)) {
      const stopped = this.#stoppedWithin(Math.min(listingMs(), platformaticListingMs));
      return stopped.length > 0 && switches.tryAct('platformatic-listing') ? stopped : [];
    }
    if (!isLibrdkafka(connection)) return [];
    this.#staleConnections?.delete(connection);
    if (isDotnet(connection)) return [];
    const stopped = this.#stoppedWithin(listingMs());
    return stopped.length > 0 && switches.tryAct('librdkafka-listing') ? stopped : [];
  }

  #stoppedWithin(durationMs: number): NodeId[] {
    const cutoffMs = this.#options.clock.monotonicMs() - durationMs;
    return [...this.#fencings].filter(([, { atMs, isSilent }]) => atMs > cutoffMs && !isSilent).map(([brokerId]) => brokerId);
  }

  /** Whether a Fetch request must fail with NOT_LEADER_OR_FOLLOWER. True at most once per connection and silent broker. */
  shouldRejectFetch(connection: ClientConnection): boolean {
    return this.#staleConnections?.delete(connection) === true && this.#options.switches.tryAct('librdkafka-silence');
  }

  /**
   * Returns null if a Produce request may proceed. Otherwise it must append nothing, and fail with NOT_LEADER_OR_FOLLOWER when
   * the promise resolves. The connection's later requests would overtake the retry, so they are rejected too, until it closes.
   * Earlier requests still get their responses, so not even a producer without idempotence repeats or reorders a record.
   */
  maybeRejectProduce(connection: ClientConnection): Promise<void> | null {
    if (this.#closingConnections.has(connection)) return Promise.resolve();
    if (this.#staleConnections?.delete(connection) !== true || !this.#options.switches.tryAct('librdkafka-silence')) return null;
    this.#closingConnections.add(connection);
    connection.closeGracefully('the client must refresh its metadata, because another broker is silent');
    return new Promise((resolve) => void this.#options.timers.setTimer(produceBurstMs, resolve));
  }

  /**
   * Ends the hang of librdkafka#5511, which omitting a broker can cause. The producer hangs right after AddOffsetsToTxn,
   * until the state of any of its connections changes. A producer that was only slow just reconnects.
   */
  onOffsetsAdded(connection: ClientConnection, transactionalId: string): void {
    if (!isLibrdkafka(connection)) return;
    const { clock, timers, switches } = this.#options;
    if (!isDotnet(connection)) this.#watchForHangAfterRestart(connection, transactionalId);
    const timer = timers.setTimer(hangingProducerMs, () => {
      const omittedMs = Math.max(this.#lastSilenceMs, isDotnet(connection) ? this.#lastFencingMs : -Infinity);
      if (clock.monotonicMs() - omittedMs > coordinatorCacheMs || !switches.tryAct('librdkafka-transactions')) return;
      connection.closeGracefully('the producer may be waiting for a group coordinator that was fenced');
    });
    this.#hangTimers.get(connection)?.cancel();
    this.#hangTimers.set(connection, timer);
  }

  /**
   * The same hang occurs when the producer has dropped all brokers because it took them to be down, as in a restart. Restarts
   * are routine, so a producer is left alone as soon as its offsets arrive, however long its transaction then stays open.
   */
  #watchForHangAfterRestart(connection: ClientConnection, transactionalId: string): void {
    const { clock, timers, switches } = this.#options;
    this.onOffsetsArrived(transactionalId);
    if (clock.monotonicMs() - this.#lastFencingMs > coordinatorCacheMs) return;
    const timer = timers.setTimer(hangingProducerMs, () => {
      this.#restartTimers.delete(transactionalId);
      if (switches.tryAct('librdkafka-restart'))
        connection.closeGracefully('the producer may be waiting for a broker that restarted');
    });
    this.#restartTimers.set(transactionalId, timer);
  }

  /** Called when a group coordinator verifies a transaction, which shows that the producer has reached it. */
  onOffsetsArrived(transactionalId: string): void {
    this.#restartTimers.get(transactionalId)?.cancel();
    this.#restartTimers.delete(transactionalId);
  }

  /** Only EndTxn shows that a producer does not hang. Its other threads still send requests, such as AddPartitionsToTxn. */
  onEndTxn(connection: ClientConnection, transactionalId: string): void {
    this.onOffsetsArrived(transactionalId);
    this.#hangTimers.get(connection)?.cancel();
  }

  /**
   * librdkafka lists groups on the brokers that it has cached, and an admin client refreshes that cache only every five minutes,
   * or when it has lost all connections. So when the live brokers change, each broker disconnects the .NET clients that
   * list groups.
   */
  onListGroups(connection: ClientConnection): void {
    if (!isDotnet(connection) || this.#listingConnections.has(connection)) return;
    this.#listingConnections.add(connection);
    connection.addCloseListener(() => this.#listingConnections.delete(connection));
  }

  #closeListingConnections(): void {
    for (const connection of this.#listingConnections) {
      if (!this.#options.switches.tryAct('dotnet-group-listing')) return;
      connection.closeGracefully('the client must refresh its list of brokers');
    }
    this.#listingConnections.clear();
  }

  async #checkSilence(brokerId: NodeId, fencing: Fencing): Promise<void> {
    const { isUnreachable } = this.#options;
    // Ping twice, because a process that is exiting may reset one connection before its port refuses the next.
    for (let attempt = 0; attempt < 2; attempt++) {
      if (!(await isUnreachable(brokerId, pingTimeoutMs)) || this.#fencings.get(brokerId) !== fencing) return;
    }
    this.#markSilent(fencing);
  }

  #markSilent(fencing: Fencing): void {
    const { clock, connections } = this.#options;
    fencing.isSilent = true;
    this.#lastSilenceMs = clock.monotonicMs();
    this.#staleConnections = new WeakSet(connections().filter(isLibrdkafka));
  }
}
