/**
 * Compares a source topic with its copy: existence, partitions, offsets and effective configs. Findings about several partitions
 * of a topic are merged into one.
 */
import { abridged, pushAll } from '@jackdaw/base';
import { mirrorLag, problemOf, type MirrorStatus, type MirrorTopicStatus, type PromotedTopic } from '@jackdaw/client';
import { ErrorCode, mirrorSourceTails, promotedFromKey, schemasTopic } from '@jackdaw/protocol';
import { localUnreadable, reportedProblem, waitRemedy, type Finding, type LocalTopic, type Unreadable } from './findings.ts';
import type { SourcePartition, SourceTopic } from './source-topics.ts';
import { isClusterSpecific, isProtected, protectedKey } from './topic-settings.ts';

export type Copy = MirrorTopicStatus | PromotedTopic;

type TopicFinding = Omit<Finding, 'resource'>;

const retentionConfigs: ReadonlySet<string> = new Set(['cleanup.policy', 'retention.bytes', 'retention.ms']);

export function compareTopic(
  source: SourceTopic,
  copy: Copy | undefined,
  local: LocalTopic | Unreadable | undefined,
  status: MirrorStatus,
): Finding[] {
  const { localName: resource } = source;
  const subject = { resource, isPromoted: copy !== undefined && isPromoted(copy) };
  const withResource = (findings: readonly TopicFinding[]): Finding[] => findings.map((one) => ({ ...one, ...subject }));
  if (source.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION) return withResource([absentAtSource(source, copy, status)]);
  if (copy === undefined || local === undefined) return withResource([notCopied(source, status)]);
  if (source.errorCode !== ErrorCode.NONE) return withResource([unreadable(source)]);
  if (source.isRecreated) return withResource([recreated(source, copy, status)]);
  const findings = withResource(isPromoted(copy) ? comparePromoted(source, copy) : compareMirrored(source, copy, status));
  pushAll(findings, withResource(checkSchedules(source, copy)));
  if ('error' in local) return [...findings, localUnreadable(resource, `topic ${resource}`, local)];
  return [
    ...findings,
    ...withResource([
      ...compareStarts(source, copy, local, status),
      ...checkPendingDeletions(source, local, copy, status),
      ...compareConfigs(source, copy, local, status),
      ...compareProtection(source, copy, local),
    ]),
  ];
}

export function isPromoted(copy: Copy): copy is PromotedTopic {
  return 'copiedEndOffsets' in copy;
}

/** Returns the end of the copied records by partition. A partition without a leader is omitted. */
export function copiedEnds(copy: Copy): Map<number, number> {
  if (isPromoted(copy)) return new Map(copy.copiedEndOffsets.entries());
  return new Map(copy.partitions.map((one) => [one.partition, one.copiedEndOffset ?? one.logEndOffset]));
}

export function recopyRemedy({ name }: MirrorStatus, copy: Copy): string {
  return isPromoted(copy)
    ? 'keep the source, and copy the records that you need from it'
    : `copy the topic again with \`jackdaw mirror recopy ${name} ${copy.topic}\``;
}

function absentAtSource({ name }: SourceTopic, copy: Copy | undefined, status: MirrorStatus): TopicFinding {
  const common = { code: 'source-topic-missing', resolvedBy: 'operator' } as const;
  if (copy === undefined) {
    const remedy = `correct the selection with \`jackdaw mirror alter ${status.name}\``;
    return { ...common, severity: 'difference', message: `topic ${name} is selected, but the source has no such topic`, remedy };
  }
  return {
    ...common,
    severity: 'unknown',
    message: `topic ${name} was deleted at the source, so its copy cannot be checked`,
    remedy: isPromoted(copy) ? 'verify the other topics by name' : 'delete the copy, or keep it by promoting it with --now',
  };
}

function notCopied(source: SourceTopic, status: MirrorStatus): TopicFinding {
  const { name, localName, isNameTaken, errorCode, errorMessage, partitions } = source;
  const offsets = partitions.reduce((sum, { startOffset, endOffset }) => sum + endOffset - startOffset, 0);
  const prefix = `topic ${name}${errorCode === ErrorCode.NONE ? ` (${offsets} record(s))` : ''} is selected, but has no copy`;
  const common = { severity: 'difference', code: 'topic-missing' } as const;
  const exclude = `exclude it with \`jackdaw mirror alter ${status.name} --exclude ${name}\``;
  if (isNameTaken) {
    const message = `${prefix}: this cluster has another topic named ${localName}`;
    return { ...common, message, remedy: `delete the topic here, or ${exclude}`, resolvedBy: 'operator' };
  }
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) {
    const remedy = `grant that user READ and DESCRIBE_CONFIGS on the topic at the source, or ${exclude}`;
    return {
      ...common,
      message: `${prefix}: ${errorMessage ?? "the mirror's user is not authorized"}`,
      remedy,
      resolvedBy: 'operator',
    };
  }
  // Even if the mirror reports a problem with the topic, the next sync may still create it, because the report may be outdated.
  const problem = reportedProblem(status, 'topic', name);
  if (problem === undefined) return { ...common, message: `${prefix} yet`, remedy: waitRemedy(status), resolvedBy: 'mirror' };
  return { ...common, message: `${prefix}: ${problem}`, remedy: `remove the cause, or ${exclude}`, resolvedBy: 'mirror' };
}

