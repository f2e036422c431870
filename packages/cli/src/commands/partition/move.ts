/**
 * `jackdaw partition move`: reassigns partitions to other brokers, or moves one broker's replicas to another.
 */
import { defineCommand, type Context } from '../../command.ts';
import { UsageError, type ExitCode } from '../../failure.ts';
import { text } from '../../input/options.ts';
import { cancelMoves, executeMoves, readSituation } from '../../moves/execute.ts';
import { expectPlainCancel, withMoveOptions } from '../../moves/move-options.ts';
import {
  moveTo,
  parseBrokers,
  parseSelection,
  replaceBrokers,
  select,
  type Selection,
  type ClusterState,
} from '../../moves/plan.ts';

export const command = defineCommand({
  build: (yargs) =>
    withMoveOptions(
      yargs
        .positional('partitions', {
          type: 'string',
          array: true,
          describe: 'TOPIC, TOPIC:0 or TOPIC:0,2; with --from, the default is all partitions',
        })
        .option('to', text('to', 'The new replica list, as broker ids, with the preferred leader first'))
        .option('from', text('from', 'Move only the replicas on these brokers')),
    ),
  run: async (args, context): Promise<ExitCode> => {
    expectPlainCancel(args);
    const selections = (args.partitions ?? []).map(parseSelection);
    if (args.cancel) return cancel(context, selections);
    if (args.to === undefined) throw new UsageError('no target brokers specified', 'for example --to 4,5,6');
    if (selections.length === 0 && args.from === undefined) {
      throw new UsageError('no partitions specified', 'specify a topic, TOPIC:PARTITION, or a broker with --from');
    }
    const to = parseBrokers(args.to, '--to');
    const from = args.from === undefined ? null : parseBrokers(args.from, '--from');
    const both = to.find((id) => from?.includes(id));
    if (both !== undefined) throw new UsageError(`broker ${both} is in both --from and --to`);
    const situation = await readSituation(await context.connect());
    const chosen = select(selections.length === 0 ? allTopics(situation) : selections, situation);
    return executeMoves(context, from === null ? moveTo(chosen, to) : replaceBrokers(chosen, { from, to }), args);
  },
});

function allTopics({ topics }: ClusterState): Selection[] {
  return [...topics.keys()].map((topic) => ({ topic, partitions: null }));
}

async function cancel(context: Context, selections: readonly Selection[]): Promise<ExitCode> {
  if (selections.length === 0)
    throw new UsageError(
      'no reassignments specified to cancel',
      'specify the partitions, or use `jackdaw partition list --cancel`',
    );
  return cancelMoves(context, select(selections, await readSituation(await context.connect())));
}
