/**
 * Works out the topics and the group config of a queue from the user's options, and compares them with what exists.
 */
import { formatAmount } from '@jackdaw/base';
import {
  deadLetterTopicKey,
  dedupUntilFinishedKey,
  dedupWindowKey,
  fullReplicationFactor,
  minIsrKey,
  queueNames,
  queueRevisionKey,
  redriveLogOf,
} from '@jackdaw/protocol';
import { redriveLogConfigs } from '../redrive/redrive-log-topic.ts';
import { needsJackdaw, QueueError } from './queue-error.ts';

/** The options of a new queue. Undefined means that the user did not set the option. A retention of -1 is unlimited. */
export interface QueueOptions {
  readonly partitions: number | undefined;
  readonly replicationFactor: number | undefined;
  readonly attempts: number | undefined;
  readonly backoffMs: number | undefined;
  readonly maxBackoffMs: number | undefined;
  readonly lockMs: number | undefined;
  readonly retentionMs: number | undefined;
  readonly deadLetterRetentionMs: number | undefined;
  readonly isOrdered: boolean | undefined;
  /** How long the brokers remember a job's id. 0 disables deduplication. */
  readonly idWindowMs: number | undefined;
  readonly isUniqueUntilFinished: boolean | undefined;
  /** Null means no limit. */
  readonly rateLimit: { readonly max: number; readonly perMs: number } | null | undefined;
  /** Set only by a declaration. */
  readonly revision?: number;
}

export interface Setting {
  readonly key: string;
  readonly value: string;
  /** True if the queue needs this value or the user chose it. False for a default, from which a resource may differ. */
  readonly isRequired: boolean;
}

export interface PlannedResource {
  readonly role: 'jobs' | 'delayed jobs' | 'dead letters' | 'redrive log' | 'workers';
  readonly type: 'topic' | 'group';
  readonly name: string;
  /** For a topic, these include `partitionsKey` and `replicationFactorKey`, which are not configs. */
  readonly settings: readonly Setting[];
}

export interface Difference extends Setting {
  readonly actual: string;
}

export interface PlanContext {
  /** False for Apache Kafka, whose queues have only attempts, locks and dead letters. */
  readonly isJackdaw: boolean;
  readonly defaultPartitions: number;
  readonly defaultReplicationFactor: number;
  /** The `min.insync.replicas` that a topic inherits from the brokers, or null if it is unknown. */
  readonly inheritedMinIsr: number | null;
}

export const partitionsKey = 'partitions';
export const replicationFactorKey = 'replication factor';
export const orderKey = 'share.delivery.order';
export const pausedKey = 'share.delivery.paused';
export const rateLimitKey = 'share.delivery.rate.limit';
export const rateIntervalKey = 'share.delivery.rate.interval.ms';
/** The defaults of the configs that DescribeConfigs lists only if they are set. */
const unlistedDefaults: ReadonlyMap<string, string> = new Map([
  [rateLimitKey, '0'],
  [rateIntervalKey, '1000'],
  [dedupUntilFinishedKey, 'false'],
]);
export const unlimited = -1;
const defaultRetentionMs = 14 * 86_400_000;
/** At 1,000 ids per second, this window takes 80 MB of the leaders' memory. */
const defaultIdWindowMs = 10 * 60_000;
/**
 * The dead-letter topic's `max.message.bytes`. A dead-letter record is uncompressed and has extra headers, so it can be much
 * larger than the original job.
 */
const maxDeadLetterBytes = 8 * 1024 * 1024;
const maxTopicNameLength = 249;

