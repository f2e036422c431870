/**
 * Checks that apply at the moment of a takeover: a replica becomes leader, a coordinator finishes loading, or a log is opened
 * or truncated.
 *
 * - LeaderKeepsHighWatermark: a new leader starts from the high watermark that it knew as a follower (A19).
 * - LeaderKnowsNobodyYet: a new leader uses no follower position from an earlier epoch (A14).
 * - LoadedIsCommitted: a coordinator serves groups only once everything that it loaded is committed (D2, A10).
 * - SnapshotsInLog: no producer snapshot is beyond its log's end offset (B5).
 */
import type { BrokerServices, Partition } from '@jackdaw/broker';
import type { PartitionLog } from '@jackdaw/log';
import type { PartitionLeader } from '@jackdaw/replication';
import { fail } from '../checks/check.ts';
import { Watch, type Family, type LiveNode } from '../checks/watch.ts';

type Shard = BrokerServices['groups'] extends { shards(): Iterable<infer S> } ? S : never;

/** A replica's state as of the previous event on its node. */
interface Seen {
  log: PartitionLog | null;
  role: Partition['role'] | null;
  highWatermark: number;
  truncations: number;
}

export function takeOverWatch(): Watch {
  return new Watch([new TakeOver()]);
}

export class TakeOver implements Family {
  readonly #seen = new WeakMap<Partition, Seen>();
  readonly #served = new WeakSet<Shard>();

  onEvent(live: LiveNode): void {
    for (const replica of live.services.replicas.partitions()) {
      let seen = this.#seen.get(replica);
      if (seen === undefined) {
        seen = { log: null, role: null, highWatermark: 0, truncations: -1 };
        this.#seen.set(replica, seen);
      }
      checkReplica(live, replica, seen);
    }
    for (const shard of live.services.groups.shards()) {
      if (!shard.isActive || this.#served.has(shard)) continue;
      this.#served.add(shard);
      expectCommitted(live, shard);
    }
  }
}

function checkReplica(live: LiveNode, replica: Partition, seen: Seen): void {
  const { log, role } = replica;
  const isNewLog = log !== seen.log;
  if (log !== null && !log.isOffline && (isNewLog || log.truncations !== seen.truncations)) {
    seen.truncations = log.truncations;
    expectSnapshotsInLog(live, log);
  }
  if (role !== seen.role) {
    if (role.kind === 'leader') {
      const who = `${live.label} begins to lead ${replica.name} in epoch ${role.leader.leaderEpoch}`;
      expectNobodyKnown(who, role.leader);
      if (!isNewLog) expectKnownHighWatermark(who, role.leader, seen.highWatermark);
    }
    seen.role = role;
  }
  seen.log = log;
  seen.highWatermark = replica.highWatermark;
}

function expectSnapshotsInLog({ label, node }: LiveNode, log: PartitionLog): void {
  const { directory, logEndOffset } = log;
  for (const { path } of node.disk.files()) {
    if (!path.endsWith('.snapshot') || !path.startsWith(`${directory}/`)) continue;
    if (Number(path.slice(directory.length + 1, -'.snapshot'.length)) <= logEndOffset) continue;
    fail('SnapshotsInLog', `${label}: the log of ${log.name} ends at ${logEndOffset}, and there is ${path}`);
  }
}

/** Checks that a new leader has no follower positions. Followers can report only in later events. */
function expectNobodyKnown(who: string, leader: PartitionLeader): void {
  for (const id of leader.replicas) {
    const position = leader.follower(id)?.fetchOffset ?? -1;
    if (position >= 0) fail('LeaderKnowsNobodyYet', `${who} and takes node ${id} to be at ${position}`);
  }
}

function expectKnownHighWatermark(who: string, leader: PartitionLeader, known: number): void {
  if (leader.highWatermark >= Math.min(known, leader.leaderEpochStartOffset)) return;
  fail('LeaderKeepsHighWatermark', `${who} with high watermark ${leader.highWatermark}, and knew ${known}`);
}

function expectCommitted({ services, label }: LiveNode, shard: Shard): void {
  const leader = services.groups.leaderOf(shard);
  if (leader === null || leader.isHighWatermarkReady) return;
  const { highWatermark, leaderEpochStartOffset } = leader;
  const loaded = `groups that it has loaded up to ${leaderEpochStartOffset}`;
  fail('LoadedIsCommitted', `${label} serves ${loaded}, and the high watermark is ${highWatermark}`);
}
