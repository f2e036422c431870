/** Tests which topics a restore and a mirror treat as belonging together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { companionsOf, topicsNamedBy, unfinishedJobs, type TopicCatalog } from '../src/index.ts';

const catalog: TopicCatalog = new Map(
  Object.entries({
    pay: { 'jackdaw.queue.role': 'jobs' },
    'pay.schedule': { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.pay' },
    'dlq.pay': {},
    'dlq.pay.redrive': {},
    orders: {},
    'orders.schedule': {},
    'orders.retry': { 'jackdaw.retry.to': 'orders', 'jackdaw.retry.dead.letter.topic': 'dlq.failed' },
    'dlq.failed': {},
    later: { 'jackdaw.schedule.enable': 'true', 'jackdaw.schedule.dead.letter.topic': 'dlq.deleted' },
  }).map(([name, configs]) => [name, new Map(Object.entries(configs))]),
);

test("each of a queue's four topics has the other three as companions", () => {
  const topics = ['dlq.pay', 'dlq.pay.redrive', 'pay', 'pay.schedule'];
  for (const topic of topics) assert.deepEqual(companionsOf(topic, catalog), { topics, queues: ['pay'] });
});

test('a retry topic belongs with its target and its dead-letter topic, but a name alone makes no companion', () => {
  assert.deepEqual(companionsOf('orders', catalog), { topics: ['dlq.failed', 'orders', 'orders.retry'], queues: [] });
  assert.deepEqual(topicsNamedBy('orders.retry', catalog), ['orders', 'dlq.failed']);
  assert.deepEqual(topicsNamedBy('orders', catalog), []);
});

test('a topic that a config names is no companion unless it exists', () => {
  assert.deepEqual(companionsOf('later', catalog), { topics: ['later'], queues: [] });
});

test('the unfinished jobs are those from the start offset on that have not finished', () => {
  const finished = [
    { from: 8, to: 9 },
    { from: 0, to: 4 },
    { from: 5, to: 8 },
  ];
  assert.deepEqual(unfinishedJobs({ startOffset: 2, endOffset: 11, finished }), [
    { from: 4, to: 5 },
    { from: 9, to: 11 },
  ]);
  assert.deepEqual(unfinishedJobs({ startOffset: 11, endOffset: 11, finished }), []);
});
