/**
 * The required steps of a plan: replacing replicas on leaving brokers, adding missing replicas, and separating replicas that
 * share a rack when another rack is available.
 */

import type { Steps } from '../steps.ts';
import { gainOf, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/**
 * Replaces replicas on leaving brokers and adds replicas up to the desired replication factor. A replica stays where it is if
 * no other broker can take it, so a partition never loses replicas.
 */
export function* replaceReplicas(layout: WorkingLayout): Steps<boolean> {
  let isChanged = false;
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    const inTopic = new Uint32Array(layout.brokers.length);
    for (const { replicas } of partitions) for (const broker of replicas) inTopic[broker] = (inTopic[broker] ?? 0) + 1;
    const place = (partition: WorkingPartition, from: number | null): boolean => {
      const to = bestTarget(layout, partition, from, inTopic);
      if (to === null) return false;
      layout.place(partition, to, from);
      inTopic[to] = (inTopic[to] ?? 0) + 1;
      isChanged = true;
      return true;
    };
    for (const partition of partitions) {
      const { freedom, targetReplicaCount } = partition.origin;
      if (freedom === 'fixed') continue;
      for (const from of partition.replicas.filter((broker) => layout.broker(broker).part === 'leaving')) place(partition, from);
      while (partition.replicas.length < targetReplicaCount && place(partition, null));
    }
  }
  return isChanged;
}

/** Moves one of two replicas that share a rack to an unused rack. Only `filling` brokers are targets. */
export function* separateRacks(layout: WorkingLayout): Steps<boolean> {
  let isChanged = false;
  const candidates = layout.filling;
  if (candidates.length === 0) return false;
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    for (const partition of partitions) {
      if (partition.origin.freedom !== 'free' || !layout.isCrowded(partition)) continue;
      for (;;) {
        const to = lightest(
          layout,
          candidates.filter((one) => layout.canTake(partition, one) && layout.neighbours(partition, one, null) === 0),
        );
        const from = heaviest(
          layout,
          partition.replicas.filter((one) => layout.neighbours(partition, one, null) > 0),
        );
        if (to === null || from === null) break;
        layout.place(partition, to, from);
        isChanged = true;
      }
    }
  }
  return isChanged;
}

/**
 * Picks a target broker. Prefers racks with the fewest replicas of the partition, then the lowest weighted load, in which
 * replicas of the same topic count twice.
 */
function bestTarget(
  layout: WorkingLayout,
  partition: WorkingPartition,
  from: number | null,
  inTopic: Uint32Array,
): number | null {
  let best: { readonly broker: number; readonly neighbours: number; readonly cost: number } | null = null;
  for (const [broker, { replicaCount, weight }] of layout.brokers.entries()) {
    if (!layout.canTake(partition, broker)) continue;
    const neighbours = layout.neighbours(partition, broker, from);
    const cost = (replicaCount + (inTopic[broker] ?? 0)) / weight;
    if (best !== null && (neighbours > best.neighbours || (neighbours === best.neighbours && cost >= best.cost))) continue;
    best = { broker, neighbours, cost };
  }
  return best?.broker ?? null;
}

function lightest(layout: WorkingLayout, brokers: readonly number[]): number | null {
  return brokers.reduce<number | null>((best, one) => (best === null || isLighter(layout, one, best) ? one : best), null);
}

function heaviest(layout: WorkingLayout, brokers: readonly number[]): number | null {
  return brokers.reduce<number | null>((best, one) => (best === null || isLighter(layout, best, one) ? one : best), null);
}

function isLighter(layout: WorkingLayout, one: number, other: number): boolean {
  const [from, to] = [layout.broker(other), layout.broker(one)];
  return gainOf(from.replicaCount, to.replicaCount, { from, to }) > 0;
}
