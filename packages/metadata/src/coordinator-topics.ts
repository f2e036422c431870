/**
 * Describes each coordinator's internal topic, FindCoordinator key type and broker configs. A coordinator stores each key's
 * state in the partition that the key maps to.
 */
import type { NumberKey } from './config/broker-keys.ts';
import { internalTopics } from './topic-name.ts';

export interface CoordinatorTopic {
  readonly name: string;
  /** The key type in FindCoordinator requests. */
  readonly keyType: number;
  /** The names of the broker configs that apply to this topic. */
  readonly settings: {
    readonly replicationFactor: NumberKey;
    readonly numPartitions: NumberKey;
    readonly segmentBytes: NumberKey;
    readonly loadBufferBytes: NumberKey;
    /** If omitted, the default `min.insync.replicas` applies. */
    readonly minIsr?: NumberKey;
  };
  readonly compressionType: string;
  /** The cleanup configs that Kafka sets on the topic. Jackdaw never applies compaction or time-based retention to these logs. */
  readonly cleanup: Readonly<Record<string, string>>;
}

/**
 * The lowest `segment.bytes` that a coordinator's topic can have. As in Kafka, two of the coordinators' segment size broker
 * configs accept lower values.
 */
export const minCoordinatorSegmentBytes = 1024 * 1024;

const compacted = { 'cleanup.policy': 'compact' };

export const coordinatorTopics = {
  group: {
    name: internalTopics.consumerOffsets,
    keyType: 0,
    settings: {
      replicationFactor: 'offsets.topic.replication.factor',
      numPartitions: 'offsets.topic.num.partitions',
      segmentBytes: 'offsets.topic.segment.bytes',
      loadBufferBytes: 'offsets.load.buffer.size',
    },
    compressionType: 'producer',
    cleanup: compacted,
  },
  transaction: {
    name: internalTopics.transactionState,
    keyType: 1,
    settings: {
      replicationFactor: 'transaction.state.log.replication.factor',
      numPartitions: 'transaction.state.log.num.partitions',
      segmentBytes: 'transaction.state.log.segment.bytes',
      loadBufferBytes: 'transaction.state.log.load.buffer.size',
      minIsr: 'transaction.state.log.min.isr',
    },
    compressionType: 'uncompressed',
    cleanup: compacted,
  },
  share: {
    name: internalTopics.shareGroupState,
    keyType: 2,
    settings: {
      replicationFactor: 'share.coordinator.state.topic.replication.factor',
      numPartitions: 'share.coordinator.state.topic.num.partitions',
      segmentBytes: 'share.coordinator.state.topic.segment.bytes',
      loadBufferBytes: 'share.coordinator.load.buffer.size',
      minIsr: 'share.coordinator.state.topic.min.isr',
    },
    compressionType: 'producer',
    cleanup: { 'cleanup.policy': 'delete', 'retention.ms': '-1' },
  },
} as const satisfies Record<string, CoordinatorTopic>;

export const allCoordinatorTopics: readonly CoordinatorTopic[] = Object.values(coordinatorTopics);

export function coordinatorTopicNamed(name: string): CoordinatorTopic | undefined {
  return allCoordinatorTopics.find((topic) => topic.name === name);
}
