/**
 * Tests the check that detects a flapping ISR.
 */
import { test } from 'node:test';
import type { MetadataImage } from '@jackdaw/metadata';
import { IsrPace } from '../../src/checks/isr-pace.ts';
import type { SimCluster } from '../../src/cluster/sim-cluster.ts';
import { assertCheckFails } from './fakes.ts';

/**
 * Runs the check once per simulated second. Each element of `changes` is the number of times that the partition changes before
 * the corresponding run of the check.
 */
function checkEachSecond(changes: readonly number[]): void {
  const registration = { partitionEpoch: 0, isr: [1, 2] };
  const topics = new Map([['id', { id: 'id', name: 'orders', partitions: new Map([[0, registration]]) }]]);
  const pace = new IsrPace(() => ({ topicsById: topics }) as unknown as MetadataImage);
  for (const [second, count] of changes.entries()) {
    registration.partitionEpoch += count;
    pace.onTime({ world: { loop: { nowMs: second * 1_000 } } } as unknown as SimCluster);
  }
}

test('an ISR that changes 60 times in one second is detected (IsrIsSteady, A16)', () => {
  assertCheckFails('IsrIsSteady', () => checkEachSecond([0, 2, 60]));
});

test('a few changes per second pass, and a new partition may start at any epoch', () => {
  checkEachSecond([500, 10, 10, 10, 0, 10]);
});
