/** Tests which partitions a broker reports as busy. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { BusyPartitions, maxBusyPartitions } from '../../../src/core/replica/busy-partitions.ts';

test('a partition is busy for ten seconds after a write, and for as long as a producer waits', () => {
  const clock = new ManualClock();
  const busy = new BusyPartitions(clock);
  const leader = { waitingProducers: 1 };
  busy.onWrite({ topicId: 't', partition: 0, leader: null });
  busy.onWrite({ topicId: 't', partition: 1, leader });
  assert.ok(busy.hasNews);
  clock.advance(9_000);
  assert.deepEqual([busy.takeReport(), busy.hasNews], [[{ topicId: 't', partitions: [0, 1] }], false]);
  clock.advance(1_000);
  assert.deepEqual(busy.takeReport(), [{ topicId: 't', partitions: [1] }]);
  leader.waitingProducers = 0;
  clock.advance(10_000);
  assert.deepEqual(busy.takeReport(), []);
});

test('a report is bounded, and keeps the partitions with the most writes', () => {
  const busy = new BusyPartitions(new ManualClock());
  for (let partition = 0; partition < 3 * maxBusyPartitions; partition++)
    busy.onWrite({ topicId: 'once', partition, leader: null });
  const steady = { topicId: 'steady', partition: 7, leader: null };
  for (let writes = 0; writes < 2; writes++) busy.onWrite(steady);
  const report = busy.takeReport();
  assert.deepEqual(report[0], { topicId: 'steady', partitions: [7] });
  assert.equal(report.flatMap(({ partitions }) => partitions).length, maxBusyPartitions);
});
