/**
 * `jackdaw group skip`: moves a consumer group past a record in one partition, and can copy the record to another topic first.
 *
 * `--execute` needs the offsets that the preview showed, so a command that is run twice does not skip a second record.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined } from '@jackdaw/base';
import {
  applyLiveSkip,
  applySkip,
  copyRecords,
  describeGroupActivity,
  describeGroupPositions,
  expectCopyDestination,
  explainUnreadRecords,
  isInactive,
  OffsetChangeError,
  planSkip,
  readRecordSpan,
  readUnreadRecords,
  recordsToCopy,
  type Cluster,
  type GroupActivity,
  type GroupPosition,
  type LiveReset,
  type RecordCopier,
  type RecordSpan,
  type TopicPartition,
  type UnreadRecord,
  withSender,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { activeGroupHint, CommandError, MissingName, UsageError } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { duration, flag, text } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';
import {
  applicableSettings,
  liveOption,
  liveSettingsOf,
  reportOwners,
  uncommittedOption,
  reportEffects,
} from '../../live-reset.ts';
import type { Output } from '../../output/output.ts';
import { offerUndo, warnOfUnconfirmedReplay } from '../../reset-notes.ts';
import { decoderOptions } from '../../schema/decoder-options.ts';
import { SchemaDecoder } from '../../schema/schema-decoder.ts';
import { unreadRecordData, unreadRecordLines } from '../../unread-output.ts';
import { findConsumerGroup, maxUnreadBytes, pageReaderOf, partitionArgs, spanText } from '../../unread-records.ts';

const pollIntervalMs = 250;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('group', { type: 'string', describe: 'Group id' })
      .option('topic', { ...text('topic', 'The partition, as topic:0'), alias: 't' })
      .option('offset', text('offset', "The offset of the group's next record, or a range that starts there, such as 17-20"))
      .option('copy-to', text('copy-to', 'Copy the records to this topic first'))
      .option('copy-only', flag('With --copy-to: copy the records at any offsets, and skip none'))
      .option('live', liveOption)
      .option('uncommitted', uncommittedOption)
      .option('wait', duration('wait', 'Wait this long for the group to have no members; with --live, for a member to continue'))
      .option('execute', flag('Apply the change; needs --offset'))
      .option('dry-run', flag('Show the records without changing anything (the default)'))
      .options(decoderOptions),
  run: async (args, context) => {
    const { out } = context;
    const { group: groupId, topic, execute, 'copy-to': copyTo, 'copy-only': isCopyOnly, wait: waitMs } = args;
    if (groupId === undefined) throw new MissingName('group');
    if (topic === undefined) throw new UsageError('which partition?', 'specify --topic NAME:0');
    if (execute && args['dry-run']) throw new UsageError('--dry-run and --execute are mutually exclusive');
    if (isCopyOnly && copyTo === undefined) throw new UsageError('--copy-only needs --copy-to');
    if (isCopyOnly && waitMs !== undefined) throw new UsageError('--wait cannot be combined with --copy-only');
    if (isCopyOnly && args.live) throw new UsageError('--live cannot be combined with --copy-only');
    const requested = liveSettingsOf(args);
    const span = args.offset === undefined ? null : parseSpan(args.offset);
    if (execute && span === null)
      throw new UsageError('--execute needs --offset', 'run the command without --execute to see the record and its offset');
    const cluster = await context.connect({ withCodecs: true });
    const group = await findConsumerGroup(cluster, groupId);
    const source = await onePartition(cluster, topic);
    if (copyTo !== undefined) await expectCopyDestination(cluster, source.topic, copyTo);
    const live = await applicableSettings(cluster, group, requested);
    if (execute && live === null && waitMs !== undefined) await waitUntilInactive(cluster, group, waitMs, out);
    const position = expectDefined((await describeGroupPositions(cluster, groupId, [source]))[0], 'a partition has a position');
    if (!isCopyOnly)
      await warnOfUnconfirmedReplay(out, cluster, groupId, [{ ...source, currentOffset: position.committedOffset }]);
    const records = await selectRecords(cluster, { groupId, position, span, isCopyOnly });
    const notes = explainUnreadRecords(position, { records, hasMore: false, unreadable: null });
    if (!isCopyOnly && records.length > 0) for (const note of notes) out.warn(note);
    const copies = copyTo === undefined ? [] : recordsToCopy(records);
    const decoder = new SchemaDecoder(context, args);
    await decoder.decode(records);
    const preview =
      live && (await applyLiveSkip(cluster, groupId, position, records, { ...live, copier: null, validateOnly: true }));
    if (preview !== null) reportEffects(out, preview, { isDryRun: !execute });
    const apply = async (send: RecordCopier['send']): Promise<LiveReset | null> => {
      const copier = copyTo === undefined ? null : { topic: copyTo, send };
      if (live !== null) return applyLiveSkip(cluster, groupId, position, records, { ...live, copier });
      await (isCopyOnly && copier !== null
        ? copyRecords(copies, copier)
        : applySkip(cluster, groupId, position, records, copier));
      return null;
    };
    const reset = execute ? await withSender(cluster, apply) : null;
    const skipped = isCopyOnly ? [] : records;
    const lastSkipped = skipped.at(-1)?.offset;
    const newOffset = lastSkipped === undefined ? position.committedOffset : lastSkipped + 1;
    const name = `${source.topic}-${source.partition}`;
    const summary = [
      ...(copyTo === undefined ? [] : [`${execute ? 'copied' : 'would copy'} ${copies.length} record(s) to ${copyTo}`]),
      ...(isCopyOnly ? [] : [`${execute ? 'skipped' : 'would skip'} ${skipped.length} record(s) of ${name}`]),
    ];
    await out.sheet({
      name,
      data: {
        groupId,
        ...source,
        isDryRun: !execute,
        currentOffset: position.committedOffset,
        newOffset,
        skipped: skipped.length,
        copied: copies.length,
        records: records.map((record) => unreadRecordData(record, decoder)),
      },
      lines: () => [...records.flatMap((record) => unreadRecordLines(record, decoder)), ...summary],
    });
    const [first, last] = [records[0]?.offset, records.at(-1)?.offset];
    if (first === undefined || last === undefined) {
      return out.note(`${groupId} is already at offset ${position.committedOffset} of ${name}; nothing was changed`);
    }
    if (copyTo !== undefined && copies.length < records.length) out.warn('aborted records are not copied');
    if (execute && !isCopyOnly) offerUndo(out, groupId, [{ ...source, currentOffset: position.committedOffset }], live !== null);
    if (live !== null && reset !== null && reset.unread.length > 0) {
      return reportOwners(out, cluster, { groupId, reset, waitMs: live.waitMs });
    }
    if (execute)
      return isCopyOnly ? undefined : out.note(`start the consumers of ${groupId}: they continue at offset ${newOffset}`);
    if (!isCopyOnly && records.length > 1) out.warn(`the consumers may not have processed the records before offset ${last}`);
    const isBlocked = !isCopyOnly && live === null && !isInactive(group);
    if (isBlocked) out.warn(`${groupId} has ${group.members.length} member(s); ${activeGroupHint}`);
    const options = [
      `--offset ${spanText({ first, last })}`,
      ...(copyTo === undefined ? [] : [shellQuote(`--copy-to=${copyTo}`)]),
      ...(isCopyOnly ? ['--copy-only'] : []),
      ...(args.live ? ['--live'] : []),
      ...(args.uncommitted === undefined ? [] : [`--uncommitted ${args.uncommitted}`]),
      ...(waitMs === undefined ? [] : [`--wait ${waitMs}ms`]),
    ];
    const next = `${partitionArgs('skip', groupId, source)} ${options.join(' ')} --execute`;
    return out.note(`nothing was changed; to apply this, run \`jackdaw ${next}\``);
  },
});

function parseSpan(given: string): RecordSpan {
  const [, first, last = first] = /^(\d{1,15})(?:-(\d{1,15}))?$/.exec(given) ?? [];
  if (first !== undefined && Number(first) <= Number(last)) return { first: Number(first), last: Number(last) };
  throw new UsageError(`--offset: "${given}" is neither an offset nor a range such as 17-20`);
}

async function onePartition(cluster: Cluster, selector: string): Promise<TopicPartition> {
  const [first, ...others] = await selectPartitions(cluster, selector);
  if (first !== undefined && others.length === 0) return first;
  throw new UsageError(`--topic ${selector} selects ${others.length + 1} partitions`, `select one, as in ${first?.topic}:0`);
}

/**
 * Waits until the group has no members. It does not throw on timeout: the skip that follows then fails with an error that names
 * the members.
 */
