/**
 * Caches each topic's effective configuration until the metadata changes it.
 */
import { expectDefined, type Limits } from '@jackdaw/base';
import type { LogConfig } from '@jackdaw/log';
import {
  configResourceTypes,
  coordinatorTopicNamed,
  effectiveTopicConfig,
  scheduledTopicOf,
  supportsArrivalTimes,
  type ConfigView,
  type MetadataImage,
  type MirrorTopic,
  type ScheduledTopic,
  type TopicConfig,
} from '@jackdaw/metadata';
import type { TierSettings } from '@jackdaw/tier';

type Durability = 'fsync' | 'page-cache';

/** The default of `max.decompressed.message.bytes`. */
const minStoredBatchBytes = 100 * 1024 * 1024;
/**
 * Caps the size to which a stored batch may decompress, however much memory there is. A larger batch would block the event loop
 * for too long.
 */
const maxStoredBatchBytes = 256 * 1024 * 1024;

interface TopicConfigsOptions {
  readonly view: ConfigView;
  readonly image: () => MetadataImage;
  readonly durability: Durability;
  readonly limits: Limits;
}

export class TopicConfigs {
  readonly #limits: Limits;
  readonly #view: ConfigView;
  readonly #image: () => MetadataImage;
  readonly #durability: Durability;
  /** Bounded by the number of topics; emptied when broker-wide defaults change. */
  readonly #configs = new Map<string, TopicConfig>();
  /** The settings of the schedule and retry topics. */
  readonly #scheduled = new Map<string, ScheduledTopic>();
  /** The configuration shared by all topics without overrides, which are the majority. */
  #common: TopicConfig | null = null;

  constructor(options: TopicConfigsOptions) {
    this.#limits = options.limits;
    this.#view = options.view;
    this.#image = options.image;
    this.#durability = options.durability;
  }

  /** The limit on every topic's `max.message.bytes` and `max.decompressed.message.bytes`. */
  get batchCeilingBytes(): number {
    return this.#limits.valueOf('batchBytes');
  }

