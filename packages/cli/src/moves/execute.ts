/**
 * Starts, cancels and follows partition reassignments. Shared by the `partition` commands.
 */
import {
  alterReassignments,
  describeCluster,
  describeConfigs,
  listReassignments,
  listTopics,
  partitionKey,
  type Cluster,
  type OngoingReassignment,
  type PartitionOutcome,
  type TopicPartition,
} from '@jackdaw/client';
import { balanceKeys } from '@jackdaw/client/drain';
import { minIsrByTopic } from '../min-isr.ts';
import type { Context } from '../command.ts';
import { CommandError, exitCodes, type ExitCode } from '../failure.ts';
import { printDone, exitCodeOfOutcomes } from '../outcomes.ts';
import { listingLines } from '../output/output.ts';
import { watch } from '../output/watch.ts';
import { clearThrottles, toThrottledMove, readThrottles, setThrottle } from './throttle.ts';
import { planListing, progressListing, summary, whenNoneMoves } from './listing.ts';
import { throttleOf, type MoveArgs } from './move-options.ts';
import { checkMoves, type Move, type ClusterState } from './plan.ts';
import { readMovingTopics } from './moving-topics.ts';
import { obstacleLines } from './obstacles.ts';
import { MovesWatch } from './watch-moves.ts';

const defaultIntervalMs = 1_000;

/** Reads the cluster state against which reassignment plans are validated. */
export async function readSituation(cluster: Cluster): Promise<ClusterState> {
  const { brokers } = await describeCluster(cluster);
  const { topics, ongoing } = await readMovingTopics(cluster);
  const minIsr = await minIsrByTopic(
    cluster,
    topics.map(({ name }) => name),
  );
  return {
    topics: new Map(topics.map((topic) => [topic.name, topic])),
    brokers,
    ongoing,
    minIsr,
    draining: await readDraining(cluster),
  };
}

/** Empty on Apache Kafka, and for a user who may not describe the cluster's configs. */
async function readDraining(cluster: Cluster): Promise<number[]> {
  const [defaults] = await describeConfigs(cluster.probing(), [{ type: 'broker', name: '' }], { keys: [balanceKeys.drain] });
  const ids = defaults?.entries.find(({ name }) => name === balanceKeys.drain)?.value ?? '';
  return ids.match(/\d+/g)?.map(Number) ?? [];
}

/** Validates and starts the reassignments. With `--watch`, shows their progress until they complete. */
export async function executeMoves(context: Context, moves: readonly Move[], args: MoveArgs): Promise<ExitCode> {
  const cluster = await context.connect();
  const situation = await readSituation(cluster);
  const requested = checkMoves(moves, situation, { mayReplace: args.replace });
  const throttle = throttleOf(args);
  if (requested.length === 0) {
    context.out.note('nothing to move: the partitions are already on those brokers');
    return exitCodes.done;
  }
  if (args['dry-run']) {
    await context.out.listing(planListing(requested, () => 'planned'));
    context.out.note('nothing was changed');
    return exitCodes.done;
  }
  // Set the throttle first, or the reassignments would start at full speed.
  if (typeof throttle === 'number') await setThrottle(cluster, limitedMoves(requested, situation.ongoing), throttle);
  const outcomes = await alterReassignments(
    cluster,
    requested.map(({ topic, partition, to }) => ({ topic, partition, replicas: to })),
  );
  await printBegun(context, requested, outcomes);
  const code = exitCodeOfOutcomes(outcomes);
  if (code === exitCodes.failed) await clearUnusedThrottle(context, cluster);
  else if (args.watch) await follow(context, cluster, { chosen: requested, intervalMs: args.interval ?? defaultIntervalMs });
  else if (typeof throttle === 'number') {
    context.out.note(
      'the throttle remains after the reassignments finish; remove it with `jackdaw partition list --throttle off`',
    );
  } else if (context.out.isHumanReadable) context.out.note('follow the progress with `jackdaw partition list --watch`');
  return code;
}

function limitedMoves(requested: readonly Move[], ongoing: readonly OngoingReassignment[]): Parameters<typeof setThrottle>[1] {
  const isRequested = ({ topic, partition }: TopicPartition): boolean =>
    requested.some((move) => move.topic === topic && move.partition === partition);
  const own = requested.map(({ topic, partition, from, to }) => {
    return { topic, partition, sources: from, targets: to.filter((id) => !from.includes(id)) };
  });
  return [...own, ...ongoing.filter((one) => !isRequested(one)).map(toThrottledMove)];
}

