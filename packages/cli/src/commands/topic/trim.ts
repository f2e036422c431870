/**
 * `jackdaw topic trim`: deletes a topic's oldest records, or all of them. The topic, its configs and its offsets stay.
 */
import {
  applyTrim,
  hasDeliveryDelay,
  planTrims,
  epochTimeProblem,
  type KafkaError,
  type Trim,
  type TrimBoundary,
} from '@jackdaw/client';
import { defineCommand } from '../../command.ts';
import { exitCodes, UsageError } from '../../failure.ts';
import { selectPartitions } from '../../find-topic.ts';
import { confirm, describeTarget } from '../../input/confirm.ts';
import { pinTopics } from '../../input/pin-topics.ts';
import { flag, integer, text } from '../../input/options.ts';
import { parseZonedTimestamp } from '../../input/quantities.ts';
import { exitCodeOfOutcomes, printDone } from '../../outcomes.ts';

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('topic', { type: 'string', demandOption: true, describe: 'A topic, or topic:0,1 for specific partitions' })
      .option('all', flag('Delete all records'))
      .option('before', text('before', 'Delete up to the first record at or after this time, such as -7d or 2026-11-22T00:00Z'))
      .option('before-offset', integer('before-offset', 'Delete the records below this offset', { min: 0 }))
      .option('dry-run', flag('Show what would be deleted')),
  run: async (args, context) => {
    const boundary = boundaryOf(args.all, args.before, args['before-offset']);
    const cluster = await context.connect();
    const plan = await planTrims(cluster, await selectPartitions(cluster, args.topic), boundary);
    for (const trim of plan) expectWithinLog(trim);
    const count = plan.reduce((sum, trim) => sum + countOf(trim), 0);
    const topic = plan[0]?.topic ?? args.topic;
    const isTime = typeof boundary === 'object' && 'timestamp' in boundary;
    const before = isTime ? ` before ${new Date(boundary.timestamp).toJSON()}` : '';
    if (isTime && boundary.timestamp > Date.now()) context.out.warn(`--before: ${args.before} is in the future`);
    if (plan.some((trim) => trim.newStartOffset === trim.endOffset) && (await hasDeliveryDelay(cluster, topic))) {
      context.out.note(`topic "${topic}" has a delivery delay; records that are not due yet are hidden, and are not deleted`);
    }
    if (count > 0 && !args['dry-run']) {
      const target = describeTarget(context, cluster);
      const age = isTime ? `, from${before},` : '';
      const warning = `about ${count} record(s) of topic "${topic}" at ${target}${age} will be permanently deleted`;
      const expectSameTopics = await pinTopics(context, cluster, [topic]);
      await confirm(context, { warning, answer: topic });
      await expectSameTopics();
    }
    const rows: (Trim & { readonly name: string; readonly error: KafkaError | undefined })[] = [];
    const reportProgress = (error: unknown): never => {
      const trimmed = rows.filter((row) => row.error === undefined && countOf(row) > 0).length;
      context.out.warn(`${trimmed} partition(s) were trimmed before this error, and the next one may have been`);
      throw error;
    };
    for (const trim of plan) {
      const error = args['dry-run'] || countOf(trim) === 0 ? undefined : await applyTrim(cluster, trim).catch(reportProgress);
      rows.push({ ...trim, name: `${trim.topic}-${trim.partition}`, error });
    }
    await printDone(context.out, rows, {
      rows,
      columns: [
        { header: 'TOPIC', value: (row) => row.topic },
        { header: 'PARTITION', align: 'right', value: (row) => row.partition },
        { header: 'OLD START', align: 'right', value: (row) => row.startOffset },
        { header: 'NEW START', align: 'right', value: (row) => row.newStartOffset, tone: () => 'accent' },
      ],
      name: (row) => row.name,
      data: ({ name: _name, endOffset: _endOffset, error, ...trim }) => ({
        ...trim,
        ok: error === undefined,
        ...(error === undefined ? {} : { newStartOffset: trim.startOffset, error: error.codeName, message: error.message }),
      }),
    });
    if (args['dry-run'] || count === 0) {
      context.out.note(
        count === 0
          ? `there is nothing to delete${before}`
          : `nothing was changed; about ${count} record(s)${before} would be deleted`,
      );
      return exitCodes.done;
    }
    return exitCodeOfOutcomes(rows.filter((row) => countOf(row) > 0));
  },
});

function boundaryOf(isAll: boolean, before: string | undefined, offset: number | undefined): TrimBoundary {
  const problem = before === undefined ? null : epochTimeProblem(before);
  if (problem !== null) throw new UsageError(`--before: ${problem}`);
  const given: TrimBoundary[] = [
    ...(isAll ? ['latest' as const] : []),
    ...(before === undefined ? [] : [{ timestamp: parseZonedTimestamp(before, '--before') }]),
    ...(offset === undefined ? [] : [{ offset }]),
  ];
  const [boundary] = given;
  if (boundary !== undefined && given.length === 1) return boundary;
  throw new UsageError('specify exactly one of --all, --before and --before-offset', 'for example --before -7d');
}

function expectWithinLog({ topic, partition, newStartOffset, endOffset }: Trim): void {
  if (newStartOffset <= endOffset) return;
  throw new UsageError(
    `--before-offset: ${topic}-${partition} ends at offset ${endOffset}, before ${newStartOffset}`,
    `select partitions as in ${topic}:0,1, or use --all`,
  );
}

function countOf({ startOffset, newStartOffset }: Trim): number {
  return newStartOffset - startOffset;
}
