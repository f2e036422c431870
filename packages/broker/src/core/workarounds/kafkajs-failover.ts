/**
 * Leads kafkajs consumers to their new group coordinator.
 *
 * kafkajs looks up its coordinator only when it joins. If that broker is gone, it retries it until the consumer crashes, and the
 * restarted consumer then waits for its own old session to expire. But NOT_LEADER_OR_FOLLOWER on any fetch makes it rejoin. So
 * after a coordinator has been fenced, each fetch connection of its kafkajs consumers gets that error once. Other consumers are
 * left alone, because kafkajs forgets its position when it rejoins, and may skip records unless it has committed an offset.
 *
 * The rejoin of a group's leader would start a rebalance, so for a short time the coordinator keeps the generation unless the
 * leader computes another assignment.
 *
 * A flapping broker causes one rejoin, because it coordinates no groups until it is elected again.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { MetadataDelta, MetadataImage } from '@jackdaw/metadata';
import { ApiKey, internalTopics } from '@jackdaw/protocol';
import type { ConsumerFilter } from './moved-consumers.ts';
import { isKafkajs, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

export interface KafkajsFailoverOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly switches: WorkaroundSwitches;
  /** Finds the consumers whose groups are in this partition of `__consumer_offsets`. */
  readonly findMovedConsumers: (partition: number) => Promise<ConsumerFilter>;
}

interface FetchContext {
  readonly connection: ClientTraits;
  readonly version: number;
  readonly clientId: string;
}

interface Failover {
  readonly number: number;
  readonly atMs: number;
  readonly partitions: ReadonlySet<number>;
  /** The lookup starts with the first fetch from kafkajs, so that other clusters do not pay for it. */
  isLookupStarted: boolean;
  /** One for each of the partitions whose lookup has finished. */
  readonly filters: ConsumerFilter[];
}

/** Lets the other brokers apply the fencing first, because the client may ask any of them for its coordinator. */
const promptDelayMs = 100;
/** A consumer may have to connect to a new leader before it can fetch, so new connections are prompted for this long. */
const newConnectionsMs = 15_000;
/** How long after a coordinator's departure a rejoin is taken to be caused by it. */
const rejoinMs = 60_000;
/**
 * A former coordinator that runs for this long has redirected its groups itself. One that is fenced sooner may already have been
 * dead, because the controller moves a broker's partitions in batches and fences it last.
 */
const redirectMs = 15_000;
/** A consumer can miss several failovers while it processes one batch. */
const maxFailovers = 8;

export class KafkajsFailover {
  readonly #options: KafkajsFailoverOptions;
  /**
   * For each broker, the partitions of `__consumer_offsets` that it has recently lost, and when. The time is infinite while the
   * broker is stopping or silent, which can take any time.
   */
  readonly #formerCoordinators = new Map<NodeId, Map<number, number>>();
  /** The partitions of the fenced coordinators, until their failover is announced. */
  #movedPartitions = new Set<number>();
  /** The latest failovers, oldest first. */
  readonly #failovers: Failover[] = [];
  #failoverCount = 0;
  /** For each connection, the number of the last failover that it has been considered for. */
  readonly #seenFailovers = new WeakMap<ClientTraits, number>();
  /** Wakes the kafkajs fetches that are waiting for records. */
  readonly #waitingFetches = new Set<() => void>();
  #promptTimer: Timer | null = null;
  #lastDepartureMs = -Infinity;

  constructor(options: KafkajsFailoverOptions) {
    this.#options = options;
  }

