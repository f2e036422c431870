/** Waits for restore points, verifies the last one, and counts the expired ones. */
import assert from 'node:assert/strict';
import { describeBackup, type BackupStatus, type Cluster } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { runJackdaw, storeSettings } from './brokers.ts';
import type { RunDirectory } from './run-directory.ts';
import { stallTimeoutMs } from './workloads/workload.ts';

type Point = NonNullable<BackupStatus['newestPoint']>;

/** Waits for a restore point that is later than `timeMs`, and for the backup to report no problems. */
export function waitForPoint(client: Cluster, timeMs: number): Promise<Point> {
  const attempt = async (): Promise<Point> => {
    const { newestPoint, problems } = await describeBackup(client);
    assert.ok(problems.length === 0, problems.join('; '));
    assert.ok(newestPoint !== null && newestPoint.timeMs > timeMs, `the newest point is ${JSON.stringify(newestPoint)}`);
    return newestPoint;
  };
  return retryUntil('a new restore point', attempt, { timeoutMs: stallTimeoutMs, intervalMs: 500 });
}

/** Reads and checks every record of a point. The brokers must be stopped, or the point could expire meanwhile. */
export async function verifyPoint(directory: RunDirectory, { point, sizeBytes }: Point, minBytes: number): Promise<void> {
  assert.ok(sizeBytes >= minBytes, `restore point ${point} has ${sizeBytes} bytes, but the bulk topic alone has ${minBytes}`);
  await runBackupCommand(directory, ['verify', '--point', String(point)]);
  console.log(`restore point ${point} is verified: ${Math.round(sizeBytes / 1e6)} MB`);
}

/** Points are numbered from 1 and listed in order, so the first one shows how many have been deleted. */
export async function countExpiredPoints(directory: RunDirectory): Promise<number> {
  const names = await runBackupCommand(directory, ['list', '--limit', '100000', '-o', 'name']);
  return Number.parseInt(names, 10) - 1;
}

function runBackupCommand(directory: RunDirectory, args: readonly string[]): Promise<string> {
  return runJackdaw(['backup', ...args, ...storeSettings(directory).flatMap((setting) => ['--set', setting])]);
}