  /**
   * The limit on decompressing a batch that is already in the log. The topic's own limit is not used, because it may have been
   * lowered since the batch was appended.
   */
  get decompressionCeilingBytes(): number {
    const share = Math.min(Math.floor(this.#limits.memoryBytes / 8), maxStoredBatchBytes);
    return Math.max(share, minStoredBatchBytes, this.batchCeilingBytes);
  }

  /** Records the size of a produced batch, so that `cluster health` can warn before batches reach the ceiling. */
  onBatch(sizeBytes: number): void {
    this.#limits.admits('batchBytes', sizeBytes);
  }

  of(topicName: string): TopicConfig {
    const known = this.#configs.get(topicName);
    if (known !== undefined) return known;
    const overrides = this.#image().overridesOf(configResourceTypes.topic, topicName);
    const mirrored = this.#image().mirrors.copyOf(topicName);
    const config =
      overrides.size === 0 && mirrored === null
        ? (this.#common ??= this.#resolve(overrides, null))
        : this.#resolve(overrides, mirrored);
    this.#configs.set(topicName, config);
    const scheduled = overrides.size === 0 || config.mirrored !== null ? null : scheduledTopicOf(overrides);
    if (scheduled !== null) this.#scheduled.set(topicName, scheduled);
    return config;
  }

  /** Returns the settings of a schedule or retry topic, or null for an ordinary topic. */
  scheduledOf(topicName: string): ScheduledTopic | null {
    this.of(topicName);
    return this.#scheduled.get(topicName) ?? null;
  }

  logConfigOf(topicName: string): LogConfig {
    const config = logConfigOf(this.of(topicName), this.#durability);
    if (supportsArrivalTimes(this.#image())) config.arrivalResolutionMs = arrivalResolutionMsOf(this.of(topicName));
    if (this.of(topicName).tier !== null) return { ...config, ...tierOverrides };
    // Like Kafka's, the share state topic sets only `retention.ms`. The brokers' default size limit must not delete live state.
    const overrides = this.#image().overridesOf(configResourceTypes.topic, topicName);
    if (coordinatorTopicNamed(topicName) !== undefined && !overrides.has('retention.bytes'))
      return { ...config, retentionBytes: -1 };
    // Disable retention, because pending records must be kept however old they are. The leader deletes delivered ones.
    return this.scheduledOf(topicName) === null ? config : { ...config, ...scheduleOverrides };
  }

  /**
   * Returns the settings of a tiered topic. The total retention (local plus tiered) is the retention that the topic would have
   * without tiering.
   */
  tierSettingsOf(topicName: string): TierSettings {
    const config = this.of(topicName);
    const { isDelete, retentionMs, retentionBytes } = logConfigOf(config, this.#durability);
    const total = isDelete ? { retentionMs, retentionBytes } : { retentionMs: -1, retentionBytes: -1 };
    return { ...expectDefined(config.tier, `topic ${topicName} is tiered`), ...total };
  }

  forget(topicName: string): void {
    this.#configs.delete(topicName);
    this.#scheduled.delete(topicName);
  }

  forgetAll(): void {
    this.#configs.clear();
    this.#scheduled.clear();
    this.#common = null;
  }

  #resolve(overrides: ReadonlyMap<string, string>, mirrored: MirrorTopic | null): TopicConfig {
    const config = effectiveTopicConfig(overrides, this.#view, mirrored);
    return {
      ...config,
      maxMessageBytes: Math.min(config.maxMessageBytes, this.batchCeilingBytes),
      maxDecompressedMessageBytes: Math.min(config.maxDecompressedMessageBytes, this.batchCeilingBytes),
    };
  }
}

/** Returns the error message for a client that writes to a mirrored topic. */
export function readOnlyText(topic: string, { mirror }: MirrorTopic): string {
  return `topic ${topic} is read-only while mirror ${mirror} copies it; run jackdaw mirror promote to make it writable`;
}

/** A mirrored topic's log start offset follows the source's, so it has no retention of its own. It is compacted as usual. */
const mirrorOverrides = { isDeleting: true, retentionMs: -1, retentionBytes: -1 } as const;

const scheduleOverrides = { isCompact: false, isDelete: true, retentionMs: -1, retentionBytes: -1 } as const;

/**
 * Log config overrides for a tiered topic. Retention is off, because only the leader knows which segments are in the object store
 * and may be deleted locally (H1). Compaction is off too, even if the brokers' default cleanup policy changes.
 */
const tierOverrides = { isTiered: true, isCompact: false, retentionMs: -1, retentionBytes: -1 } as const;

/**
 * Caps `index.interval.bytes`. Every read scans forward from the previous index entry, so with a huge interval it would scan a
 * whole segment.
 */
const maxIndexIntervalBytes = 64 * 1024;

const minArrivalResolutionMs = 1_000;
const maxArrivalResolutionMs = 300_000;

/** Returns 1% of the topic's shortest retention, within limits. A late batch costs a file write at most this often. */
function arrivalResolutionMsOf({ retentionMs, tier }: TopicConfig): number {
  const limitOf = (ms: number): number => (ms < 0 ? Infinity : ms);
  const shortestMs = Math.min(limitOf(retentionMs), limitOf(tier?.localRetentionMs ?? -1));
  return Math.max(minArrivalResolutionMs, Math.min(maxArrivalResolutionMs, shortestMs / 100));
}

/** Derives the log config from a topic's configuration. */
export function logConfigOf(ofTopic: TopicConfig, durability: Durability): LogConfig {
  const config = ofTopic.mirrored === null ? ofTopic : { ...ofTopic, ...mirrorOverrides };
  return {
    segmentBytes: config.segmentBytes,
    // The active segment is never compacted, so it must roll within the maximum compaction lag.
    segmentMs: config.isCompacting ? Math.min(config.segmentMs, config.maxCompactionLagMs) : config.segmentMs,
    segmentJitterMs: config.segmentJitterMs,
    segmentIndexBytes: config.segmentIndexBytes,
    indexIntervalBytes: Math.min(config.indexIntervalBytes, maxIndexIntervalBytes),
    retentionMs: effectiveRetentionMs(config),
    retentionBytes: config.retentionBytes,
    hidesRecords: config.deliveryDelayMs > 0,
    isDelete: config.isDeleting,
    isCompact: config.isCompacting,
    deleteRetentionMs: config.deleteRetentionMs,
    minCleanableDirtyRatio: config.minCleanableDirtyRatio,
    minCompactionLagMs: config.minCompactionLagMs,
    maxCompactionLagMs: config.maxCompactionLagMs,
    fileDeleteDelayMs: config.fileDeleteDelayMs,
    maxMessageBytes: config.maxMessageBytes,
    maxDecompressedBytes: config.maxDecompressedMessageBytes,
    flushMessages: config.flushMessages,
    flushMs: config.flushMs,
    flushMode: durability === 'page-cache' ? 'pageCache' : 'durable',
  };
}

/**
 * Returns the retention to apply to a topic with a delivery delay. A `retention.ms` inherited from the broker's default can be
 * shorter than the delay, and records would then expire as soon as they become visible. In that case the retention counts from
 * the end of the delay.
 */
function effectiveRetentionMs({ retentionMs, deliveryDelayMs }: TopicConfig): number {
  return retentionMs >= 0 && retentionMs <= deliveryDelayMs ? deliveryDelayMs + retentionMs : retentionMs;
}
