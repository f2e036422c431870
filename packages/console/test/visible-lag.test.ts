/** Tests the lag in lists while a leader has not reported a partition. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { VisibleLag } from '../src/groups/visible-lag.ts';
import type { Call } from '../src/http/call.ts';
import { TopicTable } from '../src/stats/topic-table.ts';

test('a partition that its leader has not reported is unknown, unless it has just been created', () => {
  const topics = new TopicTable();
  topics.takeGroup('g', [{ topic: 't', partitions: [], offsets: [], isWhole: true }]);
  const lagAt = (leaderEpoch: number): number | null => {
    const host = { cluster: () => ({ topicByName: () => ({ partitions: new Map([[0, { leader: 1, leaderEpoch }]]) }) }) };
    return new VisibleLag({ host, stats: { topics, hasReportOf: () => true } } as unknown as Call).ofGroup('g', ['t']).lag;
  };
  assert.deepEqual([lagAt(0), lagAt(2)], [0, null]);
});