/** Throws unless the name is usable for all of the queue's topics, and cannot collide with those of another queue. */
export function checkNewQueueName(name: string): void {
  const maxLength = maxTopicNameLength - redriveLogOf(queueNames('').deadLetterTopic).length;
  if (!/^[\w.-]+$/.test(name) || name === '.' || name === '..')
    throw usageError(`"${name}" is not a valid queue name`, 'use letters, digits, ".", "_" and "-"');
  if (name.length > maxLength)
    throw usageError(`the queue name has ${name.length} characters, but the limit is ${maxLength}`, 'choose a shorter name');
  const reserved = /^(dlq\.|__)|\.(schedule|redrive)$/.exec(name);
  if (reserved !== null) {
    throw usageError(
      `"${name}" is not a valid queue name, because "${reserved[0]}" is reserved`,
      'choose a name that does not start with "dlq." or "__", or end with ".schedule" or ".redrive"',
    );
  }
}

/**
 * Returns the resources in the order in which to create them. The job topic comes last, so that no job is written or consumed
 * before the group starts at the earliest offset and has a dead-letter topic.
 */
export function planQueue(name: string, options: QueueOptions, context: PlanContext): PlannedResource[] {
  const { topic, scheduleTopic, deadLetterTopic, groupId } = queueNames(name);
  const replicationFactor = options.replicationFactor ?? context.defaultReplicationFactor;
  const majority = Math.floor(replicationFactor / 2) + 1;
  // A topic config would hide the operator's value, so set one only to raise the minimum.
  const needsMinIsr = replicationFactor >= fullReplicationFactor && (context.inheritedMinIsr ?? 1) < majority;
  const replication = [
    chosen(replicationFactorKey, options.replicationFactor, replicationFactor),
    ...(needsMinIsr ? [preferred(minIsrKey, majority)] : []),
  ];
  const partitions = chosen(partitionsKey, options.partitions, context.defaultPartitions);
  const retention = chosen('retention.ms', options.retentionMs, defaultRetentionMs);
  // Require `cleanup.policy=delete`, because compaction would delete a job when a later one has the same key.
  const common = [...replication, required('cleanup.policy', 'delete'), preferred('retention.bytes', unlimited)];
  const idWindow = [...idWindowSettings(options, context), ...untilFinishedSettings(options, context)];
  const deadLetters = [
    preferred(partitionsKey, 1),
    ...common,
    chosen('retention.ms', options.deadLetterRetentionMs, unlimited),
    required('errors.deadletterqueue.group.enable', true),
    preferred('max.message.bytes', maxDeadLetterBytes),
  ];
  const redriveLog = [
    preferred(partitionsKey, 1),
    ...replication,
    ...Object.entries(redriveLogConfigs).map(([key, value]) => (key === 'cleanup.policy' ? required : preferred)(key, value)),
  ];
  const schedule = [
    partitions,
    ...common,
    retention,
    ...idWindow,
    required('jackdaw.schedule.enable', true),
    required('jackdaw.schedule.dead.letter.topic', deadLetterTopic),
  ];
  const resources: PlannedResource[] = [
    { role: 'dead letters', type: 'topic', name: deadLetterTopic, settings: deadLetters },
    { role: 'redrive log', type: 'topic', name: redriveLogOf(deadLetterTopic), settings: redriveLog },
    { role: 'workers', type: 'group', name: groupId, settings: groupSettings(deadLetterTopic, options, context) },
    { role: 'delayed jobs', type: 'topic', name: scheduleTopic, settings: schedule },
    { role: 'jobs', type: 'topic', name: topic, settings: [partitions, ...common, retention, ...idWindow] },
  ];
  const revision = options.revision !== undefined && context.isJackdaw ? [preferred(queueRevisionKey, options.revision)] : [];
  return resources
    .filter(({ role }) => context.isJackdaw || role !== 'delayed jobs')
    .map((resource) => ({ ...resource, settings: [...resource.settings, ...revision] }));
}

/** Returns the settings whose actual value differs from the planned one. */
export function differencesOf(settings: readonly Setting[], actual: ReadonlyMap<string, string>): Difference[] {
  return settings
    .map((setting) => ({ ...setting, actual: actual.get(setting.key) ?? unlistedDefaults.get(setting.key) ?? '' }))
    .filter((setting) => setting.actual !== setting.value);
}

