/**
 * `jackdaw queue redrive`: sends dead letters back to their topics, or discards them. A dry run comes first, so that the user
 * sees the destinations and the affected groups before confirming.
 */
import { discardDeadLetters, otherGroupsOf, redrive, withSender } from '@jackdaw/client';
import type { Cluster, DeadLetterRange, DeadLetterTopic, RedriveReport } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { CommandError, exitCodes, UsageError, type ExitCode } from '../../failure.ts';
import { confirm, describeTarget, hasTerminal } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { flag, text } from '../../input/options.ts';
import { shellQuote } from '../../invocation.ts';
import type { Output } from '../../output/output.ts';
import { escapeControls } from '../../output/table.ts';
import { openDeadLetters, resolveDeadLetters } from '../../queue/dead-letter-topics.ts';
import { findReaders } from '../../queue/topic-readers.ts';
import { parseRecordArgs } from '../../schedule/records.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('name', { type: 'string', demandOption: true, describe: 'A queue, or any dead-letter topic' })
      .positional('records', { type: 'string', array: true, describe: 'Dead letters, each as PARTITION:OFFSET; default all' })
      .option('group', { ...text('group', 'Only the dead letters of this share group'), alias: 'g' })
      .option('discard', flag('Mark the dead letters as handled without sending them'))
      .option('dry-run', flag('Show what would be sent, and change nothing')),
  run: async ({ name, records: recordArgs = [], group: groupId, discard, 'dry-run': isDryRun }, context) => {
    if (discard && groupId !== undefined)
      throw new UsageError('--discard cannot be combined with --group', 'name the records instead');
    const records = parseRecordArgs(recordArgs, `queue dead-letters ${shellQuote(name)}`);
    const requested = records.map(({ partition, offset }) => ({ partition, from: offset, to: offset + 1 }));
    const cluster = await context.connect({ withCodecs: true });
    const { deadLetterTopic, queueTopic } = await resolveDeadLetters(cluster, name);
    const topic = await openDeadLetters(cluster, deadLetterTopic);
    const selection = topic.remaining(requested.length === 0 ? null : requested);
    const skipped = requested.length - sizeOf(selection);
    if (skipped > 0) {
      const missing = requested.filter((one) => topic.remaining([one]).length === 0).map((one) => `${one.partition}:${one.from}`);
      const message = `nothing was changed, because these were already redriven, discarded or deleted: ${missing.join(', ')}`;
      throw new CommandError('UNKNOWN_DEAD_LETTER', message, {
        hint: `leave them out; see \`jackdaw queue dead-letters ${shellQuote(name)}\``,
      });
    }
    if (discard) return await discardSelection(context, topic, { name, selection, isDryRun });

    const { signal, out } = context;
    const allowedTopics = queueTopic === null ? undefined : [queueTopic];
    const plan = await redrive(topic, { selection, groupId, allowedTopics, send: null, signal });
    if (signal.aborted) return exitCodes.interrupted;
    const otherGroups = await warnOfOtherGroups(out, cluster, plan);
    if (isDryRun || plan.sent === 0) return await printReport(out, plan, { topic: deadLetterTopic, isDryRun, otherGroups });

    const targets = plan.targets.map((target) => target.topic);
    const warning = `${plan.sent} dead letter(s) will be sent to ${targets.join(', ')} at ${describeTarget(context, cluster)}`;
    const expectSameTopics = await pinTopics(context, cluster, [deadLetterTopic, ...targets]);
    // A redrive destroys nothing, so a script needs no `--yes`. The prompt lets a user review the destinations.
    if (hasTerminal(context)) await confirm(context, { warning, answer: name });
    else out.note(warning);
    await expectSameTopics();
    // Read the dead-letter topic's state again, because another redrive may have run while the prompt was open.
    const current = await openDeadLetters(cluster, deadLetterTopic);
    const report = await withSender(cluster, (send) =>
      redrive(current, { selection, groupId, allowedTopics: targets, send, signal }),
    );
    const code = await printReport(out, report, { topic: deadLetterTopic, isDryRun, otherGroups });
    if (!context.signal.aborted) return code;
    const retry = requested.length === 0 ? 'the same command again' : 'it again with the remaining positions';
    out.warn(`interrupted; run ${retry} to send the rest`);
    return exitCodes.interrupted;
  },
});

