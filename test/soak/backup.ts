/** Waits for restore points, and verifies the last one. */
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
export async function verifyPoint(directory: RunDirectory, { point, sizeBytes }: Point, minBytes: number): Promise<string> {
  assert.ok(sizeBytes >= minBytes, `restore point ${point} has ${sizeBytes} bytes, but the bulk topic alone has ${minBytes}`);
  const settings = storeSettings(directory).flatMap((setting) => ['--set', setting]);
  await runJackdaw(['backup', 'verify', '--point', String(point), ...settings]);
  return `restore point ${point} is verified: ${Math.round(sizeBytes / 1e6)} MB`;
}
