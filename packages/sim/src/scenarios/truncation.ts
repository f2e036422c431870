/**
 * Scenarios in which an isolated leader writes unreplicated records and must truncate them. It loses power before the
 * truncation is synced, rolls a segment while its recovery point is written, or grows back to its checkpointed recovery point
 * with other records.
 */
import { sometimes } from '@jackdaw/base';
import type { FaultContext } from '../faults/context.ts';
import { holdDown } from '../faults/process-faults.ts';
import { block, isolated, logOf, pickPartition, slowDown, timeoutMs, when, type PickedPartition } from '../faults/steps.ts';
import { dataDirectory, type SimNode } from '../node/sim-node.ts';
import {
  busy,
  fastFailover,
  faultsOf,
  manyWriters,
  redundant,
  scripted,
  shortSegments,
  topicsOf,
  type DrawChange,
  type Scenario,
} from './scenario.ts';

/**
 * Makes all batches the same size. If a crash undoes a truncation, a stale batch can then start exactly at the new end of the
 * log.
 */
const even = {
  ...busy,
  idempotentSenders: 1,
  plainSenders: 2,
  weakSenders: 2,
  maxBurst: 1,
  compression: 0,
  recordBytes: 60,
  isKeyless: true,
  pauseMs: 25,
};
const cuts = { ...fastFailover, ...redundant, 'log.flush.offset.checkpoint.interval.ms': '100' };

const crashInTruncation: DrawChange = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-and-crash', 'leader', 300, 500, 200],
    ['cut-and-crash', 'leader', 2_200, 2_500, 200],
  ]),
  settings: cuts,
  topics: topicsOf(prng, 3, 2),
  workload: { ...even, maxRecords: 300 },
  always: prng.chance(0.5) ? ['log: segment rolled early'] : [],
});

export const crashesInTruncation: Scenario = {
  name: 'truncation/power-cut',
  reaches: ['fault: power is cut before a truncation is synced'],
  draw: scripted(crashInTruncation),
};

/**
 * Makes the broker append to a single segment, usually with one write per batch. A power loss can then drop any batch while
 * keeping the batch that follows it.
 */
export const crashesBetweenBatches: Scenario = {
  name: 'truncation/power-cut-by-batch',
  reaches: ['fault: power is cut before a truncation is synced'],
  draw: scripted((prng) => {
    const change = crashInTruncation(prng);
    return { ...change, settings: { ...change.settings, 'replica.fetch.max.bytes': '150' }, always: [] };
  }),
};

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

export const cutsAndRolls: Scenario = {
  name: 'truncation/roll',
  reaches: ['fault: a log is truncated and rolls while its recovery point is written'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-and-roll', 'any', 300, 700],
      ['cut-and-roll', 'any', 2_200, 2_600],
    ]),
    settings: {
      ...fastFailover,
      ...redundant,
      'log.flush.offset.checkpoint.interval.ms': '400',
      'replica.fetch.max.bytes': '200',
    },
    // Use a single log, because truncating any other log would rewrite the checkpoint. Small fetches keep the new segments small.
    topics: topicsOf(prng, 3, 1),
    workload: { ...manyWriters, maxBurst: 1, recordBytes: 60 },
    isControllerApart: true,
    always: ['log: segment rolled early'],
  })),
};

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

/** A log is truncated, and then grows back to its checkpointed recovery point with different records. */
export const cutsToPoints: Scenario = {
  name: 'truncation/recovery-point',
  reaches: ['fault: a log has come back to its recovery point with other records'],
  draw: scripted((prng) => ({
    faults: faultsOf(prng, [
      ['cut-to-point', 'any', 200, 500],
      ['cut-to-point', 'any', 2_300, 2_600],
    ]),
    // A long interval keeps the new epochs uncheckpointed until the log is back at its recovery point.
    settings: { ...fastFailover, ...redundant, ...shortSegments, 'log.flush.offset.checkpoint.interval.ms': '1500' },
    topics: topicsOf(prng, 3, 1),
    // Single-record batches make it likely that the old and new batches end at the same offset.
    workload: { ...busy, plainSenders: 2, weakSenders: 2, maxBurst: 1, compression: 0, hasTrimmer: false, maxRecords: 300 },
    isControllerApart: true,
    always: ['log: segment rolled early'],
  })),
};

/** The polling interval, in virtual ms. A sync takes about half a millisecond. */
const syncPollMs = 0.1;

/**
 * A multi-step fault in which a log is truncated and then grows back to its checkpointed recovery point with different records.
 * An isolated leader writes a batch and checkpoints a recovery point after that batch. The old leader must then replace the
 * batch with one of the same length from the new leader.
 */
export function cutToPoint(context: FaultContext): void {
  const alone = leadAlone(context);
  if (alone === null) return;
  const { former, picked, sharedEnd, undo } = alone;
  when(context, {
    pollMs: syncPollMs,
    isDue: () => (logOf(former, picked)?.logEndOffset ?? 0) > sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      when(context, {
        isDue: () => recoveryPointIn(former, picked, '') === logOf(former, picked)?.logEndOffset,
        onDue: () => {
          openClients();
          meetSuccessor(context, alone, recoveryPointIn(former, picked, ''));
        },
        otherwise: () => {
          openClients();
          undo();
        },
      });
    },
    otherwise: undo,
  });
}

/** Blocks all clients from all nodes. Returns a function that unblocks them. */
function shutClients(context: FaultContext): () => void {
  const { cluster } = context;
  const hosts = [...cluster.world.clientHosts];
  return block(
    context,
    hosts.flatMap((host) => cluster.nodes.flatMap((node) => [[host, node.host] as const, [node.host, host] as const])),
  );
}

function meetSuccessor(context: FaultContext, alone: LoneLeader, point: number): void {
  const { former, picked, sharedEnd, successorRecords, undo } = alone;
  const truncations = logOf(former, picked)?.truncations ?? 0;
  when(context, {
    pollMs: syncPollMs,
    isDue: () => successorRecords() >= point - sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      undo();
      when(context, {
        isDue: () => {
          const log = logOf(former, picked);
          return log !== null && log.truncations > truncations && log.durableOffset === point;
        },
        onDue: () => {
          sometimes('fault: a log has come back to its recovery point with other records');
          openClients();
        },
        otherwise: openClients,
      });
    },
    otherwise: undo,
  });
}
