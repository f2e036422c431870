/**
 * Checks the state of each broker's disk.
 *
 * - MarkerIsTaken: while a broker runs, its clean shutdown marker has been durably removed (B7, A18).
 * - FailedSyncIsFinal: a log whose sync has failed is offline (B9).
 * - RecoveryPointIsTrue: everything before the segment at the checkpointed recovery point is synced (B2, B7).
 * - RecoveredIsSound: a recovered log has only batches with valid CRCs and non-decreasing epochs (B2, B3, B7).
 */
import type { MemoryFs, PartitionLog } from '@jackdaw/log';
import { batchBaseOffset, batchLeaderEpoch, batchSizeInBytes, isValidCrc } from '@jackdaw/protocol';
import { dataDirectory } from '../node/sim-node.ts';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import { nameOf, RecoveryPoints, segmentOf } from './recovery-points.ts';
import { segmentPath } from './segment-path.ts';
import type { Family, LiveNode } from './watch.ts';

const markerPath = `${dataDirectory}/.kafka_cleanshutdown`;

interface Seen {
  /** How many of the disk's failed syncs this check has already processed. */
  failedSyncs: number;
  /**
   * The syncs that failed at the current virtual time. The process may not learn of these failures until a later event with the
   * same timestamp.
   */
  readonly unreported: { readonly path: string; readonly atMs: number }[];
  readonly points: RecoveryPoints;
}

const checkIntervalMs = 50;

export class StorageSafety implements Family {
  readonly #seen = new Map<LiveNode, Seen>();
  readonly #recovered = new WeakSet<PartitionLog>();
  #nextCheckMs = 0;

  onStarted(live: LiveNode): void {
    const { disk } = live.node;
    this.#seen.set(live, { failedSyncs: disk.failedSyncs.length, unreported: [], points: new RecoveryPoints(live.node) });
    if (disk.isNameDurable(markerPath)) fail('MarkerIsTaken', `${live.label} runs, and its last stop is marked as clean`);
  }

  onEvent(live: LiveNode): void {
    const seen = this.#seen.get(live);
    if (seen === undefined) return;
    const { failedSyncs } = live.node.disk;
    const { nowMs } = live.cluster.world.loop;
    while (seen.unreported[0] !== undefined && seen.unreported[0].atMs < nowMs)
      expectOffline(live, seen.unreported.shift()?.path ?? '');
    for (; seen.failedSyncs < failedSyncs.length; seen.failedSyncs++) {
      seen.unreported.push({ path: failedSyncs[seen.failedSyncs] ?? '', atMs: nowMs });
    }
    if (seen.points.refresh()) expectTrueRecoveryPoints(live, seen.points);
  }

  onTime(cluster: SimCluster): void {
    const { nowMs } = cluster.world.loop;
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + checkIntervalMs;
    for (const [live, seen] of this.#seen) {
      // The last event may have lowered the recovery points.
      seen.points.refresh();
      expectTrueRecoveryPoints(live, seen.points);
      this.#expectValidLogs(live);
    }
  }

  /** Validates each log once after a restart. */
  #expectValidLogs({ cluster, node, services, label }: LiveNode): void {
    if (node.starts === 1 || cluster.damaged.has(node.id)) return;
    for (const log of services.logManager.logs()) {
      if (this.#recovered.has(log) || log.isOffline) continue;
      this.#recovered.add(log);
      const defect = findDefect(log, node.disk);
      if (defect !== null) fail('RecoveredIsSound', `${label}: ${log.name} holds ${defect}`);
    }
  }

  onDied(live: LiveNode): void {
    this.#seen.delete(live);
  }
}

function expectOffline(live: LiveNode, path: string): void {
  if (!path.endsWith('.log')) return;
  for (const log of live.services.logManager.logs()) {
    if (!path.startsWith(`${log.directory}/`) || log.isOffline) continue;
    fail('FailedSyncIsFinal', `${live.label}: a sync of ${path} has failed, and its log goes on`);
  }
}

function expectTrueRecoveryPoints({ cluster, node, services, label }: LiveNode, points: RecoveryPoints): void {
  if (cluster.damaged.has(node.id)) return;
  for (const log of services.logManager.logs()) {
    const point = points.of(log);
    if (point === undefined || log.isOffline || segmentOf(log, point) <= segmentOf(log, log.recoveryPoint)) continue;
    fail(
      'RecoveryPointIsTrue',
      `${label}: ${nameOf(log)} is recovered from ${point} on, and has to be from ${log.recoveryPoint} on`,
    );
  }
}

/** The size of a batch header. */
const headerBytes = 61;

function findDefect(log: PartitionLog, disk: MemoryFs): string | null {
  let epoch = -1;
  for (const segment of log.segmentBaseOffsets) {
    const bytes = disk.contentOf(segmentPath(log.directory, segment));
    for (let at = 0; bytes !== null && bytes.length - at >= headerBytes; at += batchSizeInBytes(bytes, at)) {
      const baseOffset = batchBaseOffset(bytes, at);
      // The write of this batch may still be in progress.
      if (baseOffset >= log.logEndOffset) return null;
      if (batchSizeInBytes(bytes, at) < headerBytes || !isValidCrc(bytes, at)) return `a damaged batch at ${baseOffset}`;
      const its = batchLeaderEpoch(bytes, at);
      if (its < epoch) return `a batch of epoch ${its} at ${baseOffset}, behind one of epoch ${epoch}`;
      epoch = its;
    }
  }
  return null;
}
