/** Tests how health names the topics with a single replica. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findSingleCopyTopics, singleCopyWarnings } from '../src/single-copies.ts';

const broker = (nodeId: number, machine: string, isFenced = false) => ({ nodeId, machine, rack: null, isFenced });

test('the command keeps the existing replica, and adds running brokers on other machines', () => {
  const brokers = [broker(1, 'a'), broker(2, 'a'), broker(3, 'b', true), broker(4, 'b'), broker(5, 'c')];
  const partitions = [
    { topic: 'safe', targetReplicas: [1, 4] },
    { topic: 'orders', targetReplicas: [1, 4] },
    { topic: 'orders', targetReplicas: [2] },
  ];
  assert.deepEqual(findSingleCopyTopics(partitions, brokers), [
    { topic: 'orders', command: 'jackdaw partition move orders --to 2,4,5' },
  ]);
});

test('a cluster with one broker gets no warning', () => {
  assert.deepEqual(findSingleCopyTopics([{ topic: 'orders', targetReplicas: [1] }], [broker(1, 'a')]), []);
});

test('the warnings name every topic, however many there are', () => {
  const partitions = Array.from({ length: 25 }, (_, i) => ({ topic: `t${i}`, targetReplicas: [1] }));
  const warnings = singleCopyWarnings(findSingleCopyTopics(partitions, [broker(1, 'a'), broker(2, 'b')]));
  assert.equal(warnings.length, 11);
  assert.equal(new Set(warnings.join(' ').match(/\bt\d+\b/g)).size, 25);
});
