/**
 * Tells a partition that waits for a slow consumer from one in which the consumer is blocked.
 *
 * Clients such as kafkajs process one partition's batch at a time, so a slow consumer leaves its other partitions untouched for
 * minutes. Progress in another partition is not enough to tell, because a consumer that is blocked on one record may keep up with
 * its other partitions. The difference is that a slow consumer finishes old records. So a stalled partition is waiting when
 * its owner finishes a record that is at least half as old as the stall. A stall that never ends outgrows that age.
 */
import type { OwnerLookup } from '@jackdaw/coordinator';
import type { MeasurementContext, PartitionLag } from './partition-lag.ts';

export function markWaitingPartitions(
  group: MeasurementContext & { readonly partitions: readonly PartitionLag[] },
  findOwners: () => OwnerLookup,
): void {
  const stalled = group.partitions.filter((one) => one.stalledMs(group) > 0);
  const progressed = stalled.length === 0 ? [] : group.partitions.filter((one) => one.finishedAgeMs(group) > 0);
  if (progressed.length === 0) return;
  const ownerOf = findOwners();
  const oldestByOwner = new Map<string | null, number>();
  for (const one of progressed) {
    const owner = ownerOf(one.topic, one.partition);
    if (owner !== null) oldestByOwner.set(owner, Math.max(one.finishedAgeMs(group), oldestByOwner.get(owner) ?? 0));
  }
  for (const one of stalled) {
    const oldestMs = oldestByOwner.get(ownerOf(one.topic, one.partition)) ?? 0;
    if (oldestMs >= one.stalledMs(group) / 2) one.markWaiting(group);
  }
}
