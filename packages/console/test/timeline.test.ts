/** Tests how the timeline turns metadata changes into events, with one timed incident per failover. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BrokerState, ClusterState, PartitionState, TopicState } from '@jackdaw/http';
import type { TimelineEvent } from '../src/contract.ts';
import type { ClusterChange } from '../src/host.ts';
import { Timeline } from '../src/timeline/timeline.ts';

const noAccess: ClusterChange['access'] = { acls: new Map(), removedAcls: [], users: new Set(), quotas: new Map() };

class Cluster {
  now: number;
  index: number;
  readonly silent = new Map<number, number>();
  readonly told: TimelineEvent[] = [];
  readonly #brokers = new Map<number, BrokerState>();
  readonly #topics = new Map<string, TopicState & { readonly partitions: Map<number, PartitionState> }>();
  readonly timeline: Timeline;

  constructor(partitions: number, { index = 0, now = 1_000_000, nodeId = 4, initial = (one: PartitionState) => one } = {}) {
    this.timeline = new Timeline({
      nodeId,
      wallMs: () => this.now,
      silentSince: (id) => this.silent.get(id) ?? null,
      isSecret: (_type, key) => key.endsWith('password'),
      onEvent: (event) => this.told.push(event),
    });
    [this.index, this.now] = [index, now];
    for (const id of [1, 2, 3]) this.#brokers.set(id, broker(id, false));
    const created = new Map(Array.from({ length: partitions }, (_, i) => [i, initial(partition({ leader: (i % 3) + 1 }))]));
    this.#topics.set('t', { id: 't', name: 'orders', partitions: created });
    const changed = new Map([...created].map(([id, after]) => [id, { before: null, after }]));
    this.change({ changedPartitions: new Map([['t', changed]]), createdTopics: new Map([['t', 'orders']]) });
    this.timeline.begin({ leaderId: 1, term: 1, voters: [1, 2, 3] });
  }

  change(change: Partial<ClusterChange>, state: Partial<ClusterState> = {}): void {
    const none: ClusterChange = {
      changedPartitions: new Map(),
      changedBrokers: new Map(),
      createdTopics: new Map(),
      deletedTopics: new Map(),
      changedConfigs: new Map(),
      changedFeatures: new Set(),
      access: noAccess,
    };
    const cluster: ClusterState = {
      topicsById: this.#topics,
      topicIdsByName: new Map(),
      brokers: this.#brokers,
      topicByName: () => null,
      configs: new Map(),
      features: new Map(),
      mirrors: { configs: new Map(), topics: new Map() },
      access: { users: new Map() },
      appliedIndex: ++this.index,
      ...state,
    };
    this.timeline.onChange({ ...none, ...change }, cluster);
  }

  fence(id: number, isFenced: boolean): void {
    const [before, after] = [broker(id, !isFenced), broker(id, isFenced)];
    this.#brokers.set(id, after);
    this.change({ changedBrokers: new Map([[id, { before, after }]]) });
  }

  sideline(id: number, detail: string | null): void {
    const before = this.#brokers.get(id) ?? null;
    const after = { ...broker(id, false), sideline: detail === null ? null : { reason: 'disk', detail, sinceMs: this.now } };
    this.#brokers.set(id, after);
    this.change({ changedBrokers: new Map([[id, { before, after }]]) });
  }

  /** Applies the function to every partition, as a single metadata change. */
  alter(alter: (before: PartitionState) => PartitionState): void {
    const partitions = this.#topics.get('t')?.partitions ?? new Map<number, PartitionState>();
    const changed = new Map<number, { before: PartitionState; after: PartitionState }>();
    for (const [id, before] of partitions) {
      const after = alter(before);
      if (after !== before) changed.set(id, { before, after });
      partitions.set(id, after);
    }
    this.change({ changedPartitions: new Map([['t', changed]]) });
  }

  get lines(): string[] {
    return this.timeline.events.toReversed().map(({ story, sinceMs, text }) => `${story} +${sinceMs} ${text}`);
  }
}

