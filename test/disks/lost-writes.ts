/**
 * The faults in which writes do not reach the volumes of any replica: a crash, and a write-back that fails.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { retryUntil, until } from '@jackdaw/harness';
import type { Metrics } from '../faults/row.ts';
import type { VolumeFault, VolumeRun } from './volume-row.ts';

const failureMarker = '.jackdaw-failed';
/** Long enough for each partition's unsynced records to need a block of their own. */
const loadMs = 3_000;
const maxAttempts = 10;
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
    run: (run) => failEveryWriteBack(run, 'kept'),
  },
  {
    name: 'write-back-unmarked',
    fault: 'the write-back of all replicas fails, the failure marker is lost, and the brokers restart on the same page cache',
    statements: ['B9'],
    cycles: 1,
    pool: 'thin',
    run: (run) => failEveryWriteBack(run, 'lost'),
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

/** Repeats the fault until it hits all volumes at once. btrfs sometimes escapes it by reusing blocks that it has just freed. */
async function failEveryWriteBack(run: VolumeRun, marker: 'kept' | 'lost'): Promise<Metrics> {
  for (let attempts = 1; attempts <= maxAttempts; attempts++) {
    const { failedVolumes, ...metrics } = await failWriteBack(run, marker);
    if (failedVolumes === run.cluster.nodeIds.length) return { ...metrics, attempts };
  }
  assert.fail(`the write-back did not fail on every volume in ${maxAttempts} attempts`);
}

async function failWriteBack(run: VolumeRun, marker: 'kept' | 'lost'): Promise<Metrics> {
  const { cluster, pool, volumeOf } = run;
  const { nodeIds } = cluster;
  // Store the new directories first. If their blocks fail too, ext4 turns read-only, and the new mount drops the page cache.
  for (const volume of nodeIds.map(volumeOf)) assert(volume.writeBack(), `the write-back of ${volume.path} failed too early`);
  await sleep(loadMs);
  for (const nodeId of nodeIds) cluster.allowEnd(nodeId, true);
  for (const nodeId of nodeIds) volumeOf(nodeId).trim();
  pool.exhaust();
  // While the brokers are paused, every replica's write-back fails before one of them can stop and leave the ISR.
  for (const nodeId of nodeIds) cluster.pause(nodeId);
  // The kernel remembers a failure until a sync of that file reports it, so the restarted brokers meet many of them.
  const failedVolumes = nodeIds.filter((nodeId) => !volumeOf(nodeId).writeBack()).length;
  for (const nodeId of nodeIds) cluster.resume(nodeId);
  const hasExited = (nodeId: number): boolean => !cluster.isRunning(nodeId);
  const markerOf = (nodeId: number): string => join(cluster.layoutOf(nodeId).dataDir, failureMarker);
  // The last broker may have no records left to write once it has lost the quorum, and then gets no error from btrfs.
  const haveStopped = (): boolean => {
    const running = nodeIds.filter((nodeId) => !hasExited(nodeId));
    return running.length <= 1 && running.every((nodeId) => volumeOf(nodeId).isBtrfs && !existsSync(markerOf(nodeId)));
  };
  await until('every broker that got an error stops', haveStopped, { timeoutMs: exitTimeoutMs });
  await cluster.kill(...nodeIds);
  pool.replenish();

  // A file system that has turned read-only, or cannot read a file, must be mounted again, as its operator would do. That drops
  // the cache.
  const isUsable = (nodeId: number): boolean =>
    volumeOf(nodeId).isWritable() && segmentsIn(cluster.layoutOf(nodeId).dataDir).every(canRead);
  let remounted = 0;
  const marked = nodeIds.filter((nodeId) => existsSync(markerOf(nodeId))).length;
  // The file system may turn read-only while a broker starts, which fails that start. Retry it, as a service manager would.
  let starts = 0;
  const isServing = async (): Promise<true> => {
    for (const nodeId of nodeIds.filter(hasExited)) {
      if (!isUsable(nodeId)) {
        volumeOf(nodeId).mountAgain();
        remounted++;
      }
      if (marker === 'lost') rmSync(markerOf(nodeId), { force: true });
      cluster.start(nodeId);
      starts++;
    }
    await cluster.waitForIsrFull(run.topic, 5_000);
    return true;
  };
  await retryUntil('the brokers serve again', isServing, { timeoutMs: restartTimeoutMs });
  for (const nodeId of nodeIds) cluster.allowEnd(nodeId, false);
  assert(starts <= maxStartsEach * nodeIds.length, `${nodeIds.length} brokers needed ${starts} starts`);
  return { failedVolumes, marked, remounted, starts };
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
