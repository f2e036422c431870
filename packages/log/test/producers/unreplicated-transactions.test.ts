/** Tests that completed transactions use bounded memory, and that merging them never exposes or stalls the last stable offset. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UnreplicatedTransactions } from '../../src/producers/unreplicated-transactions.ts';

test('a log that is never read keeps few transactions, and the newest ones exactly', () => {
  const transactions = new UnreplicatedTransactions();
  for (let offset = 0; offset < 200_000; offset += 2) {
    transactions.add(offset, offset + 1);
    assert.ok(transactions.size <= 128);
  }
  assert.equal(transactions.firstOffset(199_990), 199_990);
  assert.equal(transactions.firstOffset(200_000), Infinity);
});

test('C8: with thousands of unreplicated markers, the last stable offset stays at or a little below its exact value', () => {
  const lag = 10_000;
  const transactions = new UnreplicatedTransactions();
  let previous = 0;
  for (let offset = 0; offset < 100_000; offset += 2) {
    transactions.add(offset, offset + 1);
    const highWatermark = Math.max(0, offset - lag);
    const stable = transactions.firstOffset(highWatermark);
    assert.ok(
      stable >= previous && stable <= highWatermark && stable > highWatermark - lag / 10,
      `${stable} at ${highWatermark}`,
    );
    previous = stable;
  }
});
