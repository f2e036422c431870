/**
 * Decides what happens to the intact batches that follow corruption in a log.
 *
 * If another replica can lead, this one drops them and refetches everything from the corrupt batch on. If this is the only
 * copy, it keeps them, and only the corrupt batches are lost (B3).
 */
import type { NodeId, Offset } from '@jackdaw/base';
import { StorageError, type PartitionLog, type RepairResult } from '@jackdaw/log';
import type { BrokerState, PartitionLeader } from '@jackdaw/replication';
import { GapGuard } from './gap-guard.ts';
import type { Partition } from './partition.ts';

export interface OnlyCopyEvents {
  onSalvaged(partition: Partition, result: RepairResult): void;
  onRepairing(partition: Partition, planned: RepairResult): void;
  onFailure(partition: Partition, error: unknown): void;
  onGapBlocked(partition: Partition, brokerIds: readonly NodeId[]): void;
}

export interface GapContext {
  readonly nodeId: NodeId;
  readonly broker: (id: NodeId, partition: Partition) => BrokerState | undefined;
  readonly events: OnlyCopyEvents;
}

/**
 * Whether it can be decided yet if this replica is the partition's only usable copy. With several replicas, that is known only
 * after a leader election (A30).
 */
export function canSettleSalvage({ desired: { state } }: Partition): boolean {
  return state.leader >= 0 || state.replicas.length === 1;
}

/**
 * Handles corruption found by recovery. Call it once `canSettleSalvage` is true, before the replica gets a role. Rejects with
 * StorageError.
 */
export async function settleSalvage(replica: Partition, log: PartitionLog, context: GapContext): Promise<void> {
  const { state, isOnlyCandidate } = replica.desired;
  const isReplicated = state.replicas.length > 1;
  if (isReplicated && !isOnlyCandidate) {
    if (!state.isr.includes(context.nodeId)) truncateIfCompacted(log);
    return log.upkeep.discardSalvage();
  }
  const skipped = state.replicas.filter((id) => context.broker(id, replica)?.isFenced === true);
  const report = (result: RepairResult): void => {
    guardGap(replica, log, { ...context, skipped });
    context.events.onSalvaged(replica, result);
  };
  await log.upkeep.salvage(state.leaderEpoch, { isReplicated, report });
}

/**
 * Empties a compacted log that has lost its end and is about to be refetched. The lost part may have held tombstones and
 * transaction markers that the leader has since removed, so the records that they cancel must go too. Throws StorageError.
 */
export function truncateIfCompacted(log: PartitionLog): void {
  if (log.config.isCompact && log.logEndOffset > log.logStartOffset) log.truncateFullyAndStartAt(log.logStartOffset);
}

/**
 * Marks a salvaged log as corrupt from its gap on. A replica that had fallen behind may still have the lost batches. Once it has
 * caught up, it takes over, and this replica fetches them from it.
 */
export function guardGap(replica: Partition, log: PartitionLog, context: GapContext & { skipped?: readonly NodeId[] }): void {
  const { nodeId, broker, events, skipped = [] } = context;
  const { gap } = log.upkeep;
  if (gap === null || replica.gapGuard !== null) return;
  replica.markCorrupt(gap.startOffset);
  replica.gapGuard = new GapGuard({
    nodeId,
    gap,
    skipped,
    broker: (id) => broker(id, replica),
    onBlocked: (brokerIds) => events.onGapBlocked(replica, brokerIds),
  });
}

/** Call this once the gap has been truncated, or has become permanent. Throws StorageError. */
export function forgetGap(replica: Partition, log: PartitionLog): void {
  log.upkeep.forgetGap();
  replica.gapGuard = null;
}

/** Handles corruption found by a read. The caller retries for as long as the replica is marked as corrupt. */
export async function repairOnlyCopy(replica: Partition, events: OnlyCopyEvents): Promise<void> {
  const { log, damagedFrom, leader } = replica;
  if (log === null || damagedFrom === null || leader === null || mayHaveOtherCopy(replica, leader, damagedFrom)) return;
  try {
    const result = await log.upkeep.repair(damagedFrom, (planned) => events.onRepairing(replica, planned));
    if (result === null) return;
    forgetGap(replica, log);
    replica.clearCorrupt(damagedFrom);
    // The repair covers the whole segment, so it may have dropped earlier batches too. If a follower may have those, mark the log
    // as corrupt from there, so that the follower takes over once it has caught up.
    const firstLost = result.lost[0]?.firstOffset ?? damagedFrom;
    if (firstLost < damagedFrom && mayHaveOtherCopy(replica, leader, firstLost)) replica.markCorrupt(firstLost);
    events.onSalvaged(replica, result);
  } catch (error) {
    if (!(error instanceof StorageError)) throw error;
    events.onFailure(replica, error);
  }
}

/**
 * Whether the leader should wait for another replica to take over, rather than drop the corrupt batch at `offset`. Any replica
 * that is down may have the batch, even one that is being added. A follower whose log ends before the batch is no help, because
 * it cannot catch up past the corruption.
 */
function mayHaveOtherCopy({ desired, gapGuard, log }: Partition, leader: PartitionLeader, offset: Offset): boolean {
  const { replicas, adding = [], leader: leaderId } = desired.state;
  const others = replicas.filter((id) => id !== leaderId);
  // An empty follower starts at the log start offset, which DeleteRecords can put in the middle of the batch.
  const firstNeeded = Math.max(offset, log?.logStartOffset ?? 0);
  const mayHaveBatch = (id: NodeId): boolean => {
    const follower = leader.follower(id);
    return follower?.hasReported !== true || follower.fetchOffset > firstNeeded;
  };
  if (others.some(mayHaveBatch)) return true;
  // No follower has the batch, but keep waiting in two cases. A gap from a salvage does not block followers. And an uncommitted
  // batch must not be dropped, or its producer would get an acknowledgement for lost records.
  const isReplicated = others.some((id) => !adding.includes(id) || leader.maximalIsr.has(id));
  return isReplicated && (gapGuard !== null || offset >= leader.highWatermark);
}
