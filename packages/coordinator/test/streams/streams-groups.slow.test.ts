/**
 * Scenario tests of streams groups, and a random test of their invariants.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Prng } from '@jackdaw/base';
import { ErrorCode, errorName, zeroUuid } from '@jackdaw/protocol';
import type { StreamsGroupHeartbeatRequest } from '../../src/messages.ts';
import type { TopologyDescription } from '../../src/streams/group.ts';
import { compacted } from '../script/world.ts';
import { counting, internal, StreamsWorld, subtopology, taskNames } from './streams-world.ts';

interface Commit {
  readonly memberId: string;
  readonly epoch: number;
  readonly partition: number;
  readonly isTransactional?: boolean;
}

function commit({ world }: StreamsWorld, { memberId, epoch, partition, isTransactional = false }: Commit): string {
  const offset = { partitionIndex: partition, committedOffset: 7, committedLeaderEpoch: -1, committedMetadata: '' };
  const topics = [{ name: 'orders', topicId: zeroUuid, partitions: [{ ...offset, commitTimestamp: -1 }] }];
  const request = { groupId: 'g', memberId, generationIdOrMemberEpoch: epoch, groupInstanceId: null, topics };
  let result = 'no response';
  const reply = (response: { topics: { partitions: { errorCode: number }[] }[] }): void => {
    result = errorName(response.topics[0]?.partitions[0]?.errorCode ?? -1);
  };
  const producer = { transactionalId: 't', producerId: 1, producerEpoch: 0 };
  if (isTransactional) world.shard.transactionalCommit({ ...request, ...producer }, world.context(memberId, 5), reply);
  else world.shard.offsetCommit({ ...request, retentionTimeMs: -1 }, world.context(memberId, 9), reply);
  return result;
}

function joinAsClassic({ world }: StreamsWorld): void {
  const protocols = [{ name: 'stream', metadata: new Uint8Array() }];
  const timeouts = { sessionTimeoutMs: 10_000, rebalanceTimeoutMs: 10_000 };
  const request = { groupId: 'g', memberId: '', groupInstanceId: null, protocolType: 'consumer', reason: null };
  world.shard.joinGroup({ ...request, ...timeouts, protocols }, world.context('old', 3), () => undefined);
}

function typeOf({ world }: StreamsWorld): string {
  const { groups } = world.shard.listGroups({ statesFilter: [], typesFilter: [] }, world.context('admin', 5));
  return groups.map(({ groupType }) => groupType).join();
}

test('D18: a task moves to a new member only after its owner has confirmed revoking it', () => {
  const app = new StreamsWorld();
  assert.equal(app.beat('a1'), '2 [0_0 0_1]');
  assert.equal(app.beat('b1'), '3 []');
  assert.equal(app.beat('a1'), '2 [0_0]');
  assert.equal(app.beat('b1'), '3');
  assert.equal(app.describe().groupState, 'Reconciling');
  assert.equal(app.beat('a1'), '3');
  assert.equal(app.beat('b1'), '3 [0_1]');
  assert.equal(app.describe().groupState, 'Stable');
});

test('a task changes between active and standby on a member without being taken away', () => {
  const app = new StreamsWorld({ standbyReplicas: 1 });
  assert.equal(app.beat('a1'), '2 [0_0 0_1]');
  assert.equal(app.beat('b1'), '3 [] standby [0_0]');
  assert.equal(app.beat('a1'), '2 [0_0] standby [0_1]');
  app.settle('a1', 'b1');
  assert.equal(app.beat('a1', { memberEpoch: -1 }), '-1');
  assert.equal(app.beat('b1'), '4 [0_0 0_1]');
});

test('the first assignment waits for the initial delay, and later ones for the assignment interval', () => {
  const app = new StreamsWorld({ initialRebalanceDelayMs: 3_000, assignmentIntervalMs: 1_000 });
  assert.equal(app.beat('a1'), '1 [] ASSIGNMENT_DELAYED');
  app.world.advance(3_000);
  assert.equal(app.beat('a1'), '2 [0_0 0_1]');
  assert.equal(app.beat('b1'), '2 [] ASSIGNMENT_DELAYED');
  app.world.advance(1_000);
  assert.equal(app.beat('a1'), '2 [0_0]');
});

test('a member that missed a response gets its tasks again, also from a new coordinator', () => {
  const app = new StreamsWorld({ standbyReplicas: 1 });
  app.settle('a1', 'b1');
  app.beat('a1', { memberEpoch: -1 });
  assert.equal(app.send('b1').memberEpoch, 4);
  app.failOver();
  assert.equal(errorName(app.send('b1').errorCode), 'FENCED_MEMBER_EPOCH', 'it must report its tasks');
  app.thread('b1').hasNews = true;
  assert.equal(app.beat('b1'), '4 [0_0 0_1]');
});

test('a member is removed when its session or its rebalance timeout expires', () => {
  const app = new StreamsWorld();
  app.settle('a1');
  app.beat('b1');
  app.send('a1');
  app.failOver();
  app.world.advance(10_000);
  assert.equal(app.beat('b1'), '4 [0_0 0_1]');
  assert.equal(app.beat('a1'), 'UNKNOWN_MEMBER_ID');
  app.world.advance(45_000);
  assert.equal(app.describe().groupState, 'Empty');
});

test('D6: a static member keeps its tasks over a restart, without a rebalance', () => {
  const app = new StreamsWorld();
  const instance = { instanceId: 'one' };
  app.beat('a1', instance);
  app.settle('a1', 'b1');
  assert.equal(app.beat('a2', instance), 'UNRELEASED_INSTANCE_ID');
  assert.equal(app.beat('a1', { ...instance, memberEpoch: -2 }), '-2');
  assert.equal(app.beat('b1'), '3');
  assert.equal(app.beat('a2', instance), '3 [0_0]');
  assert.equal(app.beat('a1', { ...instance, memberEpoch: 3, topology: null }), 'FENCED_INSTANCE_ID');
  assert.equal(commit(app, { memberId: 'a2', epoch: 3, partition: 0 }), 'NONE');
});

test('D18: a static member that returns in another process does not inherit a task that this process holds', () => {
  const app = new StreamsWorld({ standbyReplicas: 1 });
  app.beat('a1', { instanceId: 'one' });
  app.settle('a1', 'b1');
  app.beat('a1', { instanceId: 'one', memberEpoch: -2 });
  assert.equal(app.beat('b2', { instanceId: 'one' }), '4 []');
  app.settle('b1', 'b2');
  assert.deepEqual(taskNames(app.thread('b2').activeTasks), ['0_0']);
});

test('a commit with an older epoch is accepted only for a task that the member had then', () => {
  const app = new StreamsWorld();
  app.settle('a1', 'b1');
  app.beat('b1', { memberEpoch: -1 });
  assert.equal(app.beat('a1'), '4 [0_0 0_1]');
  for (const [isTransactional, stale] of [
    [false, 'STALE_MEMBER_EPOCH'],
    [true, 'ILLEGAL_GENERATION'],
  ] as const) {
    assert.equal(commit(app, { memberId: 'a1', epoch: 3, partition: 0, isTransactional }), 'NONE');
    assert.equal(commit(app, { memberId: 'a1', epoch: 3, partition: 1, isTransactional }), stale);
    assert.equal(commit(app, { memberId: 'a1', epoch: 5, partition: 0, isTransactional }), stale);
    assert.equal(commit(app, { memberId: 'b1', epoch: 3, partition: 1, isTransactional }), 'UNKNOWN_MEMBER_ID');
  }
});

test('missing internal topics are created once at a time, and failures are reported', () => {
  const app = new StreamsWorld();
  app.topic('counts', null);
  const attempts: ((failure: string | null) => void)[] = [];
  app.topicCreator = { findUnauthorized: (names) => names, create: () => assert.fail('not authorized') };
  assert.equal(app.beat('a1'), '2 [] MISSING_INTERNAL_TOPICS');
  assert.match(app.last?.status?.[0]?.statusDetail ?? '', /not authorized to CREATE counts/);
  app.topicCreator = {
    findUnauthorized: () => [],
    create: (topics, onDone) => {
      assert.deepEqual(topics, [internal('counts', 2)]);
      attempts.push(onDone);
    },
  };
  app.beat('a1');
  app.beat('b1');
  attempts[0]?.('Too few brokers.');
  app.beat('a1');
  assert.equal(attempts.length, 1);
  assert.equal(app.describe().notReadyReason, 'Internal topics are missing: counts. Too few brokers.');
  app.world.advance(5_000);
  app.beat('a1');
  assert.equal(attempts.length, 2);
  app.topic('counts', 2);
  app.settle('a1', 'b1');
});

test('all tasks are revoked while a source topic is missing or an internal topic has the wrong partition count', () => {
  const app = new StreamsWorld();
  app.settle('a1');
  app.topic('orders', 3);
  assert.equal(app.beat('a1'), '2 [] INCORRECTLY_PARTITIONED_TOPICS');
  app.topic('orders', null);
  assert.equal(app.beat('a1'), '4 MISSING_SOURCE_TOPICS');
  app.failOver();
  assert.equal(app.describe().groupState, 'NotReady');
  app.topic('orders', 2);
  assert.equal(app.beat('a1'), '5 [0_0 0_1]');
});

test('a member with another topology is rejected, unless its topology epoch is lower', () => {
  const app = new StreamsWorld();
  app.topology = { ...counting, epoch: 1 };
  app.settle('a1');
  const other = [subtopology('0', { sourceTopics: ['orders'] })];
  assert.equal(app.beat('b1', { topology: { epoch: 1, subtopologies: other } }), 'INVALID_REQUEST');
  assert.match(app.last?.errorMessage ?? '', /differs from that of group g in subtopology 0/);
  assert.equal(app.beat('b1', { topology: { ...counting, epoch: 2 } }), 'INVALID_REQUEST');
  assert.equal(app.beat('b1', { topology: { epoch: 0, subtopologies: other } }), '3 [] STALE_TOPOLOGY');
});

test('a shutdown request reaches all members, until the group has been empty', () => {
  const app = new StreamsWorld();
  app.settle('a1', 'b1');
  assert.equal(app.beat('x1', { memberEpoch: -1, topology: null, shutdownApplication: true }), 'UNKNOWN_MEMBER_ID');
  assert.equal(app.beat('b1'), '3');
  app.beat('a1', { memberEpoch: -1, shutdownApplication: true });
  assert.match(app.beat('b1'), /SHUTDOWN_APPLICATION/);
  assert.match(app.beat('c1'), /SHUTDOWN_APPLICATION/);
  for (const memberId of ['b1', 'c1']) app.beat(memberId, { memberEpoch: -1 });
  assert.equal(app.beat('a1'), '8 [0_0 0_1]');
});

test('missing client tags are reported only in version 1', () => {
  const app = new StreamsWorld({ requiredTags: ['zone'] });
  assert.equal(app.beat('a1'), '2 [0_0 0_1] MISSING_CLIENT_TAGS');
  assert.deepEqual(app.send('a1', {}, 0).status, []);
  assert.equal(app.beat('a1', { clientTags: [{ key: 'zone', value: 'x' }] }), '3');
});

test('the endpoint table is sent after every change, including a departure and a new coordinator', () => {
  const app = new StreamsWorld();
  const tableOf = (memberId: string): string[] | undefined => {
    app.beat(memberId);
    return app.last?.partitionsByUserEndpoint?.map(({ userEndpoint, activePartitions }) => {
      return `${userEndpoint.host} ${activePartitions.map(({ topic, partitions }) => `${topic}:${partitions.join()}`).join()}`;
    });
  };
  for (const host of ['a1', 'b1']) app.beat(host, { userEndpoint: { host, port: 80 } });
  app.settle('a1', 'b1');
  assert.equal(tableOf('a1'), undefined);
  app.world.advance(1_000);
  app.failOver();
  assert.deepEqual(tableOf('a1'), ['a1 orders:0', 'b1 orders:1']);
  app.beat('b1', { memberEpoch: -1 });
  assert.deepEqual(tableOf('a1'), ['a1 orders:0,1']);
  app.beat('a2', { userEndpoint: { host: 'a1', port: 80 } });
  app.settle('a1', 'a2');
  app.thread('a1').endpointEpoch = -1;
  assert.deepEqual(tableOf('a1'), ['a1 orders:0,orders:1'], 'the threads of an endpoint share an entry');
});

test('one member at a time is asked for the topology description, and a new coordinator asks again', () => {
  const app = new StreamsWorld();
  const describedAs = (name: string, length = 1): TopologyDescription => {
    const node = { name, nodeType: 1, sourceTopics: ['orders'], sinkTopic: null, stores: [], successors: [] };
    const nodes = Array.from({ length }, () => node);
    return { subtopologies: [{ subtopologyId: '0', nodes }], globalStores: [] };
  };
  const push = (memberId: string, name: string, nodes = 1): string => {
    const request = { groupId: 'g', memberId, topologyEpoch: 0, topologyDescription: describedAs(name, nodes) };
    return errorName(app.world.shard.updateTopologyDescription(request, app.world.context(memberId, 0))?.errorCode ?? 0);
  };
  const isAsked = (memberId: string): boolean => app.beat(memberId) !== '' && app.last?.topologyDescriptionRequired === true;
  assert.deepEqual([isAsked('a1'), isAsked('b1')], [true, false]);
  assert.equal(push('x1', 'source'), 'UNKNOWN_MEMBER_ID');
  assert.equal(push('a1', 'source'), 'NONE');
  assert.deepEqual(app.describe().topologyDescription, describedAs('source'));
  app.settle('a1', 'b1');
  app.world.advance(30_000);
  assert.equal(isAsked('a1'), false);
  app.failOver();
  assert.equal(isAsked('b1'), true);
  assert.equal(push('b1', 'x'.repeat(1_024), 1_024), 'STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED');
  app.world.advance(30_000);
  assert.equal(isAsked('b1'), false);
});

test('an empty group converts between classic and streams with its offsets, and loads from any form of the log', () => {
  const app = new StreamsWorld();
  const expectAfterLoading = (type: string): void => {
    const { world } = app;
    for (const log of [[...world.log], compacted(world.log), world.shard.snapshotRecords()]) {
      world.log.splice(0, Infinity, ...log);
      app.failOver();
      assert.equal(typeOf(app), type);
      assert.equal([...world.shard.committedOffsets()].length, 1);
    }
  };
  assert.equal(commit(app, { memberId: '', epoch: -1, partition: 0 }), 'NONE');
  app.settle('a1');
  joinAsClassic(app);
  expectAfterLoading('streams');
  assert.equal(app.beat('a1'), '2');
  app.beat('a1', { memberEpoch: -1 });
  joinAsClassic(app);
  assert.equal(app.beat('a1'), 'GROUP_ID_NOT_FOUND');
  app.world.advance(20_000);
  expectAfterLoading('classic');
  app.topology = { epoch: 0, subtopologies: [subtopology('7', { sourceTopics: ['orders'] })] };
  assert.equal(app.beat('a1'), '2 [7_0 7_1]');
  app.beat('a1', { memberEpoch: -1 });
  app.world.shard.deleteGroups(['g'], app.world.context('admin', 2), () => undefined);
  assert.deepEqual(compacted(app.world.log), []);
});

test('invalid heartbeats are rejected and leave no group behind', () => {
  const app = new StreamsWorld();
  const offset = { subtopologyId: '0', partition: 0, offset: 1 };
  const cases: readonly (readonly [Partial<StreamsGroupHeartbeatRequest>, RegExp])[] = [
    [{ topology: null }, /must provide its topology/],
    [{ activeTasks: null }, /three empty lists/],
    [{ memberEpoch: 1 }, /Only a joining member/],
    [{ memberEpoch: 1, topology: null, warmupTasks: null }, /all null or all present/],
    [{ topology: { epoch: 0, subtopologies: [subtopology('0', { sourceTopicRegex: ['o.*'] })] } }, /regular expressions/],
    [{ processId: 'p'.repeat(256) }, /process id has 256 characters; the limit is 255/],
    [{ taskOffsets: [offset, offset] }, /two offsets for task 0_0/],
  ];
  for (const [changes, message] of cases) {
    assert.equal(app.beat('a1', changes), 'INVALID_REQUEST');
    assert.match(app.last?.errorMessage ?? '', message);
  }
  assert.equal(typeOf(app), '');
  app.settle('a1');
  const tasks = { activeTasks: [{ subtopologyId: '0', partitions: [2] }], standbyTasks: [], warmupTasks: [] };
  assert.equal(app.beat('a1', tasks), 'INVALID_REQUEST');
});

test('tasks are limited in number and charged as memory, but a loaded group may rebalance while memory is full', () => {
  const app = new StreamsWorld({ standbyReplicas: 1 });
  app.topic('counts', null);
  app.topic('orders', 25_001);
  app.topicCreator = { findUnauthorized: () => [], create: () => assert.fail('a rejected member creates nothing') };
  assert.equal(app.beat('a1'), 'GROUP_MAX_SIZE_REACHED');
  assert.match(app.last?.errorMessage ?? '', /50,002, and the limit is 50,000. Raise jackdaw.group.streams.max.tasks/);
  for (const topic of ['orders', 'counts']) app.topic(topic, 100);
  app.tryGrow = () => 'Full.';
  assert.equal(app.beat('a1'), 'COORDINATOR_LOAD_IN_PROGRESS');
  assert.equal(typeOf(app), '');
  app.tryGrow = () => null;
  app.settle('a1', 'b1');
  assert.ok(app.world.shard.sizeOf('g') > 200 * 400);
  app.failOver();
  app.tryGrow = () => 'Full.';
  app.beat('a1', { memberEpoch: -1 });
  app.beat('b1', { taskOffsets: [{ subtopologyId: '0', partition: 0, offset: 1 }] });
  app.settle('b1');
  assert.deepEqual(app.describe().members[0]?.taskOffsets, []);
});

test('D18: with lost responses, failed appends and failovers, no task is active twice or held twice in a process', () => {
  const memberIds = ['a1', 'a2', 'a3', 'b1', 'b2', 'c1'];
  for (let seed = 1; seed <= 25; seed++) {
    const random = new Prng(seed);
    const app = new StreamsWorld({ standbyReplicas: seed % 3 });
    for (const topic of ['orders', 'counts']) app.topic(topic, 1 + (seed % 9));
    for (let step = 0; step < 200; step++) {
      const memberId = memberIds[random.below(memberIds.length)] ?? '';
      const choice = random.below(20);
      app.world.rejectsWith = choice === 0 ? ErrorCode.NOT_ENOUGH_REPLICAS : null;
      if (choice === 1) app.failOver();
      else if (choice <= 3 && app.thread(memberId).epoch > 0) app.beat(memberId, { memberEpoch: -1 });
      else if (choice <= 6) {
        app.send(memberId);
        app.thread(memberId).hasNews = true;
      } else app.beat(memberId);
      const held = [...app.threads].flatMap(([id, { activeTasks, standbyTasks }]) => [
        ...taskNames(activeTasks),
        ...taskNames([...activeTasks, ...standbyTasks]).map((task) => `${task} in ${id.charAt(0)}`),
      ]);
      assert.equal(new Set(held).size, held.length, `seed ${seed}, step ${step}: ${held.join(', ')}`);
    }
    app.world.rejectsWith = null;
    app.settle(...memberIds);
    const count = (role: 'activeTasks' | 'standbyTasks'): number =>
      memberIds.flatMap((id) => taskNames(app.thread(id)[role])).length;
    assert.deepEqual([count('activeTasks'), count('standbyTasks')], [1 + (seed % 9), (1 + (seed % 9)) * (seed % 3)]);
  }
});
