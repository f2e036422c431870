/** Tests matching reassignments to topic metadata that was read in a separate request. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { movesAsOf } from '../../src/moves/moving-topics.ts';
import { topicWith } from '../balance/situations.ts';

const move = { topic: 'orders', partition: 0, replicas: [1, 2, 4, 3], adding: [4], removing: [3] };

test('a reassignment is kept only if its replicas match the topic metadata', () => {
  assert.deepEqual(movesAsOf([topicWith('orders', [[1, 2, 4, 3]])], [move]), [move]);
  assert.deepEqual(movesAsOf([topicWith('orders', [[1, 2, 3]])], [move]), [], 'not begun when the topic was read');
  assert.deepEqual(movesAsOf([topicWith('orders', [[1, 2, 4]])], [move]), [], 'over when the topic was read');
});

test('of two reassignments of a partition, the one that matches the topic metadata is kept', () => {
  const other = { ...move, replicas: [5, 2, 1, 3], adding: [5], removing: [1, 3] };
  assert.deepEqual(movesAsOf([topicWith('orders', [[1, 2, 4, 3]])], [other, move]), [move]);
  assert.deepEqual(movesAsOf([topicWith('orders', [[5, 2, 1, 3]])], [other, move]), [other]);
});
