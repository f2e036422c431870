/**
 * Runs random appends, truncations and reads on logs that share a small tail cache, and compares each read with a model.
 *
 * The results are compared again much later, as a slow socket would send them, when their blocks have been reused many times.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock, Prng } from '@jackdaw/base';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { TailCacheBudget } from '../../src/reading/tail-cache.ts';
import { append, batchOf, expectData, openTestLog } from '../support.ts';

const limits = { maxTotalBytes: 64 * 1024, maxBytesPerLog: 16 * 1024 };
const blockBytes = limits.maxTotalBytes / 16;

interface ModelledLog {
  readonly log: PartitionLog;
  /** A private copy of the batch at each offset. */
  readonly batches: Buffer[];
}

interface UnsentRead {
  readonly chunks: readonly Uint8Array[];
  readonly expected: Buffer;
}

function appendRandom({ log, batches }: ModelledLog, prng: Prng): void {
  // A few batches are too large for a block.
  const sizeBytes = prng.between(1, prng.between(0, 30) === 0 ? 2 * blockBytes : 600);
  const batch = batchOf([Buffer.from(prng.bytes(sizeBytes)).toString('base64')]);
  append(log, batch);
  batches.push(Buffer.from(batch));
}

/** Reads a random recent range. Returns null if it is not cached. */
function readRandom({ log, batches }: ModelledLog, prng: Prng): UnsentRead | null {
  const fetchOffset = Math.max(0, batches.length - prng.between(1, 30));
  if (!log.isCached(fetchOffset)) return null;
  assert.ok(fetchOffset < batches.length, 'a truncated batch is not cached');
  const maxOffset = Math.min(batches.length, fetchOffset + prng.between(1, 40));
  const result = log.read({ fetchOffset, maxOffset, maxBytes: prng.between(0, 20_000), minOneBatch: true });
  assert.ok(!(result instanceof Promise));
  const { chunks, nextOffset, sizeBytes } = expectData(result);
  const expected = Buffer.concat(batches.slice(fetchOffset, nextOffset));
  assert.ok(nextOffset > fetchOffset && nextOffset <= maxOffset && sizeBytes === expected.length);
  assert.ok(Buffer.concat(chunks).equals(expected), `the read from offset ${fetchOffset} returns what was appended`);
  return { chunks, expected };
}

test('A21: the tail cache never serves overwritten or truncated bytes, even to a slow socket', async () => {
  const counts = { copied: 0, lent: 0 };
  for (let seed = 0; seed < 4; seed++) {
    const prng = new Prng(seed);
    const clock = new ManualClock();
    let heldBytes = 0;
    const tailCache = new TailCacheBudget({ ...limits, onHeld: (bytes) => (heldBytes = bytes) }, clock);
    const logs: ModelledLog[] = [];
    while (logs.length <= seed) logs.push({ log: (await openTestLog(new MemoryFs(), { tailCache })).log, batches: [] });
    const unsent: UnsentRead[] = [];
    for (let step = 0; step < 2_000; step++) {
      const modelled = logs[prng.below(logs.length)] as ModelledLog;
      const choice = prng.between(0, 200);
      if (choice < 160) appendRandom(modelled, prng);
      else if (choice < 163) {
        modelled.batches.length = Math.max(0, modelled.batches.length - prng.between(1, 30));
        modelled.log.truncateTo(modelled.batches.length);
      } else {
        // A burst of reads makes the cache lend a block.
        for (let left = choice < 165 ? 50 : 1; left > 0; left--) {
          const read = readRandom(modelled, prng);
          if (read !== null) unsent.push(read);
        }
      }
      clock.advance(prng.between(0, 30));
      assert.ok(heldBytes <= limits.maxTotalBytes + 2 * blockBytes, `seed ${seed}: ${heldBytes} bytes are held`);
    }
    for (const { chunks, expected } of unsent) {
      assert.ok(Buffer.concat(chunks).equals(expected), `seed ${seed}: a result does not change after the read`);
      if (chunks.some(({ buffer }) => buffer.byteLength === blockBytes)) counts.lent++;
      else if (chunks.some(({ length }) => length > 3 * blockBytes)) counts.copied++;
    }
    for (const { log } of logs) await log.close();
    assert.equal(heldBytes, 0);
  }
  assert.ok(counts.copied > 5 && counts.lent > 100, `both kinds of read from a block occurred: ${JSON.stringify(counts)}`);
});
