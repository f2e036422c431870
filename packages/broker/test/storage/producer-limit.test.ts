/** Tests the broker-wide limit on idempotent producers and transaction verifications. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limitProducers, limitVerifications } from '../../src/storage/producer-limit.ts';

function countsAfter(counts: readonly number[], maxProducers: number): number[] {
  const logs = counts.map((producerCount) => ({
    producerCount,
    evictIdleProducers(keep: number): void {
      this.producerCount = keep;
    },
  }));
  limitProducers(logs, maxProducers);
  return logs.map(({ producerCount }) => producerCount);
}

test('one log may use the whole limit', () => {
  assert.deepEqual(countsAfter([990, 10], 1_000), [990, 10]);
});

test('above the limit, producers are evicted only from the logs that have the most', () => {
  assert.deepEqual(countsAfter([5_000, 20, 800, 80], 1_000), [400, 20, 400, 80]);
});

test('above the limit on verifications, a log with few keeps them all', () => {
  const logs = [20, ...Array.from({ length: 20 }, () => 10_000)].map((verificationCount) => ({
    verificationCount,
    evictVerifications(keep: number): void {
      this.verificationCount = keep;
    },
  }));
  limitVerifications(logs);
  assert.deepEqual(new Set(logs.map(({ verificationCount }) => verificationCount)), new Set([20, 4_499]));
});
