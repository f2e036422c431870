/**
 * Checks each replica's own invariants after every event.
 *
 * - HighWatermarkInLog: high watermark ≤ log end offset (A5).
 * - DurableInLog: durable offset ≤ log end offset.
 * - LogStartInOrder: log start offset ≤ high watermark, and it never decreases (B14).
 * - HighWatermarkGrows: the high watermark never decreases within a role (A6).
 * - RolesGrow: a node never leads or follows in an older epoch than before, even across restarts (A2, A8).
 * - LeaderAppendsOnly: a leader's log only grows.
 * - StrictMinIsr: nothing is committed while the ISR is below min ISR (A12).
 * - MinIsrBeforeAppend: nothing is appended with acks=all while the ISR is below min ISR (A13).
 * - HighWatermarkIsDurable: a leader commits only what every member of its maximal ISR holds durably (A11, B1).
 * - EpochsInLog: no cached epoch starts beyond the log end, or at the log end after a truncation. Only a new leader has an
 *   epoch without records (A2, B6).
 * - OwnDirectory: a log's directory was created for its topic id (A25).
 * - ReplicationQuorumSuperset: the leader's maximal ISR includes the ISR in the metadata.
 */
import type { Partition } from '@jackdaw/broker';
import type { PartitionLog } from '@jackdaw/log';
import type { MetadataImage } from '@jackdaw/metadata';
import type { PartitionLeader } from '@jackdaw/replication';
import { hasWeakWrites } from '../workload/plan.ts';
import { fail } from './check.ts';
import type { CommittedRecords } from './committed-records.ts';
import { isPageCacheRun, type GhostPartition, type GhostPartitions } from './ghost-partition.ts';
import type { SeenReplica } from './seen-replica.ts';
import type { Family, LiveNode } from './watch.ts';

interface SeenNode {
  image: MetadataImage | null;
  applied: number;
  replicas: SeenReplica[];
}

export class ReplicaSafety implements Family {
  readonly #ghosts: GhostPartitions;
  readonly #records: CommittedRecords;
  readonly #seen = new Map<LiveNode, SeenNode>();
  readonly #recovered = new WeakSet<PartitionLog>();

  constructor(ghosts: GhostPartitions, records: CommittedRecords) {
    this.#ghosts = ghosts;
    this.#records = records;
  }

  onStarted(live: LiveNode): void {
    this.#seen.set(live, { image: null, applied: -1, replicas: [] });
  }

  onEvent(live: LiveNode): void {
    const node = this.#seen.get(live);
    if (node === undefined) return;
    const image = live.services.image();
    const isStale = image !== node.image || image.appliedIndex !== node.applied || node.replicas.some(isRemoved);
    if (isStale) this.#refresh(live, node, image);
    const { replicas } = node;
    for (let i = 0; i < replicas.length; i++) this.#check(replicas[i] as SeenReplica);
  }

  onDied(live: LiveNode): void {
    // Data synced during the process's final event may already have been reported to the leader.
    for (const seen of this.#seen.get(live)?.replicas ?? []) {
      this.#recordSynced(seen);
      recordHighWatermark(seen);
    }
    this.#seen.delete(live);
    if (isPageCacheRun(live.cluster)) this.#ghosts.lossy.add(live.node.id);
  }

