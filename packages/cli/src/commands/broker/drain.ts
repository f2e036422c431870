/**
 * `jackdaw broker drain ID…`: moves all replicas and leaderships off the given brokers and assigns them no new ones.
 */
import { alterReassignments, listReassignments, mayAlterCluster, type Cluster } from '@jackdaw/client';
import { changesToCancelDrain } from '@jackdaw/client/drain';
import { someNames } from '@jackdaw/metadata';
import { beginDrain, changeBalance, followDrain, isLeaving } from '../../balance/drain.ts';
import { expectKnown, planDrain, type DrainPlan } from '../../balance/drain-plan.ts';
import { expectBalancer, readBalance, type BalanceState } from '../../balance/balance-state.ts';
import { defineCommand, type Context } from '../../command.ts';
import { expectAllTopicsVisible, warnAboutHiddenTopics } from '../../hidden-topics.ts';
import { CommandError, UsageError } from '../../failure.ts';
import { duration, expectNames, flag } from '../../input/options.ts';
import { parseInteger } from '../../input/quantities.ts';
import { planListing } from '../../moves/listing.ts';
import { brokersText } from '../../moves/obstacles.ts';
import { minIsrByTopic } from '../../min-isr.ts';

const defaultIntervalMs = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('ids', { type: 'string', array: true, demandOption: true, describe: 'The node.id of each broker' })
      .option('dry-run', flag('Show the plan without running it'))
      .option('watch', { ...flag('Show progress until the broker is empty'), alias: 'w' })
      .option('interval', { ...duration('interval', 'Refresh interval for --watch'), default: '1s' })
      .option('cancel', flag('Cancel the drain and rebalance')),
  run: async (args, context) => {
    if (args.cancel && (args.watch || args['dry-run']))
      throw new UsageError('--cancel cannot be combined with --watch or --dry-run');
    const ids = expectNames('broker', args.ids, undefined).map((id) => parseInteger(id, 'id', { min: 0 }));
    const cluster = await context.connect();
    await expectBalancer(cluster);
    const situation = await readBalance(cluster);
    if (args.cancel) return await cancel(context, { cluster, situation, ids });
    if (args.watch) await expectAllTopicsVisible(cluster, 'the drain has finished');
    else await warnAboutHiddenTopics(context, cluster);
    const intervalMs = Number(args.interval ?? defaultIntervalMs);
    try {
      const names = situation.topics.map(({ name }) => name);
      const plan = planDrain(situation, ids, { minIsr: await minIsrByTopic(cluster, names) });
      if (!args['dry-run']) await beginDrain(cluster, situation, ids);
      await show(context, plan, args['dry-run'] ? 'planned' : 'moving soon');
      if (args['dry-run']) return context.out.note('nothing was changed');
      if (!args.watch) {
        const moves = `${brokersText(ids)}: ${plan.moves.length} partition(s) to reassign`;
        context.out.note(`${moves}; follow the progress with \`jackdaw broker drain ${ids.join(' ')} --watch\``);
      }
    } catch (error) {
      // With `--watch`, keep following a drain that is already running, even if a new one would be rejected, for example because
      // a broker is down.
      const isWatchable = args.watch && !args['dry-run'] && ids.every((id) => situation.drain.has(id));
      if (!(error instanceof CommandError && isWatchable)) throw error;
      context.out.warn(error.message);
    }
    if (situation.isPaused)
      context.out.warn('balancing is paused; nothing will move until you run `jackdaw cluster balance --resume`');
    if (args.watch) context.out.note(outcomeOf(ids, await followDrain(context, cluster, { ids, intervalMs })));
  },
});

function outcomeOf(ids: readonly number[], isDrained: boolean): string {
  if (!isDrained)
    return `the drain continues in the background; cancel it with \`jackdaw broker drain ${ids.join(' ')} --cancel\``;
  const [them, id] = ids.length === 1 ? ['it', ids.join()] : ['each', 'ID'];
  return `${brokersText(ids)}: drained; stop ${them}, then unregister it with \`jackdaw broker remove ${id}\``;
}

async function show({ out }: Context, { moves, lostRacks, onFewerMachines }: DrainPlan, status: string): Promise<void> {
  if (moves.length > 0 || !out.isHumanReadable) await out.listing(planListing(moves, () => status));
  for (const rack of lostRacks) {
    out.warn(`rack ${rack} has no other broker that accepts replicas, so some partitions may get two replicas in one rack`);
  }
  if (onFewerMachines.length > 0) {
    out.warn(`${onFewerMachines.length} partition(s) will have several replicas on one machine: ${someNames(onFewerMachines)}`);
  }
}

interface Cancelled {
  readonly cluster: Cluster;
  readonly situation: BalanceState;
  readonly ids: readonly number[];
}

async function cancel({ out }: Context, { cluster, situation, ids }: Cancelled): Promise<void> {
  for (const id of ids) expectKnown(situation, id);
  const { drain, mode } = situation;
  const wrong = ids.find((id) => !drain.has(id));
  if (wrong !== undefined) {
    const hint = drain.size === 0 ? 'no broker is being drained' : `brokers being drained: ${[...drain].join(', ')}`;
    throw new CommandError('NOT_DRAINED', `broker ${wrong} is not being drained`, { hint });
  }
  const findLeaving = async () => (await listReassignments(cluster)).filter((one) => isLeaving(one, ids));
  // Cancelling the drain's reassignments is the second step, and needs another ACL than the first.
  if ((await findLeaving()).length > 0 && !(await mayAlterCluster(cluster))) {
    const message = "cancelling the drain's reassignments requires ALTER on the cluster; nothing was changed";
    throw new CommandError('CLUSTER_AUTHORIZATION_FAILED', message);
  }
  await changeBalance(cluster, changesToCancelDrain(situation, ids));
  const leaving = await findLeaving();
  await alterReassignments(
    cluster,
    leaving.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
  );
  const share =
    mode === 'off' ? 'it keeps its current replicas, because balancing is off' : 'partitions will be rebalanced onto it';
  out.note(`${brokersText(ids)}: drain cancelled; ${share}`);
}
