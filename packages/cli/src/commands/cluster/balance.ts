/**
 * `jackdaw cluster balance`: shows the cluster's balance and ongoing reassignments, starts rebalancing, or pauses and resumes
 * the balancer.
 *
 * All balancer state is stored as configs in the metadata, so it survives controller failover and the command need not keep
 * running.
 */
import { storageFanOut, type Cluster } from '@jackdaw/client';
import { changeBalance } from '../../balance/drain.ts';
import { overviewOf, overviewSheet } from '../../balance/overview.ts';
import { balanceKeys, expectBalancer, readBalance, type BalanceSituation } from '../../balance/situation.ts';
import { defineCommand, type Context } from '../../command.ts';
import { UsageError } from '../../failure.ts';
import { duration, flag } from '../../input/options.ts';
import { planListing, progressListing, summary } from '../../moves/listing.ts';
import { ProgressMeter } from '../../moves/progress.ts';
import { listingLines, sheetLines, type Sheet } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

const defaultIntervalMs = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .option('now', flag('Give every broker its share'))
      .option('dry-run', flag('List the moves that would make it even'))
      .option('pause', flag('Begin no more moves, until --resume'))
      .option('resume', flag('Go on after --pause'))
      .option('watch', { ...flag('Draw it again and again until Ctrl-C'), alias: 'w' })
      .option('interval', { ...duration('interval', 'With --watch: how often'), default: '1s' }),
  run: async (args, context) => {
    if (args.pause && args.resume) throw new UsageError('--pause and --resume exclude each other');
    if (args['dry-run'] && (args.pause || args.resume))
      throw new UsageError('--dry-run changes nothing: leave it out, or the other');
    const cluster = await context.connect();
    await expectBalancer(cluster);
    if (args.pause || args.resume) await setPaused(context, cluster, args.pause);
    const situation = await readBalance(cluster);
    if (args['dry-run']) return await showMoves(context, situation);
    if (args.now) await fillAll(context, cluster, situation);
    if (args.watch) return await follow(context, cluster, Number(args.interval ?? defaultIntervalMs));
    if (!args.pause && !args.resume && !args.now) await context.out.sheet(sheetOf(context, situation));
  },
});

function sheetOf({ out }: Context, situation: BalanceSituation): Sheet {
  return overviewSheet(overviewOf(situation), (text) => out.typeable(text));
}

async function setPaused({ out }: Context, cluster: Cluster, isPaused: boolean): Promise<void> {
  await changeBalance(cluster, [{ key: balanceKeys.paused, operation: 'set', value: String(isPaused) }]);
  out.note(isPaused ? 'paused: no more moves begin; those that are under way go on' : 'resumed: moves begin again');
}

async function showMoves({ out }: Context, situation: BalanceSituation): Promise<void> {
  const { moves } = overviewOf(situation);
  await out.listing({ ...planListing(moves, () => 'would move'), whenEmpty: 'nothing would move: the cluster is even' });
  if (moves.length > 0) out.note('nothing was changed; `jackdaw cluster balance --now` does it');
}

async function fillAll({ out }: Context, cluster: Cluster, { brokers, drain, isPaused }: BalanceSituation): Promise<void> {
  const ids = brokers.filter(({ nodeId, isFenced }) => !isFenced && !drain.has(nodeId)).map(({ nodeId }) => nodeId);
  await changeBalance(cluster, [{ key: balanceKeys.fill, operation: 'append', value: ids.join(',') }]);
  out.note(`brokers ${ids.join(', ')} get their share; see \`jackdaw cluster balance --watch\``);
  if (isPaused) out.warn('balancing is paused, so nothing moves before `jackdaw cluster balance --resume`');
}

async function follow(context: Context, cluster: Cluster, intervalMs: number): Promise<void> {
  const meter = new ProgressMeter(cluster);
  const questions = storageFanOut(cluster);
  const { format, isForPeople } = context.out;
  await watch(context, intervalMs, async (paint) => {
    const situation = await readBalance(cluster, questions);
    const lines = await sheetLines(sheetOf(context, situation), format, paint);
    if (!isForPeople || situation.ongoing.length === 0) return lines;
    const moves = meter.measure(situation.ongoing, situation.told);
    return [...lines, '', summary(moves), '', ...(await listingLines(progressListing(moves), format, paint))];
  });
}
