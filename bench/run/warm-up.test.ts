/** Tests the rule that ends a cluster's warm-up. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasLevelledOff, repeatUntilLevel } from './warm-up.ts';

const maxRuns = 30;

function costsOf(costOfRun: (number: number) => number): Promise<number[]> {
  return repeatUntilLevel(maxRuns, (number) => Promise.resolve(costOfRun(number)));
}

/** Falls by 2 per run, and is 20 from run 15 on. */
const warming = (number: number): number => Math.max(20, 50 - 2 * number);

test('a constant cost has levelled off after nine runs', async () => {
  assert.equal((await costsOf(() => 20)).length, 9);
});

test('the warm-up continues until the cost has stopped falling', async () => {
  assert.equal((await costsOf(warming)).length, 22);
});

test('a cost that keeps falling by 1% per run ends at the limit, and has not levelled off', async () => {
  const costs = await costsOf((number) => 40 * 0.99 ** number);
  assert.equal(costs.length, maxRuns);
  assert.equal(hasLevelledOff(costs), false);
});

test('single outliers neither end nor prolong the warm-up', () => {
  assert.equal(hasLevelledOff([20, 35, 20, 20, 21, 12, 19.5, 20, 34]), true);
  assert.equal(hasLevelledOff([40, 24, 36, 34, 45, 30, 28, 26, 41]), false);
});

test('a plateau of six runs does not end the warm-up', () => {
  assert.equal(hasLevelledOff([40, 39, 38, 30, 30, 30, 30, 30, 30]), false);
  assert.equal(hasLevelledOff([30, 30, 30, 30, 30, 30, 27, 27, 27]), false);
});

test('a machine that slows down does not hide a falling cost', async () => {
  const costs = await costsOf((number) => warming(number) * (number > 6 ? 1.8 : 1));
  assert.equal(costs.length, 22);
});
