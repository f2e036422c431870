/**
 * Scenarios in which retention, DeleteRecords or the deletion of a topic removes data that a follower, a producer's state or a
 * stopped broker still refers to.
 */
import { sometimes } from '@jackdaw/base';
import type { PartitionLog } from '@jackdaw/log';
import { batchBaseOffset } from '@jackdaw/protocol';
import { segmentPath } from '../checks/segment-path.ts';
import { pick, type FaultContext } from '../faults/context.ts';
import { batchesIn } from '../faults/damage-faults.ts';
import { block, isolated, logOf, pickPartition, slowDiskMs, timeoutMs, when, type PickedPartition } from '../faults/steps.ts';
import type { SimNode } from '../node/sim-node.ts';
import { tenantTopic } from '../workload/plan.ts';
import {
  busy,
  fastFailover,
  faultsOf,
  noCheckpoints,
  redundant,
  scripted,
  shortSegments,
  topicsOf,
  type Scenario,
} from './scenario.ts';

/** Aggressive retention deletes records that lagging followers have not fetched yet. */
export const aggressiveRetention: Scenario = {
  name: 'deletion/lagging-followers',
  reaches: ['log: segments deleted by retention'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['pause', 'follower', 400, 900, 700],
      ['isolate', 'follower', 1_500, 2_000, 700],
      ['pause', 'follower', 2_700, 3_200, 700],
    ]),
    settings: {
      ...fastFailover,
      'log.index.interval.bytes': '0',
      'log.index.size.max.bytes': '16',
      'log.retention.check.interval.ms': '100',
      'replica.lag.time.max.ms': '2000',
      'broker.session.timeout.ms': '5000',
      'broker.disconnect.fencing.ms': '5000',
    },
    topics: topicsOf(prng, 3, 2).map((topic) => ({ ...topic, configs: { 'retention.bytes': '100' } })),
    workload: { ...busy, weakSenders: 1, groupMembers: 0, roughMembers: 0, hasSeeker: false, hasTrimmer: false, pauseMs: 30 },
  })),
};

/** Retention repeatedly empties a low-traffic partition while its leader changes. */
export const emptiedPartition: Scenario = {
  name: 'deletion/emptied-partition',
  reaches: ['log: segments deleted by retention'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['stop', 'leader', 500, 900],
      ['kill', 'leader', 1_400, 1_800],
      ['isolate', 'leader', 2_300, 2_700],
      ['stop', 'leader', 3_200, 3_600],
    ]),
    settings: { ...fastFailover, ...redundant, 'log.retention.check.interval.ms': '100', 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 3, 1).map((topic) => ({ ...topic, configs: { 'retention.ms': '30' } })),
    workload: {
      ...busy,
      groupMembers: 0,
      roughMembers: 0,
      hasSeeker: false,
      hasTrimmer: false,
      hasRepeater: false,
      pauseMs: 200,
      maxBurst: 2,
    },
  })),
};

/** Retention deletes all of a producer's records before a power loss, so that the producer's state exists only in snapshots. */
export const forgottenProducers: Scenario = {
  name: 'deletion/producer-state',
  reaches: ['log: retention waits for the snapshot of the producers'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['power-cut-all', 'any', 700, 900, 100],
      ['power-cut-all', 'any', 2_000, 2_300, 100],
      ['power-cut-all', 'any', 3_300, 3_500, 100],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      'log.index.interval.bytes': '0',
      'log.index.size.max.bytes': '16',
      'log.retention.check.interval.ms': '100',
    },
    topics: topicsOf(prng, 3, 1).map((topic) => ({ ...topic, configs: { 'retention.bytes': '100' } })),
    workload: {
      ...busy,
      weakSenders: 1,
      groupMembers: 0,
      roughMembers: 0,
      hasSeeker: false,
      hasTrimmer: false,
      hasRepeater: true,
      pauseMs: 30,
      maxRecords: 400,
    },
  })),
};

/** Retention deletes segments while the leader is scanning them to build the producer state for a follower. */
export const walksUnderRetention: Scenario = {
  name: 'deletion/producer-scan',
  reaches: ['fault: a follower has to begin behind segments that are about to go'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['trim-under-walk', 'any', 100, 300],
      ['trim-under-walk', 'any', 2_500, 2_800],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      ...shortSegments,
      'log.retention.check.interval.ms': '1500',
      'replica.lag.time.max.ms': '300',
    },
    topics: topicsOf(prng, 3, 1),
    workload: { ...busy, hasTrimmer: true, trimPauseMs: 250, maxRecords: 500, pauseMs: 20 },
    isControllerApart: true,
  })),
};

const minTrimmedSegments = 4;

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
      return trimmed.length >= minTrimmedSegments && (log?.logStartOffset ?? 0) > end;
    },
    onDue: () => {
      sometimes('fault: a follower has to begin behind segments that are about to go');
      slowReads.set(leader.id, slowDiskMs);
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

export const trimmedAndFull: Scenario = {
  name: 'deletion/full-follower',
  reaches: ['fault: the disk of a follower that has to begin inside a batch is full'],
  draw: scripted((prng) => ({
    // Start immediately, while the follower's log is short, so that the leader's log start offset soon passes the follower's log
    // end.
    faults: faultsOf(prng, [['trim-and-fill', 'any', 5, 40]]),
    settings: { ...fastFailover, ...redundant, ...noCheckpoints, 'replica.lag.time.max.ms': '300' },
    topics: topicsOf(prng, 3, 1),
    workload: { ...busy, hasTrimmer: true, trimPauseMs: 250, maxBurst: 8, maxRecords: 500, pauseMs: 30 },
    isControllerApart: true,
  })),
};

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

/** A topic is deleted and recreated while one of its brokers is down but not yet fenced. */
export const recreatedTopics: Scenario = {
  name: 'deletion/recreated-topic',
  reaches: ['fault: a topic is created again while one of its brokers is away'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['rebirth', 'any', 300, 500],
      ['rebirth', 'any', 2_300, 2_600],
    ]),
    settings: { ...fastFailover, ...redundant, 'broker.session.timeout.ms': '5000', 'broker.disconnect.fencing.ms': '5000' },
    workload: { ...busy, hasTenant: true },
  })),
};

/** Keeps a broker down while a topic that it hosts is deleted and recreated with the same name. */
export function recreateTopic(context: FaultContext): void {
  const { cluster, book, prng } = context;
  const topicOf = () => cluster.image?.topicByName(tenantTopic) ?? null;
  const hasReplica = ({ id }: SimNode): boolean => topicOf()?.partitions.get(0)?.replicas.includes(id) === true;
  const candidates = (): SimNode[] => cluster.running.filter((one) => one !== cluster.controller && hasReplica(one));
  when(context, {
    isDue: () => candidates().length > 0,
    onDue: () => {
      const node = pick(prng, candidates());
      const before = topicOf()?.id;
      const open = isolated(context, node);
      book.hold(node.id);
      node.kill('killed', 'processOnly');
      const comeBack = (): void => {
        book.release(node.id);
        open();
      };
      when(context, {
        isDue: () => topicOf() !== null && topicOf()?.id !== before && hasReplica(node),
        onDue: () => {
          sometimes('fault: a topic is created again while one of its brokers is away');
          comeBack();
        },
        otherwise: comeBack,
      });
    },
  });
}