function broker(brokerId: number, fenced: boolean): BrokerState {
  return { brokerId, fenced, inControlledShutdown: false, rack: null, endPoints: [] };
}

function partition(change: Partial<PartitionState>): PartitionState {
  return { replicas: [1, 2, 3], isr: [1, 2, 3], leader: 1, addingReplicas: [], removingReplicas: [], leaderEpoch: 0, ...change };
}

const without =
  (id: number) =>
  (before: PartitionState): PartitionState => {
    const isr = before.isr.filter((one) => one !== id);
    return { ...before, isr, leader: before.leader === id ? (isr[0] ?? -1) : before.leader };
  };

test('changes before the timeline begins produce no events', () => {
  assert.deepEqual(new Cluster(9).lines, []);
});

test('a sidelined broker is one incident that names its disk, and a relapse is another', () => {
  const cluster = new Cluster(9);
  cluster.sideline(2, 'fsyncs in /data hang');
  cluster.alter(without(2));
  cluster.now += 60_000;
  cluster.sideline(2, null);
  cluster.now += 1_000;
  cluster.sideline(2, 'fsyncs in /data take 300 ms');
  assert.deepEqual(cluster.lines, [
    '1 +0 broker 2 is sidelined: fsyncs in /data hang',
    '1 +0 3 leaders moved from broker 2',
    '1 +0 ISR shrank for 9 partitions',
    '1 +60000 broker 2 is readmitted',
    '2 +0 broker 2 is sidelined: fsyncs in /data take 300 ms',
  ]);
});

test('a broker failure is one incident, from the lost connection until its last replica is in sync', () => {
  const cluster = new Cluster(9);
  cluster.silent.set(2, cluster.now);
  cluster.now += 40;
  cluster.fence(2, true);
  cluster.alter(without(2));
  cluster.now += 5_000;
  cluster.fence(2, false);
  cluster.now += 60;
  cluster.alter((before) => ({ ...before, isr: [1, 2, 3] }));
  cluster.now += 60_000;
  cluster.fence(3, true);
  assert.deepEqual(cluster.lines, [
    '1 +40 broker 2 is offline',
    '1 +40 3 leaders moved from broker 2',
    '1 +40 ISR shrank for 9 partitions',
    '1 +5040 broker 2 is back',
    '1 +5100 all replicas are in sync again',
    '2 +0 broker 3 is offline',
  ]);
});

test('a broker’s failure precedes its effects when the fencing record arrives after them', () => {
  const cluster = new Cluster(9);
  cluster.silent.set(2, cluster.now);
  cluster.now += 40;
  cluster.alter(without(2));
  cluster.now += 243;
  cluster.fence(2, true);
  cluster.now += 5_000;
  cluster.fence(2, false);
  assert.deepEqual(cluster.lines, [
    '1 +40 broker 2 is offline',
    '1 +40 3 leaders moved from broker 2',
    '1 +40 ISR shrank for 9 partitions',
    '1 +5283 broker 2 is back',
  ]);
});

test('a killed broker that leads nothing is timed from the lost connection, although its ISRs shrink first', () => {
  const cluster = new Cluster(1);
  cluster.silent.set(2, cluster.now);
  cluster.now += 40;
  cluster.alter(without(2));
  cluster.now += 5;
  cluster.fence(2, true);
  assert.deepEqual(cluster.lines, ['1 +40 ISR shrank for 1 partition', '1 +45 broker 2 is offline']);
});

test('a killed controller is timed from the lost connection, although its successor is known first', () => {
  const cluster = new Cluster(1);
  cluster.silent.set(1, cluster.now);
  cluster.now += 200;
  cluster.timeline.onQuorum({ leaderId: 3 });
  assert.deepEqual(cluster.lines, ['1 +200 broker 3 is now the controller']);
});

test('a broker that is killed soon after it caught up starts a new incident', () => {
  const cluster = new Cluster(1);
  cluster.alter(without(2));
  cluster.now += 30_000;
  cluster.alter((before) => ({ ...before, isr: [1, 2, 3] }));
  cluster.now += 2_000;
  cluster.silent.set(2, cluster.now);
  cluster.now += 40;
  cluster.alter(without(2));
  cluster.fence(2, true);
  assert.deepEqual(cluster.lines.slice(2), ['2 +40 ISR shrank for 1 partition', '2 +40 broker 2 is offline']);
});

