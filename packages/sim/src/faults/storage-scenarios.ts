/**
 * Multi-step faults for a log's state on disk:
 *
 * - An isolated leader writes unreplicated records, and loses power or hangs in a sync while it truncates them.
 * - A disk fails while a log's files are being synced one by one.
 * - A follower's disk is full when it must restart its log in the middle of a batch.
 */
import { sometimes } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import { batchBaseOffset } from '@jackdaw/protocol';
import { segmentPath } from '../checks/segment-path.ts';
import { dataDirectory, type SimNode } from '../node/sim-node.ts';
import { pick, type FaultContext } from './context.ts';
import { batchesIn } from './damage-faults.ts';
import { replaceAfterwards } from './disk-faults.ts';
import { holdDown } from './process-faults.ts';
import { makeChanges } from './quorum-scenarios.ts';
import { tenantTopic } from '../workload/plan.ts';
import { isolated, timeoutMs, pickPartition, block, when, type PickedPartition } from './scenario.ts';

/** The latency added to each disk operation, so that a fault can occur while an operation is in progress. */
const slowMs = 250;

/** A leader that is isolated from the other nodes, but still reachable by some clients. */
export interface LoneLeader {
  readonly former: SimNode;
  readonly picked: PickedPartition;
  /** The highest log end offset among the followers when the leader was isolated. */
  readonly sharedEnd: number;
  /** Returns the number of records that the new leader has written, or 0 if there is no new leader yet. */
  readonly successorRecords: () => number;
  readonly undo: () => void;
}

export function leadAlone(context: FaultContext): LoneLeader | null {
  const { cluster, prng } = context;
  const controller = cluster.controller?.id ?? -1;
  const picked = pickPartition(context, ({ leader, isr }) => leader !== controller && isr.length > 1);
  if (picked === null) return null;
  const { replicas, leader: id } = picked.state;
  const former = cluster.node(id);
  if (logOf(former, picked) === null) return null;
  const undoNodes = isolated(context, former);
  // Some clients keep writing to the old leader, and the others move to its successor.
  const clients = [...cluster.world.clientHosts].filter((host) => prng.chance(0.5) && !host.includes('weak'));
  const undoClients = block(
    context,
    clients.flatMap((host) => [[host, former.host] as const, [former.host, host] as const]),
  );
  const ends = replicas.filter((one) => one !== id).map((one) => logOf(cluster.node(one), picked)?.logEndOffset ?? 0);
  const successorRecords = (): number => {
    const leader = cluster.image?.partition(picked.topicId, picked.partition)?.leader ?? -1;
    if (leader < 0 || leader === former.id || logOf(former, picked) === null) return 0;
    const replica = cluster.node(leader).services?.replicas.getById(picked.topicId, picked.partition);
    return (replica?.log?.logEndOffset ?? 0) - (replica?.leader?.leaderEpochStartOffset ?? Infinity);
  };
  const undo = (): void => {
    undoNodes();
    undoClients();
  };
  return { former, picked, sharedEnd: Math.max(0, ...ends), successorRecords, undo };
}

export function cutAndCrash(context: FaultContext): void {
  const alone = leadAlone(context);
  if (alone === null) return;
  const { former, picked, successorRecords, undo } = alone;
  when(context, {
    isDue: () => successorRecords() > 0,
    onDue: () => {
      slowDown(context, former);
      undo();
      crashAfterCut(context, former, picked);
    },
    otherwise: undo,
  });
}

/** Stops a broker that has a slow disk, so that a topic is deleted while the broker is still closing that topic's log. */
export function stopWhileHung(context: FaultContext): void {
  const former = context.cluster.image?.topicByName(tenantTopic)?.id;
  let found: Hosting | null = null;
  when(context, {
    // Wait for a newly created topic, so that the broker starts closing its logs before the deletion.
    isDue: () => (found = tenanted(context)) !== null && found.picked.topicId !== former,
    onDue: () => {
      if (found !== null) slowDownAndStop(context, found);
    },
  });
}

function slowDownAndStop(context: FaultContext, { node, picked }: Hosting): void {
  slowDown(context, node);
  when(context, {
    isDue: () => logOf(node, picked)?.needsSync === true,
    onDue: () => {
      holdDown(context, node);
      node.stop();
      const { services } = node;
      when(context, {
        isDue: () => !node.isRunning || services?.replicas.getById(picked.topicId, picked.partition) === undefined,
        onDue: () => {
          if (node.isRunning) sometimes('fault: a topic is deleted while its broker waits for its disk to stop');
        },
      });
    },
  });
}

interface Hosting {
  readonly node: SimNode;
  readonly picked: PickedPartition;
}

/** Picks a broker that has a replica of the repeatedly recreated topic (workload/tenant.ts), which will soon be deleted. */
function tenanted({ cluster, book, prng }: FaultContext): Hosting | null {
  const topic = cluster.image?.topicByName(tenantTopic) ?? null;
  const state = topic?.partitions.get(0);
  if (topic === null || state === undefined) return null;
  const nodes = cluster.running.filter(({ id, broker }) => broker !== null && state.replicas.includes(id) && !book.isHeld(id));
  return nodes.length === 0
    ? null
    : { node: pick(prng, nodes), picked: { topicId: topic.id, topic: tenantTopic, partition: 0, state } };
}

