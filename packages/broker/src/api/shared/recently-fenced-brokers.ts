/**
 * Helps clients built on librdkafka to move on from a fenced broker. Other clients are simply not told about it.
 *
 * A broker that has stopped stays in the broker list of Metadata responses for a while. librdkafka ends its thread for a broker
 * that disappears from that list, and if it is a cached group coordinator, `send_offsets_to_transaction` hangs (librdkafka#5511).
 * While the broker is listed, the client fails to connect and looks up the new coordinator. A fenced broker is never reported as
 * a leader, a coordinator or the controller.
 *
 * A silent broker needs the opposite. Its connections stay open, so librdkafka waits a minute for its requests unless the broker
 * disappears from the list. The client also has no reason to fetch that list, so each of its connections to this broker gets
 * NOT_LEADER_OR_FOLLOWER once. Merely disconnecting is not enough: that causes a single Metadata request, which may go to the
 * silent broker, whereas after this error librdkafka retries until it has a response.
 */
import type { Clock, NodeId, Timers } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';
import type { Connection } from '../../core/net/connection.ts';

export type ClientConnection = Pick<Connection, 'clientSoftware' | 'requestCount' | 'closeGracefully'>;

export interface RecentlyFencedOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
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

/** Matches the software name or version (KIP-511) of librdkafka and of the clients that wrap it. */
const librdkafkaPattern = /rdkafka|^confluent-kafka/i;
const pingTimeoutMs = 250;
/** librdkafka sends one Produce request per partition. Those that arrive within this time are rejected together. */
const produceBurstMs = 20;
/** A producer that sends its coordinator nothing for this long after AddOffsetsToTxn is presumed to hang. */
const hangingProducerMs = 3_000;
/** How long librdkafka keeps an unused coordinator in its cache by default. */
const coordinatorCacheMs = 15 * 60_000;

export class RecentlyFencedBrokers {
  readonly #options: RecentlyFencedOptions;
  readonly #fencings = new Map<NodeId, Fencing>();
  /** The librdkafka connections that have not fetched metadata since a broker fell silent. Null while no broker is silent. */
  #staleConnections: WeakSet<ClientConnection> | null = null;
  readonly #closingConnections = new WeakSet<ClientConnection>();
  #lastSilenceMs = -Infinity;

  constructor(options: RecentlyFencedOptions) {
    this.#options = options;
  }

  /**
   * Records when brokers become fenced. Must not be called for the old metadata that a broker replays at startup, because those
   * fencings would be taken for recent ones.
   */
  onMetadata({ changedBrokers }: Pick<MetadataDelta, 'changedBrokers'>): void {
    for (const { brokerId, before, after } of changedBrokers.values()) {
      if (after?.fenced !== true) {
        this.#fencings.delete(brokerId);
        if (![...this.#fencings.values()].some(({ isSilent }) => isSilent)) this.#staleConnections = null;
      } else if (before?.fenced === false) {
        const fencing = { atMs: this.#options.clock.monotonicMs(), isSilent: false };
        this.#fencings.set(brokerId, fencing);
        if (brokerId === this.#options.nodeId || before.inControlledShutdown) continue;
        // An older verdict says nothing about this fencing: the broker may have been killed during its probation.
        if (before.sideline === null && after.sideline?.reason === 'silent') this.#markSilent(fencing);
        else void this.#checkSilence(brokerId, fencing);
      }
    }
  }

  /** Returns the fenced brokers to list in a Metadata response. From now on, the connection's client counts as up to date. */
  listedFor(connection: ClientConnection): NodeId[] {
    if (this.#fencings.size === 0 || !isLibrdkafka(connection)) return [];
    this.#staleConnections?.delete(connection);
    const cutoffMs = this.#options.clock.monotonicMs() - this.#options.listingMs();
    return [...this.#fencings].filter(([, { atMs, isSilent }]) => atMs > cutoffMs && !isSilent).map(([brokerId]) => brokerId);
  }

  /** Whether a Fetch request must fail with NOT_LEADER_OR_FOLLOWER. True at most once per connection and silent broker. */
  shouldRejectFetch(connection: ClientConnection): boolean {
    return this.#staleConnections?.delete(connection) === true;
  }

  /**
   * Returns null if a Produce request may proceed. Otherwise it must append nothing, and fail with NOT_LEADER_OR_FOLLOWER when
   * the promise resolves. The connection's later requests would overtake the retry, so they are rejected too, until it closes.
   * Earlier requests still get their responses, so not even a producer without idempotence repeats or reorders a record.
   */
  maybeRejectProduce(connection: ClientConnection): Promise<void> | null {
    if (this.#closingConnections.has(connection)) return Promise.resolve();
    if (this.#staleConnections?.delete(connection) !== true) return null;
    this.#closingConnections.add(connection);
    connection.closeGracefully('the client must refresh its metadata, because another broker is silent');
    return new Promise((resolve) => void this.#options.timers.setTimer(produceBurstMs, resolve));
  }

  /**
   * Ends the hang of librdkafka#5511, which omitting a silent broker can cause. The producer hangs right after AddOffsetsToTxn,
   * until the state of any of its connections changes. A producer that was only slow just reconnects.
   */
  onOffsetsAdded(connection: ClientConnection): void {
    if (!isLibrdkafka(connection)) return;
    const { clock, timers } = this.#options;
    const { requestCount } = connection;
    timers.setTimer(hangingProducerMs, () => {
      if (connection.requestCount !== requestCount || clock.monotonicMs() - this.#lastSilenceMs > coordinatorCacheMs) return;
      connection.closeGracefully('the producer may be waiting for a group coordinator that was silent');
    });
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

function isLibrdkafka({ clientSoftware }: ClientConnection): boolean {
  return librdkafkaPattern.test(clientSoftware);
}
