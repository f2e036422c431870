/**
 * Tests decoding fetched batches: fetch offsets, transactions and corruption.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DecompressedTooLargeError, encodeBatch, encodeEndTxnMarker } from '@jackdaw/protocol';
import { openFetched, readFetched } from '../src/fetched-batches.ts';
import { recordSearch, SearchCandidates } from '../src/record-search.ts';

const values = (...texts: string[]): { key: null; value: Uint8Array; timestamp: number }[] =>
  texts.map((text) => ({ key: null, value: Buffer.from(text), timestamp: 5 }));

function read(bytes: Uint8Array, fromOffset: number, aborted: { producerId: number; firstOffset: number }[] | null = null) {
  const fetched = readFetched({ topic: 't', partition: 0, bytes, fromOffset, aborted }, undefined);
  return {
    texts: fetched.records.map((record) => `${record.offset}:${Buffer.from(record.value ?? []).toString()}`),
    nextOffset: fetched.nextOffset,
  };
}

test('records before the fetch offset and a trailing partial batch are skipped', () => {
  const bytes = Buffer.concat([
    encodeBatch({ records: values('a', 'b', 'c'), baseOffset: 10 }),
    encodeBatch({ records: values('d'), baseOffset: 13 }),
  ]);
  assert.deepEqual(read(bytes, 11), { texts: ['11:b', '12:c', '13:d'], nextOffset: 14 });
  assert.deepEqual(read(bytes.subarray(0, bytes.length - 1), 11), { texts: ['11:b', '12:c'], nextOffset: 13 });
});

test('a corrupt batch causes a checksum error', () => {
  const bytes = encodeBatch({ records: values('a'), baseOffset: 0 });
  bytes[bytes.length - 2] = (bytes[bytes.length - 2] as number) ^ 1;
  assert.throws(() => read(bytes, 0), /checksum/);
});

test('read_committed skips an aborted transaction from its first offset to its marker', () => {
  const transaction = { producerId: 9, producerEpoch: 0, isTransactional: true } as const;
  const bytes = Buffer.concat([
    encodeBatch({ records: values('aborted'), baseOffset: 0, baseSequence: 0, ...transaction }),
    encodeBatch({ records: values('plain'), baseOffset: 1 }),
    encodeEndTxnMarker({ producerId: 9, producerEpoch: 0, isCommit: false, coordinatorEpoch: 1, timestamp: 6, baseOffset: 2 }),
    encodeBatch({ records: values('committed'), baseOffset: 3, baseSequence: 1, ...transaction }),
    encodeEndTxnMarker({ producerId: 9, producerEpoch: 0, isCommit: true, coordinatorEpoch: 1, timestamp: 7, baseOffset: 4 }),
  ]);
  assert.deepEqual(read(bytes, 0, [{ producerId: 9, firstOffset: 0 }]), { texts: ['1:plain', '3:committed'], nextOffset: 5 });
  assert.deepEqual(read(bytes, 0).texts, ['0:aborted', '1:plain', '3:committed']);
});

test('the error for a batch that is too large to decompress names the offset after it', () => {
  const decompress = (): never => {
    throw new DecompressedTooLargeError(4, 1_000);
  };
  const codecs = { compress: (_codec: number, bytes: Uint8Array) => bytes, decompress };
  const bytes = encodeBatch({ records: values('a', 'b'), baseOffset: 7, codec: 4 }, codecs);
  assert.throws(() => readFetched({ topic: 't', partition: 0, bytes, fromOffset: 7, aborted: null }, codecs), {
    code: 'BATCH_TOO_LARGE',
    message: /^t-0, batch at offset 7: .* continue at offset 9$/,
  });
});

test("a search decodes only its candidates, records that may have a schema, and each batch's last record", () => {
  const bytes = Buffer.concat([
    encodeBatch({ records: values('hay', 'a NEEDLE', 'hay', '\0avro', 'hay', 'hay') }),
    encodeBatch({ records: values('hay', 'hay'), baseOffset: 6 }),
    encodeBatch({ records: values('hay', String.raw`n\u0065edle`, 'hay'), baseOffset: 8 }),
  ]);
  const fetched = { topic: 't', partition: 0, bytes, fromOffset: 0, aborted: null };
  const { records } = openFetched(fetched, undefined, (batch) => new SearchCandidates(recordSearch('needle'), batch, true));
  assert.deepEqual(
    Array.from(records, ({ offset }) => offset),
    [1, 3, 5, 7, 8, 9, 10],
  );
});
