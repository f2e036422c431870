/**
 * Checks each replica whose role is behind what its broker knows, which is the state of a handover (A32).
 *
 * - NoAppendAfterSuccessor: a leader appends nothing in its epoch once it knows that another replica was elected.
 * - HandoverEnds: a replica takes up its role after 1 s without progress, and after 20 s at the latest, or 5 s if the old leader
 *   is sidelined for a fault.
 * - BacklogBeforeElection: a stopping leader has sent its backlog before the election. Checked only in runs that promise it.
 * - FailoverDoesNotWait: no replica waits for a dead leader. Checked only in runs that promise it.
 */
import type { Partition } from '@jackdaw/broker';
import type { PartitionRegistration } from '@jackdaw/metadata';
import { fail } from './check.ts';
import type { Family, LiveNode } from './watch.ts';

/** A replica that is behind, as of the previous event on its node. */
interface Lagging {
  readonly role: Partition['role'];
  readonly desired: Partition['desired'];
  readonly limitMs: number;
  /** The log end offset of a leader when it learned of its successor, or null. */
  finalOffset: number | null;
  progress: number;
  stalledMs: number;
  elapsedMs: number;
}

interface SeenNode {
  readonly lagging: Map<Partition, Lagging>;
  /** The metadata index at the last scan of all replicas, or -1 if another scan is due. */
  scannedIndex: number;
  lastEventMs: number;
}

/** The documented limits, plus the time by which a broker may check them late. */
const maxStalledMs = 1_000 + 350;
const maxSickMs = 5_000 + 350;
const maxPlannedMs = 20_000 + 350;
const maxDrainedMs = 2_000;
const maxFailoverDelayMs = 20;
/** A longer gap between two events of a process is a pause, which does not count toward the limits. */
const maxGapMs = 100;

export class HandoverSafety implements Family {
  readonly #nodes = new WeakMap<LiveNode, SeenNode>();

  onStarted(live: LiveNode): void {
    this.#nodes.set(live, { lagging: new Map(), scannedIndex: -1, lastEventMs: 0 });
  }

  onMark(live: LiveNode, name: string): void {
    const node = this.#nodes.get(live);
    if (node !== undefined && name === 'broker: leader learns of its successor from a follower') node.scannedIndex = -1;
  }

  onEvent(live: LiveNode): void {
    const node = this.#nodes.get(live);
    const image = live.services.image();
    if (node === undefined || (node.scannedIndex === image.appliedIndex && node.lagging.size === 0)) return;
    const nowMs = live.process.clock.monotonicMs();
    const gapMs = Math.min(nowMs - node.lastEventMs, maxGapMs);
    const replicas = node.scannedIndex === image.appliedIndex ? node.lagging.keys() : live.services.replicas.partitions();
    node.scannedIndex = image.appliedIndex;
    node.lastEventMs = nowMs;
    for (const replica of replicas) {
      const state = replica.isRemoved ? null : image.partition(replica.topicId, replica.partition);
      const before = node.lagging.get(replica);
      const isSame = before?.role === replica.role && before.desired === replica.desired;
      if (state === null || !(isReplaced(live, replica, state) || state.partitionEpoch > replica.desired.state.partitionEpoch)) {
        node.lagging.delete(replica);
        continue;
      }
      const { role, desired } = replica;
      const reason = image.brokers.get(replica.leaderId)?.sideline?.reason ?? 'operator';
      const limitMs = reason === 'operator' ? maxPlannedMs : maxSickMs;
      const lagging = isSame ? before : { role, desired, limitMs, finalOffset: null, progress: -1, stalledMs: 0, elapsedMs: 0 };
      node.lagging.set(replica, lagging);
      if (isReplaced(live, replica, state)) expectNoAppend(live, replica, lagging);
      const progress = progressOf(replica, state);
      lagging.stalledMs = progress === lagging.progress ? lagging.stalledMs + gapMs : 0;
      lagging.elapsedMs += isSame ? gapMs : 0;
      lagging.progress = progress;
      expectInTime(live, replica, lagging);
    }
  }
}

/** Whether the replica leads although its broker's metadata, or a follower, has named a successor. */
function isReplaced({ node }: LiveNode, { leader, minLeaderEpoch }: Partition, state: PartitionRegistration): boolean {
  return leader !== null && (state.leader !== node.id || minLeaderEpoch > leader.leaderEpoch);
}

function progressOf({ bounds, highWatermark, leader, minLeaderEpoch }: Partition, state: PartitionRegistration): number {
  const fetched = leader?.replicas.reduce((sum, id) => sum + (leader.follower(id)?.fetchOffset ?? 0), 0) ?? 0;
  return bounds.logEndOffset + highWatermark + fetched + minLeaderEpoch + state.leaderEpoch;
}

function expectNoAppend({ label }: LiveNode, { name, bounds }: Partition, lagging: Lagging): void {
  lagging.finalOffset ??= bounds.logEndOffset;
  if (bounds.logEndOffset <= lagging.finalOffset) return;
  fail('NoAppendAfterSuccessor', `${label} knows its successor in ${name}, and appends at ${lagging.finalOffset}`);
}

function expectInTime({ label, cluster }: LiveNode, { name }: Partition, { role, limitMs, stalledMs, elapsedMs }: Lagging): void {
  const promises = cluster.plan.workload.steadyWriters?.promises ?? [];
  const failAs = (check: string): void => {
    const times = `${Math.round(elapsedMs)} ms, the last ${Math.round(stalledMs)} without progress`;
    fail(check, `${label} has kept its old role (${role.kind}) in ${name} for ${times}`);
  };
  if (stalledMs > maxStalledMs || elapsedMs > limitMs) failAs('HandoverEnds');
  if (elapsedMs > maxFailoverDelayMs && promises.includes('FailoverDoesNotWait')) failAs('FailoverDoesNotWait');
  if (elapsedMs > maxDrainedMs && promises.includes('BacklogBeforeElection')) failAs('BacklogBeforeElection');
}
