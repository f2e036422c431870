/**
 * The plan of a topic restore. Each part of a topic adds its configs, steps and obstacles to the plan, and nothing in the cluster
 * changes until the plan is complete and has no obstacles.
 */
import type { GroupPositions, OpenPoint, PartitionBackup, ReadOptions } from '@jackdaw/broker';
import type { Cluster, Obstacle, ProducerRecord } from '@jackdaw/client';
import { configResourceTypes, type TopicImage } from '@jackdaw/metadata';
import type { DecodedRecord } from '@jackdaw/protocol';
import type { Output } from '../../output/output.ts';
import { OffsetMap } from './offset-map.ts';

export const obstacleCodes = [
  'acls-unchecked',
  'acls-weaker',
  'companion-replaced',
  'group-configs',
  'group-offsets',
  'schemas-missing',
  'schemas-unchecked',
  'target-missing',
  'was-mirrored',
] as const;

export interface RestorePlan {
  readonly point: OpenPoint;
  readonly cluster: Cluster;
  readonly out: Output;
  readonly readOptions: ReadOptions;
  /** True if the topic gets another name. A copy has neither companions nor groups. */
  readonly isCopy: boolean;
  /** The values of `--topic-config`, which apply to the first topic. */
  readonly givenConfigs: ReadonlyMap<string, string>;
  /** The requested topic, followed by the companions that are restored with it. */
  readonly topics: [PlannedTopic, ...PlannedTopic[]];
  /** The groups' positions in those topics at the restore point. */
  readonly positions: () => Promise<GroupPositions>;
  readonly obstacles: Obstacle<(typeof obstacleCodes)[number]>[];
  /** The steps to run once the topics exist, and while they are still empty. */
  readonly beforeRecords: (() => Promise<void>)[];
  /** The steps to run when all records are back, but before clients can use the topics. */
  readonly afterRecords: (() => Promise<void>)[];
  /** What a step has failed to restore, if the topics are usable without it. */
  readonly failures: string[];
}

export interface PlannedTopic {
  readonly original: TopicImage;
  /** The original's own configs. */
  readonly overrides: ReadonlyMap<string, string>;
  readonly backups: readonly PartitionBackup[];
  readonly name: string;
  /** The configs that the topic has when the restore is complete. */
  readonly configs: Map<string, string>;
  /** The configs that differ until then. Null leaves a config unset. */
  readonly temporaryConfigs: Map<string, string | null>;
  /** Returns what to produce for a record of the original, or null to leave it out. */
  select: (partition: number, record: DecodedRecord) => RestoredRecord | null;
  readonly offsets: OffsetMap;
}

export type RestoredRecord = Pick<ProducerRecord, 'key' | 'value' | 'headers' | 'timestamp'> & { readonly partition: number };

export function planTopic(point: OpenPoint, original: TopicImage, name: string): PlannedTopic {
  return {
    original,
    overrides: point.image.overridesOf(configResourceTypes.topic, original.name),
    backups: point.partitions.filter(({ topicId }) => topicId === original.id),
    name,
    configs: new Map(),
    temporaryConfigs: new Map(),
    select: unchanged,
    offsets: new OffsetMap(),
  };
}

export function unchanged(partition: number, { key, value, headers, timestamp }: DecodedRecord): RestoredRecord {
  return { partition, key, value, headers, timestamp };
}
