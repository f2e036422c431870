/**
 * Tests the check that log recovery truncates invalid batches.
 */
import { test } from 'node:test';
import { StorageSafety } from '../../src/checks/storage-safety.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { assertCheckFails } from './fakes.ts';

const batchBytes = 70;
const lengthAt = 8;
const lengthBefore = 12;

/** Fakes broker 1 after a restart, with a log whose only batch has an invalid CRC. Returns a function that runs the check. */
function afterRestart(logEndOffset: number): () => void {
  const bytes = new Uint8Array(batchBytes);
  new DataView(bytes.buffer).setInt32(lengthAt, batchBytes - lengthBefore);
  const disk = { failedSyncs: [], isNameDurable: () => false, contentOf: () => bytes };
  const log = { name: 't1-0', directory: 'd', segmentBaseOffsets: [0], logEndOffset, isOffline: false };
  const cluster = { damaged: new Set(), world: { loop: { nowMs: 1_000 } } } as unknown as SimCluster;
  const services = { logManager: { logs: () => [log] } };
  const live = { cluster, node: { id: 1, starts: 2, disk }, services, label: 'node 1, start 2' } as unknown as LiveNode;
  const check = new StorageSafety();
  check.onStarted(live);
  return () => check.onTime(cluster);
}

test('B2: a batch with an invalid CRC that survived recovery is detected (RecoveredIsSound)', () => {
  assertCheckFails('RecoveredIsSound', afterRestart(1));
});

test('bytes past the log end offset are not checked', () => {
  afterRestart(0)();
});
