/**
 * `jackdaw partition list`: lists ongoing reassignments with their progress and estimated remaining time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { listReassignments, type Cluster, type OngoingReassignment } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { exitCodes, type ExitCode } from '../../failure.ts';
import { duration, flag, text } from '../../input/options.ts';
import { formatBytes } from '../../input/quantities.ts';
import { callOff, currentLimits } from '../../moves/carry-out.ts';
import { clearLimits, limitedOf, setLimit } from '../../moves/limit.ts';
import { progressListing, summary, whenNoneMoves } from '../../moves/listing.ts';
import { throttleOf } from '../../moves/move-options.ts';
import { obstacleLines } from '../../moves/obstacles.ts';
import { parseSelection, type Selection } from '../../moves/plan.ts';
import { MovesWatch, type MovesLook } from '../../moves/watch-moves.ts';
import { listingLines } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

/** The interval between the two samples from which the copy rate is computed. */
const lookMs = 1_000;

export const command = defineCommand({
  build: (yargs) =>
    yargs
      .positional('partitions', { type: 'string', array: true, describe: 'Only these partitions: TOPIC, TOPIC:0 or TOPIC:0,2' })
      .option('watch', { ...flag('Refresh until Ctrl-C'), alias: 'w' })
      .option('interval', { ...duration('interval', 'Refresh interval for --watch'), default: '1s' })
      .option('cancel', flag('Cancel the reassignments and keep the original replicas'))
      .option('throttle', text('throttle', 'Reassignment throttle per broker, in bytes per second, or off')),
  run: async (args, context): Promise<ExitCode> => {
    const selections = (args.partitions ?? []).map(parseSelection);
    const cluster = await context.connect();
    const isMeant = (one: OngoingReassignment): boolean => isSelected(one, selections);
    if (args.cancel) return callOff(context, selections.length === 0 ? null : (await listReassignments(cluster)).filter(isMeant));
    await changeLimit(context, cluster, throttleOf(args));
    const watched = new MovesWatch(cluster, isMeant);
    if (args.watch) {
      await watch(context, Number(args.interval ?? lookMs), async (paint) => {
        const { moves, obstacles } = await watched.look();
        if (moves.length === 0) return [whenNoneMoves];
        const lines = await listingLines(progressListing(moves), context.out.format, paint);
        return [...lines, '', summary(moves), ...obstacleLines(obstacles, paint).map((line) => context.out.typeable(line))];
      });
      return exitCodes.done;
    }
    const { moves, obstacles } = await twoLooks(watched);
    await context.out.listing(progressListing(moves));
    if (!context.out.isForPeople) return exitCodes.done;
    if (moves.length > 1) context.out.note(summary(moves));
    for (const line of obstacleLines(obstacles, context.out.paintErr)) context.out.note(line);
    if (moves.length === 0) await tellLimit(context, cluster);
    return exitCodes.done;
  },
});

function isSelected({ topic, partition }: OngoingReassignment, selections: readonly Selection[]): boolean {
  if (selections.length === 0) return true;
  return selections.some((one) => one.topic === topic && (one.partitions?.includes(partition) ?? true));
}

async function twoLooks(watched: MovesWatch): Promise<MovesLook> {
  const first = await watched.look();
  if (first.moves.length === 0) return first;
  await sleep(lookMs);
  return watched.look();
}

async function changeLimit(context: Context, cluster: Cluster, throttle: number | null | undefined): Promise<void> {
  if (throttle === undefined) return;
  if (throttle === null) {
    await clearLimits(cluster, await currentLimits(cluster));
    context.out.note('removed the reassignment throttle');
    return;
  }
  await setLimit(cluster, (await listReassignments(cluster)).map(limitedOf), throttle);
  context.out.note(`reassignments are now throttled to ${formatBytes(throttle)}/s per broker`);
}

/** Reports a replication throttle that is still set, because its configs outlive the reassignments. */
async function tellLimit(context: Context, cluster: Cluster): Promise<void> {
  const { brokers } = await currentLimits(cluster);
  if (brokers.size === 0) return;
  const rate = formatBytes(Math.min(...brokers.values()));
  const text = `a reassignment throttle of ${rate}/s is still set on broker ${[...brokers.keys()].join(', ')}`;
  context.out.note(`${text}; remove it with \`jackdaw partition list --throttle off\``);
}
