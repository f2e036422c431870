/**
 * Holds this broker's share group state: the members' share sessions and the share partitions that it leads.
 */
import type { Ledger } from '@jackdaw/base';
import type { ShareStateKey } from '@jackdaw/coordinator';
import {
  configResourceTypes,
  isDefaultDeadLetterTopic,
  type MetadataDelta,
  type MetadataImage,
  type TopicConfig,
} from '@jackdaw/metadata';
import type { AppendCheck, AppendOrigin } from '../../core/append/append-check.ts';
import type { BrokerFeature } from '../host/broker-feature.ts';
import type { FeatureMetrics } from '../../runtime/metrics/family.ts';
import { DeadLetterReminder, type DeadLetterReminderOptions } from './dead-letter-reminder.ts';
import { initialLagOf, shareLagOf, type SharePosition } from './share-lag.ts';
import { shareMetrics, type ShareLagStats, type SharePartitionStats } from './share-metrics.ts';
import { SharePartitions, type SharePartitionsOptions } from './share-partitions.ts';
import { ShareSessions } from './share-sessions.ts';

export interface ShareServiceOptions
  extends Omit<SharePartitionsOptions, 'hasMembers' | 'hasSession'>, Pick<DeadLetterReminderOptions, 'pendingDeadLetters'> {
  readonly maxSessions: () => number;
  readonly sessionMemory: Ledger;
  /** Returns the positions of the share partitions in this broker's coordinator shards. */
  readonly positions: () => Iterable<ShareStateKey & SharePosition>;
  /** Returns the partitions that count toward the lag of this broker's groups, but have no stored position. */
  readonly uninitialized: (image: MetadataImage) => Iterable<ShareStateKey>;
}

/** The maximum number of share partitions with their own metric series. */
const maxReportedPartitions = 1_000;
const maxReportedLags = 10_000;

export class ShareService implements BrokerFeature {
  readonly sessions: ShareSessions;
  readonly partitions: SharePartitions;
  /** The number of acknowledged records, indexed by acknowledge type. */
  readonly acknowledgements = { records: [0, 0, 0, 0, 0] };
  readonly #image: () => MetadataImage;
  readonly #reminder: DeadLetterReminder;
  readonly #lagSources: Pick<ShareServiceOptions, 'positions' | 'uninitialized' | 'image' | 'replicas'>;

  constructor({ maxSessions, sessionMemory, pendingDeadLetters, positions, uninitialized, ...options }: ShareServiceOptions) {
    this.#image = options.image;
    this.#lagSources = { positions, uninitialized, image: options.image, replicas: options.replicas };
    this.sessions = new ShareSessions({
      maxSessions,
      memory: sessionMemory,
      onClosed: ({ groupId, memberId }) => void this.partitions.release(groupId, memberId),
    });
    this.partitions = new SharePartitions({
      ...options,
      hasMembers: (groupId) => this.sessions.hasMembers(groupId),
      hasSession: (groupId, memberId) => this.sessions.ownerOf(groupId, memberId) !== undefined,
    });
    this.#reminder = new DeadLetterReminder({ ...options, peers: options.deadLetters.peers, pendingDeadLetters });
  }

  /** A forged dead letter would make a redrive write to any topic, so clients cannot write to the shared dead-letter topic. */
  appendCheck(topicName: string, _config: TopicConfig, origin: AppendOrigin['kind']): AppendCheck | null {
    if (origin === 'broker' || !isDefaultDeadLetterTopic(this.#image(), topicName)) return null;
    return { kind: 'readOnly', messageFor: (name) => `Only brokers can write to ${name}.` };
  }

  onMetadata({ changedConfigs, mirrors }: MetadataDelta): void {
    for (const topic of mirrors.topics) this.partitions.onMirrorStateChanged(topic);
    for (const { resourceType, resourceName } of changedConfigs.values()) {
      if (resourceType === configResourceTypes.group) this.partitions.onConfigChanged(resourceName);
    }
  }

  metrics(): FeatureMetrics {
    const partitions: SharePartitionStats[] = [];
    for (const [group, { leaderPartition, state, timedOutRecords, deadLetters }] of this.partitions.all()) {
      if (partitions.length === maxReportedPartitions) break;
      const { topicName: topic, partition } = leaderPartition.replica;
      const inFlightRecords = state === null ? 0 : state.endOffset - state.startOffset;
      const inFlightRanges = state?.runs.length ?? 0;
      partitions.push({ group, topic, partition, inFlightRecords, inFlightRanges, timedOutRecords, deadLetters });
    }
    return shareMetrics({
      sessionCount: this.sessions.size,
      sessionPartitionCount: this.sessions.partitionCount,
      sessionEvictions: this.sessions.evictions,
      acknowledgedRecords: this.acknowledgements.records,
      partitions,
      lags: this.#lags(),
    });
  }

  /** The lag needs the log's offsets, so it is unknown unless this broker has a replica of the partition. */
  #lags(): ShareLagStats[] {
    const { image, replicas } = this.#lagSources;
    const lags: ShareLagStats[] = [];
    for (const stored of this.#positions()) {
      const { groupId: group, topicId, partition, startOffset, deliveryCompleteCount } = stored;
      const topic = image().topicsById.get(topicId)?.name;
      if (topic === undefined) continue;
      const log = replicas.get(topic, partition)?.bounds;
      const progress =
        startOffset < 0
          ? { position: null, lag: initialLagOf(this.partitions.configOf(group).autoOffsetReset, log) }
          : { position: startOffset + deliveryCompleteCount, lag: log === undefined ? null : shareLagOf(stored, log) };
      if (lags.push({ group, topic, partition, ...progress }) === maxReportedLags) break;
    }
    return lags;
  }

  *#positions(): Generator<ShareStateKey & SharePosition> {
    const { positions, uninitialized, image } = this.#lagSources;
    const keyOf = ({ groupId, topicId, partition }: ShareStateKey): string => `${topicId} ${partition} ${groupId}`;
    // Avoid reporting a partition twice. Its share coordinator stores its state shortly before the group coordinator stops
    // listing it as uninitialized.
    const stored = new Set<string>();
    for (const position of positions()) {
      stored.add(keyOf(position));
      yield position;
    }
    for (const key of uninitialized(image())) {
      // An added partition will be initialized at its start, whatever the group's reset strategy.
      if (!stored.has(keyOf(key))) yield { ...key, startOffset: 0, deliveryCompleteCount: 0 };
    }
  }

  close(): void {
    this.#reminder.close();
    this.partitions.close();
  }
}
