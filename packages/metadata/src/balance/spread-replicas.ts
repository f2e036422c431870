/**
 * Balances replica counts by moving replicas to `filling` brokers, with as few moves as possible and spreading each topic
 * evenly.
 *
 * `ideal-counts.ts` computes each broker's target count. Moves toward those counts are then tried in three passes: moves that
 * improve their topic's balance, moves that are neutral for it, and the rest. If racks or disk space prevent reaching the
 * targets, final passes accept any move that improves the balance.
 */

import { idealCounts } from './ideal-counts.ts';
import type { Steps } from '../steps.ts';
import { gainOf, leastGain, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/** The maximum number of eligible target brokers compared for each replica. */
const comparedTargets = 8;

/** Returns whether any replica was moved. If not, no single move would improve the balance. */
export function* spreadReplicas(layout: WorkingLayout): Steps<boolean> {
  if (!canGain(layout)) return false;
  const ideal = idealCounts(layout);
  const towardsIdeal: MoveFilter = {
    mayGive: (from) => layout.broker(from).replicaCount > (ideal[from] ?? 0),
    mayTake: (to) => layout.broker(to).replicaCount < (ideal[to] ?? 0),
    isUseful: () => true,
  };
  const anyGain: MoveFilter = {
    mayGive: () => true,
    mayTake: () => true,
    isUseful: (from, to) => countGain(layout, from, to) > leastGain,
  };
  let isChanged = false;
  for (const leastTopicGain of [leastGain, -leastGain, Number.NEGATIVE_INFINITY]) {
    isChanged = (yield* sweep(layout, towardsIdeal, leastTopicGain)) || isChanged;
  }
  while (canGain(layout) && (yield* sweep(layout, anyGain, Number.NEGATIVE_INFINITY))) isChanged = true;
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
function* sweep(layout: WorkingLayout, filter: MoveFilter, leastTopicGain: number): Steps<boolean> {
  const inTopic = new Uint32Array(layout.brokers.length);
  const givers = layout.brokers.map((_, from) => filter.mayGive(from));
  const search = { layout, filter, leastTopicGain, inTopic, takers: layout.filling.filter(filter.mayTake) };
  let isChanged = false;
  for (const { partitions } of layout.topics) {
    if (search.takers.length === 0) break;
    if (layout.meter.isDone(partitions.length)) yield;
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
  readonly leastTopicGain: number;
  /** The number of the current topic's replicas on each broker. */
  readonly inTopic: Uint32Array;
  readonly takers: readonly number[];
}

/** Returns the best of the first few eligible target brokers for this replica, or null if there is none. */
function targetOf(
  { layout, filter, leastTopicGain, inTopic, takers }: Search,
  partition: WorkingPartition,
  from: number,
): number | null {
  let best: number | null = null;
  let bestGain = Number.NEGATIVE_INFINITY;
  let compared = 0;
  // Start at a different broker for each partition.
  const start = partition.origin.partitionId % takers.length;
  for (let at = 0; at < takers.length && compared < comparedTargets; at++) {
    const to = takers[(start + at) % takers.length] as number;
    if (to === from || !filter.isUseful(from, to)) continue;
    const pair = { from: layout.broker(from), to: layout.broker(to) };
    const topicGain = gainOf(inTopic[from] ?? 0, inTopic[to] ?? 0, pair);
    if (topicGain < leastTopicGain || !layout.canTake(partition, to) || !layout.keepsRacks(partition, { from, to })) continue;
    compared++;
    const gain = topicGain + gainOf(pair.from.replicaCount, pair.to.replicaCount, pair);
    if (gain <= bestGain) continue;
    best = to;
    bestGain = gain;
  }
  return best;
}
