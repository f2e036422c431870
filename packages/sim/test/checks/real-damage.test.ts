/**
 * Tests the check that a broker reports corruption only if corruption was injected.
 */
import { test } from 'node:test';
import { realDamage } from '../../src/checks/real-damage.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import { assertCheckFails, fakeCluster, FakeNode } from './fakes.ts';

const found = 'broker: damaged batch found for a consumer';

function markOn(live: LiveNode, name: string): void {
  realDamage.onMark?.(live, name);
}

test('corruption reported on a machine with an intact disk is detected (DamageIsReal, B4)', () => {
  const cluster = fakeCluster();
  cluster.damaged.add(2);
  assertCheckFails('DamageIsReal', () => markOn(new FakeNode(1, cluster).live, found));
  markOn(new FakeNode(2, cluster).live, found);
  markOn(new FakeNode(1, cluster).live, 'broker: ISR grown');
});
