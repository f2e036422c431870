/**
 * Spreads each topic's preferred leaders over the brokers, without copying data or making the brokers' totals less even.
 *
 * A broker that leads most of a topic gets most of its load, and its failure stalls all of the topic's clients. To keep the
 * totals, leaderships move in a cycle: broker A passes a partition of the crowded topic to B, and B passes one of another topic
 * to A, directly or through other brokers. No move of the cycle makes its own topic less even, so the search terminates.
 */

import { expectDefined } from '@jackdaw/base';
import type { Steps } from '../steps.ts';
import { canShiftLeader } from './spread-leaders.ts';
import { takesReplicas, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/** A possible change of a partition's preferred leader. */
interface Handoff {
  readonly partition: WorkingPartition;
  readonly from: number;
  readonly to: number;
  /** How many partitions of the topic each broker leads. The topic's handoffs share this map. */
  readonly leaderCounts: Map<number, number>;
}

/** The handoffs that would not make their topic less even, keyed by `from` and then `to`. Some may be outdated. */
type SpareHandoffs = Map<number, Map<number, Handoff[]>>;

/** How a search reached a broker. Without a handoff, `from` keeps the extra leadership, and this broker has one fewer. */
interface Link {
  readonly from: number;
  readonly handoff: Handoff | null;
}

/** Returns whether any leader has changed. */
export function* spreadTopicLeaders(layout: WorkingLayout): Steps<boolean> {
  const handoffs = yield* handoffsOf(layout);
  const improving = handoffs.filter((handoff) => surplusOf(handoff) > 1);
  if (improving.length === 0) return false;
  const spare: SpareHandoffs = new Map();
  for (const handoff of handoffs) {
    if (layout.meter.isDone(1)) yield;
    const byTarget = spare.get(handoff.from) ?? new Map<number, Handoff[]>();
    const between = byTarget.get(handoff.to) ?? [];
    between.push(handoff);
    spare.set(handoff.from, byTarget.set(handoff.to, between));
  }
  // After a failed search, these are all the brokers that can be reached from its start.
  const reachable = new Map<number, ReadonlyMap<number, unknown>>();
  let isChanged = false;
  for (const handoff of improving) {
    if (layout.meter.isDone(1)) yield;
    const { from, to } = handoff;
    if (surplusOf(handoff) < 2 || reachable.get(to)?.has(from) === false) continue;
    const links = search(layout, spare, { start: to, end: from });
    if (links.has(from)) {
      apply(layout, handoff);
      for (let link = links.get(from); link; link = links.get(link.from)) if (link.handoff !== null) apply(layout, link.handoff);
      isChanged = true;
    } else reachable.set(to, links);
    if (layout.meter.isDone(links.size)) yield;
  }
  return isChanged;
}

/** Lists the handoffs that do no harm. Unless a broker is filling, only partitions that move anyway may change their leader. */
function* handoffsOf(layout: WorkingLayout): Steps<Handoff[]> {
  const handoffs: Handoff[] = [];
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    const leaderCounts = new Map<number, number>();
    for (const partition of partitions) add(leaderCounts, leaderOf(partition), 1);
    for (const partition of partitions) {
      if (!partition.isMoved && (partition.origin.freedom !== 'free' || layout.filling.length === 0)) continue;
      for (const to of partition.replicas) {
        const handoff = { partition, from: leaderOf(partition), to, leaderCounts };
        if (surplusOf(handoff) > 0 && takesReplicas(layout.broker(to))) handoffs.push(handoff);
      }
    }
  }
  return handoffs;
}

/** Searches breadth-first for a way to pass one leadership from `start` to `end`. Returns the brokers that it has reached. */
function search(
  layout: WorkingLayout,
  spare: SpareHandoffs,
  { start, end }: { readonly start: number; readonly end: number },
): ReadonlyMap<number, Link | null> {
  const links = new Map<number, Link | null>([[start, null]]);
  for (const from of links.keys()) {
    for (const to of [end, ...layout.brokers.keys()]) {
      if (links.has(to)) continue;
      const handoff = canShiftLeader(layout, { from: to, to: from }) ? null : firstValid(spare.get(from)?.get(to) ?? []);
      if (handoff === undefined) continue;
      links.set(to, { from, handoff });
      if (to === end) return links;
    }
  }
  return links;
}

/** Also discards the outdated handoffs that it passes. */
function firstValid(handoffs: Handoff[]): Handoff | undefined {
  for (let last = handoffs.at(-1); last !== undefined && surplusOf(last) < 1; last = handoffs.at(-1)) handoffs.pop();
  return handoffs.at(-1);
}

/** How many more of the topic's partitions `from` leads than `to`. It is 0 if the partition has another leader by now. */
function surplusOf({ partition, from, to, leaderCounts }: Handoff): number {
  return leaderOf(partition) === from ? (leaderCounts.get(from) ?? 0) - (leaderCounts.get(to) ?? 0) : 0;
}

function apply(layout: WorkingLayout, { partition, from, to, leaderCounts }: Handoff): void {
  layout.prefer(partition, to);
  add(leaderCounts, from, -1);
  add(leaderCounts, to, 1);
}

function add(counts: Map<number, number>, broker: number, amount: number): void {
  counts.set(broker, (counts.get(broker) ?? 0) + amount);
}

function leaderOf({ replicas }: WorkingPartition): number {
  return expectDefined(replicas[0], 'a partition has replicas');
}
