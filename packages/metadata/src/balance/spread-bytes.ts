/**
 * Balances disk usage when equal replica counts are not enough because replica sizes differ.
 *
 * A large replica is swapped with a small one, so every broker keeps its replica count. The copying is only worthwhile when a
 * broker is far from its fair share.
 */

import { floorIndex } from '@jackdaw/base';
import type { Steps } from '../steps.ts';
import { takesReplicas, type WorkingLayout, type WorkingPartition } from './working-layout.ts';

/** Replicas are swapped only if a broker deviates from its fair share by more than this fraction and `toleratedBytes`. */
const toleratedShare = 0.1;
const toleratedBytes = 1024 ** 3;
/** The number of swap candidates considered per broker. */
const candidateCount = 16;

/** Returns whether any replicas were swapped. */
export function* spreadBytes(layout: WorkingLayout): Steps<boolean> {
  if (!excesses(layout).some(({ isFar }) => isFar) || layout.filling.length === 0) return false;
  const sorted = yield* replicasBySize(layout);
  let isChanged = false;
  for (;;) {
    const swap = bestSwap(layout, sorted);
    if (swap === null) return isChanged;
    exchange(layout, sorted, swap);
    isChanged = true;
    yield;
  }
}

/** Each broker's movable replicas, smallest first, indexed by broker number. */
type Sorted = readonly WorkingPartition[][];

interface Swap {
  readonly from: number;
  readonly to: number;
  /**
   * The partition whose replica moves from broker `from` to broker `to`. The replica of `small` moves in the opposite direction.
   */
  readonly large: WorkingPartition;
  readonly small: WorkingPartition;
}

function* replicasBySize(layout: WorkingLayout): Steps<Sorted> {
  const sorted: WorkingPartition[][] = layout.brokers.map(() => []);
  for (const { partitions } of layout.topics) {
    if (layout.meter.isDone(partitions.length)) yield;
    for (const partition of partitions) {
      if (partition.origin.freedom === 'free') for (const broker of partition.replicas) sorted[broker]?.push(partition);
    }
  }
  for (const replicas of sorted) replicas.sort((a, b) => a.origin.sizeBytes - b.origin.sizeBytes || a.index - b.index);
  return sorted;
}

function exchange(layout: WorkingLayout, sorted: Sorted, { from, to, large, small }: Swap): void {
  layout.place(large, to, from);
  layout.place(small, from, to);
  const put = (partition: WorkingPartition, old: number, next: number): void => {
    const left = sorted[old] ?? [];
    left.splice(left.indexOf(partition), 1);
    const joined = sorted[next] ?? [];
    const isBefore = (one: WorkingPartition): boolean =>
      one.origin.sizeBytes < partition.origin.sizeBytes ||
      (one.origin.sizeBytes === partition.origin.sizeBytes && one.index < partition.index);
    const at = joined.findIndex((one) => !isBefore(one));
    joined.splice(at < 0 ? joined.length : at, 0, partition);
  };
  put(large, from, to);
  put(small, to, from);
}

interface Excess {
  readonly number: number;
  /** The bytes above the broker's fair share; negative if below. */
  readonly bytes: number;
  /** Whether the deviation is large enough to justify a swap. */
  readonly isFar: boolean;
}

/** Returns each broker's deviation from its fair share, fullest first. */
function excesses(layout: WorkingLayout): Excess[] {
  const members = [...layout.brokers.entries()].filter(([, broker]) => takesReplicas(broker));
  const sizeBytes = members.reduce((sum, [, one]) => sum + one.sizeBytes, 0);
  const weight = members.reduce((sum, [, one]) => sum + one.weight, 0);
  return members
    .map(([number, one]) => {
      const share = (sizeBytes * one.weight) / weight;
      const bytes = one.sizeBytes - share;
      return { number, bytes, isFar: Math.abs(bytes) > Math.max(toleratedBytes, share * toleratedShare) };
    })
    .sort((a, b) => b.bytes - a.bytes);
}

function bestSwap(layout: WorkingLayout, sorted: Sorted): Swap | null {
  const excess = excesses(layout);
  const isFilling = ({ number }: Excess): boolean => layout.broker(number).part === 'filling';
  for (const above of excess) {
    for (const below of excess.toReversed()) {
      if (above.bytes <= 0 || below.bytes >= 0) break;
      if ((!above.isFar && !below.isFar) || (!isFilling(above) && !isFilling(below))) continue;
      const targetBytes = Math.min(above.bytes, -below.bytes);
      const swap = swapBetween(layout, sorted, { from: above.number, to: below.number, targetBytes });
      if (swap !== null) return swap;
    }
  }
  return null;
}

/**
 * Finds the pair whose size difference is closest to the target. The difference must be at least a quarter of the target, which
 * guarantees that swapping terminates.
 */
function swapBetween(
  layout: WorkingLayout,
  sorted: Sorted,
  { from, to, targetBytes }: { readonly from: number; readonly to: number; readonly targetBytes: number },
): Swap | null {
  const largest = sorted[from] ?? [];
  let best: { readonly swap: Swap; readonly distance: number } | null = null;
  for (const small of smallest(layout, sorted, { from: to, to: from })) {
    const idealBytes = small.origin.sizeBytes + targetBytes;
    const at = floorIndex(largest, idealBytes, ({ origin }) => origin.sizeBytes);
    for (const large of largest.slice(Math.max(0, at + 1 - candidateCount), at + 1 + candidateCount)) {
      const gained = large.origin.sizeBytes - small.origin.sizeBytes;
      const distance = Math.abs(gained - targetBytes);
      if (gained < targetBytes / 4 || gained > 1.5 * targetBytes || (best !== null && distance >= best.distance)) continue;
      if (!layout.canTake(large, to) || !layout.keepsSpread(large, { from, to })) continue;
      best = { swap: { from, to, large, small }, distance };
    }
  }
  return best?.swap ?? null;
}

/** Returns the smallest movable replicas. Disk space is not checked, because each replaces a larger one. */
function smallest(layout: WorkingLayout, sorted: Sorted, { from, to }: { from: number; to: number }): WorkingPartition[] {
  const found: WorkingPartition[] = [];
  for (const partition of sorted[from] ?? []) {
    if (partition.replicas.includes(to) || !layout.keepsSpread(partition, { from, to })) continue;
    if (found.push(partition) === candidateCount) break;
  }
  return found;
}
