/**
 * Configs for topics whose records are delivered to another topic when they are due. In a schedule topic, each record specifies
 * the time and destination. In a retry topic, the topic config does.
 */
import { durationMs, parseDuration, type ValidationError } from '@jackdaw/base';
import { invalidTopicName, isInternalTopic } from '../topic-name.ts';
import type { ConfigValue } from './config-key.ts';
import { readKeyTable, type CustomRule } from './key-table.ts';

const maxDelays = 100;
const maxDelayMs = 366 * 86_400_000;

const rules: ReadonlyMap<string, CustomRule> = new Map([
  [
    'delays',
    {
      text: `be up to ${maxDelays} durations like 500, 30s, 1h30m, 7d or PT5M, of up to 366d`,
      check: (value: ConfigValue) => delaysProblem(value),
    },
  ],
]);

const topicKeys = `
jackdaw.retry.dead.letter.topic string '' - cluster medium
  Dead-letter topic for records that have exhausted their retries or cannot be redelivered.
jackdaw.retry.delays list '' @delays cluster medium
  Delay before each successive retry, such as 10s,1m,10m.
jackdaw.retry.to string '' - cluster medium
  The topic to which this retry topic redelivers its records.
jackdaw.schedule.dead.letter.topic string '' - cluster medium
  Dead-letter topic for scheduled records that cannot be delivered.
jackdaw.schedule.enable boolean false - cluster medium
  Whether this is a schedule topic. Its records are delivered to the topic and at the time given in their headers.
`;

const names = Array.from(topicKeys.matchAll(/^(\S+) /gm), (row) => row[1] ?? '');

/** The configs of schedule and retry topics. DescribeConfigs lists them only if they are set. */
export const scheduleTopicKeys = readKeyTable(topicKeys, {
  status: 'honoured',
  synonyms: new Map(names.map((name) => [name, []])),
  rules,
  isDynamicOnly: true,
});

export function isScheduleKey(name: string): boolean {
  return names.includes(name);
}

export type ScheduledTopic =
  | { readonly kind: 'schedule'; readonly deadLetterTopic: string }
  | { readonly kind: 'retry'; readonly to: string; readonly delaysMs: readonly number[]; readonly deadLetterTopic: string };

/** Returns a topic's schedule or retry settings, or null for an ordinary topic. */
export function scheduledTopicOf(overrides: ReadonlyMap<string, string | null>): ScheduledTopic | null {
  const textOf = (name: string): string => overrides.get(name) ?? '';
  const to = textOf('jackdaw.retry.to');
  if (to !== '') {
    const delaysMs = textOf('jackdaw.retry.delays')
      .split(',')
      .flatMap((text) => durationMs(text) ?? []);
    return { kind: 'retry', to, delaysMs, deadLetterTopic: textOf('jackdaw.retry.dead.letter.topic') };
  }
  if (textOf('jackdaw.schedule.enable').trim().toLowerCase() !== 'true') return null;
  return { kind: 'schedule', deadLetterTopic: textOf('jackdaw.schedule.dead.letter.topic') };
}

/** Returns an error if the schedule and retry configs conflict with each other or with the cleanup policy. */
export function scheduleProblem(overrides: ReadonlyMap<string, string | null>): ValidationError | null {
  const topic = scheduledTopicOf(overrides);
  const hasDelays = (overrides.get('jackdaw.retry.delays') ?? '').trim() !== '';
  if (topic?.kind !== 'retry' && hasDelays)
    return 'jackdaw.retry.delays requires jackdaw.retry.to, the topic to which records are redelivered';
  if (topic === null) return null;
  if (topic.kind === 'retry' && !hasDelays) return 'jackdaw.retry.to needs jackdaw.retry.delays, such as 10s,1m,10m';
  if (topic.kind === 'retry' && overrides.get('jackdaw.schedule.enable')?.trim().toLowerCase() === 'true') {
    return 'jackdaw.schedule.enable and jackdaw.retry.to cannot both be set on a topic';
  }
  if ((overrides.get('cleanup.policy') ?? '').includes('compact')) {
    return 'cleanup.policy must be delete for schedule and retry topics, because compaction could remove pending records';
  }
  return null;
}

const deadLetterKeys = { retry: 'jackdaw.retry.dead.letter.topic', schedule: 'jackdaw.schedule.dead.letter.topic' } as const;
const deadLetterPrefixKey = 'errors.deadletterqueue.topic.name.prefix';

/**
 * Returns an error for schedule or retry settings with which no record could ever be delivered or dead-lettered. The topics that
 * they name need not exist yet, so that topics can be created in any order.
 */
export function unworkableScheduleProblem(
  topicName: string,
  overrides: ReadonlyMap<string, string>,
  view: { text(name: typeof deadLetterPrefixKey): string | null },
): ValidationError | null {
  const topic = scheduledTopicOf(overrides);
  if (topic === null) return null;
  const ignoredKey = deadLetterKeys[topic.kind === 'retry' ? 'schedule' : 'retry'];
  if (topic.deadLetterTopic === '' && (overrides.get(ignoredKey) ?? '') !== '') {
    return `${ignoredKey} has no effect on a ${topic.kind} topic; use ${deadLetterKeys[topic.kind]}`;
  }
  if (topic.kind === 'retry') {
    if (topic.delaysMs.length === 0) return 'jackdaw.retry.delays needs at least one delay, such as 10s,1m,10m';
    const problem = destinationProblem(topic.to, topicName);
    if (problem !== null) return `jackdaw.retry.to cannot be '${topic.to}': ${problem}`;
  }
  const { deadLetterTopic } = topic;
  if (deadLetterTopic === '') return null;
  const prefix = view.text(deadLetterPrefixKey) ?? '';
  const problem =
    destinationProblem(deadLetterTopic, topicName) ??
    (deadLetterTopic.startsWith(prefix) ? null : `its name must begin with ${prefix} (${deadLetterPrefixKey})`);
  return problem === null ? null : `${deadLetterKeys[topic.kind]} cannot be '${deadLetterTopic}': ${problem}`;
}

function destinationProblem(destination: string, topicName: string): ValidationError | null {
  if (destination === topicName) return 'a topic cannot deliver to itself';
  return isInternalTopic(destination) ? 'it is an internal topic' : invalidTopicName(destination);
}

function delaysProblem(value: ConfigValue): ValidationError | null {
  const texts: readonly string[] = Array.isArray(value) ? value : [];
  if (texts.length > maxDelays) return `too many delays: ${texts.length} (the maximum is ${maxDelays})`;
  for (const [index, text] of texts.entries()) {
    const delayMs = text === '' ? 0 : parseDuration(text);
    if (typeof delayMs === 'string') return delayMs;
    if (delayMs > maxDelayMs) return `'${text}' is too long; the limit is 366d`;
    // Python formats a timedelta as "1 day, 2:00:00". Commas also separate the delays in this list, so reject that form as
    // ambiguous.
    const next = texts[index + 1] ?? '';
    if (/ days?$/.test(text) && next.includes(':')) {
      return `'${text}, ${next.slice(0, 50)}' is ambiguous: it can be one delay or two; write the days as in 1d2h`;
    }
  }
  return null;
}
