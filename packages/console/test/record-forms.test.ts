/** Tests the forms in which a scan returns whole records. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecGzip, encodeBatch, type Codecs } from '@jackdaw/protocol';
import { storedRecordOf } from '../src/messages/record-forms.ts';
import { Scanner } from '../src/messages/scan.ts';
import type { ScanRequest } from '../src/messages/scan-request.ts';

/** A pass-through codec that turns each tilde into a byte that is invalid in UTF-8, which `encodeBatch` cannot write in a key. */
const codecs: Codecs = {
  compress: (_codec, bytes) => bytes.map((byte) => (byte === 0x7e ? 0xff : byte)),
  decompress: (_codec, bytes) => bytes,
};

function scan(form: ScanRequest['form'], headerKeys: readonly string[], nowMs = () => 0) {
  const records = headerKeys.map((key) => ({ key: null, value: null, timestamp: 1, headers: [{ key, value: null }] }));
  const bytes = encodeBatch({ codec: codecGzip, baseOffset: 0, records }, codecs);
  const parts = [{ partition: 0, from: 0, to: records.length, offset: 0, bytes, aborted: null }];
  const request = { topic: 't', parts, terms: { contains: '' }, isBackward: false, form, limit: 50, maxText: 1e6 };
  return new Scanner(codecs, undefined, undefined, nowMs).scan(request)[0] ?? assert.fail('no part');
}

test('a record is not resent with a changed header key', () => {
  const [valid, invalid] = scan('stored', ['a\ufffd', 'a~']).found;
  assert.deepEqual(storedRecordOf(valid?.json ?? ''), { key: null, value: null, headers: [{ key: 'a\ufffd', value: null }] });
  assert.equal(invalid?.json, '');
});

test('a scan stops when its CSV rows take too long, and continues after the last row', () => {
  let nowMs = 0;
  const { found, from } = scan('csv', ['a', 'b', 'c', 'd'], () => (nowMs += 150));
  assert.deepEqual([found.map(({ offset }) => offset), from], [[0, 1], 2]);
});
