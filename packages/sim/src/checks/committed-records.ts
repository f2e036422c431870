/**
 * Tracks committed records across all replicas. Once a record is below any high watermark, it must never change.
 *
 * - LogMatching: a batch with a given offset and epoch is identical on all replicas, as is its predecessor's epoch.
 * - ConsistentRead: an offset below a high watermark never changes (A20).
 * - DurableSurvives: every durable record survives a restart (B1, B2).
 * - NeverTwoLeadersInSameEpoch: each leader epoch has one leader object, in one process (A9).
 * - LeaderIsElected: only the elected replica leads.
 * - LeaderHasAllAckedValues: a new leader has everything that was committed when it was elected.
 * - LeaderCandidateCompleteness: every ISR and ELR member durably holds all committed records (Vanlightly).
 * - VisibleHighWatermarkGrows: the end offset that clients see does not decrease under a new leader (A10, A19).
 */
import type { PartitionLog } from '@jackdaw/log';
import type { PartitionLeader } from '@jackdaw/replication';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import type { GhostPartition, GhostPartitions, Holder } from './ghost-partition.ts';
import { describeBatch, isSameBatch, LogMirror, type BatchMark } from './log-mirror.ts';
import type { SeenReplica } from './seen-replica.ts';

export class CommittedRecords {
  readonly #ghosts: GhostPartitions;

  constructor(ghosts: GhostPartitions) {
    this.#ghosts = ghosts;
  }

  /** Called when a node has opened and recovered a log after starting. */
  onOpened(seen: SeenReplica, log: PartitionLog): void {
    const { ghost, live } = seen;
    const last = ghost.holders.get(live.node.id);
    const former = last?.isGone === true ? undefined : last;
    const survived = Math.min(former?.durable ?? 0, log.logEndOffset);
    const durable = Math.max(log.durableOffset, survived);
    // A node that has not learned yet that the partition was reassigned away still opens its log, and then deletes it. Mark the
    // replica as gone, so that starting from an empty log later does not count as data loss.
    const { topicId, partition } = seen.localReplica;
    const knownEpoch = live.services.image().topicsById.get(topicId)?.partitions.get(partition)?.partitionEpoch ?? Infinity;
    const isRemovalAhead = knownEpoch < (ghost.removalEpochs.get(live.node.id) ?? -1);
    const isGone = isRemovalAhead || !ghost.registration.replicas.includes(live.node.id);
    const holder: Holder = { durable, survived, isGone, endOffset: log.logEndOffset, mirror: new LogMirror(log) };
    ghost.holders.set(live.node.id, holder);
    this.#read(seen, holder, log);
    if (former === undefined || this.#isLost(seen)) return;
    if (log.logEndOffset < former.durable) {
      fail(
        'DurableSurvives',
        `${nameOf(seen)}: durable up to ${former.durable}, and after the restart it ends at ${log.logEndOffset}`,
      );
    }
    expectPrefix({ of: former.mirror.batches, upTo: former.durable }, holder.mirror, {
      check: 'DurableSurvives',
      who: `${nameOf(seen)} after a restart`,
      from: log.logStartOffset,
    });
  }

  /** Called after a log has been appended to, truncated or synced. */
  onLog(seen: SeenReplica, log: PartitionLog): void {
    const holder = seen.ghost.holders.get(seen.live.node.id);
    if (holder === undefined) return;
    const before = holder.durable;
    holder.endOffset = log.logEndOffset;
    holder.survived = Math.min(holder.survived, log.logEndOffset);
    holder.durable = Math.max(log.durableOffset, holder.survived);
    this.#read(seen, holder, log);
    if (holder.durable < before) this.expectCandidates(seen.ghost, seen.live.cluster);
  }

  #read({ ghost, live }: SeenReplica, { mirror }: Holder, log: PartitionLog): void {
    if (ghost.isCompacted) return;
    const isLost = live.cluster.damaged.has(live.node.id);
    mirror.sync(log, live.node.disk, (batch) => {
      let byEpoch = ghost.written.get(batch.baseOffset);
      if (byEpoch === undefined) ghost.written.set(batch.baseOffset, (byEpoch = new Map<number, BatchMark>()));
      const known = byEpoch.get(batch.leaderEpoch);
      if (isLost) return;
      if (live.cluster.damaged.size > 0) adoptRepairedEpoch(ghost, live.cluster, batch);
      if (known === undefined || known.epochBefore === undefined) byEpoch.set(batch.leaderEpoch, batch);
      if (known !== undefined) expectMatching(known, batch, `${ghost.name} on ${live.label}`);
    });
  }

