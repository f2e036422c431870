/** Tests aggregating the brokers' statistics into sizes, rates, lag and history. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { settledHistory } from '../src/stats/settled-history.ts';
import type { TopicStats } from '../src/stats/stats.ts';
import { HistoryRing } from '../src/stats/history.ts';
import { ShareProgress } from '../src/stats/share-progress.ts';
import { TopicTable } from '../src/stats/topic-table.ts';

/** Builds a leader's report from end offsets by partition. Each partition starts at offset 10 and has one byte per record. */
function leaderReport(ends: Readonly<Record<number, number>>, bytesIn = 0): TopicStats {
  const partitions = Object.keys(ends).map(Number);
  const ofPartitions = { partitions, starts: partitions.map(() => 10), ends: Object.values(ends) };
  return {
    name: 't',
    bytesIn,
    bytesOut: 0,
    recordsIn: 0,
    requests: 0,
    ...ofPartitions,
    sizes: ofPartitions.ends.map((end) => end - 10),
  };
}

function report(table: TopicTable, brokerId: number, stats: Parameters<TopicTable['takeLeader']>[1]): void {
  Array.from(table.takeLeader(brokerId, stats));
}

const highestLag = (table: TopicTable): number => Math.max(...table.groupsOf('t').map(({ lag }) => lag));

test('the totals of a topic sum the reports of its leaders, and its lag is that of the slowest group', () => {
  const table = new TopicTable();
  report(table, 1, { topics: [leaderReport({ 0: 110 })], seconds: 0 });
  report(table, 2, { topics: [leaderReport({ 1: 60 })], seconds: 0 });
  table.takeGroup('fast', [{ topic: 't', partitions: [0, 1], offsets: [110, 60], isWhole: true }]);
  table.takeGroup('slow', [{ topic: 't', partitions: [0], offsets: [40], isWhole: false }]);
  assert.deepEqual(table.totalsOf('t'), { records: 150, bytes: 150 });
  assert.equal(highestLag(table), 70);
  table.takeGroup('slow', []);
  assert.equal(highestLag(table), 0);
  assert.deepEqual(table.totalsOf('unknown'), { records: 0, bytes: 0 });
});

test('a subscribed partition with no committed offset counts entirely as lag', () => {
  const table = new TopicTable();
  report(table, 1, { topics: [leaderReport({ 0: 110, 1: 60, 2: 10 })], seconds: 0 });
  table.takeGroup('some', [{ topic: 't', partitions: [0], offsets: [100], isWhole: true }]);
  table.takeGroup('none', [{ topic: 't', partitions: [], offsets: [], isWhole: true }]);
  table.takeGroup('one', [{ topic: 't', partitions: [0], offsets: [100], isWhole: false }]);
  assert.deepEqual(table.groupsOf('t'), [
    { id: 'some', lag: 60, uncommitted: 1 },
    { id: 'none', lag: 150, uncommitted: 2 },
    { id: 'one', lag: 10, uncommitted: 0 },
  ]);
  assert.equal(highestLag(table), 150);
});

test('share group progress is merged from all brokers that store its state', () => {
  const progress = new ShareProgress();
  const report = (brokerId: number, offsets: Readonly<Record<number, number>>): void => {
    const partitions = Object.keys(offsets).map(Number);
    const topics = partitions.length === 0 ? [] : [{ topic: 't', partitions, offsets: Object.values(offsets), isWhole: false }];
    progress.take(brokerId, { id: 'g', topics });
  };
  report(1, { 0: 5, 1: 7 });
  report(2, { 2: 9, 1: 8 });
  assert.deepEqual(progress.topicsOf('g'), [{ topic: 't', partitions: [0, 1, 2], offsets: [5, 8, 9], isWhole: false }]);
  report(1, {});
  assert.deepEqual(progress.topicsOf('g')[0]?.partitions, [1, 2]);
  assert.deepEqual([progress.forget(2), progress.topicsOf('g')], [['g'], []]);
});

test('a partition whose leader changed is counted once, for the new leader', () => {
  const table = new TopicTable();
  report(table, 1, { topics: [leaderReport({ 0: 110 })], seconds: 0 });
  report(table, 2, { topics: [leaderReport({ 0: 130 })], seconds: 0 });
  assert.equal(table.partitionsOf('t').get(0)?.end, 130);
  report(table, 1, { topics: [leaderReport({})], seconds: 1 });
  assert.equal(table.totalsOf('t').records, 120);
});

test('a topic that is missing from the latest report has a rate of zero', () => {
  const table = new TopicTable();
  report(table, 1, { topics: [leaderReport({ 0: 110 }, 1_000)], seconds: 0 });
  report(table, 1, { topics: [leaderReport({ 0: 210 }, 5_000)], seconds: 2 });
  assert.equal(table.ratesOf('t').bytesIn, 2_000);
  report(table, 1, { topics: [], seconds: 1 });
  assert.equal(table.ratesOf('t').bytesIn, 0);
});

test('the history holds the last 15 minutes for the broker and for active topics', () => {
  const ring = new HistoryRing();
  for (let step = 0; step <= 200; step++) {
    const counters = { bytesIn: step * 500, bytesOut: 0, recordsIn: step * 10, requests: step };
    ring.add(step * 5_000, { ...counters, produceMs: -1, fetchMs: 2, topics: [['busy', counters]] });
  }
  assert.equal(ring.points.length, 180);
  assert.deepEqual([ring.points.at(-1)?.bytesIn, ring.ofTopic('busy').at(-1)?.recordsIn], [100, 2]);
  assert.deepEqual(ring.ofTopic('quiet'), []);
});

test('the history samples of all brokers are summed, omitting the incomplete last step', () => {
  const point = { bytesIn: 1, bytesOut: 0, recordsIn: 0, requests: 0, produceMs: -1, fetchMs: -1 };
  const [one, two] = [
    [10_100, 15_100],
    [12_000, 17_000],
  ].map((times) => times.map((at) => ({ ...point, at })));
  const settled = settledHistory([one ?? [], two ?? []], 18_000);
  assert.deepEqual(settled, [{ ...point, at: 10_000, bytesIn: 2, produceMs: null, fetchMs: null }]);
});

test('the lag of many groups on a wide topic does not visit every partition for each group', () => {
  const table = new TopicTable();
  report(table, 1, { topics: [leaderReport(Object.fromEntries(Array.from({ length: 100 }, (_, i) => [i, 11])))], seconds: 0 });
  for (let i = 0; i < 100; i++) table.takeGroup(`g${i}`, [{ topic: 't', partitions: [0], offsets: [11], isWhole: true }]);
  let reads = 0;
  const get = (): number => {
    reads++;
    return 11;
  };
  for (const partition of table.partitionsOf('t').values()) Object.defineProperty(partition, 'end', { get });
  assert.equal(highestLag(table), 99);
  assert.ok(reads <= 300, `${reads} reads`);
});
