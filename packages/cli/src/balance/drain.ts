/**
 * Starts a broker drain by changing the cluster config, and follows its progress. The controller does the work, so the drain
 * continues if the command exits.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  alterConfigs,
  listTopics,
  storageFanOut,
  type Cluster,
  type ConfigChange,
  type OngoingReassignment,
  type TopicMetadata,
} from '@jackdaw/client';
import { changesToDrain } from '@jackdaw/client/drain';
import { surveyCluster } from '../cluster-survey.ts';
import type { Context } from '../command.ts';
import { CommandError } from '../failure.ts';
import { progressListing, summary } from '../moves/listing.ts';
import { brokersText, obstacleLines } from '../moves/obstacles.ts';
import { ProgressMeter } from '../moves/progress.ts';
import { listingLines } from '../output/output.ts';
import { paintNothing } from '../output/style.ts';
import { watch } from '../output/watch.ts';
import { obstaclesIn } from './obstacles.ts';
import { readBalance, type BalanceState } from './balance-state.ts';

const quietIntervalMs = 250;
/**
 * How many polls must show no drain before it counts as cancelled. A single poll may have reached a broker that has not yet seen
 * the drain begin.
 */
const pollsToConfirmCancel = 3;

export async function beginDrain(cluster: Cluster, situation: BalanceState, ids: readonly number[]): Promise<void> {
  await changeBalance(cluster, changesToDrain(situation, ids));
}

export async function changeBalance(cluster: Cluster, changes: readonly ConfigChange[]): Promise<void> {
  const { error } = await alterConfigs(cluster, { type: 'broker', name: '' }, changes);
  if (error !== undefined) throw error;
}

/**
 * Displays progress until the brokers are empty. Returns false if Ctrl-C ends the display first; the drain itself continues.
 * Throws if the drain is cancelled.
 */
export async function followDrain(
  context: Context,
  cluster: Cluster,
  { ids, intervalMs }: { readonly ids: readonly number[]; readonly intervalMs: number },
): Promise<boolean> {
  const meter = new ProgressMeter(cluster);
  const fanOut = storageFanOut(cluster);
  let left = Number.POSITIVE_INFINITY;
  let isDrained = false;
  let pollsWithoutDrain = 0;
  await watch(context, intervalMs, async (paint) => {
    const situation = await readBalance(cluster, fanOut);
    left = replicasOn(situation.topics, ids);
    const isCancelled = ids.some((id) => !situation.drain.has(id) && replicasOn(situation.topics, [id]) > 0);
    pollsWithoutDrain = isCancelled ? pollsWithoutDrain + 1 : 0;
    isDrained = left === 0 && (await isConfirmedEmpty(cluster, ids));
    if (isDrained || pollsWithoutDrain === pollsToConfirmCancel) return null;
    const leaving = situation.ongoing.filter((one) => isLeaving(one, ids));
    const moves = meter.measure(leaving, situation.storageReports);
    const lines = await listingLines(progressListing(moves), context.out.format, paint);
    if (!context.out.isHumanReadable) return lines;
    const obstacles = obstaclesIn({ ...situation, drain: new Set(ids), ongoing: leaving });
    const state = `${brokersText(ids)}: ${left} replica(s) left${moves.length === 0 ? '' : `; ${summary(moves)}`}`;
    return [...lines, '', state, ...obstacleLines(obstacles, paint).map((line) => context.out.expandCommands(line))];
  });
  if (pollsWithoutDrain === pollsToConfirmCancel) {
    throw new CommandError('DRAIN_CANCELLED', `${brokersText(ids)}: the drain was cancelled with ${left} replica(s) left`);
  }
  return isDrained;
}

/** Waits until the broker has no replicas, and reports what blocks the drain if it takes long. Returns false if aborted. */
export async function waitForDrain(
  cluster: Cluster,
  id: number,
  { signal, tell }: { readonly signal: AbortSignal; readonly tell: (line: string) => void },
): Promise<boolean> {
  const reported = new Set<string>();
  const fanOut = storageFanOut(cluster);
  for (let polls = 1; ; polls++) {
    if (replicasOn(await listTopics(cluster), [id]) === 0 && (await isConfirmedEmpty(cluster, [id]))) return true;
    if (signal.aborted) return false;
    if (polls % pollsPerObstacleCheck === 0) {
      const obstacles = obstaclesIn({ ...(await readBalance(cluster, fanOut)), drain: new Set([id]) });
      for (const line of obstacleLines(obstacles, paintNothing)) if (!reported.has(line)) tell(line);
      for (const line of obstacleLines(obstacles, paintNothing)) reported.add(line);
    }
    await sleep(quietIntervalMs, undefined, { signal }).catch(() => undefined);
  }
}

/** The number of polls between checks for obstacles, which amounts to five seconds. */
const pollsPerObstacleCheck = 20;

export function isLeaving({ removing }: OngoingReassignment, ids: readonly number[]): boolean {
  return removing.some((id) => ids.includes(id));
}

/** A broker with stale metadata may not know of the newest replicas. */
async function isConfirmedEmpty(anyBroker: Cluster, ids: readonly number[]): Promise<boolean> {
  const { cluster, isCurrent } = await surveyCluster(anyBroker);
  return isCurrent && replicasOn(await listTopics(cluster), ids) === 0;
}

function replicasOn(topics: readonly TopicMetadata[], ids: readonly number[]): number {
  const partitions = topics.flatMap((topic) => topic.partitions);
  return partitions.reduce((sum, { replicas }) => sum + replicas.filter((id) => ids.includes(id)).length, 0);
}
