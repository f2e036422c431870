/** Tests the controller's broker sessions with a fake clock. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BrokerHeartbeats } from '../../src/index.ts';

const limits = { sessionTimeoutMs: 9_000, brokenStreamGraceMs: 300 };

test('a session expires one timeout after the last heartbeat', () => {
  const heartbeats = new BrokerHeartbeats(limits);
  heartbeats.touch(1, 7, 100);
  assert.equal(heartbeats.hasValidSession(1, 7, 9_100), true);
  assert.deepEqual(heartbeats.staleBrokers(9_100), []);
  assert.equal(heartbeats.hasValidSession(1, 7, 9_101), false);
  assert.deepEqual(heartbeats.staleBrokers(9_101), [{ brokerId: 1, brokerEpoch: 7, streamBroken: false }]);
});

test('a session belongs to one incarnation', () => {
  const heartbeats = new BrokerHeartbeats(limits);
  heartbeats.touch(1, 7, 0);
  assert.equal(heartbeats.hasValidSession(1, 8, 0), false);
  heartbeats.setMetadataIndex(1, 50);
  heartbeats.touch(1, 8, 0);
  assert.equal(heartbeats.metadataIndexOf(1), -1);
});

test('a broken stream shortens the session to a grace period, and a heartbeat restores it', () => {
  const heartbeats = new BrokerHeartbeats(limits);
  heartbeats.touch(1, 7, 0);
  heartbeats.streamBroken(1, 10);
  assert.equal(heartbeats.nextDeadlineMs(), 310);
  heartbeats.touch(1, 7, 20);
  assert.equal(heartbeats.nextDeadlineMs(), 9_020);
});

test("a dead broker's session expires immediately, and a heartbeat renews it", () => {
  const heartbeats = new BrokerHeartbeats(limits);
  heartbeats.touch(1, 7, 0);
  heartbeats.expire(1);
  assert.deepEqual(heartbeats.staleBrokers(0), [{ brokerId: 1, brokerEpoch: 7, streamBroken: true }]);
  heartbeats.touch(1, 7, 20);
  assert.deepEqual(heartbeats.staleBrokers(20), []);
});

test('the next deadline is the earliest, and there is none without sessions', () => {
  const heartbeats = new BrokerHeartbeats(limits);
  assert.equal(heartbeats.nextDeadlineMs(), null);
  heartbeats.touch(1, 7, 500);
  heartbeats.touch(2, 8, 400);
  assert.equal(heartbeats.nextDeadlineMs(), 9_400);
  heartbeats.remove(2);
  assert.equal(heartbeats.nextDeadlineMs(), 9_500);
});
