/** The warnings about a topic's users and dependents, for the commands that show or delete topics. */
import { abridged, errorMessageOf } from '@jackdaw/base';
import {
  describeDependent,
  describeTopicUsage,
  UnsupportedError,
  type Cluster,
  type TopicDependent,
  type TopicUser,
  type UsageCoverage,
} from '@jackdaw/client';
import { dependentResourceOf } from '@jackdaw/protocol';
import { formatDuration } from './input/quantities.ts';
import { shellQuote } from './invocation.ts';
import { brokersText } from './moves/obstacles.ts';
import type { Output } from './output/output.ts';
import { escapeControls } from './output/table.ts';

/** A user counts as current for Kafka's default `max.poll.interval.ms`, the time that a consumer may take between polls. */
const currentUserMs = 300_000;
const maxMentions = 5;

/** Returns a warning if the users of some brokers are missing, or else null. */
export function coverageWarning({ unreachableBrokers }: UsageCoverage): string | null {
  if (unreachableBrokers.length === 0) return null;
  return `no response from ${brokersText(unreachableBrokers)}; the producers and readers there are unknown`;
}

export function dependentsText(dependents: readonly TopicDependent[], max = maxMentions): string {
  return abridge(
    dependents.map((dependent) => asText(describeDependent(dependent))),
    max,
  );
}

export interface DeletionWarnings {
  /** The queue that is deleted with the topics. */
  readonly queue?: string;
  /** False to warn only about the dependents. */
  readonly mentionsUsers?: boolean;
}

/** Warns about each topic that is in use or needed. It never fails, because the deletion does not depend on it. */
export async function warnBeforeDeletion(
  out: Output,
  cluster: Cluster,
  names: readonly string[],
  { queue, mentionsUsers = true }: DeletionWarnings = {},
): Promise<void> {
  const report = await describeTopicUsage(cluster, names).catch((error: unknown) => {
    if (!(error instanceof UnsupportedError)) out.note(`cannot tell who uses the topics: ${errorMessageOf(error)}`);
    return null;
  });
  if (report === null) return;
  const deleted = new Set(names);
  const isDeletedToo = ({ kind, name }: TopicDependent): boolean =>
    name === queue || (kind !== 'queue' && dependentResourceOf(kind) === 'TOPIC' && deleted.has(name ?? ''));
  const queues = new Set<string>();
  for (const { name, users, dependents } of report.topics.values()) {
    const current = mentionsUsers ? users.filter(({ idleMs }) => idleMs < currentUserMs) : [];
    if (current.length > 0)
      out.warn(`topic "${name}" was used in the last ${formatDuration(currentUserMs)} by ${abridge(current.map(mentionOf))}`);
    const remaining = dependents.filter((dependent) => !isDeletedToo(dependent));
    if (remaining.length > 0) out.warn(`topic "${name}" is needed by ${dependentsText(remaining)}`);
    for (const dependent of remaining) if (dependent.kind === 'queue') queues.add(dependent.name ?? '');
  }
  if (mentionsUsers)
    for (const name of queues) out.note(`to delete a whole queue, use \`jackdaw queue delete ${shellQuote(name)}\``);
  const warning = coverageWarning(report);
  if (warning !== null) out.note(warning);
}

function abridge(mentions: readonly string[], max = maxMentions): string {
  return abridged(mentions, max, { hasSerialComma: true });
}

function mentionOf({ role, kind, name, user, clientId, address }: TopicUser): string {
  switch (kind) {
    case 'group':
    case 'mirror':
      return `${kind} "${asText(name)}"`;
    case 'broker':
      return `the brokers as a ${role}`;
    case 'hidden':
      return `a ${role} that you may not see`;
    case 'omitted':
      return `a ${role} that the brokers did not record`;
    case 'client':
    case 'gateway':
    case 'console':
      return `${role} "${asText(clientId)}" (${asText(user)} at ${asText(address)})`;
  }
}

/** Also escapes backticks, because `Output` rewrites the commands that a message quotes with them. */
function asText(text: string | null): string {
  return escapeControls(text ?? '').replaceAll('`', String.raw`\x60`);
}
