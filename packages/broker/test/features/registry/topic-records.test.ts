/** Tests how the registry decodes the batches of `_schemas`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/codecs';
import { encodeBatch } from '@jackdaw/protocol';
import { recordsIn } from '../../../src/features/registry/topic-records.ts';

function batchAt(offset: number, ...pairs: readonly (readonly [key: string | null, value: string | null])[]): Buffer {
  const bytesOf = (text: string | null): Buffer | null => (text === null ? null : Buffer.from(text));
  const records = pairs.map(([key, value]) => ({ key: bytesOf(key), value: bytesOf(value), timestamp: 0, headers: [] }));
  const batch = Buffer.from(encodeBatch({ records }));
  batch.writeBigInt64BE(BigInt(offset));
  return batch;
}

test('records are returned from the requested offset, including tombstones but not null keys', () => {
  const chunks = [
    Buffer.concat([batchAt(4, ['a', '1'], ['b', 'größe']), batchAt(6, [null, '2'])]),
    batchAt(9, ['c', null], ['d', '']),
  ];
  assert.deepEqual(Array.from(recordsIn(chunks, 5, nodeCodecs).records), [
    { key: 'b', value: 'größe' },
    { key: 'c', value: null },
    { key: 'd', value: '' },
  ]);
});

test('a corrupt batch is rejected before any record is returned', () => {
  const damaged = batchAt(1, ['b', '2']);
  const countPosition = 57;
  damaged.writeInt32BE(2, countPosition);
  assert.throws(() => recordsIn([batchAt(0, ['a', '1']), damaged], 0, nodeCodecs), /offset 1 claims 2 records, and has 1/);
});

test('a read stops after 16 MiB of records, and says where to continue', () => {
  const chunks = [0, 1, 2].map((offset) => batchAt(offset, ['a', 'x'.repeat(9 << 20)]));
  const { records, stoppedAt } = recordsIn(chunks, 0, nodeCodecs);
  assert.deepEqual([Array.from(records).length, stoppedAt], [2, 2]);
});
