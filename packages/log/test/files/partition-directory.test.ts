/** Tests delayed file deletion in a partition directory that is renamed in the meantime. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { PartitionDirectory } from '../../src/files/partition-directory.ts';
import { putFile } from '../support.ts';

test('deleted files with the same name stay distinct, and are removed when due even after a directory rename', async () => {
  const fs = new MemoryFs();
  fs.makeDirectory('/data/topic-0');
  const directory = new PartitionDirectory(fs, '/data/topic-0');
  directory.removeLater('/data/topic-0/0.log', { dueMs: 1_000, removal: 1 });
  for (const removal of [2, 3]) {
    putFile(fs, '/data/topic-0/0.log', Uint8Array.of(removal));
    directory.removeLater('/data/topic-0/0.log', { dueMs: removal * 1_000, removal });
  }
  assert.deepEqual(fs.list('/data/topic-0').toSorted(), ['0.log.3.deleted', '0.log.deleted']);
  directory.rename('/data/topic-0.moved');
  await directory.removeDue(2_000);
  assert.deepEqual(fs.list('/data/topic-0.moved'), ['0.log.3.deleted']);
  await directory.removeDue(3_000);
  assert.deepEqual(fs.list('/data/topic-0.moved'), []);
});
