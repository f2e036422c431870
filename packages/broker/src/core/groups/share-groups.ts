/**
 * Derives from the broker config and the feature levels whether share groups (KIP-932) are enabled, and each group's settings.
 */
import type { ShareGroupConfig, ShareStatePort } from '@jackdaw/coordinator';
import {
  configResourceTypes,
  groupConfigKeys,
  groupNumber,
  groupOverride,
  shareVersionFeature,
  supportsCommittedShareReads,
  type ConfigView,
  type MetadataImage,
} from '@jackdaw/metadata';
import { deadLetterTopicKey, defaultDeadLetterTopic, ErrorCode, toErrorCode } from '@jackdaw/protocol';
import type { ShareStateClient } from '../share-state/share-state-client.ts';

/** Whether the feature level guarantees that every broker supports share groups. */
export function hasShareGroups(image: MetadataImage): boolean {
  return (image.features.get(shareVersionFeature) ?? 0) > 0;
}

/** Whether the feature level guarantees that every broker supports dead-letter topics. */
export function hasDeadLetters(image: MetadataImage): boolean {
  return (image.features.get(shareVersionFeature) ?? 0) > 1;
}

/** Returns Kafka's default of a group config if the feature level does not allow Jackdaw's own yet, and otherwise null. */
export function defaultAtLowerLevel(name: string, image: MetadataImage): string | null {
  if (name === 'share.release.backoff.mode' && !hasDeadLetters(image)) return 'off';
  if (name === 'share.isolation.level' && !supportsCommittedShareReads(image)) return 'read_uncommitted';
  return null;
}

/** A share group's settings for record delivery. */
export interface ShareGroupRecordsConfig {
  readonly recordLockDurationMs: number;
  readonly deliveryCountLimit: number;
  readonly partitionMaxRecordLocks: number;
  /** Where the group starts in a partition without state: `earliest`, `latest` or `by_duration:<duration>`. */
  readonly autoOffsetReset: string;
  readonly isolationLevel: 'read_committed' | 'read_uncommitted';
  readonly isRenewEnabled: boolean;
  readonly isPaused: boolean;
  readonly isOrdered: boolean;
  /** The time between two deliveries from a topic that the rate limit demands, or 0. */
  readonly deliverySpacingMs: number;
  readonly longestBackoffMs: number;
  readonly releaseBackoffMode: 'off' | 'fixed' | 'exponential';
  readonly releaseBackoffMs: number;
  readonly releaseBackoffMaxMs: number;
  /** The topic for undeliverable records, or null if there is none. */
  readonly deadLetterTopic: string | null;
  /** Whether a dead-letter record contains a copy of the original record, or only a reference to it. */
  readonly copiesDeadLetters: boolean;
}

/**
 * Returns a function that gives a group's current delivery settings. Every fetch and acknowledgement needs them several times, so
 * they are parsed only after the metadata has changed.
 */
export function shareGroupConfigs(image: () => MetadataImage, view: ConfigView): (groupId: string) => ShareGroupRecordsConfig {
  const byOverrides = new Map<object, ShareGroupRecordsConfig>();
  let parsedAt = { appliedIndex: -1, layers: view.layers };
  return (groupId) => {
    const { appliedIndex } = image();
    if (parsedAt.appliedIndex !== appliedIndex || parsedAt.layers !== view.layers) {
      parsedAt = { appliedIndex, layers: view.layers };
      byOverrides.clear();
    }
    // Groups without overrides share one entry, so clients cannot grow the cache by naming groups.
    const overrides = image().overridesOf(configResourceTypes.group, groupId);
    let config = byOverrides.get(overrides);
    if (config === undefined) byOverrides.set(overrides, (config = shareGroupConfigOf(groupId, image(), view)));
    return config;
  };
}

