/**
 * Balances replica counts by moving replicas to `filling` brokers, with as few moves as possible and spreading each topic
 * evenly.
 *
 * `ideal-counts.ts` computes each broker's target count. Moves toward those counts are then tried in three passes: moves that
 * improve their topic's balance, moves that are neutral for it, and the rest. If racks, machines or disk space prevent
 * reaching the targets, final passes accept any move that improves the balance.
 *
 * If machines run several brokers, the targets come from `attainable-counts.ts`, and earlier passes make the moves that bring a
 * replica into its partition's lane or keep it there. Brokers that join one after the other then receive the same partitions as
 * their counterparts on other machines.
 */

import { attainableCounts } from './attainable-counts.ts';
import { idealCounts } from './ideal-counts.ts';
import type { Steps } from '../steps.ts';
import { gainOf, leastGain, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/** The maximum number of eligible target brokers compared for each replica. */
const comparedTargets = 8;

/** The thresholds of one pass over the replicas. The pass moves a replica only if the move meets both. */
interface Pass {
  /**
   * The minimum decrease in the replica's `laneMismatch`, which measures how badly its broker fits the lanes of the partition's
   * other replicas.
   */
  readonly leastLaneGain: number;
  /** The least improvement in the balance of the replica's topic. */
  readonly leastTopicGain: number;
}

const anyChange = Number.NEGATIVE_INFINITY;
const anyMove: Pass = { leastLaneGain: anyChange, leastTopicGain: anyChange };
const topicPasses: readonly Pass[] = [
  { leastLaneGain: anyChange, leastTopicGain: leastGain },
  { leastLaneGain: anyChange, leastTopicGain: -leastGain },
  anyMove,
];
const lanePasses: readonly Pass[] = [
  { leastLaneGain: 1, leastTopicGain: leastGain },
  { leastLaneGain: 1, leastTopicGain: -leastGain },
  { leastLaneGain: 0, leastTopicGain: leastGain },
];

/** Returns whether any replica was moved. If not, no single move would improve the balance. */
export function* spreadReplicas(layout: WorkingLayout): Steps<boolean> {
  if (!canGain(layout)) return false;
  let isChanged = false;
  if (layout.hasSharedMachines) {
    // The first round may fill a rack or machine to its capacity, which changes the targets of the second.
    for (let round = 0; round < 2 && canGain(layout); round++) {
      if (!(yield* moveTowards(layout, yield* attainableCounts(layout)))) break;
      isChanged = true;
    }
  } else isChanged = yield* moveTowards(layout, idealCounts(layout));
  const anyGain: MoveFilter = {
    mayGive: () => true,
    mayTake: () => true,
    isUseful: (from, to) => countGain(layout, from, to) > leastGain,
  };
  while (canGain(layout) && (yield* sweep(layout, anyGain, anyMove))) isChanged = true;
  return isChanged;
}

/** Moves replicas from brokers above their target count to brokers below it. Returns whether any replica was moved. */
function* moveTowards(layout: WorkingLayout, counts: Int32Array): Steps<boolean> {
  const filter: MoveFilter = {
    mayGive: (from) => layout.broker(from).replicaCount > (counts[from] ?? 0),
    mayTake: (to) => layout.broker(to).replicaCount < (counts[to] ?? 0),
    // Require each move to improve the overall balance. Target counts differ between machines, so a move toward them can worsen
    // it. A later pass would undo that move, and planning would never end.
    isUseful: (from, to) => !layout.hasSharedMachines || countGain(layout, from, to) > leastGain,
  };
  let isChanged = false;
  for (const pass of layout.hasSharedMachines ? [...lanePasses, ...topicPasses] : topicPasses) {
    isChanged = (yield* sweep(layout, filter, pass)) || isChanged;
  }
  return isChanged;
}

/** Restricts the sources and targets of moves. `mayGive` and `mayTake` change only when the broker loses or gains a replica. */
interface MoveFilter {
  readonly mayGive: (from: number) => boolean;
  readonly mayTake: (to: number) => boolean;
  readonly isUseful: (from: number, to: number) => boolean;
}

function countGain(layout: WorkingLayout, from: number, to: number): number {
  const pair = { from: layout.broker(from), to: layout.broker(to) };
  return gainOf(pair.from.replicaCount, pair.to.replicaCount, pair);
}

/** Whether a move to a `filling` broker could improve the balance, judging by counts alone. */
function canGain(layout: WorkingLayout): boolean {
  return layout.filling.some((to) => layout.brokers.some((_, from) => countGain(layout, from, to) > leastGain));
}

/** Makes one pass over all replicas. */
function* sweep(layout: WorkingLayout, filter: MoveFilter, pass: Pass): Steps<boolean> {
  const inTopic = new Uint32Array(layout.brokers.length);
  const givers = layout.brokers.map((_, from) => filter.mayGive(from));
  const search = { layout, filter, pass, inTopic, takers: layout.filling.filter(filter.mayTake) };
  let isChanged = false;
  for (const { partitions } of layout.topics) {
    if (search.takers.length === 0) break;
    // Count more work per partition if machines are shared, because the search for a broker in the right lane may check every
    // target broker.
    const effort = layout.hasSharedMachines ? Math.ceil(search.takers.length / comparedTargets) : 1;
    if (layout.meter.isDone(partitions.length * effort)) yield;
    inTopic.fill(0);
    for (const { replicas } of partitions) for (const broker of replicas) inTopic[broker] = (inTopic[broker] ?? 0) + 1;
    for (const partition of partitions) {
      if (partition.origin.freedom !== 'free') continue;
      for (let at = 0; at < partition.replicas.length; at++) {
        const from = partition.replicas[at] as number;
        const to = givers[from] === true ? targetOf(search, partition, from) : null;
        if (to === null) continue;
        layout.place(partition, to, from);
        inTopic[from] = (inTopic[from] ?? 0) - 1;
        inTopic[to] = (inTopic[to] ?? 0) + 1;
        givers[from] = filter.mayGive(from);
        if (!filter.mayTake(to)) search.takers = search.takers.filter((one) => one !== to);
        isChanged = true;
      }
    }
  }
  return isChanged;
}

interface Search {
  readonly layout: WorkingLayout;
  readonly filter: MoveFilter;
  readonly pass: Pass;
  /** The number of the current topic's replicas on each broker. */
  readonly inTopic: Uint32Array;
  readonly takers: readonly number[];
}

/**
 * Returns the best of the first few eligible target brokers for this replica, or null if there is none. The partition's lane
 * comes before the gain, so the search continues until it has found a broker in that lane.
 */
function targetOf({ layout, filter, pass, inTopic, takers }: Search, partition: WorkingPartition, from: number): number | null {
  let best: number | null = null;
  let bestGain = Number.NEGATIVE_INFINITY;
  const maxMismatch = layout.laneMismatch(partition, from, null) - pass.leastLaneGain;
  if (maxMismatch < 0) return null;
  let bestMismatch = Number.POSITIVE_INFINITY;
  let compared = 0;
  // Start at a different broker for each partition.
  const start = partition.origin.partitionId % takers.length;
  for (let at = 0; at < takers.length && (compared < comparedTargets || bestMismatch > 0); at++) {
    const to = takers[(start + at) % takers.length] as number;
    if (to === from || !filter.isUseful(from, to)) continue;
    const mismatch = layout.laneMismatch(partition, to, from);
    if (mismatch > Math.min(maxMismatch, bestMismatch)) continue;
    if (mismatch === bestMismatch && compared >= comparedTargets) continue;
    const pair = { from: layout.broker(from), to: layout.broker(to) };
    const topicGain = gainOf(inTopic[from] ?? 0, inTopic[to] ?? 0, pair);
    if (topicGain < pass.leastTopicGain || !layout.canTake(partition, to) || !layout.keepsSpread(partition, { from, to }))
      continue;
    compared++;
    const gain = topicGain + gainOf(pair.from.replicaCount, pair.to.replicaCount, pair);
    if (mismatch === bestMismatch && gain <= bestGain) continue;
    best = to;
    bestMismatch = mismatch;
    bestGain = gain;
  }
  return best;
}
