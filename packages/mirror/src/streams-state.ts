/**
 * Checks that Kafka Streams applications keep their state in a migration. One that resumes from its copied offsets without its
 * internal topics creates empty ones, and computes wrong results without an error.
 */
import type { MirrorStatus } from '@jackdaw/client';
import { abridged } from './abridged.ts';
import type { Finding } from './findings.ts';
import type { SourceGroup } from './source-groups.ts';

/** An internal topic that this cluster will not have under its name. `localName` is null if the mirror does not select it. */
export interface LostTopic {
  readonly name: string;
  readonly localName: string | null;
}

const common = { code: 'streams-state', resolvedBy: 'operator' } as const;

export function lostStateMessage(groupId: string, lost: readonly LostTopic[]): string {
  return `group ${groupId} looks like a Kafka Streams application that would resume without its state: ${causeOf(lost)}`;
}

/** The group id needs no quotes in a command, because it is the start of a topic name. */
function lostStateRemedy(mirror: string, groupId: string, lost: readonly LostTopic[]): string {
  const patterns = new Set(lost.map(({ name }) => `'${groupId}-*${name.slice(name.lastIndexOf('-'))}'`));
  const options = (option: string): string => [...patterns].map((pattern) => `${option} ${pattern}`).join(' ');
  const copy = isRenamed(lost)
    ? `copy them with a second mirror that has no prefix, and the options ${options('--topic')}`
    : `select them with \`jackdaw mirror alter ${mirror} ${options('--add-topic')}\`, and remove any exclusion of them`;
  const afresh = `\`jackdaw mirror alter ${mirror} --exclude-group ${groupId}\` and \`jackdaw group delete ${groupId}\``;
  return `${copy}. To start the application afresh instead, run both ${afresh}, and delete any copies of its internal topics`;
}

/** `promoted` has the local names of the promoted topics. */
export function checkStreamsState(groups: readonly SourceGroup[], mirror: string, promoted: ReadonlySet<string>): Finding[] {
  const findings: Finding[] = [];
  const unchecked: string[] = [];
  for (const { groupId, type, offsets, streamsTopics, mayHideStreamsTopics } of groups) {
    const subject = { ...common, resource: groupId, isPromoted: offsets.every(({ topic }) => promoted.has(topic)) };
    const lost = streamsTopics.filter(({ name, localName }) => localName !== name);
    if (lost.some(({ isNameTaken }) => !isNameTaken)) {
      const remedy = lostStateRemedy(mirror, groupId, lost);
      findings.push({ ...subject, severity: 'difference', message: lostStateMessage(groupId, lost), remedy });
    } else if (lost.length > 0) {
      // Another mirror may have copied them.
      const message = `group ${groupId} looks like a Kafka Streams application, and ${causeOf(lost)}`;
      findings.push({
        ...subject,
        severity: 'warning',
        message,
        remedy: 'check that the topics of these names here hold its state',
      });
    }
    if (!mayHideStreamsTopics) continue;
    if (type === 'streams' && streamsTopics.length === 0) {
      const message = `streams group ${groupId} may resume without its state: the source hides any internal topics it has`;
      findings.push({ ...subject, severity: 'unknown', message, remedy: hiddenRemedy(`${groupId}-`) });
    } else unchecked.push(groupId);
  }
  if (unchecked.length === 0) return findings;
  const message = 'if any of these groups is a Kafka Streams application, the source may hide internal topics that it needs';
  return [
    ...findings,
    {
      ...common,
      severity: 'unknown',
      code: 'hidden',
      resource: '',
      message: `${message}: ${abridged(unchecked)}`,
      remedy: hiddenRemedy("each group's id"),
    },
  ];
}

/** Reports the applications whose offsets and state a promotion of only some topics would take from different moments. */
export function checkPromotedTogether(groups: readonly SourceGroup[]): Finding[] {
  return groups
    .filter(({ omittedStreamsTopics }) => omittedStreamsTopics.length > 0)
    .map(({ groupId, omittedStreamsTopics }) => ({
      ...common,
      severity: 'difference',
      resource: groupId,
      message: `group ${groupId} looks like a Kafka Streams application: promote its input and internal topics together`,
      remedy: `stop it at the source, and promote these topics too: ${omittedStreamsTopics.join(' ')}`,
    }));
}

/** Without the source, the problems of the mirror's last sync still show which applications would lose their state. */
export function lastKnownLostState({ topics, problems }: MirrorStatus): Finding[] {
  if (topics.length === 0) return [];
  const remedy = 'reset the application before you start it here';
  return problems
    .filter(({ kind }) => kind === 'streams')
    .map(({ resource, message }) => ({ ...common, severity: 'difference', resource, message, remedy }));
}

function isRenamed(lost: readonly LostTopic[]): boolean {
  return lost.some(({ localName }) => localName !== null);
}

function causeOf(lost: readonly LostTopic[]): string {
  const names = abridged(lost.map(({ name, localName }) => (localName === null ? name : `${name} (${localName} here)`)));
  return `the mirror ${isRenamed(lost) ? 'renames' : 'does not select'} its internal topics ${names}`;
}

function hiddenRemedy(prefix: string): string {
  return `grant the mirror's user DESCRIBE on the source cluster, or on the topics that start with ${prefix}`;
}
