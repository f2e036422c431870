/**
 * Decides what becomes of the intact batches that follow damage in a log.
 *
 * If another replica can lead, this one drops them and fetches everything from the damage on. If this is the only copy, it keeps
 * them, and only the damaged batches are lost (B3).
 */
import { StorageError, type PartitionLog, type RepairResult } from '@jackdaw/log';
import type { Partition } from './partition.ts';

export interface OnlyCopyEvents {
  onSalvaged(partition: Partition, result: RepairResult): void;
  onFailure(partition: Partition, error: unknown): void;
}

/** Until the controller has elected a leader, it is not known whether this replica is the only usable copy (A30). */
export function canSettleSalvage({ desired: { state } }: Partition): boolean {
  return state.leader >= 0 || state.replicas.length === 1;
}

/**
 * For damage that recovery found. Call this before the replica has a role, once `canSettleSalvage`. Rejects with StorageError.
 */
export async function settleSalvage(replica: Partition, log: PartitionLog, events: OnlyCopyEvents): Promise<void> {
  const { state, isOnlyCandidate } = replica.desired;
  if (state.replicas.length > 1 && !isOnlyCandidate) return log.upkeep.discardSalvage();
  const result = await log.upkeep.salvage(state.leaderEpoch);
  events.onSalvaged(replica, result);
  // A replica that had fallen behind may still have the lost batches. Once it has caught up, it takes over, and this replica
  // fetches them from it.
  const [firstLost] = result.lost;
  if (firstLost !== undefined && state.replicas.length > 1) replica.noteDamage(firstLost.firstOffset);
}

/** For damage that a read found. The caller retries for as long as the replica is marked as damaged. */
export async function repairOnlyCopy(replica: Partition, events: OnlyCopyEvents): Promise<void> {
  const { log, damagedFrom, desired } = replica;
  // A replica that is out of sync, or down, may still have the damaged batch.
  if (log === null || damagedFrom === null || replica.leader === null || desired.state.replicas.length > 1) return;
  try {
    const result = await log.upkeep.repair(damagedFrom);
    if (result === null) return;
    replica.forgetDamage(damagedFrom);
    events.onSalvaged(replica, result);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    events.onFailure(replica, error);
  }
}
