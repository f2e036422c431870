/**
 * `jackdaw partition list`: lists ongoing reassignments with their progress and estimated remaining time.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { minOf } from '@jackdaw/base';
import { listReassignments, type Cluster, type OngoingReassignment } from '@jackdaw/client';
import { defineCommand, type Context } from '../../command.ts';
import { exitCodes, type ExitCode } from '../../failure.ts';
import { duration, flag, text } from '../../input/options.ts';
import { formatBytes } from '../../input/quantities.ts';
import { cancelMoves, currentLimits } from '../../moves/execute.ts';
import { clearThrottles, toThrottledMove, setThrottle } from '../../moves/throttle.ts';
import { progressListing, summary, whenNoneMoves } from '../../moves/listing.ts';
import { throttleOf } from '../../moves/move-options.ts';
import { obstacleLines } from '../../moves/obstacles.ts';
import { parseSelection, type Selection } from '../../moves/plan.ts';
import { MovesWatch, type MovesSnapshot } from '../../moves/watch-moves.ts';
import { listingLines } from '../../output/output.ts';
import { watch } from '../../output/watch.ts';

/** The interval between the two samples from which the copy rate is computed. */
const sampleIntervalMs = 1_000;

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
    if (args.cancel)
      return cancelMoves(context, selections.length === 0 ? null : (await listReassignments(cluster)).filter(isMeant));
    await changeThrottle(context, cluster, throttleOf(args));
    const watched = new MovesWatch(cluster, isMeant);
    if (args.watch) {
      await watch(context, Number(args.interval ?? sampleIntervalMs), async (paint) => {
        const { moves, obstacles } = await watched.poll();
        if (moves.length === 0) return [whenNoneMoves];
        const lines = await listingLines(progressListing(moves), context.out.format, paint);
        return [...lines, '', summary(moves), ...obstacleLines(obstacles, paint).map((line) => context.out.expandCommands(line))];
      });
      return exitCodes.done;
    }
    const { moves, obstacles } = await sampleTwice(watched);
    await context.out.listing(progressListing(moves));
    if (!context.out.isHumanReadable) return exitCodes.done;
    if (moves.length > 1) context.out.note(summary(moves));
    for (const line of obstacleLines(obstacles, context.out.paintErr)) context.out.note(line);
    if (moves.length === 0) await reportLeftoverThrottle(context, cluster);
    return exitCodes.done;
  },
});

function isSelected({ topic, partition }: OngoingReassignment, selections: readonly Selection[]): boolean {
  if (selections.length === 0) return true;
  return selections.some((one) => one.topic === topic && (one.partitions?.includes(partition) ?? true));
}

async function sampleTwice(watched: MovesWatch): Promise<MovesSnapshot> {
  const first = await watched.poll();
  if (first.moves.length === 0) return first;
  await sleep(sampleIntervalMs);
  return watched.poll();
}

async function changeThrottle(context: Context, cluster: Cluster, throttle: number | null | undefined): Promise<void> {
  if (throttle === undefined) return;
  if (throttle === null) {
    await clearThrottles(cluster, await currentLimits(cluster));
    context.out.note('removed the reassignment throttle');
    return;
  }
  await setThrottle(cluster, (await listReassignments(cluster)).map(toThrottledMove), throttle);
  context.out.note(`reassignments are now throttled to ${formatBytes(throttle)}/s per broker`);
}

/** Reports a replication throttle that is still set, because its configs outlive the reassignments. */
async function reportLeftoverThrottle(context: Context, cluster: Cluster): Promise<void> {
  const { brokers } = await currentLimits(cluster);
  if (brokers.size === 0) return;
  const rate = formatBytes(minOf(brokers.values()));
  const text = `a reassignment throttle of ${rate}/s is still set on broker ${[...brokers.keys()].join(', ')}`;
  context.out.note(`${text}; remove it with \`jackdaw partition list --throttle off\``);
}
