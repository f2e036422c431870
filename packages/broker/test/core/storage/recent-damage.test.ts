/** Tests the rules of the health warning about damaged data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { RecentDamage } from '../../../src/core/storage/recent-damage.ts';

const orders = { topicName: 'orders', partition: 0 };

function shown(damage: RecentDamage, isInSync = true): string[] {
  const summaries = damage.summaries({ mayName: (topic) => topic !== 'secret', isInSync: () => isInSync });
  return summaries.map(({ outcome, count, names }) => `${outcome} ${count}: ${names.join(' ')}`);
}

test('damage is reported for an hour, by outcome, and without the topics that the user may not describe', () => {
  const clock = new ManualClock();
  const damage = new RecentDamage(clock);
  damage.onDamagedFile('/data/raft/000003.log', null, 'repaired');
  clock.advance(60_000);
  damage.onDamagedFile('/data/secret-0/0.log', { topicName: 'secret', partition: 0 }, 'lost');
  damage.onDamagedLog(orders, 'lost');
  damage.onDamagedFile('/data/orders-0/0.txnindex', orders, 'repaired');
  assert.deepEqual(shown(damage), ['lost 2: orders-0', 'repaired 1: /data/raft/000003.log']);
  clock.advance(3_540_000);
  assert.deepEqual(shown(damage), ['lost 2: orders-0']);
  clock.advance(60_000);
  assert.deepEqual(shown(damage), []);
});

test('a replica that has lost records counts as repaired only once it has caught up with another leader', () => {
  const damage = new RecentDamage(new ManualClock());
  damage.onDamagedLog(orders, 'lost');
  damage.onBecameFollower(orders);
  assert.deepEqual(shown(damage, false), ['lost 1: orders-0']);
  assert.deepEqual(shown(damage), ['repaired 1: orders-0']);
  damage.onBecameLeader(orders, 3);
  assert.deepEqual(shown(damage), ['repaired 1: orders-0']);
});

test('the loss of a replica that has led stays a loss, even after it follows again or repairs other damage', () => {
  const damage = new RecentDamage(new ManualClock());
  damage.onDamagedLog(orders, 'lost');
  damage.onBecameLeader(orders, 1);
  damage.onBecameFollower(orders);
  assert.deepEqual(shown(damage), ['lost 1: orders-0']);
  damage.onDamagedLog(orders, 'unknown');
  damage.onRepairedInPlace(orders, 'repaired');
  assert.deepEqual(shown(damage), ['lost 1: orders-0']);
});
