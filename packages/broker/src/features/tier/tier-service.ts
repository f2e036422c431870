/**
 * Tiered storage (KIP-405): runs a `TierLeader` for each tiered partition that this broker leads, and drives their periodic work.
 * Each round begins with a check of the store, so a store that is down gets one request at a time, and nothing is deleted from
 * disk.
 */
import { expectDefined, Slices, type Timer } from '@jackdaw/base';
import type { MetadataDelta } from '@jackdaw/metadata';
import type { ObjectStore } from '@jackdaw/store';
import type { BrokerFeature, MissingRecords, TierFault } from '../host/broker-feature.ts';
import { LeaderTasks } from '../host/leader-tasks.ts';
import { gauge, type FeatureMetrics } from '../../runtime/metrics/family.ts';
import { TierLeader } from './tier-leader.ts';
import { tierFamilies } from './tier-metrics.ts';
import { TierPurger } from './tier-purger.ts';
import { TierResources } from './tier-resources.ts';
import type { TieringBroker } from './tiering-broker.ts';

/** The backoff before retrying a failed check of the store, a new leader's claim of its manifest, or a deletion. */
const retryMs = 1_000;
const maxReportedPartitions = 3;

export class TierService implements BrokerFeature {
  readonly leaderTasks: LeaderTasks<string, TierLeader>;
  readonly #broker: TieringBroker;
  readonly #resources: TierResources;
  readonly #purger: TierPurger;
  /** Null during a round, and while the cluster has no tiered topics. */
  #timer: Timer | null = null;
  #isInRound = false;
  #maintainAtMs = 0;
  /** Whether the retention config of a topic or a broker has changed since the last round. */
  #hasNewRetention = false;
  #wasStoreAhead = false;
  /** How often an operator has claimed the store. Each claim restarts the tasks, which then claim their manifests again. */
  #claims = 0;
  #isClosed = false;

  /** The service closes the store. */
  constructor(broker: TieringBroker, store: ObjectStore) {
    const resources = new TierResources(broker, store);
    this.#broker = broker;
    this.#resources = resources;
    this.#purger = new TierPurger(broker, resources.store);
    this.leaderTasks = new LeaderTasks({
      keyOf: (topicName) => {
        const { tiers, topicIdsByName, brokers } = broker.image();
        const generation = tiers.active.get(topicIdsByName.get(topicName) ?? '');
        // Until this process has registered, the metadata names its predecessor as the leader, whose disk may be gone.
        const isRegistered = brokers.get(broker.nodeId)?.incarnationId === broker.incarnationId;
        return generation === undefined || !isRegistered ? null : `${generation}/${this.#claims}`;
      },
      start: (leadership) => {
        const { tiers, topicIdsByName } = broker.image();
        const generation = expectDefined(
          tiers.active.get(topicIdsByName.get(leadership.replica.topicName) ?? ''),
          'the topic is tiered',
        );
        return new TierLeader(leadership, generation, resources);
      },
    });
  }

  onMetadata(delta: MetadataDelta): void {
    const { store, counters } = this.#resources;
    for (const { name } of delta.deletedTopics.values()) counters.byTopic.delete(name);
    for (const { names } of delta.changedConfigs.values())
      this.#hasNewRetention ||= [...names].some((name) => name.includes('retention.'));
    if (!delta.tiersChanged) return;
    store.onMetadata();
    const isStoreAhead = this.#broker.image().storeState.foreignObject !== null;
    if (this.#wasStoreAhead && !isStoreAhead) {
      this.#claims++;
      this.leaderTasks.refreshRunning();
    }
    this.#wasStoreAhead = isStoreAhead;
    this.#schedule(0);
  }

  onDiskFull(): void {
    this.#maintainAtMs = 0;
  }

