/** Validates the options of `add`, `replace` and `repeat`, and turns a job into the record to send. */
import { randomUUID } from 'node:crypto';
import { errorMessageOf, limitTable, pushAll } from '@jackdaw/base';
import { jobHeaders, maxJobAttempts, maxJobTimeoutMs, toCount, toDurationMs } from '@jackdaw/client';
import { broadcastHeader, dedupIdHeader, skipOverlapHeader } from '@jackdaw/protocol';
import type { AddOptions, JobOptions, RepeatOptions, ReplaceOptions } from './api.ts';
import { checkOptionNames, shown } from './check-arguments.ts';
import { encodeData, encodeHeaders, type JobHeader } from './job-record.ts';

export interface OutgoingJob {
  readonly id: string;
  readonly key: string | null;
  /** Null cancels the scheduled job with this id. */
  readonly value: string | null;
  readonly headers: readonly JobHeader[];
  /** True for the schedule topic, and false for the job topic. */
  readonly isScheduled: boolean;
  readonly isDeduplicated: boolean;
  /** Overrides the choice by key or id. */
  readonly partition?: number;
  /** Names what the job uses that Apache Kafka lacks, for an error message. Null if there is nothing. */
  readonly jackdawFeature: string | null;
}

const jobOptionNames: readonly string[] = ['key', 'attempts', 'backoff', 'maxBackoff', 'timeout', 'headers', 'signal'];
export const addOptionNames: readonly string[] = ['jobId', 'delay', ...jobOptionNames];
const maxIdLength = limitTable.deliverIdLength.value;
/** Workers read a backoff header of up to 15 digits. */
const maxBackoffHeaderMs = 10 ** 15 - 1;
/**
 * The brokers do not index the generated id of a delayed job, because it would take seven times the memory of the job itself.
 * Such a UUID ends like this, so that `cancel` can search for the job, and `replace` can reject the id instead of missing it.
 */
const unindexedSuffix = 'de1a7ed0';

/** Begins the `deliver-id` of a repeating job, so that it and a delayed job with the same id do not replace each other. */
export const repeatPrefix = 'repeat:';

export function jobToAdd(topic: string, data: unknown, options: AddOptions): OutgoingJob {
  checkOptionNames(options, 'add', addOptionNames);
  const { jobId, delay = 0 } = options;
  if (jobId !== undefined) checkId(jobId, 'jobId');
  const delayMs = toDurationMs(delay, 'delay');
  const timing = delayMs > 0 ? [{ key: 'deliver-after', value: String(delayMs) }] : [];
  const id = jobId ?? (delayMs > 0 ? randomUUID().slice(0, -unindexedSuffix.length) + unindexedSuffix : randomUUID());
  const job = encodeJob({ id, topic, timing, deliverId: jobId ?? null }, data, options);
  if (jobId === undefined) return job;
  return {
    ...job,
    headers: [...job.headers, { key: dedupIdHeader, value: jobId }],
    isDeduplicated: true,
    jackdawFeature: 'a jobId',
  };
}

/** Like `jobToAdd`, for data that a user has typed. The text is stored as it is, so that its numbers keep all their digits. */
export function jobFromJson(topic: string, json: string, options: AddOptions): OutgoingJob {
  try {
    JSON.parse(json);
  } catch (error) {
    const remedy = 'Write it like {"url": "cat.png"}, or put plain text in double quotes.';
    throw new TypeError(`The job's data is not JSON (${errorMessageOf(error)}). ${remedy}`, { cause: error });
  }
  return { ...jobToAdd(topic, null, options), value: json.trim() };
}

export function jobToReplace(topic: string, id: string, data: unknown, options: ReplaceOptions): OutgoingJob {
  checkIndexedId(id);
  checkOptionNames(options, 'replace', ['delay', ...jobOptionNames]);
  const timing = [{ key: 'deliver-after', value: String(toDurationMs(options.delay, 'delay')) }];
  return encodeJob({ id, deliverId: id, topic, timing }, data, options);
}

export function jobToRepeat(topic: string, id: string, data: unknown, options: RepeatOptions): OutgoingJob {
  checkId(id, 'The id', maxIdLength - repeatPrefix.length);
  checkOptionNames(options, 'repeat', ['cron', 'timeZone', 'every', 'skipIfUnfinished', ...jobOptionNames]);
  const { skipIfUnfinished = false } = options;
  if (typeof skipIfUnfinished !== 'boolean')
    throw new TypeError(`skipIfUnfinished must be a boolean, not ${shown(skipIfUnfinished)}.`);
  const timing = [...repeatHeaders(options), ...(skipIfUnfinished ? [{ key: skipOverlapHeader, value: 'true' }] : [])];
  const placement = { id, deliverId: repeatPrefix + id, topic, timing };
  return { ...encodeJob(placement, data, options), jackdawFeature: 'a repeating job' };
}

/**
 * Returns the cancellations of the delayed and the repeating job with this id. The first also releases the id, so that the next
 * `add` with it is not taken for a duplicate.
 */
export function jobsToCancel(id: string): OutgoingJob[] {
  checkId(id, 'The id');
  const delayed = cancellationOf(id, ['deliver-id', dedupIdHeader]);
  const repeating = cancellationOf(repeatPrefix + id);
  return repeatPrefix.length + id.length > maxIdLength ? [delayed] : [delayed, repeating];
}