  /** Refreshes the list of replicas, which changes with the metadata, or when a handover ends and applies a removal. */
  #refresh(live: LiveNode, node: SeenNode, image: MetadataImage): void {
    node.image = image;
    node.applied = image.appliedIndex;
    const known = new Map(node.replicas.map((seen) => [seen.localReplica, seen]));
    node.replicas = [];
    for (const localReplica of live.services.replicas.partitions()) {
      const seen = known.get(localReplica) ?? this.#begin(live, localReplica);
      if (seen !== null) node.replicas.push(seen);
    }
  }

  #begin(live: LiveNode, localReplica: Partition): SeenReplica | null {
    const ghost = this.#ghosts.get(localReplica.topicId, localReplica.partition);
    if (ghost === undefined) return null;
    return {
      live,
      ghost,
      localReplica,
      log: null,
      role: localReplica.role,
      highWatermark: -1,
      logEnd: -1,
      durable: -1,
      logStart: -1,
      truncations: -1,
      maximalIsr: null,
      partitionEpoch: -1,
      checkedUpTo: 0,
    };
  }

  #check(seen: SeenReplica): void {
    const { localReplica } = seen;
    const { log, role } = localReplica;
    recordHighWatermark(seen);
    if (log === null) return this.#checkRecovered(seen);
    if (log.isOffline) return this.#recordSynced(seen);
    const { highWatermark } = localReplica;
    const isSame =
      role === seen.role &&
      highWatermark === seen.highWatermark &&
      log.logEndOffset === seen.logEnd &&
      log.durableOffset === seen.durable &&
      log.logStartOffset === seen.logStart &&
      log.truncations === seen.truncations &&
      (role.kind !== 'leader' || role.leader.maximalIsr === seen.maximalIsr);
    if (!isSame) this.#onChanged(seen, log, highWatermark);
  }

  /**
   * Checks a compacted log as recovery left it. If it seems corrupt, the broker empties it before the replica opens, and that
   * counts as a truncation: it is allowed only outside the ISR and the ELR.
   */
  #checkRecovered(seen: SeenReplica): void {
    const { topicName, topicId, partition } = seen.localReplica;
    const log = seen.live.services.logManager.get(topicName, partition);
    if (log?.topicId !== topicId || !log.config.isCompact || log.isOffline) return;
    if (this.#recovered.has(log)) this.#records.onLog(seen, log);
    else if (log.upkeep.hasSalvage) {
      this.#recovered.add(log);
      this.#records.onOpened(seen, log);
    }
  }

  /**
   * Updates the durable offset of a log that has failed or whose process has died. The log may have been synced or truncated
   * since it was last observed.
   */
  #recordSynced(seen: SeenReplica): void {
    const { log } = seen.localReplica;
    const holder = seen.ghost.holders.get(seen.live.node.id);
    if (log === null || log !== seen.log || holder === undefined) return;
    const isCut = log.durableOffset < seen.durable;
    if (isCut) holder.survived = Math.min(holder.survived, log.durableOffset);
    holder.durable = isCut ? log.durableOffset : Math.max(holder.durable, log.durableOffset);
  }

  #onChanged(seen: SeenReplica, log: PartitionLog, highWatermark: number): void {
    const { localReplica, ghost } = seen;
    const isNewLog = seen.log !== log;
    const isNewRole = localReplica.role !== seen.role || isNewLog;
    if (isNewLog) this.#records.onOpened(seen, log);
    else this.#records.onLog(seen, log);
    const isExcused =
      this.#ghosts.mayHaveLost(seen.live.cluster, ghost) || this.#ghosts.hasLost(seen.live.cluster, seen.live.node.id);
    expectBounds(seen, log, highWatermark);
    if (isNewLog || log.truncations !== seen.truncations) expectEpochsInLog(seen, log);
    if (isNewLog) expectOwnDirectory(seen, log);
    if (isNewRole) expectNewerRole(seen);
    if (!isNewLog && !isExcused) expectOrder(seen, log, { highWatermark, isNewRole });
    const { role } = localReplica;
    const { partitionEpoch } = seen;
    if (role.kind === 'leader') this.#onLeader(seen, role.leader, { isNewRole, highWatermark });
    if (role.kind === 'leader' && !isNewRole) expectMinIsr({ ...seen, partitionEpoch }, role.leader, log);
    seen.log = log;
    seen.role = role;
    seen.highWatermark = highWatermark;
    seen.logEnd = log.logEndOffset;
    seen.durable = log.durableOffset;
    seen.logStart = log.logStartOffset;
    seen.truncations = log.truncations;
    if (role.kind !== 'none') this.#records.onHighWatermark(seen, highWatermark);
  }

  #onLeader(seen: SeenReplica, leader: PartitionLeader, now: { isNewRole: boolean; highWatermark: number }): void {
    if (now.isNewRole) this.#records.onLeader(seen, leader);
    else if (now.highWatermark > seen.highWatermark) this.#onCommitted(seen, leader, now.highWatermark);
    if (leader.maximalIsr !== seen.maximalIsr) expectSuperset(seen.ghost, leader, seen.live.label);
    seen.maximalIsr = leader.maximalIsr;
    seen.partitionEpoch = leader.partitionEpoch;
    this.#records.onVisible(seen, leader);
  }

  #onCommitted({ live, ghost, partitionEpoch }: SeenReplica, leader: PartitionLeader, highWatermark: number): void {
    const who = `${live.label} leads ${ghost.name} in epoch ${leader.leaderEpoch}`;
    // If the ISR changed during this event, its size at the moment of the commit is unknown.
    if (leader.isUnderMinIsr && leader.partitionEpoch === partitionEpoch) {
      fail('StrictMinIsr', `${who} and commits ${highWatermark} with the ISR ${[...leader.committedIsr].join()}`);
    }
    for (const id of leader.maximalIsr) {
      // A leader that has not yet learned of a replica's removal relies on that replica, even if the node now has a new one.
      const removed = ghost.removedHolders.get(id);
      const holder = removed !== undefined && leader.leaderEpoch <= removed.leaderEpoch ? removed.holder : ghost.holders.get(id);
      const durable = holder?.durable ?? 0;
      if (id === live.node.id || durable >= highWatermark || this.#ghosts.hasLost(live.cluster, id)) continue;
      fail('HighWatermarkIsDurable', `${who} and commits ${highWatermark}, while node ${id} of its ISR holds ${durable}`);
    }
  }
}

function isRemoved({ localReplica }: SeenReplica): boolean {
  return localReplica.isRemoved;
}

