/** Tests when the controller returns leaderships to a broker that has recovered. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { TestController, testUuid } from '../fixtures.ts';

function newCluster(config: Record<string, string> = {}): TestController {
  const cluster = TestController.withBrokers([1, 2, 3], { staticConfig: new Map(Object.entries(config)) });
  cluster.createTopic('orders', [[3, 1, 2]]);
  cluster.tick();
  return cluster;
}

/** Returns the seconds until broker 3 leads again, or null if it does not within the limit. */
function secondsUntilReturn(cluster: TestController, limit = 200): number | null {
  for (let seconds = 0; seconds <= limit; seconds++) {
    for (const id of cluster.image.brokers.keys()) cluster.heartbeat(id);
    cluster.tick();
    if (cluster.image.topicByName('orders')?.partitions.get(0)?.leader === 3) return seconds;
    cluster.nowMs += 1_000;
  }
  return null;
}

function sidelineAndReadmit(cluster: TestController): void {
  for (const isSidelined of [true, false]) {
    cluster.handle(ApiKey.SidelineBroker, { brokerId: 3, isSidelined });
    cluster.tick();
  }
}

function fenceAndUnfence(cluster: TestController): void {
  cluster.heartbeat(3, { wantFence: true });
  cluster.tick();
  cluster.heartbeat(3);
}

function restart(cluster: TestController): void {
  cluster.controller.onBrokerGone(3);
  cluster.tick();
  cluster.startBroker(3, { incarnationId: testUuid('R', cluster.nextIndex) });
}

function recover(cluster: TestController, fault: (cluster: TestController) => void, limit?: number): number | null {
  fault(cluster);
  cluster.alterIsr('orders', [1, 2, 3]);
  return secondsUntilReturn(cluster, limit);
}

const faults = [sidelineAndReadmit, fenceAndUnfence, restart];

test('leaders return 20 s after a readmission, an unfencing or a restart', () => {
  assert.deepEqual(
    faults.map((fault) => recover(newCluster(), fault)),
    [20, 20, 20],
  );
});

test('leaders do not return if auto.leader.rebalance.enable is off', () => {
  assert.deepEqual(
    faults.map((fault) => recover(newCluster({ 'auto.leader.rebalance.enable': 'false' }), fault)),
    [null, null, null],
  );
});

test('a check interval that the operator has set delays the return, except after a readmission', () => {
  assert.deepEqual(
    faults.map((fault) => recover(newCluster({ 'leader.imbalance.check.interval.seconds': '100' }), fault)),
    [20, 100, 100],
  );
});

test('leaders return within 20 s of a late return to the ISR', () => {
  const cluster = newCluster();
  sidelineAndReadmit(cluster);
  assert.equal(secondsUntilReturn(cluster, 89), null);
  cluster.alterIsr('orders', [1, 2, 3]);
  assert.equal(secondsUntilReturn(cluster), 10);
});

test('a new controller returns the leaders that its predecessor had not', () => {
  const cluster = newCluster();
  assert.equal(recover(cluster, restart, 10), null);
  cluster.failOver();
  assert.equal(secondsUntilReturn(cluster), 20);
});

test('a broker that keeps crashing gets no leaders until it stays up', () => {
  const cluster = newCluster();
  for (let i = 0; i < 5; i++) assert.equal(recover(cluster, restart, 15), null);
  assert.equal(recover(cluster, restart), 20);
});

test('the delay doubles for a broker that crashes again after its leaders have returned, but not for a readmitted one', () => {
  const cluster = newCluster();
  assert.deepEqual(
    [restart, restart, restart, sidelineAndReadmit].map((fault) => recover(cluster, fault)),
    [20, 40, 80, 20],
  );
});
