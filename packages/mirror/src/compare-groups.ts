/**
 * Compares a source group's offsets and configs with those of the group in this cluster.
 */
import { abridged } from '@jackdaw/base';
import { partitionKey, type MirrorStatus } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';
import { localUnreadable, reportedProblem, waitRemedy, type Finding, type LocalGroup, type Unreadable } from './findings.ts';
import type { SourceGroup } from './source-groups.ts';
import { compareStreamsOffsets } from './streams-offsets.ts';

export interface GroupContext {
  readonly status: MirrorStatus;
  /** The end of the copied records, by local topic and partition. */
  readonly ends: ReadonlyMap<string, ReadonlyMap<number, number>>;
  /** The source's end offsets, by local topic and partition. */
  readonly sourceEnds: ReadonlyMap<string, ReadonlyMap<number, number>>;
  readonly promoted: ReadonlySet<string>;
}

type Position = SourceGroup['offsets'][number] & { readonly here: number | undefined };

export function compareGroup(source: SourceGroup, local: LocalGroup | Unreadable, context: GroupContext): Finding[] {
  const { groupId: resource, type } = source;
  const group = `${type === 'share' || type === 'streams' ? `${type} ` : ''}group ${resource}`;
  if (source.errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT) return [pendingOffsets(source, group)];
  if (source.errorCode !== ErrorCode.NONE) return [unreadable(source, group, context.status)];
  if ('error' in local) return [localUnreadable(resource, group, local)];
  const localOffsets = new Map(local.offsets.map(({ topic, partition, offset }) => [partitionKey(topic, partition), offset]));
  const positions = source.offsets.map((one) => ({ ...one, here: localOffsets.get(partitionKey(one.topic, one.partition)) }));
  // The mirror caps a group's offset at the end of the copied records, so expect the capped value. Missing records are reported
  // for the topic, not for the group.
  const expected = ({ topic, partition, offset }: Position): number =>
    Math.min(offset, context.ends.get(topic)?.get(partition) ?? Infinity);
  const findings = compareStreamsOffsets(source, local, context.status);
  const addDifference = (code: Finding['code'], summary: string, all: readonly Position[]): void => {
    for (const isPromoted of [false, true]) {
      const some = all.filter(({ topic }) => context.promoted.has(topic) === isPromoted);
      if (some.length === 0) continue;
      const message = `${group} ${summary}: ${positionsText(some)}`;
      findings.push({
        severity: 'difference',
        code,
        resource,
        message,
        isPromoted,
        ...remedyOf(resource, local, isPromoted, context.status),
      });
    }
  };
  const missing = positions.filter(({ here, offset }) => here === undefined || (here < 0 && offset >= 0));
  addDifference('group-missing', 'has no offset here', missing);
  const behind = positions.filter((one) => one.here !== undefined && one.here >= 0 && one.here < expected(one));
  addDifference('group-behind', 'is behind here, and would process records again', behind);

  const warning = { severity: 'warning', resource, resolvedBy: 'operator' } as const;
  const ahead = positions.filter(({ here, offset }) => here !== undefined && here > offset);
  // A stateful Streams application gets no such warning, because resetting only its offsets would corrupt its state. Before the
  // promotion, `compareStreamsOffsets` reports it instead. After the promotion, it is expected to be ahead.
  if (ahead.length > 0 && !(source.isStreamsApplication && source.streamsTopics.length > 0)) {
    const message = `${group} is ahead here, and skips records unless it has consumed them here: ${positionsText(ahead)}`;
    findings.push({ ...warning, code: 'group-ahead', message, remedy: 'if it has not moved, reset its offsets here' });
  }
  // Find the offsets beyond the source's log end. Warn only for a group without members: the end offsets were read first, so a
  // group that is still consuming can legitimately be ahead of them.
  const lowered = positions.filter(
    ({ topic, partition, offset, here = -1 }) =>
      here < offset && offset > (context.sourceEnds.get(topic)?.get(partition) ?? Infinity),
  );
  if (lowered.length > 0 && !source.hasMembers) {
    const message = `${group} is beyond the source's log end, so it gets the end offset here: ${positionsText(lowered)}`;
    const remedy = 'at the source, auto.offset.reset would decide where it resumes; reset its offsets there if the end is wrong';
    findings.push({ ...warning, code: 'group-beyond-end', message, remedy });
  }
  if (source.hasMembers) {
    const message = `${group} still has members at the source, and what they commit after a promotion is not copied`;
    const remedy =
      'stop its consumers before you promote its topics; one that was killed stays a member until its session expires';
    const isPromoted = positions.every(({ topic }) => context.promoted.has(topic));
    findings.push({ ...warning, code: 'group-active', message, remedy, resolvedBy: 'mirror', isPromoted });
  }
  const configs = source.configs.filter(
    ({ name, value }) => !local.configs.some((one) => one.name === name && one.value === value),
  );
  if (configs.length > 0) {
    const pairs = configs.map(({ name, value }) => `${name}=${value}`);
    const message = `${group} has configs that differ here: ${pairs.join(', ')}`;
    const remedy =
      'the mirror copies them until it promotes one of the topics of the group; after that, set them here if you need them';
    findings.push({ ...warning, code: 'group-config', message, remedy });
  }
  return findings;
}

