/**
 * Balances preferred leaders by reordering replicas, without copying data.
 *
 * If no single leadership change helps, a chain of them may: broker A passes one partition to B, which passes another to C.
 */

import type { Steps } from '../steps.ts';
import {
  gainOf,
  leastGain,
  takesReplicas,
  type ReplicaMove,
  type WorkingLayout,
  type WorkingPartition,
} from './working-layout.ts';

/** Only the brokers that `mayGainLeaders` accepts gain leaders, except in partitions that the plan already moves. */
export function* spreadLeaders(layout: WorkingLayout): Steps<void> {
  do {
    while (yield* sweep(layout));
  } while (yield* shiftAlongChain(layout));
}

/** Whether `to` may lead one partition more and `from` one fewer, without making the totals less even. */
export function canShiftLeader(layout: WorkingLayout, { from, to }: ReplicaMove): boolean {
  return mayGainLeaders(layout, to) && leaderGain(layout, from, to) > -leastGain;
}

function* sweep(layout: WorkingLayout): Steps<boolean> {
  let isChanged = false;
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    for (const partition of partitions) {
      const to = betterLeader(layout, partition);
      if (to === null) continue;
      layout.prefer(partition, to);
      isChanged = true;
    }
  }
  return isChanged;
}

function betterLeader(layout: WorkingLayout, partition: WorkingPartition): number | null {
  const from = partition.replicas[0] as number;
  let best: number | null = null;
  let bestGain = leastGain;
  for (const to of partition.replicas) {
    if (to === from || !mayPrefer(layout, partition, to)) continue;
    const gain = leaderGain(layout, from, to);
    if (gain <= bestGain) continue;
    best = to;
    bestGain = gain;
  }
  return best;
}

function mayPrefer(layout: WorkingLayout, { origin, isMoved }: WorkingPartition, to: number): boolean {
  const broker = layout.broker(to);
  return (mayGainLeaders(layout, to) && origin.freedom === 'free') || (isMoved && takesReplicas(broker));
}

/**
 * Whether the plan may make the broker the preferred leader of more partitions. This is always true for `filling` brokers. If
 * machines run several brokers, it is also true for `open` brokers while some broker is filling: lanes make a new broker share
 * few partitions with them, so it cannot balance their leaderships by itself.
 */
function mayGainLeaders(layout: WorkingLayout, number: number): boolean {
  const { part } = layout.broker(number);
  return part === 'filling' || (part === 'open' && layout.hasSharedMachines && layout.filling.length > 0);
}

function leaderGain(layout: WorkingLayout, from: number, to: number): number {
  const pair = { from: layout.broker(from), to: layout.broker(to) };
  return gainOf(pair.from.leaderCount, pair.to.leaderCount, pair);
}

/** Finds the shortest chain from any broker to a less loaded one, and moves one leadership along each link. */
function* shiftAlongChain(layout: WorkingLayout): Steps<boolean> {
  const takers = [...layout.brokers.keys()].filter((number) => mayGainLeaders(layout, number));
  if (!takers.some((to) => layout.brokers.some((_, from) => leaderGain(layout, from, to) > leastGain))) return false;
  const links = yield* linksOf(layout);
  const loadOf = (number: number): number => layout.broker(number).leaderCount / layout.broker(number).weight;
  const starts = [...layout.brokers.keys()].toSorted((a, b) => loadOf(b) - loadOf(a));
  for (const start of starts) {
    const chain = chainFrom(layout, links, start);
    if (chain === null) continue;
    for (const { partition, to } of chain) layout.prefer(partition, to);
    return true;
  }
  return false;
}

interface Link {
  readonly partition: WorkingPartition;
  readonly from: number;
  readonly to: number;
}

/** For each pair of brokers, finds one partition whose leadership could move from the first to the second. */
function* linksOf(layout: WorkingLayout): Steps<ReadonlyMap<number, ReadonlyMap<number, Link>>> {
  const links = new Map<number, Map<number, Link>>();
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    for (const partition of partitions) {
      if (partition.origin.freedom !== 'free') continue;
      const from = partition.replicas[0] as number;
      const brokerLinks = links.get(from) ?? new Map<number, Link>();
      links.set(from, brokerLinks);
      for (const to of partition.replicas) if (to !== from && !brokerLinks.has(to)) brokerLinks.set(to, { partition, from, to });
    }
  }
  return links;
}

function chainFrom(
  layout: WorkingLayout,
  links: ReadonlyMap<number, ReadonlyMap<number, Link>>,
  start: number,
): readonly Link[] | null {
  const reachedBy = new Map<number, Link | null>([[start, null]]);
  for (const number of reachedBy.keys()) {
    const isEnd = mayGainLeaders(layout, number) && leaderGain(layout, start, number) > leastGain;
    if (isEnd) return chainTo(reachedBy, number);
    for (const [to, link] of links.get(number) ?? []) {
      if (!reachedBy.has(to) && takesReplicas(layout.broker(to))) reachedBy.set(to, link);
    }
  }
  return null;
}

function chainTo(reachedBy: ReadonlyMap<number, Link | null>, end: number): readonly Link[] {
  const chain: Link[] = [];
  for (let link = reachedBy.get(end); link !== null && link !== undefined; link = reachedBy.get(link.from)) chain.push(link);
  return chain.toReversed();
}
