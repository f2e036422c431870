/** Tests that `advanceTime` makes delayed and scheduled records due. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster } from '../src/index.ts';

const delayed = { configs: { 'jackdaw.delivery.delay.ms': '600000', 'message.timestamp.type': 'LogAppendTime' } };
const schedule = { configs: { 'jackdaw.schedule.enable': 'true' } };

function scheduled(value: string, key: 'deliver-after' | 'deliver-at', due: string) {
  const headers = [
    { key: 'deliver-to', value: 'orders' },
    { key, value: due },
  ];
  return { value, headers };
}

test('advancing the time delivers the records that are due, and no others', async (t) => {
  const cluster = await startCluster({ topics: { orders: {}, delayed, later: schedule } });
  t.after(() => cluster.stop());
  await cluster.produce('delayed', ['first']);
  await cluster.produce('later', [scheduled('soon', 'deliver-after', '10m'), scheduled('tomorrow', 'deliver-after', '1d')]);
  cluster.advanceTime('5m');
  await cluster.produce('delayed', ['second']);
  await cluster.produce('later', [scheduled('at', 'deliver-at', String(cluster.now() + 3_600_000))]);
  cluster.advanceTime(300_000);
  assert.deepEqual(await cluster.values('delayed', { count: 1 }), ['first']);
  assert.deepEqual(await cluster.values('orders', { count: 1 }), ['soon']);

  cluster.advanceTime('1d');
  assert.deepEqual(await cluster.values('delayed', { count: 2 }), ['first', 'second']);
  assert.deepEqual(await cluster.values('orders', { count: 3 }), ['soon', 'at', 'tomorrow']);
});

test('the time applies to one cluster, survives a restart, and only moves forward', async (t) => {
  const [cluster, other] = await Promise.all([startCluster({ topics: { delayed } }), startCluster()]);
  t.after(() => Promise.all([cluster.stop(), other.stop()]));
  await cluster.produce('delayed', ['first']);
  await cluster.broker(1).stop();
  cluster.advanceTime('1h');
  await cluster.broker(1).start();
  assert.deepEqual(await cluster.values('delayed', { count: 1 }), ['first']);
  assert.ok(other.now() <= Date.now());

  assert.throws(() => cluster.advanceTime(-1), /0 or more.*not -1/);
  assert.throws(() => cluster.advanceTime(NaN), /whole milliseconds/);
  assert.throws(() => cluster.advanceTime('soon'), /'soon' is not a duration/);
  assert.throws(() => cluster.advanceTime('40000d'), /more than 36500 days ahead/);
  assert.ok(cluster.now() <= Date.now() + 3_600_000);
});