async function printBegun(context: Context, moves: readonly Move[], outcomes: readonly PartitionOutcome[]): Promise<void> {
  const errors = new Map(outcomes.map(({ topic, partition, error }) => [partitionKey(topic, partition), error]));
  const errorOf = ({ topic, partition }: Move): PartitionOutcome['error'] => errors.get(partitionKey(topic, partition));
  const begun = moves.filter((move) => errorOf(move) === undefined).map(({ topic, partition }) => `${topic}-${partition}`);
  await printDone(
    context.out,
    moves.map((move) => ({ name: `${move.topic}-${move.partition}`, error: errorOf(move) })),
    {
      ...planListing(moves, (move) => errorOf(move)?.codeName ?? 'moving'),
      kafka: () =>
        begun.length === 0
          ? []
          : [`Successfully started partition reassignment${begun.length === 1 ? '' : 's'} for ${begun.join(',')}`],
    },
  );
}

/** Cancels the reassignments of the given partitions, or all reassignments if `chosen` is null. */
export async function cancelMoves(context: Context, chosen: readonly TopicPartition[] | null): Promise<ExitCode> {
  const cluster = await context.connect();
  const ongoing = (await listReassignments(cluster)).filter((one) => isAmong(one, chosen));
  if (ongoing.length === 0) {
    if (chosen === null) context.out.note(whenNoneMoves);
    else throw new CommandError('NO_REASSIGNMENT_IN_PROGRESS', 'none of these partitions is being reassigned');
    return exitCodes.done;
  }
  const outcomes = await alterReassignments(
    cluster,
    ongoing.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
  );
  const names = outcomes.filter(({ error }) => error === undefined).map(({ name }) => name);
  const replicasOf = await replicasByPartition(cluster);
  await printDone(context.out, outcomes, {
    rows: outcomes,
    columns: [
      { header: 'PARTITION', value: ({ name }) => name },
      { header: 'REPLICAS', value: (one) => replicasOf(one).join(',') },
      { header: 'STATUS', value: () => 'stays where it was' },
    ],
    name: ({ name }) => name,
    data: (one) => {
      const { name, topic, partition, error } = one;
      return { name, topic, partition, ok: error === undefined, replicas: replicasOf(one) };
    },
    kafka: () =>
      names.length === 0
        ? []
        : [`Successfully cancelled partition reassignment${names.length === 1 ? '' : 's'} for: ${names.join(',')}`],
  });
  await clearUnusedThrottle(context, cluster);
  return exitCodeOfOutcomes(outcomes);
}

/**
 * Returns a lookup of each partition's current replicas. After a cancellation, Apache Kafka keeps the
 * reassignment's replica order, so it must be read back.
 */
async function replicasByPartition(cluster: Cluster): Promise<(one: TopicPartition) => readonly number[]> {
  const topics = await listTopics(cluster, { atController: true });
  const partitions = topics.flatMap(({ name, partitions: own }) =>
    own.map((one) => [partitionKey(name, one.partition), one] as const),
  );
  const byPartition = new Map(partitions);
  return ({ topic, partition }) => byPartition.get(partitionKey(topic, partition))?.replicas ?? [];
}

export function isAmong({ topic, partition }: TopicPartition, chosen: readonly TopicPartition[] | null): boolean {
  return chosen === null || chosen.some((one) => one.topic === topic && one.partition === partition);
}

/** Displays progress until the chosen reassignments complete. Then removes the throttle if no other reassignment is running. */
export async function follow(
  context: Context,
  cluster: Cluster,
  { chosen, intervalMs }: { readonly chosen: readonly TopicPartition[]; readonly intervalMs: number },
): Promise<void> {
  const watched = new MovesWatch(cluster, (one) => isAmong(one, chosen));
  let isOver = false;
  await watch(context, intervalMs, async (paint) => {
    const { moves, obstacles } = await watched.poll();
    isOver = moves.length === 0;
    if (isOver) return null;
    const lines = await listingLines(progressListing(moves), context.out.format, paint);
    if (!context.out.isHumanReadable) return lines;
    return [...lines, '', summary(moves), ...obstacleLines(obstacles, paint).map((line) => context.out.expandCommands(line))];
  });
  if (!isOver) {
    context.out.note('the reassignments continue in the background; see `jackdaw partition list`');
    return;
  }
  context.out.note(`reassigned ${chosen.length} partition(s)`);
  await clearUnusedThrottle(context, cluster);
}

/** Removes the replication throttle if no reassignment is running, because it would slow down later replica catch-up. */
export async function clearUnusedThrottle(context: Context, cluster: Cluster): Promise<void> {
  if ((await listReassignments(cluster)).length > 0) return;
  const limits = await currentLimits(cluster);
  if (limits.brokers.size === 0 && limits.topics.length === 0) return;
  await clearThrottles(cluster, limits);
  context.out.note('removed the reassignment throttle');
}

export async function currentLimits(cluster: Cluster): Promise<Awaited<ReturnType<typeof readThrottles>>> {
  const { brokers } = await describeCluster(cluster);
  const live = brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId);
  return readThrottles(cluster, { brokers: live, topics: (await listTopics(cluster)).map(({ name }) => name) });
}
