/**
 * Tests scanning batches forward and backward, the output limits, and the decompression cache.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { codecGzip, encodeBatch, encodeEndTxnMarker, type Codecs } from '@jackdaw/protocol';
import type { Message } from '../src/contract.ts';
import { Scanner } from '../src/messages/scan.ts';
import type { ScanPart, ScanRequest } from '../src/messages/scan-request.ts';

/** A pass-through codec that counts decompressions. */
class CountingCodecs implements Codecs {
  inflated = 0;

  compress(_codec: number, bytes: Uint8Array): Uint8Array {
    return bytes;
  }

  decompress(_codec: number, bytes: Uint8Array): Uint8Array {
    this.inflated++;
    return bytes;
  }
}

const codecs = new CountingCodecs();

function batch(baseOffset: number, values: readonly string[], transaction: object = {}): Uint8Array {
  const records = values.map((value, i) => ({ key: null, value: Buffer.from(value), timestamp: 1_000 + baseOffset + i }));
  return encodeBatch({ codec: codecGzip, baseOffset, records, ...transaction }, codecs);
}

/** Offsets 10 to 19 in three batches. */
const log = [batch(10, ['a', 'b', 'a', 'b']), batch(14, ['a', 'b']), batch(16, ['b', 'a', 'b', 'a'])];

function part(change: Partial<ScanPart> = {}): ScanPart {
  return { partition: 0, from: 10, to: 20, offset: 10, bytes: Buffer.concat(log), aborted: null, ...change };
}

function request(change: Partial<ScanRequest> = {}): ScanRequest {
  const terms = { contains: 'a' };
  return { topic: 't', parts: [part()], terms, isBackward: false, form: 'message', limit: 50, maxText: 1e6, ...change };
}

function scan(change: Partial<ScanRequest>, scanner = new Scanner(codecs)) {
  const [{ found, scanned, from, to, missingFrom, matched } = assert.fail('no part')] = scanner.scan(request(change));
  return { offsets: found.map(({ offset }) => offset), scanned, rest: [from, to], missingFrom, matched };
}

test('matches are found in forward and backward scans', () => {
  assert.deepEqual(scan({}), { offsets: [10, 12, 14, 17, 19], scanned: 10, rest: [20, 20], missingFrom: null, matched: 5 });
  const backward = scan({ isBackward: true });
  assert.deepEqual([backward.offsets, backward.scanned, backward.rest], [[19, 17, 14, 12, 10], 10, [10, 10]]);
});

test('a scan that reaches its limit resumes at the next match and counts no record twice', () => {
  for (const isBackward of [false, true]) {
    const offsets: number[] = [];
    let scanned = 0;
    let [from, to] = [10, 20];
    while (from < to) {
      const step = scan({ isBackward, limit: 2, parts: [part({ from, to })] });
      offsets.push(...step.offsets);
      scanned += step.scanned;
      [from, to] = step.rest as [number, number];
      assert.ok(step.offsets.length <= 2);
    }
    assert.deepEqual([offsets, scanned], [isBackward ? [19, 17, 14, 12, 10] : [10, 12, 14, 17, 19], 10]);
  }
});

test('a batch is decompressed once even if it spans many pages', () => {
  const scanner = new Scanner(codecs);
  const bytes = batch(
    0,
    Array.from({ length: 1_000 }, (_, i) => `a${i}`),
  );
  codecs.inflated = 0;
  let from = 0;
  while (from < 1_000) from = scan({ limit: 50, parts: [part({ from, to: 1_000, offset: from, bytes })] }, scanner).rest[0] ?? 0;
  assert.equal(codecs.inflated, 1);
});

test('a backward scan does nothing until the batches reach the end of the range', () => {
  codecs.inflated = 0;
  const bytes = Buffer.concat(log.slice(0, 2));
  assert.deepEqual(scan({ isBackward: true, parts: [part({ bytes })] }), {
    offsets: [],
    scanned: 0,
    rest: [10, 20],
    missingFrom: 16,
    matched: 0,
  });
  assert.equal(codecs.inflated, 0);
});

test('a scan skips offsets that compaction has removed', () => {
  const bytes = batch(30, ['a']);
  assert.deepEqual(scan({ parts: [part({ bytes })] }).rest, [20, 20]);
  assert.deepEqual(scan({ isBackward: true, parts: [part({ bytes, offset: 15 })] }).rest, [10, 15]);
});

test('each partition returns one record even after the text limit is reached', () => {
  const parts = [part(), part({ partition: 1 })];
  const counts = new Scanner(codecs).scan(request({ parts, maxText: 1 })).map(({ found }) => found.length);
  assert.deepEqual(counts, [1, 1]);
});

test('a tail counts the matches beyond its limit', () => {
  assert.deepEqual(scan({ limit: 1, isCounting: true }), {
    offsets: [10],
    scanned: 10,
    rest: [20, 20],
    missingFrom: null,
    matched: 5,
  });
});

test('aborted records and transaction markers are skipped', () => {
  const transaction = { producerId: 9, producerEpoch: 0, isTransactional: true, baseSequence: 0 };
  const marker = encodeEndTxnMarker({
    producerId: 9,
    producerEpoch: 0,
    isCommit: false,
    coordinatorEpoch: 1,
    timestamp: 6,
    baseOffset: 11,
  });
  const bytes = Buffer.concat([batch(10, ['a'], transaction), marker, batch(12, ['a'])]);
  const aborted = [{ producerId: 9, firstOffset: 10 }];
  assert.deepEqual(scan({ parts: [part({ bytes, to: 13, aborted })] }).offsets, [12]);
  assert.deepEqual(scan({ parts: [part({ bytes, to: 13 })], isBackward: true }).offsets, [12, 10]);
});

test('records are formatted for the console or for the CLI', () => {
  const scanner = new Scanner(codecs);
  const one = (form: 'message' | 'line'): unknown =>
    JSON.parse(scanner.scan(request({ form, limit: 1 }))[0]?.found[0]?.json ?? '');
  assert.deepEqual((one('message') as Message).value, { text: 'a', size: 1 });
  assert.deepEqual((one('line') as { topic: string; value: string }).value, 'a');
});

test('a corrupt batch causes an error with its partition and offset', () => {
  const bytes = batch(10, ['a']);
  bytes[bytes.length - 2] = (bytes[bytes.length - 2] as number) ^ 1;
  assert.throws(() => scan({ parts: [part({ bytes })] }), /t-0: a batch at offset 10 fails its checksum/);
});

test('a filter that runs out of time stops inside a batch, and later scans find the rest', () => {
  let nowMs = 0;
  const scanner = new Scanner(codecs, undefined, undefined, () => (nowMs += 1_000));
  for (const isBackward of [false, true]) {
    const found: number[] = [];
    let [from, to, total] = [10, 20, 0];
    while (from < to) {
      const { offsets, rest, scanned } = scan({ isBackward, parts: [part({ from, to })] }, scanner);
      assert.ok(offsets.length <= 1 && scanned > 0);
      found.push(...offsets);
      total += scanned;
      [from = 0, to = 0] = rest;
    }
    assert.deepEqual([isBackward ? found.reverse() : found, total], [[10, 12, 14, 17, 19], 10]);
  }
});
