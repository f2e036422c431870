/** Tests the time of a cut, with brokers that take a while for each step. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupCapability } from '@jackdaw/metadata';
import { cutSteps } from '@jackdaw/protocol';
import type { BackupBroker } from '../../../src/features/backup/backup-broker.ts';
import type { BackupPeers } from '../../../src/features/backup/backup-peers.ts';
import { withCut } from '../../../src/features/backup/take-cut.ts';
import { systemPlatform } from '../../../src/runtime/platform/system-platform.ts';

test("a cut's time precedes the reading of every offset, so no earlier write is missing from it", async () => {
  let nowMs = 1_000;
  const startsMs = new Map<number, number>();
  const brokers = new Map([[1, { brokerId: 1, fenced: false, features: [backupCapability] }]]);
  const image = { brokers, topicsById: new Map(), clone: () => image };
  const broker = {
    ...systemPlatform,
    clock: { ...systemPlatform.clock, monotonicMs: () => 0 },
    stampNowMs: () => nowMs,
    image: () => image,
  };
  const peers: Pick<BackupPeers, 'cut' | 'confirmMetadata'> = {
    cut: (_brokerId, _roundId, step) => {
      startsMs.set(step, nowMs);
      nowMs += 200;
      return Promise.resolve({ errorMessage: null, keyId: '', maxUploads: 1, partitions: [] });
    },
    confirmMetadata: () => Promise.resolve(),
  };
  const { timeMs } = await withCut(broker as unknown as BackupBroker, peers as BackupPeers, 1, (cut) => Promise.resolve(cut));
  assert.equal(timeMs, startsMs.get(cutSteps.hold));
});
