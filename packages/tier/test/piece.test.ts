/** Tests that a piece is indexed, verified and read back. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { batchBaseOffset, encodeBatch, patchBaseOffset } from '@jackdaw/protocol';
import {
  abortedBetween,
  blockIndexFor,
  decodeFooter,
  encodeFooter,
  expectIntactBlock,
  footerBytesOf,
  footerOf,
  maxBlockBytes,
  PieceIndexer,
  selectBatches,
  TierFormatError,
} from '../src/index.ts';
import { pieceOf } from './manifests.ts';

/** Builds a piece whose batch number `i` has the offsets 100 + 2i and 101 + 2i. */
function build(valueSizes: readonly number[], batchesPerChunk = 3) {
  const batches = valueSizes.map((size, i) => {
    const records = [size, 0].map((bytes) => ({ key: null, value: new Uint8Array(bytes), headers: [], timestamp: 1_000 + i }));
    const batch = encodeBatch({ records });
    patchBaseOffset(batch, 0, 100 + 2 * i);
    return batch;
  });
  const data = Buffer.concat(batches);
  const plan = {
    baseOffset: 100,
    endOffset: 100 + 2 * batches.length,
    dataBytes: data.length,
    epochs: [{ epoch: 3, startOffset: 90 }],
    aborted: [{ producerId: 9, firstOffset: 102, lastOffset: 105 }],
  };
  const indexer = new PieceIndexer(plan);
  for (let i = 0; i < batches.length; i += batchesPerChunk) indexer.add(Buffer.concat(batches.slice(i, i + batchesPerChunk)));
  return { data, plan, footer: indexer.finish() };
}

test('the footer has the planned size and intact blocks, whatever the sizes of the batches', () => {
  const prng = new Prng(1);
  const sizes = [10, 300_000, maxBlockBytes / 2, maxBlockBytes];
  for (let round = 0; round < 20; round++) {
    const values = Array.from({ length: prng.between(1, 10) }, () => sizes[prng.below(sizes.length)] ?? 0);
    const { data, plan, footer } = build(values, prng.between(1, 4));
    const bytes = encodeFooter(footer);
    assert.equal(bytes.length, footerBytesOf(plan));
    assert.deepEqual(decodeFooter(bytes), footer);
    for (const block of footer.blocks) expectIntactBlock(block, data.subarray(block.position, block.position + block.sizeBytes));
    assert.equal(footer.blocks.at(-1)?.endOffset, plan.endOffset);
  }
});

test('the block for an offset is the first that ends after it', () => {
  const { footer } = build([600_000, 600_000, 600_000]);
  assert.deepEqual(
    [0, 101, 102, 105, 106].map((offset) => blockIndexFor(footer, offset)),
    [0, 0, 1, 2, 3],
  );
  assert.deepEqual(
    footer.blocks.map(({ maxTimestamp }) => maxTimestamp),
    [1_000, 1_001, 1_002],
  );
});

test('every flipped bit in a block or a footer is detected', () => {
  const { data, footer } = build([5, 5]);
  const checks: [Uint8Array, (bytes: Uint8Array) => unknown][] = [
    [data, (bytes) => footer.blocks.map((block) => expectIntactBlock(block, bytes))],
    [encodeFooter(footer), decodeFooter],
  ];
  for (const [intact, check] of checks) {
    for (let bit = 0; bit < intact.length * 8; bit++) {
      const flipped = Uint8Array.from(intact, (byte, i) => (i === bit >> 3 ? byte ^ (1 << (bit & 7)) : byte));
      assert.throws(() => check(flipped), TierFormatError);
    }
  }
});

test('the footer of another piece is rejected', () => {
  const { footer } = build([5]);
  const { dataBytes } = footer;
  assert.deepEqual(footerOf(pieceOf(100, 102, { dataBytes }), encodeFooter(footer)), footer);
  assert.throws(() => footerOf(pieceOf(0, 2, { dataBytes }), encodeFooter(footer)), /another piece/);
});

test('batches that differ from the plan are rejected', () => {
  const { data, plan } = build([5, 5]);
  assert.throws(() => new PieceIndexer({ ...plan, dataBytes: data.length - 1 }).add(data), TierFormatError);
  const short = new PieceIndexer({ ...plan, dataBytes: data.length + 1 });
  short.add(data);
  assert.throws(() => short.finish(), TierFormatError);
});

test('a read selects whole batches within its limits, and an oversized first batch only on request', () => {
  const { data } = build([100, 100, 100]);
  const limits = { fetchOffset: 103, maxOffset: 1_000, maxBytes: 1 << 20, minOneBatch: false };
  const select = (changes: Partial<typeof limits>) => {
    const { bytes, nextOffset, stoppedBy } = selectBatches(data, { ...limits, ...changes });
    return [bytes.length === 0 ? null : batchBaseOffset(bytes, 0), nextOffset, stoppedBy];
  };
  assert.deepEqual(select({}), [102, 106, null]);
  assert.deepEqual(select({ maxOffset: 105 }), [102, 104, 'maxOffset']);
  assert.deepEqual(select({ maxBytes: 1 }), [null, 103, 'maxBytes']);
  assert.deepEqual(select({ maxBytes: 1, minOneBatch: true }), [102, 104, 'maxBytes']);
});

test('C9: a read lists the aborted transactions that overlap it', () => {
  const { footer } = build([5, 5, 5, 5]);
  const countIn = (from: number, end: number): number => abortedBetween(footer, from, end).length;
  assert.deepEqual([countIn(100, 102), countIn(100, 103), countIn(105, 108), countIn(106, 108)], [0, 1, 1, 0]);
});