test('a hung controller is one incident, although its connection breaks only after the election', () => {
  const cluster = new Cluster(1);
  cluster.timeline.onQuorum({ leaderId: 3 });
  cluster.now += 3_000;
  cluster.silent.set(1, cluster.now);
  cluster.now += 1_000;
  cluster.fence(1, true);
  assert.deepEqual(cluster.lines, ['1 +0 broker 3 is now the controller', '1 +4000 broker 1 is offline']);
});

test('a reachable broker that loses its leaderships is not reported offline', () => {
  const cluster = new Cluster(9);
  cluster.alter(without(2));
  assert.deepEqual(cluster.lines, ['1 +0 3 leaders moved from broker 2', '1 +0 ISR shrank for 9 partitions']);
});

test('losing the controller starts the incident for its broker', () => {
  const cluster = new Cluster(3);
  cluster.timeline.onQuorum({ leaderId: null });
  cluster.now += 300;
  cluster.timeline.onQuorum({ leaderId: 3 });
  cluster.now += 20;
  cluster.fence(1, true);
  assert.deepEqual(cluster.lines, [
    '1 +0 the controller on broker 1 is not responding',
    '1 +300 broker 3 is now the controller',
    '1 +320 broker 1 is offline',
  ]);
});

test('successive leader changes are coalesced into one event that is republished', () => {
  const cluster = new Cluster(6);
  cluster.fence(1, true);
  for (let moved = 0; moved < 2; moved++) {
    let isDone = false;
    cluster.alter((before) => {
      if (isDone || before.leader !== 1) return before;
      isDone = true;
      return without(1)(before);
    });
    cluster.now += 10;
  }
  assert.deepEqual(cluster.lines, [
    '1 +0 broker 1 is offline',
    '1 +0 2 leaders moved from broker 1',
    '1 +0 ISR shrank for 2 partitions',
  ]);
  const counts = cluster.told.filter(({ kind }) => kind === 'leaders-moved').map(({ id, count }) => `${id}: ${count}`);
  assert.deepEqual(counts, ['1002: 1', '1002: 2']);
});

test('offline partitions and their recovery are reported', () => {
  const alone = (before: PartitionState): PartitionState => ({ ...before, replicas: [1], isr: [1], leader: 1 });
  const cluster = new Cluster(3, { initial: alone });
  cluster.alter((before) => ({ ...before, isr: [], leader: -1 }));
  cluster.now += 700;
  cluster.alter(alone);
  assert.deepEqual(cluster.lines, [
    '1 +0 ISR shrank for 3 partitions',
    '1 +0 3 partitions without a leader',
    '1 +700 every partition has a leader again',
    '1 +700 all replicas are in sync again',
  ]);
});

test('a reassignment is a separate incident', () => {
  const cluster = new Cluster(2);
  cluster.alter((before) => ({ ...before, replicas: [1, 2, 3, 4], addingReplicas: [4], removingReplicas: [3] }));
  cluster.now += 4_000;
  cluster.alter((before) => ({ ...before, replicas: [1, 2, 4], isr: [1, 2, 4], addingReplicas: [], removingReplicas: [] }));
  assert.deepEqual(cluster.lines, ['1 +0 reassigning 2 partitions', '1 +4000 all reassignments have completed']);
});

test('no more than a thousand events are kept', () => {
  const cluster = new Cluster(1);
  for (let i = 0; i < 1_200; i++) cluster.change({ createdTopics: new Map([[String(i), `t${i}`]]) });
  assert.equal(cluster.timeline.events.length, 1_000);
  assert.equal(cluster.timeline.events[0]?.text, 'topic t1199 was created');
});

