/** Tests that a zero-length checkpoint file is reported as corrupt, while a valid checkpoint without entries is not. */
import { ManualClock } from '@jackdaw/base';
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { encodeCheckpoint } from '../../src/files/checkpoint-file.ts';
import { defaultLogConfig } from '../../src/log-config.ts';
import { openSeveral } from '../directory-support.ts';
import { putFile, startMs } from '../support.ts';

/** Starts and stops a log manager, and returns the damage that it found. */
async function restart(disk: MemoryFs): Promise<{ reported: string[]; isEligible: boolean }> {
  const reported: string[] = [];
  const manager = await openSeveral(
    disk.mount(),
    {
      directories: ['/data'],
      clock: new ManualClock(0, startMs),
      onDamagedFile: ({ path }) => void reported.push(basename(path)),
    },
    defaultLogConfig,
  );
  const isEligible = manager.damagedLogs === 0;
  await manager.checkpointHighWatermarks(() => 0);
  await manager.shutdown({ brokerEpoch: 1 });
  return { reported, isEligible };
}

const checkpoints = [
  { name: 'recovery-point-offset-checkpoint', isEligible: false },
  { name: 'replication-offset-checkpoint', isEligible: true },
  { name: 'cleaner-offset-checkpoint', isEligible: true },
  { name: 'log-start-offset-checkpoint', isEligible: false },
  { name: '.jackdaw-due-offsets', isEligible: false },
];

for (const { name, isEligible } of checkpoints) {
  test(`an emptied ${name} is reported once, and one without entries is not`, async () => {
    const disk = new MemoryFs();
    const healthy = { reported: [], isEligible: true };
    assert.deepEqual(await restart(disk), healthy);
    putFile(disk, `/data/${name}`, new Uint8Array());
    assert.deepEqual(await restart(disk), { reported: [name], isEligible });
    assert.deepEqual(await restart(disk), healthy);
    // Write the file as an older release would, next to a temporary file left by a crash.
    putFile(disk, `/data/${name}`, encodeCheckpoint([]));
    putFile(disk, `/data/${name}.tmp`, new Uint8Array());
    assert.deepEqual(await restart(disk), healthy);
  });
}