/** Returns the group's current delivery settings. They are dynamic, so do not keep the result. */
export function shareGroupConfigOf(groupId: string, image: MetadataImage, view: ConfigView): ShareGroupRecordsConfig {
  const overrides = image.overridesOf(configResourceTypes.group, groupId);
  const text = (name: string): string =>
    groupOverride(name, overrides) ?? defaultAtLowerLevel(name, image) ?? groupConfigKeys.get(name)?.defaultValue ?? '';
  const longestBackoffMs = view.number('group.share.max.release.backoff.ms');
  const backoff = text('share.release.backoff.mode');
  // As in Kafka, an empty name disables dead letters.
  const deadLetterTopic = groupOverride(deadLetterTopicKey, overrides) ?? defaultDeadLetterTopic;
  const rateLimit = Number(text('share.delivery.rate.limit'));
  return {
    recordLockDurationMs: groupNumber('share.record.lock.duration.ms', overrides, view),
    deliveryCountLimit: groupNumber('share.delivery.count.limit', overrides, view),
    partitionMaxRecordLocks: groupNumber('share.partition.max.record.locks', overrides, view),
    autoOffsetReset: text('share.auto.offset.reset').toLowerCase(),
    isolationLevel: text('share.isolation.level') === 'read_committed' ? 'read_committed' : 'read_uncommitted',
    isRenewEnabled: text('share.renew.acknowledge.enable').toLowerCase() === 'true',
    isPaused: text('share.delivery.paused').toLowerCase() === 'true',
    isOrdered: text('share.delivery.order') === 'key',
    deliverySpacingMs: rateLimit > 0 ? Number(text('share.delivery.rate.interval.ms')) / rateLimit : 0,
    longestBackoffMs,
    releaseBackoffMode: backoff === 'fixed' || backoff === 'exponential' ? backoff : 'off',
    releaseBackoffMs: Math.min(Number(text('share.release.backoff.ms')), longestBackoffMs),
    releaseBackoffMaxMs: Math.min(Number(text('share.release.backoff.max.ms')), longestBackoffMs),
    deadLetterTopic: (hasDeadLetters(image) && deadLetterTopic) || null,
    copiesDeadLetters: text('errors.deadletterqueue.copy.record.enable').toLowerCase() === 'true',
  };
}

/** The limit on share sessions on this broker, across all groups. */
export function maxShareSessions(view: ConfigView): number {
  return view.number('group.share.max.share.sessions');
}

/** Returns a share group's current membership settings. */
export function shareMembershipConfigOf(groupId: string, image: MetadataImage, view: ConfigView): ShareGroupConfig {
  const overrides = image.overridesOf(configResourceTypes.group, groupId);
  return {
    sessionTimeoutMs: groupNumber('share.session.timeout.ms', overrides, view),
    heartbeatIntervalMs: groupNumber('share.heartbeat.interval.ms', overrides, view),
    assignmentIntervalMs: groupNumber('share.assignment.interval.ms', overrides, view),
    maxSize: view.number('group.share.max.size'),
  };
}

export type ShareStateKeeper = Pick<ShareStateClient, 'initialize' | 'delete'>;

interface ShareStateEvents {
  /** Updates the coordinator's time before a response is delivered to it. */
  readonly passTime: () => void;
  readonly onFailure: (error: unknown) => void;
}

/** Adapts the share state client to the callback interface that the group coordinator uses. */
export function shareStatePort(keeper: ShareStateKeeper, { passTime, onFailure }: ShareStateEvents): ShareStatePort {
  const complete = (pending: Promise<ErrorCode[]>, count: number, onDone: (errorCodes: readonly ErrorCode[]) => void): void => {
    const done = (errorCodes: readonly ErrorCode[]): void => {
      passTime();
      onDone(errorCodes.map(toErrorCode));
    };
    pending.then(done, (error: unknown) => {
      onFailure(error);
      done(Array.from({ length: count }, () => ErrorCode.UNKNOWN_SERVER_ERROR));
    });
  };
  return {
    initialize: ({ groupId, partitions, shouldRetry, onDone }) =>
      complete(keeper.initialize(groupId, partitions, shouldRetry), partitions.length, onDone),
    delete: ({ groupId, partitions, shouldRetry, onDone }) =>
      complete(keeper.delete(groupId, partitions, shouldRetry), partitions.length, onDone),
  };
}
