/** Tests the parsing of partition directory names and segment file names. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { logSuffix, offsetOfFileName, parsePartitionDirectory } from '../../src/files/file-names.ts';

test('a partition directory needs a legal topic name and partition number', () => {
  assert.deepEqual(parsePartitionDirectory('__a.b-c-12'), { topicName: '__a.b-c', partition: 12, kind: 'live' });
  assert.equal(parsePartitionDirectory('orders-0.0123abcd-delete')?.kind, 'deleted');
  assert.equal(parsePartitionDirectory('orders-0.0123abcd-stray')?.kind, 'stray');
  // Such names would make the recovery point checkpoint unparsable.
  for (const name of ['copy of orders-0', 'orders\t-0', 'é-0', 'orders-00', 'orders-9999999999', '-0', 'orders', 'lost+found']) {
    assert.equal(parsePartitionDirectory(name), null, name);
  }
});

test('a segment file name is a valid offset of exactly twenty digits', () => {
  assert.equal(offsetOfFileName('00000000000000000007.log', logSuffix), 7);
  for (const name of ['7.log', '99999999999999999999.log', '0000000000000000000a.log', '00000000000000000007.log.swap']) {
    assert.equal(offsetOfFileName(name, logSuffix), null, name);
  }
});
