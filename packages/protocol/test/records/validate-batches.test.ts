/**
 * Tests produce-side batch validation: the error code for each kind of invalid batch, and the changes made to valid ones.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { ErrorCode } from '../../src/error-codes.ts';
import { writeInt16, writeInt32, writeInt64 } from '../../src/records/big-endian.ts';
import { encodeBatch, type BatchToWrite, type RecordToWrite } from '../../src/records/encode.ts';
import { decodeRecords } from '../../src/records/decode.ts';
import { isValidCrc, patchCrc, readBatchHeader } from '../../src/records/header.ts';
import * as layout from '../../src/records/layout.ts';
import {
  validateBatches,
  type RejectedBatches,
  type ValidateOptions,
  type ValidBatches,
} from '../../src/records/validate-batches.ts';
import { gzipCodecs, limits, normal } from './support.ts';

const nowMs = 1_700_000_000_000;
const options: ValidateOptions = {
  maxMessageBytes: 1_048_588,
  timestampType: 'CreateTime',
  beforeMaxMs: Infinity,
  afterMaxMs: 3_600_000,
  nowMs,
  compressionType: 'producer',
  isCompacted: false,
  codecs: gzipCodecs,
  maxDecompressedBytes: 10_000_000,
};

test('a valid batch passes unchanged and without copying', () => {
  for (const codec of [0, 1] as const) {
    const bytes = batchOf({ codec });
    const before = Buffer.from(bytes).toString('hex');
    const result = expectValid(validateBatches(bytes, options));
    assert.equal(result.batches.buffer, bytes.buffer);
    assert.equal(Buffer.from(result.batches).toString('hex'), before);
    assert.deepEqual(result.batches, bytes);
    assert.equal(result.recordsCount, 3);
    assert.equal(result.maxTimestamp, nowMs + 2);
    assert.equal(result.offsetOfMaxTimestamp, 1);
    assert.equal(result.logAppendTimeMs, -1);
  }
});

test('F6: empty input and a truncated batch are INVALID_RECORD', () => {
  const bytes = batchOf({});
  for (const length of [0, 11, 16, 60, bytes.length - 1]) {
    expectError(validateBatches(bytes.subarray(0, length), options), ErrorCode.INVALID_RECORD);
  }
});

test('F6: more than one batch is INVALID_RECORD, but a truncated second batch is dropped', () => {
  const bytes = batchOf({});
  expectError(validateBatches(Buffer.concat([bytes, bytes]), options), ErrorCode.INVALID_RECORD);
  const cutOff = Buffer.concat([bytes, bytes.subarray(0, bytes.length - 1)]);
  assert.equal(expectValid(validateBatches(cutOff, options)).batches.length, bytes.length);
});

test('F6: impossible lengths and magics are CORRUPT_MESSAGE, and old formats are INVALID_RECORD', () => {
  for (const magic of [3, 127, 128, 255]) {
    expectError(
      validateBatches(
        changed({}, (bytes) => (bytes[16] = magic)),
        options,
      ),
      ErrorCode.CORRUPT_MESSAGE,
    );
  }
  for (const magic of [0, 1]) {
    expectError(
      validateBatches(
        changed({}, (bytes) => (bytes[16] = magic)),
        options,
      ),
      ErrorCode.INVALID_RECORD,
    );
  }
  const short = changed({}, (bytes) => writeInt32(bytes, layout.lengthPosition, 13));
  expectError(validateBatches(short, options), ErrorCode.CORRUPT_MESSAGE);
  const negative = changed({}, (bytes) => writeInt32(bytes, layout.lengthPosition, -5));
  expectError(validateBatches(negative, options), ErrorCode.CORRUPT_MESSAGE);
  const headless = changed({}, (bytes) => writeInt32(bytes, layout.lengthPosition, 48)).subarray(0, 60);
  expectError(validateBatches(headless, options), ErrorCode.CORRUPT_MESSAGE);
});

test('F6: any bit flip from the CRC field onward is CORRUPT_MESSAGE', () => {
  const valid = batchOf({});
  for (let position = layout.crcPosition; position < valid.length; position++) {
    const bytes = Uint8Array.from(valid);
    bytes[position] = (bytes[position] as number) ^ (1 << (position % 8));
    expectError(validateBatches(bytes, options), ErrorCode.CORRUPT_MESSAGE);
  }
});

test('a batch above max.message.bytes is MESSAGE_TOO_LARGE, and one of exactly that size passes', () => {
  const bytes = batchOf({});
  expectError(validateBatches(bytes, { ...options, maxMessageBytes: bytes.length - 1 }), ErrorCode.MESSAGE_TOO_LARGE);
  expectValid(validateBatches(bytes, { ...options, maxMessageBytes: bytes.length }));
});

test('F6: a header with invalid offsets, counts, producer fields or flags is INVALID_RECORD', () => {
  const invalidCases: ((bytes: Uint8Array) => void)[] = [
    (bytes) => writeInt64(bytes, layout.baseOffsetPosition, 1),
    (bytes) => writeInt32(bytes, layout.lastOffsetDeltaPosition, -1),
    (bytes) => writeInt32(bytes, layout.lastOffsetDeltaPosition, 3),
    (bytes) => writeInt32(bytes, layout.lastOffsetDeltaPosition, 0x7fff_ffff),
    (bytes) => writeInt32(bytes, layout.recordsCountPosition, 0),
    (bytes) => writeInt32(bytes, layout.recordsCountPosition, -3),
    (bytes) => writeInt32(bytes, layout.recordsCountPosition, 4),
    (bytes) => setCount(bytes, 2),
    (bytes) => setCount(bytes, 4),
    (bytes) => setCount(bytes, 0x7fff_ffff),
    (bytes) => setFlag(bytes, layout.controlFlag),
    (bytes) => setFlag(bytes, layout.transactionalFlag),
    (bytes) => writeInt64(bytes, layout.producerIdPosition, 12),
    (bytes) => setProducer(bytes, { epoch: 0, sequence: -1 }),
    (bytes) => setProducer(bytes, { epoch: -1, sequence: 0 }),
    (bytes) => setProducer(bytes, { id: 2 ** 60, epoch: 0, sequence: 0 }),
  ];
  for (const corrupt of invalidCases) {
    for (const codec of [0, 1] as const) {
      expectError(validateBatches(changed({ codec }, corrupt), options), ErrorCode.INVALID_RECORD);
    }
  }
  expectValid(
    validateBatches(
      changed({}, (bytes) => setProducer(bytes, { epoch: 0, sequence: 0 })),
      options,
    ),
  );
});

test('F6: records with inconsistent lengths, offsets or counts are INVALID_RECORD', () => {
  // One record: length 8, attributes, timestamp delta, offset delta, key −1, value "ab", no headers.
  const valid = '10' + '00' + '00' + '00' + '01' + '04' + '6162' + '00';
  expectValid(validateBatches(rawBatch(valid, 1), options));
  const invalidCases: [string, number][] = [
    ['', 1],
    ['12' + valid.slice(2), 1],
    ['0e' + valid.slice(2), 1],
    ['01' + valid.slice(2), 1],
    ['00', 1],
    [valid + '00', 1],
    [valid + valid, 1],
    [valid + valid, 2],
    ['10' + '00' + '00' + '02' + '01' + '04' + '6162' + '00', 1],
    ['10' + '00' + '00' + '01' + '01' + '04' + '6162' + '00', 1],
    ['10' + '00' + '00' + '00' + '03' + '04' + '6162' + '00', 1],
    ['10' + '00' + '00' + '00' + '01' + '08' + '6162' + '00', 1],
    ['10' + '00' + '00' + '00' + '01' + '04' + '6162' + '01', 1],
    ['10' + '00' + '00' + '00' + '01' + '04' + '6162' + '02', 1],
    ['14' + '00' + '00' + '00' + '01' + '04' + '6162' + '02' + '01' + '01', 1],
    ['ffffffffff', 1],
  ];
  for (const [hex, count] of invalidCases) {
    expectError(validateBatches(rawBatch(hex, count), options), ErrorCode.INVALID_RECORD);
    const packed = gzipSync(Buffer.from(hex, 'hex')).toString('hex');
    expectError(validateBatches(rawBatch(packed, count, 1), options), ErrorCode.INVALID_RECORD);
  }
});

test('an unknown or too new codec is UNSUPPORTED_COMPRESSION_TYPE, and bad compressed data is INVALID_RECORD', () => {
  for (const codec of [5, 6, 7]) {
    expectError(validateBatches(rawBatch('00', 1, codec), options), ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  }
  const zstd = rawBatch('00', 1, 4);
  expectError(validateBatches(zstd, { ...options, requestVersion: 6 }), ErrorCode.UNSUPPORTED_COMPRESSION_TYPE);
  expectError(validateBatches(zstd, { ...options, requestVersion: 7 }), ErrorCode.INVALID_RECORD);
  expectError(validateBatches(rawBatch('1f8b0800', 1, 1), options), ErrorCode.INVALID_RECORD);
});

test('F6: a batch that decompresses beyond the limit is MESSAGE_TOO_LARGE', () => {
  const bytes = batchOf({ codec: 1, records: [{ key: null, value: Buffer.alloc(5_000_000), timestamp: nowMs }] });
  assert.ok(bytes.length < 10_000);
  expectError(validateBatches(bytes, { ...options, maxDecompressedBytes: 4_999_999 }), ErrorCode.MESSAGE_TOO_LARGE);
  expectValid(validateBatches(bytes, options));
});

test('out-of-range timestamps are INVALID_TIMESTAMP, and each offending record is listed', () => {
  const sent = [nowMs, nowMs + 3_600_001, nowMs - 5_000, -1, nowMs - 60_001].map(at);
  const strict = { ...options, beforeMaxMs: 60_000 };
  const rejected = expectError(validateBatches(batchOf({ records: sent }), strict), ErrorCode.INVALID_TIMESTAMP);
  assert.deepEqual(
    rejected.recordErrors.map((error) => error.batchIndex),
    [1, 4],
  );
  assert.match(rejected.recordErrors[0]?.message ?? '', /1700003600001.*\[1699999940000, 1700003600000\]/);
  expectValid(validateBatches(batchOf({ records: [nowMs + 3_600_000, nowMs - 60_000].map(at) }), strict));
  // With LogAppendTime, the producer's timestamps are not checked.
  expectValid(validateBatches(batchOf({ records: sent }), { ...strict, timestampType: 'LogAppendTime' }));
});

test('a keyless record on a compacted topic is INVALID_RECORD, but a bad timestamp takes precedence', () => {
  const keyed = { key: Buffer.from('k'), value: null, timestamp: nowMs };
  const compacted = { ...options, isCompacted: true };
  expectValid(validateBatches(batchOf({ records: [keyed, keyed] }), compacted));
  const empty = { ...keyed, key: Buffer.alloc(0) };
  expectValid(validateBatches(batchOf({ records: [empty] }), compacted));
  const mixed = batchOf({ records: [keyed, at(nowMs), keyed, at(nowMs)] });
  const rejected = expectError(validateBatches(mixed, compacted), ErrorCode.INVALID_RECORD);
  assert.deepEqual(
    rejected.recordErrors.map((error) => error.batchIndex),
    [1, 3],
  );
  const late = batchOf({ records: [at(nowMs), { ...keyed, timestamp: nowMs + 9_999_999 }] });
  expectError(validateBatches(late, compacted), ErrorCode.INVALID_TIMESTAMP);
});

test('a rejection lists at most 1,000 record errors but counts all of them', () => {
  const sent = Array.from({ length: 1_500 }, () => at(nowMs + 9_999_999));
  const rejected = expectError(validateBatches(batchOf({ records: sent }), options), ErrorCode.INVALID_TIMESTAMP);
  assert.equal(rejected.recordErrors.length, 1_000);
  assert.match(rejected.message, /^1500 record/);
});

test('on a LogAppendTime topic, the attributes, maxTimestamp and CRC are set for the append time', () => {
  for (const codec of [0, 1] as const) {
    const bytes = batchOf({ codec });
    const result = expectValid(validateBatches(bytes, { ...options, timestampType: 'LogAppendTime', nowMs: nowMs + 77 }));
    assert.equal(result.maxTimestamp, nowMs + 77);
    assert.equal(result.logAppendTimeMs, nowMs + 77);
    assert.equal(readBatchHeader(result.batches, 0).timestampType, 'LogAppendTime');
    assert.ok(isValidCrc(result.batches, 0));
    assert.equal(result.batches.buffer, bytes.buffer);
    for (const record of decodeRecords(result.batches, gzipCodecs, limits)) assert.equal(record.timestamp, nowMs + 77);
  }
});

test('a producer that sets the LogAppendTime flag is handled as in Kafka', () => {
  const flagged = (maxTimestamp: number): Uint8Array => batchOf({ timestampType: 'LogAppendTime', maxTimestamp });
  // On a CreateTime topic the flag is cleared, and every record is validated with the batch's maxTimestamp.
  const result = expectValid(validateBatches(flagged(nowMs + 5), options));
  assert.equal(readBatchHeader(result.batches, 0).timestampType, 'CreateTime');
  assert.ok(isValidCrc(result.batches, 0));
  expectError(validateBatches(flagged(-1), options), ErrorCode.INVALID_TIMESTAMP);
  const appendTime = { ...options, timestampType: 'LogAppendTime' } as const;
  const rejected = expectError(validateBatches(flagged(nowMs), appendTime), ErrorCode.INVALID_TIMESTAMP);
  assert.equal(rejected.recordErrors.length, 3);
});

test('an incorrect maxTimestamp is corrected', () => {
  for (const maxTimestamp of [-1, 0, nowMs + 1, 2 ** 60]) {
    const result = expectValid(validateBatches(batchOf({ maxTimestamp }), options));
    assert.equal(readBatchHeader(result.batches, 0).maxTimestamp, nowMs + 2);
    assert.ok(isValidCrc(result.batches, 0));
  }
});

test('a compression.type other than producer recompresses the batch and preserves its records', () => {
  for (const [codec, compressionType, expected] of [
    [0, 'gzip', 1],
    [1, 'uncompressed', 0],
    [1, 'gzip', 1],
    [0, 'uncompressed', 0],
  ] as const) {
    const bytes = changed({ codec }, (sent) => setProducer(sent, { epoch: 3, sequence: 70 }));
    const original = Buffer.from(bytes);
    const result = expectValid(validateBatches(bytes, { ...options, compressionType }));
    const header = readBatchHeader(result.batches, 0);
    assert.equal(header?.codec, expected);
    assert.equal(header.baseSequence, 70);
    assert.equal(header.sizeInBytes, result.batches.length);
    assert.ok(isValidCrc(result.batches, 0));
    assert.equal(result.batches.buffer === bytes.buffer, codec === expected);
    const kept = normal(decodeRecords(result.batches, gzipCodecs, limits));
    assert.deepEqual(kept, normal(decodeRecords(original, gzipCodecs, limits)));
  }
});

test('a batch that exceeds the size limit after recompression is MESSAGE_TOO_LARGE', () => {
  const bytes = batchOf({ codec: 1, records: [{ key: null, value: Buffer.alloc(50_000), timestamp: nowMs }] });
  const small = { ...options, maxMessageBytes: 10_000 };
  expectValid(validateBatches(bytes, small));
  expectError(validateBatches(bytes, { ...small, compressionType: 'uncompressed' }), ErrorCode.MESSAGE_TOO_LARGE);
});

test('coordinators may write control records, which stay uncompressed', () => {
  const control = batchOf({ isControl: true, isTransactional: true, producerId: 4, producerEpoch: 0, records: [at(nowMs)] });
  expectError(validateBatches(control, options), ErrorCode.INVALID_RECORD);
  const result = expectValid(validateBatches(control, { ...options, origin: 'coordinator', compressionType: 'gzip' }));
  assert.equal(readBatchHeader(result.batches, 0).codec, 0);
});

function at(timestamp: number): RecordToWrite {
  return { key: null, value: Buffer.from('value'), timestamp };
}

/** Builds a batch of three keyless records, of which the second has the largest timestamp. */
function batchOf(batch: Partial<BatchToWrite>): Uint8Array {
  return encodeBatch({ records: [nowMs, nowMs + 2, nowMs + 1].map(at), ...batch }, gzipCodecs);
}

