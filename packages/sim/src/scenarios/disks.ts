/**
 * Scenarios with disks that are full, lose power during a write or at a roll, fail while a log's files are synced one by one,
 * fail on all replicas at once, hang during a shutdown, or lose power after one.
 */
import { sometimes } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import { pick, type FaultContext } from '../faults/context.ts';
import { replaceAfterwards, restartOnSameCache } from '../faults/disk-faults.ts';
import { holdDown } from '../faults/process-faults.ts';
import { logOf, pickPartition, slowDiskMs, slowDown, when, type PickedPartition } from '../faults/steps.ts';
import type { SimNode } from '../node/sim-node.ts';
import { tenantTopic } from '../workload/plan.ts';
import { makeChanges } from './quorum.ts';
import {
  busy,
  fastFailover,
  faultsOf,
  manyWriters,
  noCheckpoints,
  redundant,
  scripted,
  topicsOf,
  type Scenario,
} from './scenario.ts';

export const fullDisks: Scenario = {
  name: 'disks/full',
  reaches: ['log: change rejected by a full disk'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['full-disk', 'leader', 200, 400, 2_000],
      ['full-disk', 'any', 1_000, 1_500, 2_000],
      ['full-disk', 'leader', 2_800, 3_200],
    ]),
    settings: { ...fastFailover, 'log.index.interval.bytes': '0', 'log.index.size.max.bytes': '64' },
    workload: { ...busy, hasAdmin: true },
  })),
};

/** The power fails while multi-sector batches are being written. */
export const tornWrites: Scenario = {
  name: 'disks/torn-writes',
  reaches: ['fault: all power is cut while a write is not synced'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['slow-disk', 'leader', 200, 300, 1_200],
      ['slow-disk', 'any', 200, 300, 1_200],
      ['power-cut-all', 'any', 700, 1_300, 100],
      ['slow-disk', 'leader', 2_600, 2_800, 1_200],
      ['power-cut', 'leader', 3_000, 3_300, 100],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3, 2),
    workload: { ...busy, plainSenders: 2, weakSenders: 2, recordBytes: prng.between(600, 3_000), compression: 0 },
  })),
};

/** The power fails just after a roll, while the end of the closed segment is durable only in the journal. */
export const cutsAtRolls: Scenario = {
  name: 'disks/cut-at-roll',
  reaches: ['fault: power is cut before a journaled segment is synced after its roll'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-at-roll', 'any', 400, 700, 100],
      ['cut-at-roll', 'any', 2_600, 3_000, 100],
    ]),
    settings: { ...fastFailover, ...redundant, 'log.index.interval.bytes': '0', 'log.index.size.max.bytes': '48' },
    topics: topicsOf(prng, 3),
    workload: busy,
    always: ['log: journal for a few logs'],
  })),
};

/** Cuts the power of each machine as soon as one of its logs has rolled. */
export function cutAtRoll(context: FaultContext): void {
  const isAtRisk = ({ activeSegmentBaseOffset, durableOffset, current }: PartitionLog): boolean =>
    current.durable.syncedOffset < Math.min(activeSegmentBaseOffset, durableOffset);
  for (const node of context.cluster.running) {
    when(context, {
      pollMs: 0.5,
      isDue: () => node.broker !== null && [...(node.services?.logManager.logs() ?? [])].some(isAtRisk),
      onDue: () => {
        sometimes('fault: power is cut before a journaled segment is synced after its roll');
        holdDown(context, node);
        node.kill('power', 'random');
      },
    });
  }
}

export const failuresInSyncs: Scenario = {
  name: 'disks/failure-in-sync',
  reaches: ['fault: a disk fails while files of a log are synced'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['fail-in-sync', 'any', 200, 600],
      ['fail-in-sync', 'any', 2_300, 2_700],
    ]),
    settings: { ...fastFailover, ...redundant },
    topics: topicsOf(prng, 3, 2),
    workload: manyWriters,
    always: ['log: segment rolled early'],
  })),
};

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
  slowDisks.set(node.id, slowDiskMs);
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

