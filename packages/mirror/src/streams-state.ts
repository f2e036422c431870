/**
 * The part of a verification that checks that each Kafka Streams application resumes with the state that belongs to its offsets.
 */
import { abridged } from '@jackdaw/base';
import type { MirrorStatus } from '@jackdaw/client';
import type { Finding } from './findings.ts';
import type { SourceGroup } from './source-groups.ts';
import { isRenamed, lostStateMessage, lostTopics, type StreamsTopic } from './streams-problems.ts';
import { possibleOwners } from './streams-topics.ts';

const common = { code: 'streams-state', resolvedBy: 'operator' } as const;

/** `promoted` has the local names of the promoted topics. */
export function checkStreamsState(group: SourceGroup, mirror: string, promoted: ReadonlySet<string>): Finding[] {
  const { groupId, offsets, streamsTopics } = group;
  const isPromoted = offsets.length > 0 && offsets.every(({ topic }) => promoted.has(topic));
  const subject = { ...common, resource: groupId, isPromoted };
  const findings: Finding[] = [];
  const lost = lostTopics(streamsTopics);
  if (lost.length > 0) {
    const remedy = lostStateRemedy(mirror, lost);
    findings.push(asFarAsKnown(group, { ...subject, severity: 'difference', message: lostStateMessage(groupId, lost), remedy }));
  }
  if (group.mayHideStreamsTopics) {
    findings.push({
      ...subject,
      // If some internal topics are visible, accepting `hidden` is enough. An operator who has granted access to some of them
      // knows about them.
      ...(streamsTopics.length > 0 && { code: 'hidden' }),
      severity: 'unknown',
      message: `the source may hide internal topics of Kafka Streams application ${groupId}, which would resume without them`,
      remedy: `grant the mirror's user DESCRIBE on the source cluster, or READ and DESCRIBE_CONFIGS on the topics ${groupId}-*`,
    });
  }
  return findings;
}

/**
 * Reports an application if only some of its input and internal topics are being promoted. A promotion stops copying a topic and
 * the offsets in it, while the other topics keep following the source, so the offsets would no longer match the state.
 */
export function checkPromotedTogether(group: SourceGroup, mirror: string): Finding[] {
  const { groupId, omittedStreamsTopics: omitted, promotedStreamsTopics: promoted } = group;
  const rule = `the input and internal topics of Kafka Streams application ${groupId} must be promoted together`;
  const difference = (message: string, remedy: string): Finding[] => [
    asFarAsKnown(group, { ...common, severity: 'difference', resource: groupId, message, remedy }),
  ];
  if (promoted.length > 0) {
    const remedy =
      `stop it at the source, and run \`jackdaw mirror verify ${mirror}\`. If its group's offsets differ, set them here to the ` +
      "source's. Then promote the rest with --now. If a promoted internal topic lacks records, also reset the application here";
    return difference(`${rule}, but these already are: ${abridged(promoted)}`, remedy);
  }
  return omitted.length === 0
    ? []
    : difference(rule, `stop it at the source, and promote these topics too: ${omitted.join(' ')}`);
}

/** Reports the applications whose state is among the mirrored topics, although the mirror does not select their groups. */
export function checkUnselectedApplications(
  { name, topics, problems }: MirrorStatus,
  selected: readonly SourceGroup[],
): Finding[] {
  const applications = selected.filter(({ isStreamsApplication }) => isStreamsApplication);
  const ofOthers = new Set(applications.flatMap(({ streamsTopics }) => streamsTopics.map((topic) => topic.name)));
  const reported = problems.filter(({ kind }) => kind === 'streams-offsets');
  const unselected = new Map(reported.map(({ resource }) => [resource, '']));
  return reported.flatMap(({ resource, message }): Finding[] => {
    const copies = topics
      .map(({ topic }) => topic)
      .filter((topic) => !ofOthers.has(topic) && possibleOwners(topic, unselected)[0] === resource);
    const select = `run \`jackdaw mirror alter ${name} --add-group ${resource}\`, and remove any exclusion of the group`;
    if (copies.length === 0) {
      const remedy = `before you promote any topic that it reads, ${select}`;
      return topics.length === 0 ? [] : [{ ...common, severity: 'warning', resource, message, remedy }];
    }
    const exclude = `jackdaw mirror alter ${name} --exclude ${copies.join(',')}`;
    const remedy = `${select}. To start the application afresh instead, run \`${exclude}\`, and delete those topics here`;
    // `resolvedBy` is `mirror`, because once the operator has applied the remedy, only the next sync clears the problem.
    return [{ ...common, severity: 'difference', resolvedBy: 'mirror', resource, message, remedy }];
  });
}

/**
 * Reports the Kafka Streams applications that would lose their state, based on the problems of the mirror's last sync. Used when
 * the source cannot be reached.
 */
export function lastKnownLostState({ topics, problems }: MirrorStatus): Finding[] {
  if (topics.length === 0) return [];
  const remedy = 'reset the application before you start it here';
  return problems
    .filter(({ kind }) => kind === 'streams-state')
    .map(({ resource, message }) => ({ ...common, severity: 'difference', resource, message, remedy }));
}

/**
 * Returns a reminder to delete Kafka Streams state directories if any of the promoted topics is a changelog. A broker cannot
 * check a client's local state.
 */
export function stateDirectoryWarnings(topics: readonly string[], isForced: boolean): string[] {
  if (!topics.some((topic) => topic.endsWith('-changelog'))) return [];
  const warning = 'delete the state directories of Kafka Streams applications before you restart them here';
  return [isForced ? `${warning}. If they were running at the source, they may still count some records twice` : warning];
}

/** Turns a finding into a warning if only the names of some topics suggest that the group is a Streams application. */
function asFarAsKnown({ groupId, isStreamsApplication }: SourceGroup, finding: Finding): Finding {
  if (isStreamsApplication) return finding;
  return {
    ...finding,
    severity: 'warning',
    message: `ignore this if group ${groupId} is a plain consumer group: ${finding.message}`,
  };
}

function lostStateRemedy(mirror: string, lost: readonly StreamsTopic[]): string {
  if (isRenamed(lost)) {
    const cleanup = 'Exclude them and its group from this mirror, and delete their prefixed copies';
    return `mirror the application's input and internal topics together, in a mirror that has no prefix. ${cleanup}`;
  }
  const names = lost.map(({ name }) => name);
  const command = `jackdaw mirror alter ${mirror} --add-topic ${names.join(',')}`;
  return (
    `run \`${command}\`, and remove any exclusion of these topics. If the application has run here without its state, ` +
    'first delete its group, its internal topics and its state directories here'
  );
}