  onMetadata(delta: Pick<MetadataDelta, 'partitions'>): void {
    const { nodeId, clock, timers } = this.#options;
    const { brokers } = this.#options.image();
    for (const { topicName, partitionId, before, after } of delta.partitions()) {
      if (topicName !== internalTopics.consumerOffsets || before === null) continue;
      if (before.leader === after.leader || before.leader === nodeId || before.leader < 0) continue;
      const moves = this.#formerCoordinators.get(before.leader) ?? new Map<number, number>();
      this.#formerCoordinators.set(before.leader, moves.set(partitionId, clock.monotonicMs()));
    }
    for (const [brokerId, moves] of this.#formerCoordinators) {
      const broker = brokers.get(brokerId);
      if (broker?.fenced === false && (broker.inControlledShutdown || broker.sideline?.reason === 'silent')) {
        this.#lastDepartureMs = clock.monotonicMs();
        for (const partition of moves.keys()) moves.set(partition, Infinity);
        continue;
      }
      for (const [partition, atMs] of moves) {
        if (this.#msSince(atMs) > redirectMs || (atMs === Infinity && broker?.fenced === false)) moves.delete(partition);
      }
      if (moves.size === 0) this.#formerCoordinators.delete(brokerId);
      if (moves.size === 0 || broker?.fenced === false) continue;
      this.#formerCoordinators.delete(brokerId);
      this.#lastDepartureMs = clock.monotonicMs();
      for (const partition of moves.keys()) this.#movedPartitions.add(partition);
      this.#promptTimer?.cancel();
      this.#promptTimer = timers.setTimer(promptDelayMs, () => this.#announceFailover());
    }
  }

  /** Whether a Fetch request must fail with NOT_LEADER_OR_FOLLOWER. True at most once per connection and failover. */
  shouldRejectFetch({ connection, version, clientId }: FetchContext, topics: Parameters<ConsumerFilter>[1]): boolean {
    if (!isKafkajs(connection, ApiKey.Fetch, version)) return false;
    const seen =
      this.#seenFailovers.get(connection) ??
      this.#failoverCount - this.#failovers.filter(({ atMs }) => this.#msSince(atMs) < newConnectionsMs).length;
    const unseen = this.#failovers.filter(({ number }) => number > seen);
    for (const failover of unseen) this.#lookUpConsumers(failover);
    const isMoved = unseen.some(({ filters }) => filters.some((matches) => matches(clientId, topics)));
    const isDecided = isMoved || unseen.every(({ filters, partitions }) => filters.length === partitions.size);
    this.#seenFailovers.set(connection, isDecided ? this.#failoverCount : seen);
    return isMoved && this.#options.switches.tryAct('kafkajs-rejoin');
  }

  /** Calls `wakeUp` if the fetch must be rejected while it is waiting for records. */
  whileFetchWaits(connection: ClientTraits, wait: Promise<void>, wakeUp: () => void): Promise<void> {
    if (!this.#seenFailovers.has(connection)) return wait;
    this.#waitingFetches.add(wakeUp);
    return wait.finally(() => this.#waitingFetches.delete(wakeUp));
  }

  /**
   * Whether a coordinator that is still loading after the hold must respond to JoinGroup with NOT_COORDINATOR. kafkajs retries
   * that error, whereas after COORDINATOR_LOAD_IN_PROGRESS it goes back to committing to its old coordinator.
   */
  shouldHideLoading(connection: ClientTraits, version: number): boolean {
    return isKafkajs(connection, ApiKey.JoinGroup, version) && this.#options.switches.tryAct('kafkajs-loading');
  }

  /** Called when a stable group's leader rejoins with an unchanged subscription. */
  shouldKeepGeneration(connection: ClientTraits, version: number): boolean {
    if (!isKafkajs(connection, ApiKey.JoinGroup, version) || this.#msSince(this.#lastDepartureMs) > rejoinMs) return false;
    return this.#options.switches.tryAct('kafkajs-generation');
  }

  /** Whether a SyncGroup request may follow a JoinGroup that kept the generation. It allows extra time for a slow assignor. */
  mayHaveKeptGeneration(connection: ClientTraits, version: number): boolean {
    return isKafkajs(connection, ApiKey.SyncGroup, version) && this.#msSince(this.#lastDepartureMs) <= 10 * rejoinMs;
  }

  #announceFailover(): void {
    const number = ++this.#failoverCount;
    const atMs = this.#options.clock.monotonicMs();
    this.#failovers.push({ number, atMs, partitions: this.#movedPartitions, isLookupStarted: false, filters: [] });
    if (this.#failovers.length > maxFailovers) this.#failovers.shift();
    this.#movedPartitions = new Set();
    this.#wakeUpFetches();
  }

  /** Each partition is looked up by itself, so that a coordinator that is slow to load delays only its own consumers. */
  #lookUpConsumers(failover: Failover): void {
    if (failover.isLookupStarted) return;
    failover.isLookupStarted = true;
    for (const partition of failover.partitions) {
      void this.#options.findMovedConsumers(partition).then((filter) => {
        failover.filters.push(filter);
        this.#wakeUpFetches();
      });
    }
  }

  #wakeUpFetches(): void {
    for (const wakeUp of this.#waitingFetches) wakeUp();
  }

  #msSince(atMs: number): number {
    return this.#options.clock.monotonicMs() - atMs;
  }
}
