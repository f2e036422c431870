/** Tests the disk size calculation, including file systems whose transfer size differs from their block size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diskSpaceOf } from '../../src/disk/disk-space.ts';

test('blocks are counted in fragments, whatever the transfer size is', () => {
  const shared = { bsize: 1_048_576, frsize: 4_096, blocks: 1_000, bavail: 10 };
  assert.deepEqual(diskSpaceOf(shared), { freeBytes: 40_960, totalBytes: 4_096_000 });
});

test('the large blocks of ZFS and NFS count in full', () => {
  for (const frsize of [131_072, 1_048_576]) {
    const blocks = 2 ** 32 / frsize;
    assert.deepEqual(diskSpaceOf({ frsize, blocks, bavail: blocks }), { freeBytes: 2 ** 32, totalBytes: 2 ** 32 });
  }
});
