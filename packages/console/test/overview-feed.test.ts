/** Tests that the overview is computed once for all open pages, and only after a change. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PartitionState } from '@jackdaw/http';
import type { Overview } from '../src/contract.ts';
import type { ClusterStats } from '../src/stats/cluster-stats.ts';
import { PartitionCounts } from '../src/stats/partition-counts.ts';
import type { ClusterChange, ConsoleHost } from '../src/host.ts';
import { ChangeFeed } from '../src/change-feed.ts';
import { OverviewFeed } from '../src/overview-feed.ts';

const survey = {
  members: { clusterId: '', brokers: [] },
  hasController: true,
  sickBrokers: [],
  unreachableBrokers: [],
  staleNodes: [],
  offlineControllers: [],
  reports: new Map(),
};

class Fixture {
  readonly changes = new ChangeFeed();
  readonly partitions = new Map<number, PartitionState>();
  /** The number of times that the partitions were counted. */
  counted = 0;
  tellRound: (() => void) | null = null;
  #timers: (() => void)[] = [];
  readonly counts: PartitionCounts;
  readonly feed: OverviewFeed;

  constructor() {
    const topics = new Map([['id', { id: 'id', name: 'orders', partitions: this.partitions }]]);
    const host = {
      clock: { wallMs: () => 0, monotonicMs: () => 0 },
      scheduler: { defer: setImmediate, setTimer: (_ms: number, call: () => void) => this.#later(call) },
      cluster: () => ({ brokers: new Map(), topicsById: topics }),
      quorum: () => ({ leaderId: 1, term: 1, voters: [1] }),
      topicSettings: () => {
        this.counted++;
        return { minInsyncReplicas: 1 };
      },
      areMovesPaused: () => false,
      draining: () => [],
      health: { latest: () => survey, failureRisks: [] },
    } as unknown as ConsoleHost;
    const stats = {
      brokers: new Map(),
      history: new Map(),
      follow: (listener: () => void) => {
        this.tellRound = listener;
        return () => (this.tellRound = null);
      },
    } as unknown as ClusterStats;
    this.counts = new PartitionCounts(host);
    this.feed = new OverviewFeed({ host, stats, counts: this.counts, changes: this.changes });
  }

  lead(partition: number, leader: number): void {
    const before = this.partitions.get(partition) ?? null;
    const after = { replicas: [1], isr: [1], leader, addingReplicas: [], removingReplicas: [], leaderEpoch: 0 };
    this.partitions.set(partition, after);
    const changedPartitions = new Map([['id', new Map([[partition, { before, after }]])]]);
    const none = { createdTopics: new Map(), deletedTopics: new Map(), changedConfigs: new Map() };
    const change = { ...none, changedPartitions } as unknown as ClusterChange;
    this.counts.onChange(change);
    this.changes.publishChange(change);
  }

  runTimers(): void {
    for (const call of this.#timers.splice(0)) call();
  }

  #later(call: () => void): { cancel: () => void } {
    this.#timers.push(call);
    return { cancel: () => (this.#timers = this.#timers.filter((one) => one !== call)) };
  }
}

test('ten pages receive the same overview, and unchanged partitions are counted only once', async () => {
  const fixture = new Fixture();
  const received: string[][] = Array.from({ length: 10 }, () => []);
  const stops = received.map((texts) => fixture.feed.follow((_type, json) => void texts.push(json)));
  await fixture.counts.whenKnown();
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(fixture.counted, 1);
  fixture.lead(0, 1);
  fixture.lead(1, -1);
  fixture.runTimers();
  assert.equal(fixture.counted, 1);
  for (let round = 0; round < 5; round++) fixture.tellRound?.();
  assert.equal(fixture.counted, 1);
  for (const texts of received) {
    assert.deepEqual(
      texts.map((json) => (JSON.parse(json) as Overview).offline),
      [0, 1],
    );
  }
  for (const stop of stops) stop();
  assert.equal(fixture.tellRound, null, 'without an open page no broker is polled');
});