function unreadable({ name, errorCode, errorMessage }: SourceTopic): TopicFinding {
  const isDenied = errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return {
    severity: 'unknown',
    code: 'source-unreadable',
    message: `cannot read topic ${name} at the source: ${errorMessage ?? `error ${errorCode}`}`,
    remedy: isDenied
      ? "grant the mirror's user READ and DESCRIBE_CONFIGS on the topic at the source"
      : 'verify again once all of its partitions are available at the source',
    resolvedBy: isDenied ? 'operator' : 'mirror',
  };
}

function recreated({ name, partitions }: SourceTopic, copy: Copy, status: MirrorStatus): TopicFinding {
  const hasRecords = partitions.some(({ startOffset, endOffset }) => endOffset > startOffset);
  return {
    severity: 'difference',
    code: isPromoted(copy) && hasRecords ? 'source-grew' : 'source-topic-recreated',
    message: `topic ${name} was deleted and recreated at the source, and the copy has the records of the old topic`,
    remedy: recopyRemedy(status, copy),
    resolvedBy: 'operator',
  };
}

function compareMirrored(source: SourceTopic, copy: MirrorTopicStatus, status: MirrorStatus): TopicFinding[] {
  const findings: TopicFinding[] = [];
  const add = (code: Finding['code'], message: string, remedy: string, resolvedBy: Finding['resolvedBy']): void =>
    void findings.push({ severity: 'difference', code, message: `topic ${copy.topic}${message}`, remedy, resolvedBy });
  const problem = problemOf(copy);
  const catchUpRemedy =
    problem === null ? waitRemedy(status) : `remove the cause of its problem, or ${recopyRemedy(status, copy)}`;
  if (problem !== null) add('copy-stopped', `, ${problem}`, `remove the cause, or ${recopyRemedy(status, copy)}`, 'mirror');
  if (source.partitions.length !== copy.partitionCount) {
    const message = ` has ${source.partitions.length} partition(s) at the source, and ${copy.partitionCount} here`;
    if (source.partitions.length > copy.partitionCount) add('partitions', message, waitRemedy(status), 'promotion');
    else add('partitions', message, recopyRemedy(status, copy), 'operator');
  }
  if (copy.partitions.length < copy.partitionCount) {
    const error = `${copy.partitionCount - copy.partitions.length} partition(s) have no leader that responds`;
    findings.push({ ...localUnreadable('', `topic ${copy.topic}`, { error }), resolvedBy: 'promotion' });
  }
  const ends = copiedEnds(copy);
  const behind = source.partitions.filter(({ partition, endOffset }) => endOffset > (ends.get(partition) ?? Infinity));
  if (behind.length > 0) add('records-missing', ` lacks ${missingText(behind, ends)}`, catchUpRemedy, 'promotion');
  pushAll(findings, compareLostEnds(source, copy, recopyRemedy(status, copy)));
  const idleMs = copy.partitions.reduce((least, { sourceIdleMs }) => Math.min(least, sourceIdleMs ?? 0), Infinity);
  if (!status.isPaused && problem === null && idleMs < status.promotionIdleMs) {
    const message =
      mirrorLag(copy) === null
        ? ' may still be written at the source: the mirror has not read all of its partitions yet'
        : ` is still being written at the source: its end offset last changed ${(idleMs / 1_000).toFixed(1)} s ago`;
    add('source-growing', message, 'stop its producers', 'promotion');
  }
  const open = source.partitions.filter(({ lastStableOffset, endOffset }) => lastStableOffset < endOffset);
  if (open.length === 0) return findings;
  const where = partitionsText(open);
  const message = `topic ${copy.topic} has an open transaction at the source (${where}), which a promotion would abort`;
  const remedy = 'let its producer commit or abort it, or wait until the source aborts it after its timeout';
  return [...findings, { severity: 'warning', code: 'transaction', message, remedy, resolvedBy: 'mirror' }];
}

