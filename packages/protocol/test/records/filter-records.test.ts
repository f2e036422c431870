/** Tests that setting a delete horizon during compaction preserves the retained records' timestamps. */
import * as fc from 'fast-check';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as records from '../../src/records/exports.ts';
import { gzipCodecs, limits } from './support.ts';

const dayMs = 86_400_000;
/** The value that `delete.retention.ms=9223372036854775807` is clamped to. */
const noLimit = Number.MAX_SAFE_INTEGER;

/** Compacts a batch of tombstones once with the given delete horizon, and returns the resulting timestamps. */
function timestampsAfter(timestamps: readonly number[], deleteHorizonMs: number) {
  const list = timestamps.map((timestamp) => ({ key: Buffer.from('k'), value: null, timestamp }));
  const batch = records.encodeBatch({ records: list });
  const filter = { retains: () => true, deleteHorizonMs, codecs: gzipCodecs, limits };
  const kept = records.filterRecords(batch, filter);
  assert.ok(kept !== null && records.isValidCrc(kept, 0));
  return {
    hasHorizon: records.hasDeleteHorizon(kept, 0),
    timestamps: records.decodeRecords(kept, gzipCodecs, limits).map(({ timestamp }) => timestamp),
  };
}

test('timestamps are preserved when tombstones are retained forever', () => {
  const now = 1_790_000_000_001;
  const sent = [now, now + 1, now + 2, now - 3];
  assert.deepEqual(timestampsAfter(sent, now + noLimit), { hasHorizon: true, timestamps: sent });
});

test('arbitrary timestamps are preserved for any delete horizon', async () => {
  const timestamp = fc.oneof(fc.integer({ min: -1, max: 4 * dayMs }), fc.maxSafeNat());
  const horizon = fc.oneof(fc.maxSafeNat(), fc.constantFrom(noLimit, noLimit + dayMs, 2 ** 63));
  await fc.assert(
    fc.property(fc.array(timestamp, { minLength: 1, maxLength: 5 }), horizon, (sent, deleteHorizonMs) => {
      assert.deepEqual(timestampsAfter(sent, deleteHorizonMs).timestamps, sent);
    }),
    { numRuns: 500 },
  );
});

test('any subset of the records is retained unchanged, with or without a new delete horizon', async () => {
  const record = fc.record({ isRetained: fc.boolean(), value: fc.option(fc.uint8Array({ maxLength: 70 })) });
  await fc.assert(
    fc.property(fc.array(record, { minLength: 1, maxLength: 12 }), (sent) => {
      const list = sent.map(({ value }, index) => ({ key: Buffer.from(`k${index}`), value, timestamp: dayMs + index }));
      const batch = records.encodeBatch({ records: list });
      const retains = ({ offsetDelta }: { offsetDelta: number }): boolean => sent[offsetDelta]?.isRetained === true;
      const kept = records.filterRecords(batch, { retains, deleteHorizonMs: noLimit, codecs: gzipCodecs, limits });
      const expected = records.decodeRecords(batch, gzipCodecs, limits).filter(({ offset }) => retains({ offsetDelta: offset }));
      assert.ok(kept === null || records.isValidCrc(kept, 0));
      assert.deepEqual(kept === null ? [] : records.decodeRecords(kept, gzipCodecs, limits), expected);
    }),
    { numRuns: 500 },
  );
});
