/** Tests the overview that `jackdaw cluster balance` prints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { partitionKey } from '@jackdaw/client';
import { overviewOf, overviewSheet } from '../../src/balance/overview.ts';
import { paintNothing } from '../../src/output/style.ts';
import { brokerWith, balanceStateWith, topicWith } from './situations.ts';

const brokers = [
  brokerWith(1),
  brokerWith(2),
  brokerWith(3, { isFenced: true }),
  brokerWith(4, { isCordoned: true }),
  brokerWith(5),
  brokerWith(6),
];

test('the overview shows the state, replica count and leader count of each broker', () => {
  const topics = [topicWith('orders', [[1, 2], [2, 3], [4]])];
  const { brokers: shares } = overviewOf(balanceStateWith({ brokers, topics, drain: new Set([5]), fill: new Set([6]) }));
  assert.deepEqual(
    shares.map(({ id, state, replicas, leaders }) => [id, state, replicas, leaders]),
    [
      [1, 'up', 1, 1],
      [2, 'up', 2, 1],
      [3, 'down', 1, 0],
      [4, 'cordoned', 1, 1],
      [5, 'draining', 0, 0],
      [6, 'filling', 0, 0],
    ],
  );
});

test('the overview counts the moves needed for balance, and none for a balanced cluster', () => {
  const pair = [brokerWith(1), brokerWith(2)];
  const sizes = new Map([0, 1].map((partition) => [partitionKey('orders', partition), 1024]));
  const uneven = overviewOf(balanceStateWith({ brokers: pair, topics: [topicWith('orders', [[1], [1]])], sizes }));
  assert.deepEqual([uneven.moves.length, uneven.copies, uneven.copiedBytes], [1, 1, 1024]);
  assert.match(
    overviewSheet(uneven, String).lines(paintNothing, false).join('\n'),
    /Even: +no: 1 partition\(s\) would move, 1\.0 KiB to copy/,
  );
  const even = overviewOf(balanceStateWith({ brokers: pair, topics: [topicWith('orders', [[1], [2]])], sizes, isPaused: true }));
  assert.match(
    overviewSheet(even, String).lines(paintNothing, false).join('\n'),
    /^Balancing: +paused\nMoving: +nothing\nEven: +yes\n/,
  );
});