/** Returns the record that cancels the pending one with this `deliver-id` in a partition. Each header gets the id. */
export function cancellationOf(id: string, headerNames: readonly string[] = ['deliver-id']): OutgoingJob {
  const headers = [...headerNames.map((key) => ({ key, value: id })), broadcastHeader];
  return { id, key: null, value: null, headers, isScheduled: true, isDeduplicated: false, jackdawFeature: null };
}

interface Placement {
  readonly id: string;
  /** The queue's job topic. */
  readonly topic: string;
  /** The headers that tell the schedule topic when to deliver the job. Empty for a job that runs at once. */
  readonly timing: readonly JobHeader[];
  /** The name by which a scheduled job can be cancelled or replaced, or null. */
  readonly deliverId: string | null;
}

function encodeJob({ id, topic, timing, deliverId }: Placement, data: unknown, options: JobOptions): OutgoingJob {
  const { key, headers: ownHeaders = {} } = options;
  if (key !== undefined) checkText(key, 'key');
  const isScheduled = timing.length > 0;
  const policy = policyHeaders(options);
  const headers = encodeHeaders(id, policy, ownHeaders, isScheduled && timing[0]?.key !== 'deliver-after');
  if (options.timeout !== undefined) headers.unshift({ key: jobHeaders.timeoutMs, value: String(toTimeoutMs(options.timeout)) });
  if (isScheduled) pushAll(headers, [...timing, { key: 'deliver-to', value: topic }]);
  if (isScheduled && deliverId !== null) headers.push({ key: 'deliver-id', value: deliverId });
  const jackdawFeature = policy.length > 0 ? 'a job with its own attempts or backoff' : null;
  return { id, key: key ?? null, value: encodeData(data), headers, isScheduled, isDeduplicated: false, jackdawFeature };
}

export function toTimeoutMs(timeout: unknown): number {
  const timeoutMs = toDurationMs(timeout, 'timeout');
  if (timeoutMs >= 1 && timeoutMs <= maxJobTimeoutMs) return timeoutMs;
  throw new RangeError(`The timeout must be from 1 ms to 24 days, not ${shown(timeout)}. Leave it out for no limit.`);
}

function policyHeaders({ attempts, backoff, maxBackoff }: JobOptions): JobHeader[] {
  const headers: JobHeader[] = [];
  const add = (key: string, value: number): void =>
    void headers.push({ key, value: String(Math.min(value, maxBackoffHeaderMs)) });
  if (attempts !== undefined) add(jobHeaders.attempts, toCount(attempts, 'attempts', maxJobAttempts));
  if (backoff === undefined) {
    if (maxBackoff !== undefined) throw new TypeError("A job's maxBackoff needs a backoff. Pass both, or neither.");
    return headers;
  }
  const backoffMs = toDurationMs(backoff, 'backoff');
  add(jobHeaders.backoffMs, backoffMs);
  if (maxBackoff === undefined) return headers;
  const maxBackoffMs = toDurationMs(maxBackoff, 'maxBackoff');
  if (backoffMs > maxBackoffMs) {
    throw new RangeError(
      `The backoff ${shown(backoff)} exceeds the maxBackoff ${shown(maxBackoff)}. Lower it, or raise maxBackoff.`,
    );
  }
  add(jobHeaders.maxBackoffMs, maxBackoffMs);
  return headers;
}

/** The broker validates the cron expression, the time zone and the length of the interval. */
function repeatHeaders({ cron, timeZone, every }: { cron?: unknown; timeZone?: unknown; every?: unknown }): JobHeader[] {
  if ((cron === undefined) === (every === undefined)) {
    throw new TypeError("repeat needs either cron, such as '0 9 * * *', or every, such as '10m', but not both.");
  }
  if (cron === undefined) {
    if (timeZone !== undefined) throw new TypeError('timeZone applies only to cron. Remove it, or use cron instead of every.');
    return [{ key: 'deliver-every', value: String(toDurationMs(every, 'interval')) }];
  }
  checkText(cron, 'cron');
  if (timeZone === undefined) return [{ key: 'deliver-cron', value: cron }];
  checkText(timeZone, 'timeZone');
  return [
    { key: 'deliver-cron', value: cron },
    { key: 'deliver-timezone', value: timeZone },
  ];
}

function checkId(id: unknown, name: string, maxLength = maxIdLength): void {
  checkText(id, name);
  if (id === '' || id.length > maxLength) {
    throw new RangeError(`${name} must have 1 to ${maxLength} characters, but ${shown(id)} has ${id.length}.`);
  }
}

/** Whether `add` has generated this id for a delayed job. */
export function isUnindexedId(id: string): boolean {
  return id.endsWith(unindexedSuffix);
}

function checkIndexedId(id: string): void {
  checkId(id, 'The id');
  if (!isUnindexedId(id)) return;
  throw new RangeError(
    `The id ${shown(id)} was generated, so its job cannot be replaced. Remove it and add another, or add such jobs with a jobId.`,
  );
}

/** UTF-8 cannot encode half of a surrogate pair, so different strings with one could become the same bytes. */
function checkText(text: unknown, name: string): asserts text is string {
  if (typeof text !== 'string') throw new TypeError(`${name} must be a string, not ${shown(text)}.`);
  if (!text.isWellFormed()) throw new TypeError(`${name} must be well-formed Unicode, but ${shown(text)} is cut off.`);
}
