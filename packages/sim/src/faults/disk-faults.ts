/**
 * Slow, full and failing disks. A node whose disk fails must exit without acknowledging anything more (B9, B10).
 */
import { sometimes } from '@jackdaw/base';
import { databaseDirectory, logDirectories, type SimNode } from '../node/sim-node.ts';
import { pick, pickTarget, type FaultContext } from './context.ts';
import { killWithin } from './process-faults.ts';

/** Slows every disk operation, or makes syncs hang, for the fault's duration. */
export function slowDisk(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const { disk } = node;
  if (prng.chance(0.3)) {
    cluster.note(node.host, `syncs hang for ${action.durationMs} ms`);
    disk.holdSyncs = true;
    book.undoAfter(action.durationMs, () => {
      disk.holdSyncs = false;
      disk.releaseSyncs();
    });
    return;
  }
  const extraMs = prng.between(1, prng.chance(0.3) ? 3_000 : 100);
  cluster.note(node.host, `its disk is ${extraMs} ms slower for ${action.durationMs} ms`);
  cluster.world.slowDisks.set(node.id, extraMs);
  book.undoAfter(action.durationMs, () => void cluster.world.slowDisks.delete(node.id));
}

/** Makes syncs slow, or makes them hang, in one log directory or in the quorum's database. The first directory holds both. */
export function sickDisk(context: FaultContext): void {
  const { cluster, action, prng } = context;
  const { plan, world } = cluster;
  const node = pickTarget(context);
  if (node === null) return;
  const directory = pick(prng, [...logDirectories(plan.settings), databaseDirectory]);
  const extraMs = prng.chance(0.5) ? Infinity : prng.between(150, 1_000);
  // The completion of a sync is scheduled when it starts, so the fault must end by itself before healing.
  const durationMs = Math.min(action.durationMs, plan.chaosMs - action.atMs);
  cluster.note(node.host, `syncs in ${directory} are ${extraMs} ms slower for ${durationMs} ms`);
  world.sickDisks.push({ nodeId: node.id, directory, extraMs, untilMs: world.loop.nowMs + durationMs });
}

export function fullDisk(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const { disk, process } = node;
  cluster.withDiskFaults.add(node.id);
  disk.capacityBytes = disk.usedBytes + (prng.chance(0.3) ? 0 : prng.below(prng.chance(0.5) ? 200 : 5_000));
  cluster.note(node.host, `its disk takes ${disk.capacityBytes - disk.usedBytes} bytes more for ${action.durationMs} ms`);
  book.undoAfter(action.durationMs, () => {
    if (process?.isDead === false && disk.usedBytes >= disk.capacityBytes) sometimes('fault: a broker lives through a full disk');
    disk.capacityBytes = Infinity;
  });
}

export function failingSync(context: FaultContext): void {
  failDisk(context, 'sync');
}

/** Makes a disk's writes fail or, less often, its reads. */
export function failingWrite(context: FaultContext): void {
  failDisk(context, context.prng.chance(0.7) ? 'write' : 'read');
}

function failDisk(context: FaultContext, operation: 'sync' | 'write' | 'read'): void {
  const { cluster, action, prng } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const { disk } = node;
  const after = prng.below(6);
  cluster.note(node.host, `its disk fails ${operation}s after ${after} for ${action.durationMs} ms`);
  if (prng.chance(0.5)) disk.failing.add(operation);
  else if (operation === 'sync') disk.failSyncAfter = after;
  else if (operation === 'write') disk.failWriteAfter = after;
  else disk.failReadAfter = after;
  const repair = (): void => {
    disk.failing.delete(operation);
    disk.failSyncAfter = null;
    disk.failWriteAfter = null;
    disk.failReadAfter = null;
  };
  if (prng.chance(0.5)) replaceAfterwards(context, node, repair);
  else restartOnSameCache(context, node, repair);
}

export function failingDatabase(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  const { database } = node;
  context.cluster.note(node.host, `its database fails for ${context.action.durationMs} ms`);
  database.isFailing = true;
  replaceAfterwards(context, node, () => {
    database.isFailing = false;
  });
}

/**
 * Repairs the disk after the fault's duration. If the node has exited in the meantime, its machine is rebooted, which loses its
 * page cache.
 */
export function replaceAfterwards({ cluster, action, prng, book }: FaultContext, node: SimNode, repair: () => void): void {
  const { process } = node;
  cluster.withDiskFaults.add(node.id);
  book.hold(node.id);
  book.undoAfter(action.durationMs, () => {
    repair();
    if (process?.isDead === true) {
      sometimes('fault: a broker ends itself when its disk fails');
      if (!node.isRunning) node.kill('power', prng.chance(0.5) ? 'random' : 'loseUnsynced');
    }
    book.release(node.id);
  });
}

const failureMarker = '.jackdaw-failed';

/**
 * Repairs the disk after the fault's duration, and restarts the broker without a reboot, as a supervisor does. The page cache
 * still has the data of the failed syncs. The disk may have refused the failure marker, and the recovery may be interrupted.
 */
export function restartOnSameCache(context: FaultContext, node: SimNode, repair: () => void): void {
  const { cluster, action, prng, book } = context;
  const { process } = node;
  cluster.withDiskFaults.add(node.id);
  book.hold(node.id);
  book.undoAfter(action.durationMs, () => {
    repair();
    const hasExited = process?.isDead === true && !node.isRunning;
    if (hasExited) sometimes('fault: a broker restarts on the page cache of a failed disk');
    if (hasExited && prng.chance(0.5)) {
      cluster.note(node.host, 'its disk has refused the failure marker');
      for (const directory of logDirectories(cluster.plan.settings)) node.disk.unlink(`${directory}/${failureMarker}`);
    }
    book.release(node.id);
    if (hasExited && !cluster.world.network.isHealed && prng.chance(0.3)) killWithin(context, node, recoveryCalls);
  });
}

/** Roughly the number of disk operations in the recovery of a few logs. */
const recoveryCalls = 150;
