/**
 * Resolves a topic's effective configuration (topic overrides, then broker configs, then defaults) into a typed object. It is
 * recomputed when the metadata image or the broker's dynamic config changes, never on the request path.
 */

import { assert, expectDefined } from '@jackdaw/base';
import type { MinIsrSetting } from '@jackdaw/protocol';
import type { MirrorTopic } from '../mirrors/mirror-image.ts';
import { acksOneModeKey } from './acks-keys.ts';
import type { ConfigKey, ConfigTable, ConfigValue } from './config-key.ts';
import type { ConfigMap, ConfigView } from './config-view.ts';
import { inheritedText, retainingValueFor } from './inherited-values.ts';
import { minIsrSettingOf } from './min-isr.ts';
import { canonicalConfigText, parseConfigValue } from './parse-value.ts';
import { restoreIncompleteKey } from './restore-keys.ts';
import { schemaContextOf } from './schema-context.ts';
import { tierConfigOf, type TierConfig } from './tier-config.ts';
import { topicConfigKeys } from './topic-keys.ts';
import { auditTrailKey } from './audit-keys.ts';

export type CompressionTypeName = 'producer' | 'uncompressed' | 'gzip' | 'snappy' | 'lz4' | 'zstd';

/**
 * The largest batch that inter-broker links can carry. A larger one could be acknowledged but never replicated, so it is
 * rejected regardless of the topic and broker configs.
 */
export const largestBatchBytes = 127 * 1024 * 1024;

export interface TopicConfig {
  /** Whether a write with acks=1 is treated like acks=all, or acknowledged by the leader alone. */
  readonly acksOneMode: 'all' | 'leader';
  readonly isDeleting: boolean;
  readonly isCompacting: boolean;
  readonly isAuditTrail: boolean;
  readonly compressionType: CompressionTypeName;
  readonly compressionGzipLevel: number;
  readonly compressionLz4Level: number;
  readonly compressionZstdLevel: number;
  /** How long a partition remembers the ids of its records. */
  readonly dedupWindowMs: number;
  /** Whether a queue also remembers an id for as long as its job is unfinished. */
  readonly dedupsUntilFinished: boolean;
  readonly deleteRetentionMs: number;
  /** The delivery delay. If 0, records are delivered as soon as they are committed. */
  readonly deliveryDelayMs: number;
  readonly fileDeleteDelayMs: number;
  readonly flushMessages: number;
  readonly flushMs: number;
  /**
   * Comma-separated `partition:broker` pairs, or `*` for all. Kept as a string, because a parsed list would take several times
   * the memory.
   */
  readonly followerThrottledReplicas: string;
  /** Whether record keys must reference a schema that is registered for the topic. */
  readonly areKeySchemasChecked: boolean;
  readonly areValueSchemasChecked: boolean;
  readonly keySubjectStrategy: string;
  readonly valueSubjectStrategy: string;
  /** The context of the topic's schemas, or null if its subjects are searched in all contexts. */
  readonly schemaContext: string | null;
  readonly indexIntervalBytes: number;
  readonly leaderThrottledReplicas: string;
  readonly maxCompactionLagMs: number;
  readonly maxDecompressedMessageBytes: number;
  readonly maxMessageBytes: number;
  readonly messageTimestampAfterMaxMs: number;
  readonly messageTimestampBeforeMaxMs: number;
  readonly messageTimestampType: 'CreateTime' | 'LogAppendTime';
  readonly minCleanableDirtyRatio: number;
  readonly minCompactionLagMs: number;
  readonly minInsyncReplicas: MinIsrSetting;
  /** Null unless the topic is a read-only copy from another cluster. */
  readonly mirrored: MirrorTopic | null;
  readonly preallocate: boolean;
  /** True while `jackdaw restore --topic` fills the topic, and after it was interrupted. */
  readonly isRestoreIncomplete: boolean;
  readonly retentionBytes: number;
  readonly retentionMs: number;
  readonly segmentBytes: number;
  readonly segmentIndexBytes: number;
  readonly segmentJitterMs: number;
  readonly segmentMs: number;
  /** Null unless `remote.storage.enable` is set. */
  readonly tier: TierConfig | null;
  readonly uncleanLeaderElectionEnable: boolean;
}

/**
 * Resolves a topic's config, ignoring invalid overrides. Durations are in ms and sizes in bytes. "Unlimited" is −1 for
 * retention and `Number.MAX_SAFE_INTEGER` elsewhere.
 */
