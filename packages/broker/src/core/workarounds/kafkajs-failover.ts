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
  /** Finds the consumers whose groups are in these partitions of `__consumer_offsets`. */
  readonly findMovedConsumers: (partitions: Iterable<number>) => Promise<ConsumerFilter>;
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
  /** Starts with the first fetch from kafkajs, so that other clusters do not pay for it. */
  lookup: Promise<void> | null;
  /** Null until the lookup has finished. */
  isMoved: ConsumerFilter | null;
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

export class KafkajsFailover {
  readonly #options: KafkajsFailoverOptions;
  /**
   * For each broker, the partitions of `__consumer_offsets` that it has recently lost, and when. The time is infinite while the
   * broker is stopping or silent, which can take any time.
   */
  readonly #formerCoordinators = new Map<NodeId, Map<number, number>>();
  /** The partitions of the fenced coordinators, until their failover is announced. */
  #movedPartitions = new Set<number>();
  #failover: Failover | null = null;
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
    const failover = this.#failover;
    const isRecent = failover !== null && this.#msSince(failover.atMs) < newConnectionsMs;
    const seen = this.#seenFailovers.get(connection) ?? (failover?.number ?? 0) - (isRecent ? 1 : 0);
    this.#seenFailovers.set(connection, seen);
    if (failover === null || seen === failover.number) return false;
    if (failover.isMoved === null) {
      failover.lookup ??= this.#lookUpConsumers(failover);
      return false;
    }
    this.#seenFailovers.set(connection, failover.number);
    // Only the latest failover's consumers are known.
    const hasMissedOne = seen < failover.number - 1;
    return (hasMissedOne || failover.isMoved(clientId, topics)) && this.#options.switches.tryAct('kafkajs-rejoin');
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
    const number = (this.#failover?.number ?? 0) + 1;
    const atMs = this.#options.clock.monotonicMs();
    this.#failover = { number, atMs, partitions: this.#movedPartitions, lookup: null, isMoved: null };
    this.#movedPartitions = new Set();
    this.#wakeUpFetches();
  }

  async #lookUpConsumers(failover: Failover): Promise<void> {
    failover.isMoved = await this.#options.findMovedConsumers(failover.partitions);
    this.#wakeUpFetches();
  }

  #wakeUpFetches(): void {
    for (const wakeUp of this.#waitingFetches) wakeUp();
  }

  #msSince(atMs: number): number {
    return this.#options.clock.monotonicMs() - atMs;
  }
}