function idWindowSettings({ idWindowMs, retentionMs = unlimited }: QueueOptions, { isJackdaw }: PlanContext): Setting[] {
  if (!isJackdaw) {
    if ((idWindowMs ?? 0) > 0) throw needsJackdaw('an id window');
    return [];
  }
  if (idWindowMs !== undefined) checkIdWindow(idWindowMs, retentionMs);
  return [chosen(dedupWindowKey, idWindowMs, Math.min(defaultIdWindowMs, retentionMs === unlimited ? Infinity : retentionMs))];
}

/** A new leader rebuilds the ids from its log, so it would forget those of deleted jobs. */
export function checkIdWindow(idWindowMs: number, retentionMs: number): void {
  if (retentionMs !== unlimited && idWindowMs > retentionMs) {
    throw usageError(
      `the id window of ${formatAmount(idWindowMs, 'ms')} exceeds the retention of ${formatAmount(retentionMs, 'ms')}`,
      'shorten the id window, or raise the retention',
    );
  }
}

function untilFinishedSettings({ isUniqueUntilFinished }: QueueOptions, { isJackdaw }: PlanContext): Setting[] {
  if (isUniqueUntilFinished === true && !isJackdaw) throw needsJackdaw('keeping ids until their jobs finish');
  return isUniqueUntilFinished === undefined || !isJackdaw ? [] : [required(dedupUntilFinishedKey, isUniqueUntilFinished)];
}

function rateLimitSettings({ rateLimit }: QueueOptions, { isJackdaw }: PlanContext): Setting[] {
  if (rateLimit === undefined) return [];
  if (rateLimit === null) return isJackdaw ? [required(rateLimitKey, 0)] : [];
  if (!isJackdaw) throw needsJackdaw('a rate limit');
  return [required(rateLimitKey, rateLimit.max), required(rateIntervalKey, rateLimit.perMs)];
}

function groupSettings(deadLetterTopic: string, options: QueueOptions, context: PlanContext): Setting[] {
  const { isJackdaw } = context;
  const { isOrdered } = options;
  if (isOrdered === true && !isJackdaw) throw needsJackdaw('an ordered queue');
  if (options.attempts === 1 && !isJackdaw) throw needsJackdaw('a queue with one attempt');
  const ifChosen = (key: string, value: number | undefined): Setting[] => (value === undefined ? [] : [required(key, value)]);
  const isBackoffChosen = options.backoffMs !== undefined || options.maxBackoffMs !== undefined;
  if ((options.backoffMs ?? options.maxBackoffMs ?? 0) > 0 && !isJackdaw) throw needsJackdaw('a backoff');
  const backoff = [
    (isBackoffChosen ? required : preferred)('share.release.backoff.mode', options.backoffMs === 0 ? 'off' : 'exponential'),
    ...ifChosen('share.release.backoff.ms', options.backoffMs),
    ...ifChosen('share.release.backoff.max.ms', options.maxBackoffMs),
  ];
  return [
    required('share.auto.offset.reset', 'earliest'),
    preferred('share.isolation.level', 'read_committed'),
    required(deadLetterTopicKey, deadLetterTopic),
    required('errors.deadletterqueue.copy.record.enable', true),
    ...ifChosen('share.delivery.count.limit', options.attempts),
    ...ifChosen('share.record.lock.duration.ms', options.lockMs),
    ...(isJackdaw ? backoff : []),
    ...rateLimitSettings(options, context),
    ...(isOrdered === undefined || !isJackdaw ? [] : [required(orderKey, isOrdered ? 'key' : 'none')]),
  ];
}

function required(key: string, value: string | number | boolean): Setting {
  return { key, value: String(value), isRequired: true };
}

function preferred(key: string, value: string | number): Setting {
  return { key, value: String(value), isRequired: false };
}

function chosen(key: string, value: number | undefined, fallback: number): Setting {
  return value === undefined ? preferred(key, fallback) : required(key, value);
}

function usageError(message: string, hint: string): QueueError {
  return new QueueError('USAGE', message, { hint });
}
