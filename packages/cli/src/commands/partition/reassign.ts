/**
 * `jackdaw partition reassign`: executes a plan in the JSON format of kafka-reassign-partitions.
 */
import { buffer } from 'node:stream/consumers';
import { readFileSync, writeFileSync } from 'node:fs';
import { describeLogDirs } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { UsageError, type ExitCode } from '../../failure.ts';
import { validText } from '../../input/valid-text.ts';
import { text } from '../../input/options.ts';
import { cancelMoves, executeMoves, readSituation } from '../../moves/execute.ts';
import { expectPlainCancel, withMoveOptions } from '../../moves/move-options.ts';
import { select } from '../../moves/plan.ts';
import { parsePlan, planText } from '../../moves/plan-file.ts';
import { checkLogDirs } from '../../moves/planned-log-dirs.ts';

export const command = defineCommand({
  build: (yargs) =>
    withMoveOptions(
      yargs
        .option('file', {
          ...text('file', 'The plan file, or - for standard input'),
          alias: ['f', 'reassignment-json-file'],
        })
        .option('save', text('save', 'First save a rollback plan to this file')),
    ),
  run: async (args, context): Promise<ExitCode> => {
    expectPlainCancel(args);
    if (args.file === undefined) throw new UsageError('which plan?', 'specify the plan file with -f plan.json');
    const plan = parsePlan(await readPlan(context, args.file));
    if (args.cancel) return cancelMoves(context, plan);
    const cluster = await context.connect();
    const situation = await readSituation(cluster);
    const moves = plan.flatMap(({ topic, partition, replicas }) =>
      select([{ topic, partitions: [partition] }], situation).map((one) => ({ ...one, to: replicas })),
    );
    const undecided = await checkLogDirs(plan, (brokerId) => describeLogDirs(cluster, brokerId));
    if (undecided.length > 0)
      context.out.warn(`the brokers choose the log directories of ${undecided.length} new replicas, such as ${undecided[0]}`);
    if (args.save !== undefined) {
      writeFileSync(args.save, `${planText(moves.map(({ from, ...move }) => ({ ...move, replicas: from })))}\n`);
      context.out.note(`saved the rollback plan to ${args.save}`);
    }
    return executeMoves(context, moves, args);
  },
});

async function readPlan({ stdin }: Context, file: string): Promise<string> {
  return file === '-' ? validText(await buffer(stdin), 'standard input') : validText(readFileSync(file), file);
}