function comparePromoted(source: SourceTopic, copy: PromotedTopic): TopicFinding[] {
  const keepSource = 'keep the source, and copy the records that you need from it';
  const findings = compareLostEnds(source, copy, 'check which records your consumers have seen');
  const add = (severity: Finding['severity'], code: Finding['code'], message: string, remedy: string): void =>
    void findings.push({ severity, code, message: `topic ${copy.topic} ${message}`, remedy, resolvedBy: 'operator' });
  const ends = copiedEnds(copy);
  const grown = source.partitions.filter(({ partition, tail, endOffset }) =>
    ends.has(partition) ? tail === mirrorSourceTails.records : endOffset > 0,
  );
  if (grown.length > 0) {
    const message = `lacks ${missingText(grown, ends)}, which the source received after the promotion or which --now left behind`;
    // `verifySchemas` checks whether the new schemas have been imported.
    if (copy.topic === schemasTopic) add('warning', 'source-grew', message, "repeat the source registry's changes here");
    else add('difference', 'source-grew', message, `stop the producers at the source, ${keepSource}`);
  }
  const committed = source.partitions.filter(({ tail }) => tail === mirrorSourceTails.commitMarker);
  if (committed.length > 0) {
    const message = `has a transaction that the promotion aborted and the source later committed (${partitionsText(committed)})`;
    add('difference', 'transaction', message, keepSource);
  }
  const open = source.partitions.filter(({ lastStableOffset, endOffset }) => lastStableOffset < endOffset);
  if (open.length > 0) {
    const message = `has an open transaction at the source (${partitionsText(open)}), whose records consumers will not see here`;
    add('unknown', 'transaction', message, 'make sure that its producer does not commit it');
  }
  if (source.partitions.length !== ends.size) {
    const message = `has ${source.partitions.length} partition(s) at the source, and had ${ends.size} when it was promoted`;
    add('warning', 'partitions', message, 'add partitions here if your producers expect them');
  }
  return findings;
}

/**
 * Reports a mirrored schedule or retry topic that has records. They are copied like any others, so both clusters would deliver
 * those that are still pending.
 */
function checkSchedules({ name, localName, configs, partitions }: SourceTopic, copy: Copy): TopicFinding[] {
  const valueOf = (key: string): string =>
    configs
      .find((one) => one.name === key)
      ?.value.trim()
      .toLowerCase() ?? '';
  const delivers = valueOf('jackdaw.schedule.enable') === 'true' || valueOf('jackdaw.retry.to') !== '';
  if (!delivers || isPromoted(copy) || partitions.every(({ startOffset, endOffset }) => startOffset >= endOffset)) return [];
  const common = { code: 'scheduled-records', resolvedBy: 'operator' } as const;
  if (name === localName) {
    const message = `topic ${name} may have pending records, which both clusters deliver after the promotion`;
    return [
      { ...common, severity: 'warning', message, remedy: 'ignore what the source delivers then, or delete the topic there' },
    ];
  }
  const message = `topic ${localName} may have pending records, which would go to their targets' unprefixed names`;
  const remedy = 'mirror it and its targets without a prefix, or exclude it and let the source deliver its records first';
  return [{ ...common, severity: 'difference', message, remedy }];
}

/**
 * Reports the partitions whose copy ends beyond the source's log end. The local offsets are read before the source's, so this
 * happens only if the source has lost records.
 */
function compareLostEnds(source: SourceTopic, copy: Copy, remedy: string): TopicFinding[] {
  const ends = copiedEnds(copy);
  const ahead = source.partitions.filter(({ partition, endOffset }) => endOffset < (ends.get(partition) ?? 0));
  if (ahead.length === 0) return [];
  const details = ahead.map(
    ({ partition, endOffset }) => `partition ${partition} ends at ${endOffset}, not ${ends.get(partition)}`,
  );
  const message = `topic ${copy.topic} has records that the source has lost: ${abridged(details)}`;
  return [{ severity: 'difference', code: 'records-differ', message, remedy, resolvedBy: 'operator' }];
}

