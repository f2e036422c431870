/**
 * Leads kafkajs consumers to their new group coordinator.
 *
 * kafkajs looks up its coordinator only when it joins. If that broker is gone, it retries it until the consumer crashes, and the
 * restarted consumer then waits for its own old session to expire. But NOT_LEADER_OR_FOLLOWER on any fetch makes it rejoin. So
 * after a coordinator has been fenced, each kafkajs fetch connection gets that error once.
 *
 * A fetch does not name its group, so consumers whose coordinator is healthy rejoin too. The rejoin of a group's leader would
 * start a rebalance, so for a short time the coordinator keeps the generation unless the leader computes another assignment.
 *
 * A flapping broker causes one rejoin, because it coordinates no groups until it is elected again.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { MetadataDelta, MetadataImage } from '@jackdaw/metadata';
import { ApiKey, internalTopics } from '@jackdaw/protocol';
import { sleep } from '../../runtime/time/sleep.ts';
import type { LostPeers } from '../peers/lost-peers.ts';
import { isKafkajs, type ClientTraits } from './recognition.ts';
import type { WorkaroundSwitches } from './switches.ts';

export interface KafkajsFailoverOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  readonly lostPeers: Pick<LostPeers, 'isFencingExpected'>;
  readonly switches: WorkaroundSwitches;
}

/** Lets the other brokers apply the fencing first, because the client may ask any of them for its coordinator. */
const promptDelayMs = 100;
/** A consumer may have to connect to a new leader before it can fetch, so new connections are prompted for this long. */
const newConnectionsMs = 15_000;
/** How long after a coordinator's departure a rejoin is taken to be caused by it. */
const rejoinMs = 60_000;
const pollIntervalMs = 10;

export class KafkajsFailover {
  readonly #options: KafkajsFailoverOptions;
  /** The brokers that are leaving, and that have lost their groups to other brokers. */
  readonly #departingCoordinators = new Set<NodeId>();
  /** For each connection, the value of `#promptCount` at its last fetch. */
  readonly #seenPrompts = new WeakMap<ClientTraits, number>();
  /** Wakes the kafkajs fetches that are waiting for records. */
  readonly #waitingFetches = new Set<() => void>();
  #promptCount = 0;
  #promptTimer: Timer | null = null;
  #lastPromptMs = -Infinity;
  #lastDepartureMs = -Infinity;

  constructor(options: KafkajsFailoverOptions) {
    this.#options = options;
  }

  onMetadata(delta: Pick<MetadataDelta, 'partitions'>): void {
    const { nodeId, clock, timers } = this.#options;
    const { brokers } = this.#options.image();
    for (const { topicName, before, after } of delta.partitions()) {
      if (topicName !== internalTopics.consumerOffsets || before === null) continue;
      if (before.leader === after.leader || before.leader === nodeId || before.leader < 0) continue;
      this.#departingCoordinators.add(before.leader);
    }
    for (const brokerId of this.#departingCoordinators) {
      const broker = brokers.get(brokerId);
      if (broker?.fenced === false && (broker.inControlledShutdown || broker.sideline?.reason === 'silent')) {
        this.#lastDepartureMs = clock.monotonicMs();
        continue;
      }
      this.#departingCoordinators.delete(brokerId);
      // A former coordinator that keeps running redirects its groups itself, with NOT_COORDINATOR.
      if (broker?.fenced === false) continue;
      this.#lastDepartureMs = clock.monotonicMs();
      this.#promptTimer?.cancel();
      this.#promptTimer = timers.setTimer(promptDelayMs, () => this.#prompt());
    }
  }

  /** Whether a Fetch request must fail with NOT_LEADER_OR_FOLLOWER. True at most once per connection and failover. */
  shouldRejectFetch(connection: ClientTraits, version: number): boolean {
    if (!isKafkajs(connection, ApiKey.Fetch, version)) return false;
    const seen = this.#seenPrompts.get(connection);
    this.#seenPrompts.set(connection, this.#promptCount);
    const isDue = seen === undefined ? this.#msSince(this.#lastPromptMs) < newConnectionsMs : seen !== this.#promptCount;
    return isDue && this.#options.switches.tryAct('kafkajs-rejoin');
  }

  /** Calls `wakeUp` if the fetch must be rejected while it is waiting for records. */
  whileFetchWaits(connection: ClientTraits, wait: Promise<void>, wakeUp: () => void): Promise<void> {
    if (!this.#seenPrompts.has(connection)) return wait;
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

  /**
   * Returns a promise for which a Metadata request must wait, or null. kafkajs refreshes its metadata as soon as a connection
   * closes, which is before the failover, and a consumer has only five retries between two rebalances.
   */
  maybeDelayMetadata(connection: ClientTraits, version: number): Promise<void> | null {
    const { lostPeers, switches } = this.#options;
    if (!isKafkajs(connection, ApiKey.Metadata, version) || !lostPeers.isFencingExpected) return null;
    return switches.tryAct('kafkajs-metadata') ? this.#waitForFencing() : null;
  }

  async #waitForFencing(): Promise<void> {
    const { lostPeers, timers } = this.#options;
    while (lostPeers.isFencingExpected) await sleep(timers, pollIntervalMs);
  }

  #prompt(): void {
    this.#promptCount++;
    this.#lastPromptMs = this.#options.clock.monotonicMs();
    for (const wakeUp of this.#waitingFetches) wakeUp();
  }

  #msSince(atMs: number): number {
    return this.#options.clock.monotonicMs() - atMs;
  }
}