async function waitUntilInactive(cluster: Cluster, group: GroupActivity, timeoutMs: number, out: Output): Promise<void> {
  if (isInactive(group)) return;
  out.note(`waiting for the members of ${group.groupId} to leave`);
  for (const deadlineMs = performance.now() + timeoutMs; performance.now() < deadlineMs; await sleep(pollIntervalMs)) {
    if (isInactive(await describeGroupActivity(cluster, group.groupId))) return;
  }
}

interface Selection {
  readonly groupId: string;
  readonly position: GroupPosition;
  /** Null selects the group's next record. */
  readonly span: RecordSpan | null;
  readonly isCopyOnly: boolean;
}

async function selectRecords(cluster: Cluster, selection: Selection): Promise<readonly UnreadRecord[]> {
  const { groupId, position, span, isCopyOnly } = selection;
  const reader = pageReaderOf(cluster);
  if (span === null) {
    const unread = await readUnreadRecords(reader, position, { maxRecords: 1, maxBytes: maxUnreadBytes });
    if (unread.records.length > 0) return unread.records;
    const problem = `${groupId} has no record to skip in ${position.topic}-${position.partition}`;
    throw new CommandError('NO_RECORD', [problem, ...explainUnreadRecords(position, unread)].join('. '));
  }
  return (isCopyOnly ? readRecordSpan : planSkip)(reader, position, span, maxUnreadBytes).catch((error: unknown) => {
    if (!(error instanceof OffsetChangeError) || error.code !== 'OFFSET_MOVED') throw error;
    const peek = `see \`jackdaw ${partitionArgs('peek', groupId, position)} -n 20\``;
    const hint = `${peek}; a later record can be skipped only together with those before it, as --offset FIRST-LAST`;
    throw new CommandError(error.code, `${error.message}; nothing was changed`, { hint });
  });
}