/** Builds a batch, applies `change` to it and recomputes the CRC. */
function changed(batch: Partial<BatchToWrite>, change: (bytes: Uint8Array) => void): Uint8Array {
  const bytes = batchOf(batch);
  const size = bytes.length;
  change(bytes);
  if (readBatchHeader(bytes, 0).sizeInBytes === size) patchCrc(bytes, 0);
  return bytes;
}

/** Builds a batch with a valid header and arbitrary record bytes. */
function rawBatch(recordsHex: string, count: number, codec = 0): Uint8Array {
  const head = encodeBatch({ records: [], maxTimestamp: nowMs, baseTimestamp: nowMs });
  const bytes = new Uint8Array(Buffer.concat([head, Buffer.from(recordsHex, 'hex')]));
  writeInt32(bytes, layout.lengthPosition, bytes.length - layout.lengthOverheadBytes);
  writeInt16(bytes, layout.attributesPosition, codec);
  setCount(bytes, count);
  patchCrc(bytes, 0);
  return bytes;
}

function setCount(bytes: Uint8Array, count: number): void {
  writeInt32(bytes, layout.recordsCountPosition, count);
  writeInt32(bytes, layout.lastOffsetDeltaPosition, count - 1);
}

function setFlag(bytes: Uint8Array, flag: number): void {
  bytes[layout.attributesPosition + 1] = (bytes[layout.attributesPosition + 1] as number) | flag;
}

function setProducer(bytes: Uint8Array, producer: { id?: number; epoch: number; sequence: number }): void {
  writeInt64(bytes, layout.producerIdPosition, producer.id ?? 5);
  writeInt16(bytes, layout.producerEpochPosition, producer.epoch);
  writeInt32(bytes, layout.baseSequencePosition, producer.sequence);
}

function expectValid(result: ValidBatches | RejectedBatches): ValidBatches {
  if (result.error !== null) assert.fail(`rejected with ${result.error}: ${result.message}`);
  return result;
}

function expectError(result: ValidBatches | RejectedBatches, error: number): RejectedBatches {
  if (result.error === null) assert.fail('passed');
  assert.equal(result.error, error, result.message);
  assert.ok(result.message.length > 0);
  return result;
}
