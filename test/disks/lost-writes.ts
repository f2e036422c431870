/**
 * The faults in which writes do not reach the volumes of any replica: a crash, and a write-back that fails.
 */
import assert from 'node:assert/strict';
import { closeSync, existsSync, fdatasyncSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { retryUntil, until } from '@jackdaw/harness';
import type { Metrics } from '../faults/row.ts';
import type { VolumeFault, VolumeRun } from './volume-row.ts';

const failureMarker = '.jackdaw-failed';
/** Long enough for each partition's unsynced records to need a block of their own. */
const loadMs = 3_000;
const maxStartsEach = 2;
const exitTimeoutMs = 30_000;
const restartTimeoutMs = 90_000;

export const lostWriteFaults: readonly VolumeFault[] = [
  {
    name: 'crash',
    fault: 'the file systems of all brokers stop at once, and lose everything that was not synced',
    statements: ['B1', 'B2', 'B8'],
    cycles: 2,
    pool: 'disk',
    needsShutdown: true,
    run: crash,
  },
  {
    name: 'write-back',
    fault: 'the write-back of all replicas fails, and the brokers restart on the same page cache',
    statements: ['B9'],
    cycles: 1,
    pool: 'thin',
    run: (run) => failWriteBack(run, 'kept'),
  },
  {
    name: 'write-back-unmarked',
    fault: 'the write-back of all replicas fails, the failure marker is lost, and the brokers restart on the same page cache',
    statements: ['B9'],
    cycles: 1,
    pool: 'thin',
    run: (run) => failWriteBack(run, 'lost'),
  },
];

async function crash({ cluster, volumeOf }: VolumeRun): Promise<Metrics> {
  const { nodeIds } = cluster;
  // Pause the brokers first, so that none of them reacts to the crash of another.
  for (const nodeId of nodeIds) cluster.pause(nodeId);
  for (const nodeId of nodeIds) volumeOf(nodeId).shutDown();
  await cluster.kill(...nodeIds);
  for (const nodeId of nodeIds) volumeOf(nodeId).mountAgain();
  for (const nodeId of nodeIds) cluster.start(nodeId);
  return {};
}

async function failWriteBack(run: VolumeRun, marker: 'kept' | 'lost'): Promise<Metrics> {
  const { cluster, pool, volumeOf } = run;
  const { nodeIds } = cluster;
  await sleep(loadMs);
  // While the brokers are paused, every replica's write-back fails before one of them can stop and leave the ISR.
  for (const nodeId of nodeIds) cluster.pause(nodeId);
  // List the segments first, because btrfs may refuse to read a directory after a failed write.
  const segments = nodeIds.map((nodeId) => segmentsIn(cluster.layoutOf(nodeId).dataDir));
  pool.exhaust();
  // The kernel remembers a failure until a sync of that file reports it, so the restarted brokers meet many of them.
  const failures = nodeIds.map((nodeId, i) => !volumeOf(nodeId).writeBack() || !(segments[i] ?? []).every(canSync));
  for (const nodeId of nodeIds) cluster.allowEnd(nodeId, true);
  for (const nodeId of nodeIds) cluster.resume(nodeId);
  assert(!failures.includes(false), `the write-back did not fail on every volume: ${failures.join(', ')}`);
  const hasExited = (nodeId: number): boolean => !cluster.isRunning(nodeId);
  await until('every broker stops', () => nodeIds.every(hasExited), { timeoutMs: exitTimeoutMs });
  pool.replenish();

  // A file system that has turned read-only, or cannot read a file, must be mounted again, as its operator would do. That drops
  // the cache.
  const isUsable = (nodeId: number): boolean =>
    volumeOf(nodeId).isWritable() && segmentsIn(cluster.layoutOf(nodeId).dataDir).every(canRead);
  let remounted = 0;
  const markers = nodeIds.map((nodeId) => join(cluster.layoutOf(nodeId).dataDir, failureMarker));
  const marked = markers.filter((path) => existsSync(path)).length;
  // A start may fail if the file system turns read-only only then. A service manager would start the broker again.
  let starts = 0;
  const isServing = async (): Promise<true> => {
    for (const nodeId of nodeIds.filter(hasExited)) {
      if (!isUsable(nodeId)) {
        volumeOf(nodeId).mountAgain();
        remounted++;
      }
      if (marker === 'lost') rmSync(join(cluster.layoutOf(nodeId).dataDir, failureMarker), { force: true });
      cluster.start(nodeId);
      starts++;
    }
    await cluster.waitForIsrFull(run.topic, 5_000);
    return true;
  };
  await retryUntil('the brokers serve again', isServing, { timeoutMs: restartTimeoutMs });
  for (const nodeId of nodeIds) cluster.allowEnd(nodeId, false);
  assert(starts <= maxStartsEach * nodeIds.length, `${nodeIds.length} brokers needed ${starts} starts`);
  return { marked, remounted, starts };
}

function segmentsIn(dataDir: string): string[] {
  const names = readdirSync(dataDir, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => /-\d+\/\d+\.log$/.test(name)).map((name) => join(dataDir, name));
}

function canRead(path: string): boolean {
  try {
    readFileSync(path);
    return true;
  } catch {
    return false;
  }
}

function canSync(path: string): boolean {
  try {
    const file = openSync(path, 'r');
    try {
      fdatasyncSync(file);
    } finally {
      closeSync(file);
    }
    return true;
  } catch {
    return false;
  }
}