  warnings(): string[] {
    const { store, downloads } = this.#resources;
    if (store.problem !== null && !this.#broker.image().tiers.isEmpty) {
      return [`the object store is unavailable, so tiered records cannot be read and local logs grow: ${store.problem}`];
    }
    const ofPartitions = this.#partitionProblems();
    const more = ofPartitions.length - maxReportedPartitions;
    return [
      ...ofPartitions.slice(0, maxReportedPartitions),
      more > 0 ? `has problems with ${more} more partition(s)` : null,
      downloads.problem,
      this.#purger.problem,
    ].flatMap((problem) => (problem === null ? [] : `tiered storage ${problem}`));
  }

  missingRecords(): MissingRecords[] {
    return [...this.leaderTasks.entries()].flatMap(([{ topicName, partition }, { gap }]) =>
      gap === null ? [] : { topic: topicName, partition, ...gap },
    );
  }

  tierFaults(): TierFault[] {
    const { fault } = this.#resources.store;
    if (fault !== null) return this.#broker.image().tiers.active.size > 0 ? [fault] : [];
    const lost = [...this.leaderTasks.entries()].filter(([, task]) => task.gap === null && task.manifestFailure?.isLost === true);
    if (lost.length === 0) return [];
    return [{ cause: 'lost_manifest', reason: `the manifests of ${lost.length} partition(s) are missing or corrupt` }];
  }

  metrics(): FeatureMetrics {
    const { store, downloads, counters } = this.#resources;
    const partitions = Array.from(this.leaderTasks.entries(), ([{ topicName }, { stats }]) => [topicName, stats] as const);
    return {
      bounded: [
        gauge('jackdaw_tier_store_failing', 'Whether the object store fails its check', () => Number(store.problem !== null)),
        gauge(
          'jackdaw_tier_failing_partitions',
          'Led partitions whose tier has a problem',
          () => this.#partitionProblems().length,
        ),
        gauge('jackdaw_tier_cache_bytes', 'Memory that downloads from the object store use', () => downloads.cachedBytes),
      ],
      streamed: tierFamilies(counters, partitions),
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#resources.store.objects.close();
  }

  #partitionProblems(): string[] {
    return [...this.leaderTasks.entries()].flatMap(([, { problem }]) => problem ?? []);
  }

  #schedule(delayMs: number): void {
    if (this.#isClosed || this.#isInRound) return;
    this.#timer?.cancel();
    this.#timer = this.#broker.timers.setTimer(delayMs, () => void this.#runRound());
  }

  async #runRound(): Promise<void> {
    const { view, image } = this.#broker;
    const { downloads } = this.#resources;
    const intervalMs = view.number('remote.log.manager.task.interval.ms');
    this.#timer = null;
    this.#isInRound = true;
    downloads.expire();
    if (!image().tiers.isEmpty) await this.#work(intervalMs);
    this.#isInRound = false;
    if (!image().tiers.isEmpty || downloads.cachedBytes > 0) this.#schedule(Math.min(retryMs, intervalMs));
  }

  async #work(intervalMs: number): Promise<void> {
    const { clock } = this.#broker;
    const { store } = this.#resources;
    const isDue = clock.monotonicMs() >= this.#maintainAtMs;
    const isLocalDue = isDue || this.#hasNewRetention;
    const needsCheck = isLocalDue || !store.isVerified || store.problem !== null;
    if (needsCheck && !(await store.check())) return;
    const slices = new Slices('tiered storage', this.#broker, { isPeriodic: true });
    for (const client of this.#resources.takeRetries()) {
      if (slices.isOver) await new Promise<void>(slices.next);
      client.retry();
    }
    if (!isLocalDue || this.#isClosed) return;
    this.#hasNewRetention = false;
    if (isDue) {
      this.#maintainAtMs = clock.monotonicMs() + intervalMs;
      this.#purger.maybeStart();
    }
    for (const [, task] of [...this.leaderTasks.entries()]) {
      if (slices.isOver) await new Promise<void>(slices.next);
      // A lower local retention loses no records, so it applies at once. A follower with a full disk depends on that.
      if (isDue) task.maintain();
      else task.applyLocalRetention();
    }
  }
}