function sizeOf(ranges: readonly DeadLetterRange[]): number {
  return ranges.reduce((sum, { from, to }) => sum + to - from, 0);
}

async function discardSelection(
  context: Context,
  topic: DeadLetterTopic,
  { name, selection, isDryRun }: { readonly name: string; readonly selection: DeadLetterRange[]; readonly isDryRun: boolean },
): Promise<ExitCode> {
  const { cluster } = topic.reader;
  const discarded = sizeOf(selection);
  if (!isDryRun && discarded > 0) {
    const target = describeTarget(context, cluster);
    const warning = `${discarded} dead letter(s) of "${topic.name}" at ${target} will never be redriven`;
    const expectSameTopics = await pinTopics(context, cluster, [topic.name]);
    await confirm(context, { warning, answer: name });
    await expectSameTopics();
    await withSender(cluster, (send) => discardDeadLetters(topic, selection, send));
  }
  await context.out.sheet({
    name: topic.name,
    data: { deadLetterTopic: topic.name, isDryRun, discarded },
    lines: () => [`${isDryRun ? 'would discard' : 'discarded'} ${discarded} dead letter(s) of ${topic.name}`],
  });
  return exitCodes.done;
}

/**
 * Warns about other groups that read the redrive's target topics and will also get the records. Returns those groups by topic.
 */
async function warnOfOtherGroups(out: Output, cluster: Cluster, { targets }: RedriveReport): Promise<Map<string, string[]>> {
  const { groupsByTopic, isComplete } = await findReaders(
    cluster,
    targets.map(({ topic }) => topic),
  );
  const others = new Map(targets.map((target) => [target.topic, otherGroupsOf(target, groupsByTopic.get(target.topic) ?? [])]));
  for (const [topic, groups] of others) {
    if (groups.length === 0) continue;
    const names = escapeControls(groups.join(', '));
    out.warn(`every group that reads ${topic} receives these records, even if it processed them before: ${names}`);
  }
  if (!isComplete) out.warn('some groups could not be checked; every group that reads a topic receives the redriven records');
  return others;
}

async function printReport(
  out: Output,
  report: RedriveReport,
  { topic, isDryRun, otherGroups }: { topic: string; isDryRun: boolean; otherGroups: ReadonlyMap<string, readonly string[]> },
): Promise<ExitCode> {
  const { sent, gone, failed, withoutHeaders, problems } = report;
  const targets = report.targets.map(({ topic: name, count }) => ({
    topic: name,
    count,
    otherGroups: otherGroups.get(name) ?? [],
  }));
  const lines = targets.map((target) => `${isDryRun ? 'would send' : 'sent'} ${target.count} dead letter(s) to ${target.topic}`);
  await out.sheet({
    name: topic,
    data: { deadLetterTopic: topic, isDryRun, sent, withoutHeaders, gone, failed, targets, problems },
    lines: () => (sent + gone + failed === 0 ? [`no dead letters to redrive in ${topic}`] : lines),
  });
  if (withoutHeaders > 0) out.warn(`${withoutHeaders} record(s) lack their headers, because the originals are gone`);
  if (gone + failed === 0) return exitCodes.done;
  const unlisted = gone + failed - problems.length;
  out.errorLines([
    ...problems.map(({ partition, offset, kind, reason }) => {
      return `error: ${kind === 'gone' ? 'ORIGINAL_GONE' : 'NOT_REDRIVEN'}: ${partition}:${offset}: ${escapeControls(reason)}`;
    }),
    ...(unlisted > 0 ? [`error: NOT_REDRIVEN: ${unlisted} more`] : []),
    `hint: they still count as dead; to give up on one, run \`jackdaw queue redrive ${topic} PARTITION:OFFSET --discard\``,
  ]);
  return sent === 0 ? exitCodes.failed : exitCodes.partial;
}
