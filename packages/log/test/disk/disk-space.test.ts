/** Tests the disk size calculation, including file systems whose transfer size differs from their block size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskSpaceOf } from '../../src/disk/disk-space.ts';

test('the size of a local disk is its block count times its block size', () => {
  assert.deepEqual(diskSpaceOf({ bsize: 4_096, blocks: 1_000, bavail: 10 }), { freeBytes: 40_960, totalBytes: 4_096_000 });
  assert.deepEqual(diskSpaceOf({ bsize: 65_536, blocks: 10, bavail: 1 }), { freeBytes: 65_536, totalBytes: 655_360 });
});

test('a 1 MiB transfer size is not mistaken for the block size', () => {
  const shared = { bsize: 1_048_576, blocks: 1_000, bavail: 10 };
  assert.deepEqual(diskSpaceOf(shared), { freeBytes: 40_960, totalBytes: 4_096_000 });
  assert.deepEqual(diskSpaceOf({ ...shared, frsize: 512 }), { freeBytes: 5_120, totalBytes: 512_000 });
});
