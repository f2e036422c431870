/** Stored records are read at a bounded cost, including those that older releases accepted. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchHeaderBytes, encodeBatch, RecordCursor, type RecordHeader } from '@jackdaw/protocol';
import { attemptOf, copyRecord } from '../src/index.ts';

function cursorAt(headers: RecordHeader[]): RecordCursor {
  const batch = encodeBatch({ records: [{ key: null, value: new Uint8Array(100), headers, timestamp: 1 }] });
  const cursor = new RecordCursor(batch, batchHeaderBytes);
  cursor.advance();
  return cursor;
}

test('a record with too many headers is not decoded, and keeps its last retry count', () => {
  const attempts = ['1', '3'].map((text) => ({ key: 'retry-attempt', value: Buffer.from(text) }));
  const others = Array.from({ length: 10_000 }, () => ({ key: 'h', value: null }));
  const { value, headers, omitted } = copyRecord(cursorAt([...attempts, ...others]), 0, 1 << 20);
  assert.deepEqual([value, headers.length, attemptOf(headers), omitted?.sizeInBytes], [null, 1, 3, 10_128]);
  assert.match(omitted?.reason ?? '', /10002 headers/);
  assert.equal(copyRecord(cursorAt(others), 0, 1 << 20).headers.length, 10_000);
});

test('a record above the size limit is not copied', () => {
  assert.match(copyRecord(cursorAt([]), 0, 100).omitted?.reason ?? '', /at most 100 are copied/);
  assert.equal(copyRecord(cursorAt([]), 0, 200).value?.length, 100);
});