export function logOf({ services }: SimNode, { topicId, partition }: PickedPartition): PartitionLog | null {
  return services?.replicas.getById(topicId, partition)?.log ?? null;
}

export function slowDown({ cluster, book }: FaultContext, node: SimNode): void {
  const { slowDisks } = cluster.world;
  slowDisks.set(node.id, slowMs);
  book.undoAfter(2_000, () => void slowDisks.delete(node.id));
}

/**
 * Cuts the node's power after a truncation and a few unsynced appends. Each of these operations may be lost independently of
 * the others.
 */
function crashAfterCut(context: FaultContext, node: SimNode, picked: PickedPartition): void {
  const { cluster, prng } = context;
  const truncations = logOf(node, picked)?.truncations ?? 0;
  const ends = new Set<number>();
  const appends = prng.between(1, 6);
  when(context, {
    pollMs: 2,
    isDue: () => {
      const log = logOf(node, picked);
      if (log === null || log.truncations === truncations || log.logEndOffset === log.durableOffset) return false;
      return ends.add(log.logEndOffset).size >= appends;
    },
    onDue: () => {
      sometimes('fault: power is cut before a truncation is synced');
      holdDown(context, node);
      node.kill('power', 'random');
      cluster.world.slowDisks.delete(node.id);
    },
  });
}

/**
 * Makes an isolated leader's syncs hang while the leader is checkpointing a recovery point that covers unreplicated records. By
 * the time the checkpoint completes, the log has been truncated below that recovery point and has rolled, and the new records
 * are still unsynced.
 */
export function cutAndRoll(context: FaultContext): void {
  const { cluster, book } = context;
  const alone = leadAlone(context);
  if (alone === null) return;
  const { former, picked, sharedEnd, successorRecords, undo } = alone;
  const { disk } = former;
  const resume = (): void => {
    disk.holdSyncs = false;
    disk.releaseSyncs();
  };
  const over = (): void => {
    undo();
    resume();
  };
  const meet = (): void => {
    undo();
    rollAfterCut(context, alone, resume);
  };
  when(context, {
    pollMs: 2,
    isDue: () => (logOf(former, picked)?.recoveryPoint ?? 0) >= sharedEnd + cutRecords,
    onDue: () => {
      // Give up if the checkpoint is already on disk. The truncation would then simply lower the recovery point, and the race
      // would not occur.
      if (recoveryPointIn(former, picked, '') > sharedEnd) return undo();
      disk.holdSyncs = true;
      cluster.note(former.host, 'its syncs hang');
      book.undoAfter(timeoutMs, resume);
      when(context, {
        isDue: () => successorRecords() >= cutRecords && recoveryPointIn(former, picked, '.tmp') > sharedEnd,
        onDue: meet,
        otherwise: over,
      });
    },
    otherwise: undo,
  });
}

/** The number of records that are truncated and replaced. */
const cutRecords = 3;

function rollAfterCut(context: FaultContext, { former, picked }: LoneLeader, resume: () => void): void {
  const { loop } = context.cluster.world;
  const truncations = logOf(former, picked)?.truncations ?? 0;
  when(context, {
    pollMs: 1,
    isDue: () => {
      const log = logOf(former, picked);
      return log !== null && log.truncations > truncations && log.activeSegmentBaseOffset > log.recoveryPoint;
    },
    onDue: () => {
      sometimes('fault: a log is truncated and rolls while its recovery point is written');
      // Release the pending syncs. Later syncs keep hanging for a moment.
      former.disk.releaseSyncs();
      loop.after(20, { owner: null, label: 'syncs go on', callback: resume });
    },
    otherwise: resume,
  });
}

/** Reads a log's recovery point from the checkpoint file, or from the temporary file that is about to replace the checkpoint. */
export function recoveryPointIn(node: SimNode, { topic, partition }: PickedPartition, suffix: '' | '.tmp'): number {
  const bytes = node.disk.contentOf(`${dataDirectory}/recovery-point-offset-checkpoint${suffix}`);
  const lines = Buffer.from(bytes ?? [])
    .toString()
    .split('\n');
  const name = `${topic} ${partition} `;
  return Number(lines.find((line) => line.startsWith(name))?.slice(name.length) ?? 0);
}

/**
 * Slows a disk down until a log has many unsynced segments, and then makes writes to the disk fail. The broker shuts down
 * during a sync, and the machine then loses power.
 */