function remedyOf(
  groupId: string,
  { hasMembers }: LocalGroup,
  isPromoted: boolean,
  status: MirrorStatus,
): Pick<Finding, 'remedy' | 'resolvedBy'> {
  if (isPromoted) {
    const remedy =
      'a mirror does not copy the offsets of promoted topics; stop the group at the source, and reset its offsets here';
    return { remedy, resolvedBy: 'operator' };
  }
  if (hasMembers) {
    const remedy = `the group has members here; stop them until its offsets are copied, or ${excludeRemedy(groupId, status)}`;
    return { remedy, resolvedBy: 'operator' };
  }
  const problem = reportedProblem(status, 'group', groupId);
  return problem === undefined
    ? { remedy: waitRemedy(status), resolvedBy: 'promotion' }
    : { remedy: problem, resolvedBy: 'mirror' };
}

function pendingOffsets({ groupId }: SourceGroup, group: string): Finding {
  return {
    severity: 'unknown',
    code: 'transaction',
    resource: groupId,
    message: `${group} has offsets in an open transaction at the source`,
    remedy: 'let the transaction end; a promotion waits for it',
    resolvedBy: 'promotion',
  };
}

function unreadable({ groupId, errorCode, errorMessage }: SourceGroup, group: string, status: MirrorStatus): Finding {
  const isDenied = errorCode === ErrorCode.GROUP_AUTHORIZATION_FAILED;
  return {
    severity: 'unknown',
    code: 'source-unreadable',
    resource: groupId,
    message: `cannot read the offsets of ${group} at the source: ${errorMessage ?? `error ${errorCode}`}`,
    remedy: isDenied
      ? `grant the mirror's user DESCRIBE on the group at the source, or ${excludeRemedy(groupId, status)}`
      : 'verify again once its coordinator is available',
    resolvedBy: isDenied ? 'operator' : 'mirror',
  };
}

function excludeRemedy(groupId: string, { name }: MirrorStatus): string {
  return `exclude it with \`jackdaw mirror alter ${name} --exclude-group ${shellArgument(groupId)}\``;
}

/** Quotes a group id for a suggested shell command. Unlike a topic name, a group id may contain any character. */
function shellArgument(text: string): string {
  return /^[\w.-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

function positionsText(positions: readonly Position[]): string {
  return abridged(
    positions.map(({ topic, partition, offset, here = -1 }) => {
      const atSource = `${offset < 0 ? 'no start offset yet' : offset} at the source`;
      return `${topic}-${partition} (${atSource}${here < 0 ? '' : `, ${here} here`})`;
    }),
  );
}
