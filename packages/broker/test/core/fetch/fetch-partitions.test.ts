/** Tests which partitions of a fetch session a read visits. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { FetchPartitions } from '../../../src/core/fetch/fetch-partitions.ts';
import { Partition, type DesiredPartition } from '../../../src/core/replica/partition.ts';

/** Creates a session whose partitions are all idle after a read at time 0. */
function idleSession(count: number) {
  const session = new FetchPartitions();
  const host = { clock: new ManualClock(), onCorrupt: () => undefined, onStorageFailure: () => undefined };
  const replicas = Array.from({ length: count }, (_, partition) => {
    session.add(`${partition}`, { topic: 't', topicId: 'id' }, partition);
    return new Partition({ topicName: 't', topicId: 'id', partition }, {} as DesiredPartition, host);
  });
  const replica = (index: number): Partition => replicas[index] ?? assert.fail();
  const tracked = (index: number) => session.get(`${index}`) ?? assert.fail();
  for (const one of session.toRead(0, 'same')) assert.ok(session.trySetIdle(one, replica(one.partition)));
  const toRead = (nowMs = 1, conditions = 'same'): number[] => session.toRead(nowMs, conditions).map((one) => one.partition);
  return { session, replica, tracked, toRead };
}

test('a read visits only the partitions that have changed, in the order of the session', () => {
  const { session, replica, tracked, toRead } = idleSession(1_000);
  assert.deepEqual(toRead(), []);
  replica(700).notifyHighWatermark();
  replica(5).notifyLogStart();
  replica(30).changeRole({ kind: 'none' });
  assert.ok(session.hasActivated);
  assert.deepEqual(toRead(), [5, 30, 700]);
  assert.equal(session.hasActivated, false);
  session.moveToEnd(tracked(5));
  replica(999).notifyHighWatermark();
  assert.deepEqual(toRead(), [30, 700, 999, 5]);
});

test('a read visits all partitions when the conditions change, and once a second', () => {
  const { toRead } = idleSession(3);
  assert.deepEqual([toRead(999), toRead(1_000), toRead(1_001)], [[], [0, 1, 2], []]);
  assert.deepEqual([toRead(1_002, 'other'), toRead(1_003, 'other')], [[0, 1, 2], []]);
});

test('a removed partition neither wakes a fetch nor is read', () => {
  const { session, replica, toRead } = idleSession(3);
  session.delete('1');
  session.onActivated = () => assert.fail();
  replica(1).notifyHighWatermark();
  assert.deepEqual([toRead(), toRead(1_000)], [[], [0, 2]]);
});

test('closing a session wakes its fetch, and no partition becomes idle again', () => {
  const { session, replica, tracked, toRead } = idleSession(2);
  let isWoken = false;
  session.onActivated = () => (isWoken = true);
  session.close();
  assert.ok(isWoken);
  assert.equal(session.trySetIdle(tracked(0), replica(0)), false);
  assert.deepEqual(toRead(), [0, 1]);
});

test('the fetch count of a partition includes the fetches that skipped it', () => {
  const { session, tracked } = idleSession(1);
  for (let fetches = 0; fetches < 5; fetches++) session.beginFetch();
  assert.deepEqual([session.takeFetchCount(tracked(0)), session.takeFetchCount(tracked(0))], [5, 0]);
});

test('a watched partition wakes a fetch once for any change, and stays active', () => {
  const { session, replica, tracked, toRead } = idleSession(2);
  for (const index of [0, 1]) session.activate(tracked(index));
  const removed = tracked(1);
  session.delete('1');
  let wakeUps = 0;
  session.onActivated = () => wakeUps++;
  session.watch(tracked(0), replica(0));
  session.watch(removed, replica(1));
  assert.deepEqual([toRead(), wakeUps], [[0], 0]);
  for (const index of [0, 0, 1]) replica(index).notifyLogStart();
  assert.deepEqual([toRead(), wakeUps], [[0], 1]);
});