export function failInSync(context: FaultContext): void {
  const { cluster, book } = context;
  const { controller } = cluster;
  const picked = pickPartition(context, ({ leader }) => leader !== controller?.id);
  if (picked === null || controller === null || book.isHeld(picked.state.leader)) return;
  const node = cluster.node(picked.state.leader);
  const { slowDisks } = cluster.world;
  // Keep the quorum writing too, so that the broker does not exit immediately.
  const endChanges = makeChanges(context, controller);
  slowDisks.set(node.id, slowMs);
  const over = (): void => {
    endChanges();
    slowDisks.delete(node.id);
  };
  when(context, {
    pollMs: 2,
    isDue: () => unsyncedSegments(logOf(node, picked)) >= manySegments,
    onDue: () => {
      sometimes('fault: a disk fails while files of a log are synced');
      cluster.note(node.host, 'its disk fails writes');
      node.disk.failing.add('write');
      over();
      replaceAfterwards(context, node, () => void node.disk.failing.delete('write'));
    },
    otherwise: over,
  });
}

const manySegments = 4;

function unsyncedSegments(log: PartitionLog | null): number {
  return log?.segmentBaseOffsets.filter((baseOffset) => baseOffset >= log.durableOffset).length ?? 0;
}

/**
 * Keeps a follower down until the leader's log start offset has passed the follower's log end offset. When the follower
 * returns, the leader slowly reads producer state from its segments while retention is deleting them.
 */
export function trimUnderWalk(context: FaultContext): void {
  const { cluster, book } = context;
  const picked = pickPartition(context, ({ isr, leader }) => isr.length > 2 && leader !== cluster.controller?.id);
  if (picked === null) return;
  const leader = cluster.node(picked.state.leader);
  const follower = pickFollower(context, picked);
  const end = logOf(follower, picked)?.logEndOffset ?? 0;
  book.hold(follower.id);
  follower.kill('killed', 'processOnly');
  const back = (): void => book.release(follower.id);
  const { slowReads } = cluster.world;
  when(context, {
    isDue: () => {
      const log = logOf(leader, picked);
      const trimmed = log?.segmentBaseOffsets.filter((baseOffset) => baseOffset < log.logStartOffset) ?? [];
      return trimmed.length >= manySegments && (log?.logStartOffset ?? 0) > end;
    },
    onDue: () => {
      sometimes('fault: a follower has to begin behind segments that are about to go');
      slowReads.set(leader.id, slowMs);
      book.undoAfter(timeoutMs, () => void slowReads.delete(leader.id));
      back();
    },
    otherwise: back,
  });
}

function pickFollower({ cluster, prng }: FaultContext, { state }: PickedPartition): SimNode {
  const others = state.replicas.filter((id) => id !== state.leader && id !== cluster.controller?.id);
  return cluster.node(pick(prng, others));
}

/**
 * Keeps a follower down until the leader's log start offset is past the follower's log end offset and in the middle of a batch.
 * The follower must then restart its log at that offset, and receives the whole batch. Its disk is full at that moment.
 */
export function trimAndFill(context: FaultContext): void {
  const { cluster } = context;
  let picked: PickedPartition | null = null;
  when(context, {
    isDue: () =>
      (picked = pickPartition(context, ({ isr, leader }) => isr.length > 2 && leader !== cluster.controller?.id)) !== null,
    onDue: () => {
      if (picked !== null) holdBack(context, picked);
    },
  });
}

function holdBack(context: FaultContext, picked: PickedPartition): void {
  const { cluster, book } = context;
  const leader = cluster.node(picked.state.leader);
  const follower = pickFollower(context, picked);
  const end = logOf(follower, picked)?.logEndOffset ?? 0;
  const isInside = (): boolean => {
    const log = logOf(leader, picked);
    return log !== null && log.logStartOffset > end && isInsideBatch(leader, log);
  };
  cluster.note('scheme', `${follower.host} has to begin ${picked.topic}-${picked.partition} inside a batch`);
  book.hold(follower.id);
  follower.kill('killed', 'processOnly');
  const back = (): void => book.release(follower.id);
  when(context, {
    isDue: isInside,
    onDue: () => {
      const open = block(context, [
        [leader.host, follower.host],
        [follower.host, leader.host],
      ]);
      back();
      when(context, {
        isDue: () => logOf(follower, picked) !== null && isInside(),
        onDue: () => {
          fillDisk(context, follower);
          open();
        },
        otherwise: open,
      });
    },
    otherwise: back,
  });
}

function fillDisk({ cluster, action, book }: FaultContext, { id, disk }: SimNode): void {
  sometimes('fault: the disk of a follower that has to begin inside a batch is full');
  cluster.withDiskFaults.add(id);
  disk.capacityBytes = disk.usedBytes;
  book.undoAfter(action.durationMs + 500, () => {
    disk.capacityBytes = Infinity;
  });
}

/** Whether the log start offset is in the middle of a batch. */
function isInsideBatch({ disk }: SimNode, { directory, logStartOffset, segmentBaseOffsets }: PartitionLog): boolean {
  const segment = segmentBaseOffsets.findLast((baseOffset) => baseOffset <= logStartOffset) ?? 0;
  const path = segmentPath(directory, segment);
  const bytes = disk.contentOf(path) ?? new Uint8Array(0);
  return !batchesIn(disk, path).some((position) => batchBaseOffset(bytes, position) === logStartOffset);
}