/** Shared storage fails for a moment, the brokers restart without a reboot, and the power fails only later (B9). */
export const failedWriteBacks: Scenario = {
  name: 'disks/failed-write-back',
  reaches: ['fault: a broker restarts on the page cache of a failed disk', 'log: recovered records rewritten'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['fail-write-back', 'any', 900, 1_400, 600],
      ['power-cut-all', 'any', 3_200, 4_000, 100],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      ...noCheckpoints,
      'replica.high.watermark.checkpoint.interval.ms': String(prng.between(20, 400)),
    },
    topics: topicsOf(prng, 3),
    workload: manyWriters,
    always: prng.chance(0.7) ? ['log: journal for a few logs'] : [],
  })),
};

/** Fails the syncs of segments on every machine, while the journals can still be synced. */
export function failWriteBack(context: FaultContext): void {
  const { cluster, prng } = context;
  const failing = prng.chance(0.8) ? /\.log$/ : /\.(log|snapshot|index|timeindex|txnindex|size|tmp)$/;
  for (const node of cluster.running) {
    cluster.note(node.host, `syncs of ${failing.source} fail`);
    node.disk.failSyncsOf = failing;
    // Settle the journaled logs now, which a short run would otherwise rarely do.
    node.process?.after(prng.below(200), 'settle', () => {
      for (const log of node.services?.logManager.logs() ?? []) log.current.flusher.markDirty(log);
    });
    restartOnSameCache(context, node, () => void (node.disk.failSyncsOf = null));
  }
}

/** A clean stop skips the syncs of logs that are known to be durable, which those that were recovered after a kill are not. */
export const cutsAfterStops: Scenario = {
  name: 'disks/cut-after-stop',
  reaches: ['fault: power is cut after a kill, a restart and a clean stop'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-after-stop', 'any', 500, 1_000, 50],
      ['cut-after-stop', 'any', 2_800, 3_200, 50],
    ]),
    settings: { ...fastFailover, ...redundant, ...(prng.chance(0.5) ? noCheckpoints : {}) },
    topics: topicsOf(prng, 3),
    workload: manyWriters,
    always: prng.chance(0.5) ? ['log: journal for a few logs'] : [],
  })),
};

/** Kills one node or all of them. Each restarts on its page cache, soon stops cleanly, and then loses power. */
export function cutAfterStop(context: FaultContext): void {
  const { cluster, prng } = context;
  const { running } = cluster;
  for (const node of running.length === 0 || prng.chance(0.6) ? running : [pick(prng, running)]) {
    holdDown(context, node);
    node.kill('killed', 'processOnly');
    const upMs = prng.chance(0.5) ? 0 : prng.below(800);
    let stopMs = Infinity;
    when(context, {
      isDue: () => {
        const { nowMs } = cluster.world.loop;
        if (node.broker !== null) stopMs = Math.min(stopMs, nowMs + upMs);
        return node.broker !== null && nowMs >= stopMs;
      },
      onDue: () => stopAndCut(context, node),
    });
  }
}

function stopAndCut(context: FaultContext, node: SimNode): void {
  const { book, prng } = context;
  book.hold(node.id);
  node.stop();
  when(context, {
    isDue: () => !node.isRunning,
    onDue: () => {
      sometimes('fault: power is cut after a kill, a restart and a clean stop');
      node.kill('power', prng.chance(0.5) ? 'random' : 'loseUnsynced');
      book.release(node.id);
    },
    otherwise: () => book.release(node.id),
  });
}

/** A topic is deleted while a broker that hosts it is shutting down and waiting for its disk. */
export const stopsOnHungDisks: Scenario = {
  name: 'disks/hung-in-shutdown',
  reaches: ['log: given up while it was being closed'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [0, 1, 2, 3].map((at) => ['stop-while-hung', 'any', 200 + at * 1_000, 600 + at * 1_000, 200] as const),
    ),
    settings: fastFailover,
    topics: topicsOf(prng, 3, 1),
    workload: { ...busy, hasTenant: true },
  })),
};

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