  onLeader(seen: SeenReplica, leader: PartitionLeader): void {
    const { ghost, live } = seen;
    const { leaderEpoch } = leader;
    const known = ghost.leaders.get(leaderEpoch);
    if (known !== undefined && known.leader !== leader) {
      fail('NeverTwoLeadersInSameEpoch', `${ghost.name}: ${known.label} and ${live.label} lead in epoch ${leaderEpoch}`);
    }
    ghost.leaders.set(leaderEpoch, { leader, label: live.label });
    const elected = ghost.elected.get(leaderEpoch);
    if (elected !== live.node.id) {
      fail('LeaderIsElected', `${nameOf(seen)} leads in epoch ${leaderEpoch}, for which ${elected ?? 'nobody'} was elected`);
    }
    if (this.#ghosts.mayHaveLost(live.cluster, ghost)) return;
    const committedEnd = ghost.committedAtElection.get(leaderEpoch) ?? 0;
    const start = leader.leaderEpochStartOffset;
    if (start < committedEnd) {
      const detail = `leads in epoch ${leaderEpoch} from ${start} on, and up to ${committedEnd} all was committed`;
      fail('LeaderHasAllAckedValues', `${nameOf(seen)} ${detail}`);
    }
    const holder = ghost.holders.get(live.node.id);
    if (holder === undefined || this.#isLost(seen)) return;
    const prefix = { of: ghost.committed, upTo: committedEnd };
    const from = seen.localReplica.log?.logStartOffset ?? 0;
    expectPrefix(prefix, holder.mirror, { check: 'LeaderHasAllAckedValues', who: `${nameOf(seen)}, now its leader`, from });
  }

  /** Records the batches below a replica's high watermark as committed, or compares them with those already recorded. */
  onHighWatermark(seen: SeenReplica, highWatermark: number): void {
    if (highWatermark <= seen.checkedUpTo) return;
    const { ghost, live } = seen;
    const holder = ghost.holders.get(live.node.id);
    if (holder === undefined || this.#isLost(seen) || this.#ghosts.mayHaveLost(live.cluster, ghost)) return;
    const { batches } = holder.mirror;
    let end = ghost.committedEnd;
    const before = end;
    // Records below the log start offset are deleted and may differ.
    const from = Math.max(seen.checkedUpTo, seen.localReplica.log?.logStartOffset ?? 0);
    for (let i = holder.mirror.indexOf(from); i < batches.length; i++) {
      const batch = batches[i] as BatchMark;
      if (batch.nextOffset > highWatermark) break;
      if (batch.baseOffset >= end) {
        ghost.committed.push(batch);
        end = batch.nextOffset;
      } else this.#expectSame(seen, batch);
    }
    seen.checkedUpTo = highWatermark;
    if (end > before) this.expectCandidates(ghost, live.cluster);
  }

  #expectSame(seen: SeenReplica, batch: BatchMark): void {
    const known = committedAt(seen.ghost, batch.baseOffset);
    if (known !== undefined && isSameBatch(known, batch)) return;
    const expected = known === undefined ? 'nothing' : describeBatch(known);
    fail(
      'ConsistentRead',
      `${nameOf(seen)} has ${describeBatch(batch)} below its high watermark; ${expected} was committed there`,
    );
  }

  onVisible(seen: SeenReplica, leader: PartitionLeader): void {
    const { ghost, live } = seen;
    const { leaderEpoch, highWatermark } = leader;
    if (!leader.isHighWatermarkReady || ghost.visible.get(leaderEpoch) === highWatermark) return;
    ghost.visible.set(leaderEpoch, highWatermark);
    if (this.#ghosts.mayHaveLost(live.cluster, ghost)) return;
    for (const [epoch, shown] of ghost.visible) {
      if (epoch < leaderEpoch ? shown <= highWatermark : shown >= highWatermark) continue;
      const detail = `shows ${highWatermark} in epoch ${leaderEpoch}, and that of epoch ${epoch} showed ${shown}`;
      fail('VisibleHighWatermarkGrows', `${nameOf(seen)}, its leader, ${detail}`);
    }
  }

  /** Checks that every replica eligible for a clean election durably holds all committed records. */
  expectCandidates(ghost: GhostPartition, cluster: SimCluster): void {
    const end = ghost.committedEnd;
    if (end === 0 || this.#ghosts.mayHaveLost(cluster, ghost)) return;
    const { isr, elr } = ghost.registration;
    for (const id of isr) this.#expectHolds(ghost, cluster, { id, end, set: 'ISR' });
    for (const id of elr) this.#expectHolds(ghost, cluster, { id, end, set: 'ELR' });
  }

  #expectHolds(ghost: GhostPartition, cluster: SimCluster, one: { id: number; end: number; set: string }): void {
    const durable = ghost.holders.get(one.id)?.durable ?? 0;
    if (durable >= one.end || this.#ghosts.hasLost(cluster, one.id)) return;
    const detail = `node ${one.id} is in the ${one.set} with ${durable} of ${one.end} committed offsets`;
    fail('LeaderCandidateCompleteness', `${ghost.name}: ${detail}`);
  }

  #isLost({ live }: SeenReplica): boolean {
    return this.#ghosts.hasLost(live.cluster, live.node.id);
  }
}

/**
 * Checks a batch and the leader epoch of the batch before it. By induction, two logs that contain the same batch also agree on
 * all earlier batches.
 */
function expectMatching(known: BatchMark, batch: BatchMark, who: string): void {
  if (!isSameBatch(known, batch)) fail('LogMatching', `${who}: ${describeBatch(batch)}, elsewhere ${describeBatch(known)}`);
  const [before, elsewhere] = [batch.epochBefore, known.epochBefore];
  if (before === undefined || elsewhere === undefined || before === elsewhere) return;
  fail('LogMatching', `${who}: ${describeBatch(batch)} follows a batch of epoch ${before}, elsewhere one of epoch ${elsewhere}`);
}

function nameOf({ ghost, live }: SeenReplica): string {
  return `${ghost.name} on ${live.label}`;
}

/**
 * Accepts a committed batch whose corrupt leader epoch was repaired on the partition's only replica (B3). A reassignment copies
 * the repaired epoch to other nodes, but the records are unchanged.
 */
function adoptRepairedEpoch(ghost: GhostPartition, { damaged }: SimCluster, batch: BatchMark): void {
  const known = committedAt(ghost, batch.baseOffset);
  if (known === undefined || isSameBatch(known, batch)) return;
  if (!isSameBatch({ ...known, leaderEpoch: batch.leaderEpoch }, batch)) return;
  const isFromDamaged = [...damaged].some((id) => {
    const mirror = ghost.holders.get(id)?.mirror;
    const origin = mirror?.batches[mirror.indexOf(batch.baseOffset)];
    return origin !== undefined && isSameBatch(origin, batch);
  });
  if (isFromDamaged) ghost.committed[ghost.committed.indexOf(known)] = batch;
}

function committedAt({ committed }: GhostPartition, baseOffset: number): BatchMark | undefined {
  let low = 0;
  let high = committed.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((committed[middle] as BatchMark).baseOffset < baseOffset) low = middle + 1;
    else high = middle;
  }
  return committed[low]?.baseOffset === baseOffset ? committed[low] : undefined;
}

/**
 * Checks that the simulator's copy of a replica's batch headers includes all the given batches below offset `upTo`. Batches
 * below the log start offset are ignored.
 */
export function expectPrefix(
  prefix: { of: readonly BatchMark[]; upTo: number },
  mirror: LogMirror,
  context: { check: string; who: string; from: number },
): void {
  let at = mirror.indexOf(context.from);
  if ((mirror.batches[at]?.baseOffset ?? context.from) < context.from) at++;
  for (const batch of prefix.of) {
    if (batch.nextOffset > prefix.upTo) return;
    if (batch.baseOffset < context.from) continue;
    const own = mirror.batches[at++];
    if (own !== undefined && isSameBatch(own, batch)) continue;
    const found = own === undefined ? 'nothing' : describeBatch(own);
    fail(context.check, `${context.who} has ${found} in the place of ${describeBatch(batch)}`);
  }
}
