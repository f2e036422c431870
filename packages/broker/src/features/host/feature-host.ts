/** Passes the broker's events on to all of its features. */
import type { Offset } from '@jackdaw/base';
import { type MetadataDelta } from '@jackdaw/metadata';
import type { ChooseChecks } from '../../core/append/topic-checks.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import type { Partition } from '../../core/replica/partition.ts';
import type { ReplicaManager } from '../../core/replica/replica-manager.ts';
import type { BrokerFeature, DeletionLimit, MissingRecords, RequestedDeletion, TierFault } from './broker-feature.ts';

/** The restrictions that features place on clients' changes to a topic. */
export type TopicRestrictions = Pick<FeatureHost, 'limitDeletion' | 'checkNewPartitions'>;

export class FeatureHost {
  readonly #features: readonly BrokerFeature[];
  readonly #replicas: Pick<ReplicaManager, 'ofTopic'>;
  #isClosed = false;

  constructor(features: readonly BrokerFeature[], replicas: Pick<ReplicaManager, 'ofTopic'>) {
    this.#features = features;
    this.#replicas = replicas;
  }

  readonly appendChecks: ChooseChecks = (topicName, config, origin) =>
    this.#features.flatMap((feature) => feature.appendCheck?.(topicName, config, origin) ?? []);

  async limitDeletion(deletion: RequestedDeletion): Promise<DeletionLimit> {
    let { offset } = deletion;
    for (const feature of this.#features) {
      const limit = (await feature.limitDeletion?.({ ...deletion, offset })) ?? null;
      if (limit?.kind === 'rejected') return limit;
      offset = limit?.offset ?? offset;
    }
    return { kind: 'allowed', offset };
  }

  limitExpiry(replica: Partition): Offset {
    return this.#features.reduce((limit, feature) => Math.min(limit, feature.limitExpiry?.(replica) ?? Infinity), Infinity);
  }

  checkNewPartitions(topicName: string): string | null {
    return this.#features.flatMap((feature) => feature.checkNewPartitions?.(topicName) ?? [])[0] ?? null;
  }

  onRole(replica: Partition): void {
    this.#refreshTasks(replica);
  }

  onMetadata(delta: MetadataDelta): void {
    if (this.#isClosed) return;
    for (const topicName of delta.reconfiguredTopics()) {
      for (const replica of this.#replicas.ofTopic(topicName)) this.#refreshTasks(replica);
    }
    for (const feature of this.#features) feature.onMetadata?.(delta);
  }

  onDiskFull(): void {
    if (!this.#isClosed) for (const feature of this.#features) feature.onDiskFull?.();
  }

  warnings(): string[] {
    return this.#features.flatMap((feature) => feature.warnings?.() ?? []);
  }

  missingRecords(): MissingRecords[] {
    return this.#features.flatMap((feature) => feature.missingRecords?.() ?? []);
  }

  tierFaults(): TierFault[] {
    return this.#features.flatMap((feature) => feature.tierFaults?.() ?? []);
  }

  metrics(): FeatureMetrics[] {
    return this.#features.flatMap((feature) => feature.metrics?.() ?? []);
  }

  close(): void {
    this.#isClosed = true;
    for (const feature of this.#features) {
      feature.leaderTasks?.close();
      feature.close?.();
    }
  }

  #refreshTasks(replica: Partition): void {
    for (const { leaderTasks } of this.#features) leaderTasks?.refresh(replica);
  }
}