function compareStarts(source: SourceTopic, copy: Copy, local: LocalTopic, status: MirrorStatus): TopicFinding[] {
  const details = source.partitions.flatMap(({ partition, startOffset, endOffset }) => {
    const start = local.startOffsets[partition] ?? 0;
    const isShort = Math.min(start, endOffset) > startOffset;
    return isShort ? [`partition ${partition} starts at ${start} here, and at ${startOffset} there`] : [];
  });
  // Records missing from a promoted repartition topic are expected, because Kafka Streams deletes them after reading them.
  if (details.length === 0 || (isPromoted(copy) && copy.topic.endsWith('-repartition'))) return [];
  // After a promotion, each cluster applies retention on its own schedule, so with equal retention configs this is only a
  // warning.
  const isExpected = isPromoted(copy) && !differingConfigs(source, local).some(({ name }) => retentionConfigs.has(name));
  return [
    {
      severity: isExpected ? 'warning' : 'difference',
      code: 'records-deleted',
      message: `topic ${copy.topic} no longer has records that the source still has: ${abridged(details)}`,
      remedy: recopyRemedy(status, copy),
      resolvedBy: 'operator',
    },
  ];
}

/**
 * Warns if a paused mirror's copy still has records that the source has deleted. A running mirror needs no warning, because it
 * follows the source's log start offset.
 */
function checkPendingDeletions(source: SourceTopic, local: LocalTopic, copy: Copy, status: MirrorStatus): TopicFinding[] {
  if (!status.isPaused || isPromoted(copy)) return [];
  const ends = copiedEnds(copy);
  const kept = source.partitions.filter(
    ({ partition, startOffset }) => (local.startOffsets[partition] ?? 0) < Math.min(startOffset, ends.get(partition) ?? 0),
  );
  if (kept.length === 0) return [];
  const message = `topic ${copy.topic} still has records that the source has deleted (${partitionsText(kept)})`;
  return [{ severity: 'warning', code: 'only-here', message, remedy: waitRemedy(status), resolvedBy: 'mirror' }];
}

function compareConfigs(source: SourceTopic, copy: Copy, local: LocalTopic, status: MirrorStatus): TopicFinding[] {
  return differingConfigs(source, local).flatMap(({ name, value, isOverride, isAccepted }): TopicFinding[] => {
    const here = local.configs.get(name);
    const prefix = `topic ${copy.topic} has ${name}=${value} at the source`;
    const message = here === undefined ? `${prefix}, which is not set here` : `${prefix}, and ${here} here`;
    const warning = { severity: 'warning', code: 'config', resolvedBy: 'operator' } as const;
    if (isClusterSpecific(name)) {
      const remedy = 'a mirror does not copy this config; set it here if it suits this cluster';
      return isOverride && !name.startsWith('mirror.') ? [{ ...warning, message, remedy }] : [];
    }
    if (here === undefined && !isOverride) return [];
    if (!isAccepted) {
      return [{ ...warning, message: `${prefix}, which Jackdaw does not support`, remedy: 'check that you can do without it' }];
    }
    if (isPromoted(copy)) return [{ ...warning, message, remedy: 'change it here, unless the difference is intended' }];
    return [{ severity: 'difference', code: 'config', message, remedy: waitRemedy(status), resolvedBy: 'promotion' }];
  });
}

function compareProtection(source: SourceTopic, copy: Copy, local: LocalTopic): TopicFinding[] {
  if (!isProtected(source.configs) || isProtected(Array.from(local.configs, ([name, value]) => ({ name, value })))) return [];
  const finding = {
    code: 'protection',
    message: `topic ${copy.topic} is protected at the source, but not here`,
    remedy: `run \`jackdaw topic config set ${copy.topic} ${protectedKey}=true\``,
  } as const;
  return [
    isPromoted(copy)
      ? { ...finding, severity: 'warning', resolvedBy: 'operator' }
      : { ...finding, severity: 'difference', resolvedBy: 'mirror' },
  ];
}

function differingConfigs({ configs }: SourceTopic, local: LocalTopic): SourceTopic['configs'] {
  return configs.filter(
    ({ name, value }) =>
      name !== promotedFromKey && name !== protectedKey && normalized(value) !== normalized(local.configs.get(name) ?? ''),
  );
}

/** Removes differences in spelling: the order and spacing of a list, the case of a boolean, and a fraction's trailing zeros. */
function normalized(value: string): string {
  const items = value.split(',').map((item) => item.trim());
  const canonical = (item: string): string =>
    /^(true|false)$/i.test(item) ? item.toLowerCase() : /^-?\d*\.\d+$/.test(item) ? String(Number(item)) : item;
  return items.map(canonical).sort().join(',');
}

function missingText(partitions: readonly SourcePartition[], ends: ReadonlyMap<number, number>): string {
  const missing = partitions.reduce((sum, { partition, endOffset }) => sum + endOffset - (ends.get(partition) ?? 0), 0);
  return `${missing} record(s) in ${partitionsText(partitions)}`;
}

function partitionsText(partitions: readonly SourcePartition[]): string {
  return `partition${partitions.length === 1 ? '' : 's'} ${abridged(partitions.map(({ partition }) => String(partition)))}`;
}
