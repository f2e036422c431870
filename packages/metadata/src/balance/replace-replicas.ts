/**
 * The required steps of a plan: replacing replicas on leaving brokers, adding missing replicas, and separating replicas that
 * share a rack or a machine when another one is available.
 */

import { expectDefined, minOf } from '@jackdaw/base';
import { allLowest } from '../all-lowest.ts';
import type { Steps } from '../steps.ts';
import { gainOf, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/**
 * A broker in the partition's lane is preferred while its load exceeds the lowest by at most this fraction plus this many
 * replicas. The fraction is below the one that counts as drift (`drift.ts`).
 */
const laneTolerance = { share: 0.05, replicas: 2 };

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
      if (to === null || (from !== null && layout.shouldWaitForBroker(partition, { from, to }))) return false;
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
      if (partition.origin.freedom !== 'free' || !layout.canSeparateRacks(partition)) continue;
      for (;;) {
        const crowded = partition.replicas.filter((one) => layout.neighbours('rack', partition, one, null) > 0);
        // Prefer a replica that also shares its machine, so that one move fixes both the shared rack and the shared machine.
        const from = heaviest(
          layout,
          lowest(crowded, (one) => -layout.neighbours('machine', partition, one, null)),
        );
        if (from === null) break;
        const targets = candidates.filter(
          (one) => layout.canTake(partition, one) && layout.neighbours('rack', partition, one, null) === 0,
        );
        const to = lightest(layout, bestSpread(layout, partition, from, targets));
        if (to === null) break;
        layout.place(partition, to, from);
        isChanged = true;
      }
    }
  }
  return isChanged;
}

/** Moves one of two replicas that share a machine to a less used machine. Only `filling` brokers are targets. */
export function* separateMachines(layout: WorkingLayout): Steps<boolean> {
  if (!layout.hasSharedMachines || layout.filling.length === 0) return false;
  let isChanged = false;
  for (const { partitions } of layout.topics) {
    for (const partition of partitions) {
      if (layout.meter.isDone(1)) yield;
      if (partition.origin.freedom !== 'free') continue;
      while (layout.canSeparateMachines(partition) && separateOnce(layout, partition)) isChanged = true;
    }
  }
  return isChanged;
}

/** Returns false if no `filling` broker can take any of the replicas that share a machine. */
function separateOnce(layout: WorkingLayout, partition: WorkingPartition): boolean {
  const targetsOf = (from: number): number[] =>
    layout.filling.filter((to) => layout.canTake(partition, to) && layout.separatesMachines(partition, { from, to }));
  const movable = partition.replicas.filter(
    (one) => layout.neighbours('machine', partition, one, null) > 0 && targetsOf(one).length > 0,
  );
  const from = heaviest(
    layout,
    lowest(movable, (one) => -layout.laneMismatch(partition, one, null)),
  );
  if (from === null) return false;
  const to = lightest(layout, bestSpread(layout, partition, from, targetsOf(from)));
  layout.place(partition, expectDefined(to ?? undefined, 'a movable replica has a target'), from);
  return true;
}

/** Picks a target broker: of those that spread the partition best, the least loaded. Replicas of the same topic count twice. */
function bestTarget(
  layout: WorkingLayout,
  partition: WorkingPartition,
  from: number | null,
  inTopic: Uint32Array,
): number | null {
  const targets = [...layout.brokers.keys()].filter((to) => layout.canTake(partition, to));
  const costOf = (to: number): number => (layout.broker(to).replicaCount + (inTopic[to] ?? 0)) / layout.broker(to).weight;
  return lowest(bestSpread(layout, partition, from, targets), costOf)[0] ?? null;
}

/** Narrows the targets to the least used racks, then to the least used machines, and then to the partition's lane. */
function bestSpread(
  layout: WorkingLayout,
  partition: WorkingPartition,
  from: number | null,
  targets: readonly number[],
): number[] {
  const byRack = lowest(targets, (to) => layout.neighbours('rack', partition, to, from));
  if (!layout.hasSharedMachines) return byRack;
  const byMachine = lowest(byRack, (to) => layout.neighbours('machine', partition, to, from));
  const loadOf = (to: number): number => layout.broker(to).replicaCount / layout.broker(to).weight;
  const maxLoad = minOf(byMachine.map(loadOf)) * (1 + laneTolerance.share) + laneTolerance.replicas;
  const tolerable = byMachine.filter((to) => loadOf(to) <= maxLoad);
  return lowest(tolerable, (to) => layout.laneMismatch(partition, to, from));
}

/** Returns the brokers that tie for the lowest score. */
function lowest(brokers: readonly number[], scoreOf: (broker: number) => number): number[] {
  return allLowest(brokers, (a, b) => scoreOf(a) - scoreOf(b));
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