/** Checks that the log's latest leader epoch starts within the log. */
function expectEpochsInLog({ live, ghost, localReplica, ...seen }: SeenReplica, log: PartitionLog): void {
  const latest = log.latestEpoch();
  const end = log.logEndOffset;
  if (latest === null) return;
  const isCut = seen.log === log && end < seen.logEnd && localReplica.role.kind === 'follower';
  if (log.epochForOffset(end) === latest && !(isCut && log.epochForOffset(end - 1) !== latest)) return;
  const where = isCut ? 'not before' : 'behind';
  fail('EpochsInLog', `${ghost.name} on ${live.label}: epoch ${latest} begins ${where} the log's end, ${end}`);
}

function expectNewerRole({ live, ghost, localReplica: { role } }: SeenReplica): void {
  if (role.kind === 'none') return;
  const { leaderEpoch } = role.kind === 'leader' ? role.leader : role.follower;
  const newest = ghost.newestRoles.get(live.node.id) ?? -1;
  if (leaderEpoch >= newest) return void ghost.newestRoles.set(live.node.id, leaderEpoch);
  const was = `and had a role in epoch ${newest} before`;
  fail('RolesGrow', `${live.label} is a ${role.kind} of ${ghost.name} in epoch ${leaderEpoch}, ${was}`);
}

function expectOwnDirectory({ live, ghost, localReplica }: SeenReplica, log: PartitionLog): void {
  const bytes = live.node.disk.contentOf(`${log.directory}/partition.metadata`);
  if (bytes === null || Buffer.from(bytes).includes(localReplica.topicId) || live.cluster.damaged.has(live.node.id)) return;
  fail('OwnDirectory', `${ghost.name} on ${live.label}, of topic ${localReplica.topicId}, is in the directory of another topic`);
}

/** Checks that nothing is appended below min ISR. Applies only to runs in which every write waits for the ISR. */
function expectMinIsr({ live, ghost, logEnd, partitionEpoch }: SeenReplica, leader: PartitionLeader, log: PartitionLog): void {
  if (log.logEndOffset <= logEnd || !leader.isUnderMinIsr || leader.partitionEpoch !== partitionEpoch) return;
  if (hasWeakWrites(live.cluster.plan.workload)) return;
  fail(
    'MinIsrBeforeAppend',
    `${live.label} leads ${ghost.name} and appends at ${logEnd} with the ISR ${[...leader.committedIsr].join()}`,
  );
}

function recordHighWatermark({ ghost, localReplica }: SeenReplica): void {
  if (localReplica.highWatermark > ghost.highestWatermark) ghost.highestWatermark = localReplica.highWatermark;
}

/** Checks that the current leader's maximal ISR includes every member of the ISR in the metadata. */
export function expectSuperset(ghost: GhostPartition, leader: PartitionLeader, label: string): void {
  const { leaderEpoch, isr } = ghost.registration;
  if (leader.leaderEpoch !== leaderEpoch || isr.every((id) => leader.maximalIsr.has(id))) return;
  const counted = [...leader.maximalIsr].join();
  fail('ReplicationQuorumSuperset', `${ghost.name}: the ISR is ${isr.join()}, and its leader, ${label}, counts ${counted}`);
}

function expectBounds({ live, ghost, localReplica }: SeenReplica, log: PartitionLog, highWatermark: number): void {
  const { logEndOffset, durableOffset, logStartOffset } = log;
  const who = `${ghost.name} on ${live.label}`;
  if (durableOffset > logEndOffset)
    fail('DurableInLog', `${who}: durable up to ${durableOffset}, the log ends at ${logEndOffset}`);
  if (localReplica.role.kind === 'none') return;
  if (highWatermark > logEndOffset) {
    fail('HighWatermarkInLog', `${who}: high watermark ${highWatermark}, the log ends at ${logEndOffset}`);
  }
  if (logStartOffset > highWatermark) {
    fail('LogStartInOrder', `${who}: the log starts at ${logStartOffset}, the high watermark is ${highWatermark}`);
  }
}

function expectOrder(seen: SeenReplica, log: PartitionLog, now: { highWatermark: number; isNewRole: boolean }): void {
  const who = `${seen.ghost.name} on ${seen.live.label}`;
  if (log.logStartOffset < seen.logStart) {
    fail('LogStartInOrder', `${who}: the log start went from ${seen.logStart} back to ${log.logStartOffset}`);
  }
  if (now.isNewRole) return;
  const { kind } = seen.role;
  if (kind === 'none') return;
  if (now.highWatermark < seen.highWatermark) {
    fail(
      'HighWatermarkGrows',
      `${who}: the high watermark of its ${kind} went from ${seen.highWatermark} to ${now.highWatermark}`,
    );
  }
  if (kind === 'leader' && log.logEndOffset < seen.logEnd) {
    fail('LeaderAppendsOnly', `${who}: the log of its leader ended at ${seen.logEnd}, and now at ${log.logEndOffset}`);
  }
}