test('two successive broker failures are separate incidents with their own timings', () => {
  const cluster = new Cluster(3);
  cluster.fence(2, true);
  cluster.alter(without(2));
  cluster.now += 119_000;
  cluster.fence(3, true);
  cluster.now += 30;
  cluster.alter(without(3));
  cluster.now += 1_000;
  cluster.fence(2, false);
  cluster.alter((before) => ({ ...before, isr: [1, 2] }));
  cluster.now += 4_000;
  cluster.fence(3, false);
  cluster.alter((before) => ({ ...before, isr: [1, 2, 3] }));
  assert.deepEqual(cluster.lines, [
    '1 +0 broker 2 is offline',
    '1 +0 1 leader moved from broker 2',
    '1 +0 ISR shrank for 3 partitions',
    '2 +0 broker 3 is offline',
    '2 +30 1 leader moved from broker 3',
    '2 +30 ISR shrank for 3 partitions',
    '1 +120030 broker 2 is back',
    '1 +120030 all replicas of broker 2 are in sync again',
    '2 +5030 broker 3 is back',
    '2 +5030 all replicas are in sync again',
  ]);
});

test('a second failure of the same broker starts a new incident', () => {
  const cluster = new Cluster(1);
  for (const isFenced of [true, false, true]) {
    cluster.fence(2, isFenced);
    cluster.now += 1_000;
  }
  assert.deepEqual(cluster.lines, ['1 +0 broker 2 is offline', '1 +1000 broker 2 is back', '2 +0 broker 2 is offline']);
});

test('offline partitions are attributed to their last leader', () => {
  const cluster = new Cluster(0);
  const alone = (leader: number): PartitionState => partition({ replicas: [leader], isr: [leader], leader });
  const gone = (leader: number): PartitionState => ({ ...alone(leader), leader: -1 });
  const turn = (id: number, before: PartitionState | null, after: PartitionState): void =>
    cluster.change({ changedPartitions: new Map([['t', new Map([[id, { before, after }]])]]) });
  for (const id of [2, 3]) turn(id, null, alone(id));
  for (const id of [2, 3]) {
    cluster.fence(id, true);
    turn(id, alone(id), gone(id));
    cluster.now += 60_000;
  }
  for (const id of [3, 2]) {
    cluster.fence(id, false);
    turn(id, gone(id), alone(id));
    cluster.now += 1_000;
  }
  assert.deepEqual(cluster.lines, [
    '1 +0 broker 2 is offline',
    '1 +0 1 partition without a leader',
    '2 +0 broker 3 is offline',
    '2 +0 1 partition without a leader',
    '2 +60000 broker 3 is back',
    '2 +60000 each of these partitions has a leader again',
    '1 +121000 broker 2 is back',
    '1 +121000 every partition has a leader again',
  ]);
});

test('a coalesced leader change event records its duration', () => {
  const cluster = new Cluster(9);
  cluster.fence(1, true);
  for (let moved = 0; moved < 3; moved++) {
    let isDone = false;
    cluster.now += 400;
    cluster.alter((before) => {
      if (isDone || before.leader !== 1) return before;
      isDone = true;
      return without(1)(before);
    });
  }
  const [{ sinceMs, lastMs, count } = assert.fail('no event')] = cluster.timeline.events.filter(
    ({ kind }) => kind === 'leaders-moved',
  );
  assert.deepEqual([sinceMs, lastMs, count], [400, 1_200, 3]);
});

