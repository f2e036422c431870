/** Tests sending statistics for thousands of topics to another broker's console. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerStats } from '@jackdaw/console';
import { JoinedStats, portionsOf } from '../../../src/web/console/stats-portions.ts';

const empty: BrokerStats = {
  version: '',
  startedAt: 0,
  diskFree: 0,
  diskTotal: 0,
  failedDirectories: [],
  requests: 0,
  bytesIn: 0,
  bytesOut: 0,
  recordsIn: 0,
  bytes: 0,
  produceMs: -1,
  fetchMs: -1,
  topics: [],
  groups: [],
  history: [],
  consoleUrl: '',
};

function statsWith(topicCount: number, groupCount: number): BrokerStats {
  const counters = { bytesIn: 1, bytesOut: 2, recordsIn: 3, requests: 4 };
  const lists = { partitions: [0], starts: [0], ends: [9], sizes: [90] };
  const topics = Array.from({ length: topicCount }, (_none, i) => ({ name: `orders-${i}`, ...counters, ...lists }));
  const groups = Array.from({ length: groupCount }, (_none, i) => ({
    id: `billing-${i}`,
    state: 'Empty',
    members: 0,
    isShare: false,
    topics: [],
  }));
  const shares = groups.map(({ id }) => ({ id, topics: [] }));
  return { ...empty, version: '1', bytes: 7, topics, groups, shares };
}

test('long lists are split into small messages and reassembled', () => {
  for (const stats of [statsWith(1_234, 501), statsWith(0, 0), statsWith(500, 0)]) {
    const joined = new JoinedStats();
    const portions = [...portionsOf(stats, empty)];
    const lengths = portions.flatMap(({ topics, groups, shares = [] }) => [topics.length, groups.length, shares.length]);
    assert.ok(Math.max(...lengths) <= 500);
    const reported = portions.map((portion) => joined.add(portion));
    assert.deepEqual(reported.pop(), { ...stats, hasMore: false });
    assert.ok(reported.every((one) => one === null));
    assert.deepEqual(joined.add(stats), { ...stats, hasMore: false }, 'a broker that sends all at once');
  }
});