export function effectiveTopicConfig(overrides: ConfigMap, view: ConfigView, mirrored: MirrorTopic | null = null): TopicConfig {
  const value = (name: string): ConfigValue => {
    const key = expectDefined(topicConfigKeys.get(name), `no topic configuration is called ${name}`);
    const parsed = parseConfigValue(key, effectiveText(key, overrides, view));
    assert(parsed.ok, `the default of ${name} is not valid`);
    return parsed.value;
  };
  const number = (name: string): number => Number(value(name));
  const list = (name: string): string => {
    const items = value(name);
    const texts: readonly string[] = Array.isArray(items) ? items : [];
    return texts.filter((text) => text !== '').join(',');
  };
  const policies = value('cleanup.policy');
  const hasPolicy = (policy: string): boolean => Array.isArray(policies) && policies.includes(policy);
  return {
    acksOneMode: value(acksOneModeKey) === 'leader' ? 'leader' : 'all',
    isDeleting: hasPolicy('delete'),
    isCompacting: hasPolicy('compact'),
    isAuditTrail: value(auditTrailKey) === true,
    compressionType: value('compression.type') as CompressionTypeName,
    compressionGzipLevel: number('compression.gzip.level'),
    compressionLz4Level: number('compression.lz4.level'),
    compressionZstdLevel: number('compression.zstd.level'),
    dedupWindowMs: number('jackdaw.dedup.window.ms'),
    dedupsUntilFinished: value('jackdaw.dedup.until.finished') === true,
    deleteRetentionMs: number('delete.retention.ms'),
    deliveryDelayMs: number('jackdaw.delivery.delay.ms'),
    fileDeleteDelayMs: number('file.delete.delay.ms'),
    flushMessages: number('flush.messages'),
    flushMs: number('flush.ms'),
    followerThrottledReplicas: list('follower.replication.throttled.replicas'),
    areKeySchemasChecked: value('confluent.key.schema.validation') === true,
    areValueSchemasChecked: value('confluent.value.schema.validation') === true,
    keySubjectStrategy: value('confluent.key.subject.name.strategy') as string,
    valueSubjectStrategy: value('confluent.value.subject.name.strategy') as string,
    schemaContext: schemaContextOf(overrides),
    indexIntervalBytes: number('index.interval.bytes'),
    leaderThrottledReplicas: list('leader.replication.throttled.replicas'),
    maxCompactionLagMs: number('max.compaction.lag.ms'),
    maxDecompressedMessageBytes: number('max.decompressed.message.bytes'),
    maxMessageBytes: Math.min(number('max.message.bytes'), largestBatchBytes),
    messageTimestampAfterMaxMs: number('message.timestamp.after.max.ms'),
    messageTimestampBeforeMaxMs: number('message.timestamp.before.max.ms'),
    messageTimestampType: value('message.timestamp.type') === 'LogAppendTime' ? 'LogAppendTime' : 'CreateTime',
    minCleanableDirtyRatio: number('min.cleanable.dirty.ratio'),
    minCompactionLagMs: number('min.compaction.lag.ms'),
    minInsyncReplicas: minIsrSettingOf(overrides, view),
    mirrored,
    preallocate: value('preallocate') === true,
    isRestoreIncomplete: value(restoreIncompleteKey) === true,
    retentionBytes: number('retention.bytes'),
    retentionMs: number('retention.ms'),
    segmentBytes: number('segment.bytes'),
    segmentIndexBytes: number('segment.index.bytes'),
    segmentJitterMs: number('segment.jitter.ms'),
    segmentMs: number('segment.ms'),
    tier: value('remote.storage.enable') === true ? tierConfigOf(value) : null,
    uncleanLeaderElectionEnable: value('unclean.leader.election.enable') === true,
  };
}

/** Returns a topic config's effective value as a string, as CreateTopics and DescribeConfigs report it. */
export function effectiveTopicConfigText(name: string, overrides: ConfigMap, view: ConfigView): string | null {
  return effectiveConfigText(topicConfigKeys, name, { overrides, view });
}

/** Returns a topic or group config's effective value as a string, falling back to its broker-level synonyms. */
export function effectiveConfigText(
  table: ConfigTable,
  name: string,
  from: { readonly overrides: ConfigMap; readonly view: ConfigView },
): string | null {
  const key = table.get(name);
  return key === undefined ? null : effectiveText(key, from.overrides, from.view);
}

function effectiveText(key: ConfigKey, overrides: ConfigMap, view: ConfigView): string | null {
  const override = overrides.get(key.name);
  if (override !== undefined) {
    const text = parseConfigValue(key, override).ok ? override : retainingValueFor(key.name, override);
    if (text !== null) return canonicalConfigText(key, text);
  }
  for (const synonym of key.synonyms) {
    const text = view.textByName(synonym.name);
    if (text !== null) return inheritedText(key, synonym, text);
  }
  return key.defaultValue === null ? null : canonicalConfigText(key, key.defaultValue);
}