test('config, ACL, user and quota changes are reported without sensitive values', () => {
  const cluster = new Cluster(0);
  const changedConfigs = new Map([
    ['2:orders', { resourceType: 2, resourceName: 'orders', names: new Set(['retention.ms', 'cleanup.policy']) }],
    ['2:new', { resourceType: 2, resourceName: 'new', names: new Set(['retention.ms']) }],
    ['4:', { resourceType: 4, resourceName: '', names: new Set(['ssl.key.password']) }],
  ]);
  const configs = new Map([
    ['2:orders', { resourceType: 2, resourceName: 'orders', overrides: new Map([['retention.ms', '60000']]) }],
    ['4:', { resourceType: 4, resourceName: '', overrides: new Map([['ssl.key.password', 'secret']]) }],
  ]);
  cluster.change({ changedConfigs, createdTopics: new Map([['id', 'new']]) }, { configs });
  const acl = {
    principal: 'User:anna',
    host: '*',
    operation: 3,
    permissionType: 3,
    resourceType: 2,
    resourceName: 'orders',
    patternType: 4,
  };
  const quotas = new Map([
    ['[["user","anna"]]', { values: new Map([['producer_byte_rate', 1_000]]) }],
    ['[["client-id",null]]', null],
  ]);
  const access = {
    acls: new Map([['1', acl]]),
    removedAcls: [{ ...acl, permissionType: 2, host: '10.0.0.1' }],
    users: new Set(['anna', 'bert']),
    quotas,
  };
  cluster.change({ access }, { access: { users: new Map([['anna', {}]]) } });
  assert.deepEqual(
    cluster.lines.map((line) => line.replace(/^\d+ \+0 /, '')),
    [
      'topic new was created',
      'topic orders: retention.ms is 60000, cleanup.policy was reset to its default',
      'all brokers: ssl.key.password changed',
      'User:anna may read topic orders*',
      'ACL removed: User:anna may not read topic orders* from 10.0.0.1',
      'user anna has a new password',
      'user bert was deleted',
      'quota of user anna: producer_byte_rate is 1000',
      'quota of every client-id: none',
    ],
  );
});

test('a restarted broker imports the events that it missed and continues their incidents', () => {
  const witness = new Cluster(3);
  witness.change({ createdTopics: new Map([['a', 'early']]) });
  witness.fence(2, true);
  witness.alter(without(2));
  witness.now += 3_000;
  witness.fence(2, false);
  const back = new Cluster(3, { index: witness.index - 1, now: witness.now, initial: without(2) });
  for (const cluster of [witness, back]) {
    cluster.now += 50;
    cluster.alter((before) => ({ ...before, isr: [1, 2, 3] }));
  }
  assert.deepEqual(back.lines, ['1 +0 all replicas are in sync again']);
  const [{ id: ownId } = assert.fail('nothing was reported')] = back.told.splice(0);
  back.timeline.importEvents(witness.timeline.happenings);
  assert.deepEqual(back.lines, witness.lines);
  assert.equal(back.lines.at(-1), '2 +3050 all replicas are in sync again');
  const ids = back.told.map(({ id }) => id);
  assert.deepEqual(
    ids,
    ids.toSorted((a, b) => a - b),
  );
  assert.equal(ids.at(-1), ownId, 'what pages know already has the same number');
});

test('a controller that loses its majority does not blame itself', () => {
  const cluster = new Cluster(3, { nodeId: 1 });
  cluster.timeline.onQuorum({ leaderId: null });
  cluster.now += 60_000;
  cluster.timeline.onQuorum({ leaderId: 2 });
  assert.deepEqual(cluster.lines, [
    '1 +0 broker 1 is no longer the controller; electing one needs a majority of the voters',
    '1 +60000 broker 2 is now the controller',
  ]);
});

test('a broker that reads of its own fencing does not know how long it was away', () => {
  const cluster = new Cluster(3, { nodeId: 2 });
  cluster.fence(3, true);
  cluster.fence(2, true);
  assert.deepEqual(
    cluster.told.map(({ brokerId, isTimeUnknown }) => [brokerId, isTimeUnknown]),
    [
      [3, undefined],
      [2, true],
    ],
  );
});

test('a failure during an outage of the quorum is timed from the lost connection, or else marked as unknown', () => {
  const cluster = new Cluster(3);
  cluster.silent.set(2, cluster.now);
  cluster.timeline.onQuorum({ leaderId: null });
  cluster.now += 98_000;
  cluster.timeline.onQuorum({ leaderId: 1 });
  cluster.fence(2, true);
  cluster.fence(3, true);
  const [timed, unknown] = cluster.told.filter(({ kind }) => kind === 'broker-fenced');
  assert.deepEqual([timed?.sinceMs, timed?.isTimeUnknown, unknown?.isTimeUnknown], [98_000, undefined, true]);
});
