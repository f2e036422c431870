/** Tests which in-sync replica succeeds a leader, given what the heartbeats have reported. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, lagLevels, type BrokerHeartbeatRequest } from '@jackdaw/protocol';
import { TestController } from '../fixtures.ts';

type Report = Partial<BrokerHeartbeatRequest>;

/** Broker 3 leads the only partition. */
function newCluster(machines: string[] = ['a', 'b', 'c']): TestController {
  const cluster = TestController.withBrokers([]);
  for (const [index, machine] of machines.entries()) cluster.startBroker(index + 1, { machine });
  cluster.createTopic('orders', [[3, 1, 2]]);
  return cluster;
}

function leaderOf(cluster: TestController): number {
  return cluster.committed.topicByName('orders')?.partitions.get(0)?.leader ?? assert.fail();
}

function tail(cluster: TestController, earlierEndOffset: number, endOffset: number, leaderEpoch = 0): Report {
  const topicId = cluster.image.topicByName('orders')?.id ?? assert.fail();
  return { uncommittedTails: [{ topicId, partition: 0, leaderEpoch, endOffset, earlierEndOffset, farBehindIds: [] }] };
}

function stalled(brokerId: number): Report {
  return { laggingReplicas: [{ brokerId, level: lagLevels.stalled, lagMs: 2_000 }] };
}

function successorAfterFencing(cluster: TestController, reports: Record<number, Report>): number {
  for (const id of [1, 2]) cluster.heartbeat(id, reports[id] ?? {});
  cluster.heartbeat(3, { ...reports[3], wantFence: true });
  return leaderOf(cluster);
}

const elections: [string, (cluster: TestController) => Record<number, Report>, number][] = [
  ['without reports, the next replica in the list is elected', () => ({}), 1],
  ['the only replica with uncommitted records is elected', (c) => ({ 2: tail(c, 10, 10) }), 2],
  ['the replica with the most records is elected', (c) => ({ 1: tail(c, 10, 10), 2: tail(c, 11, 11) }), 2],
  ['replicas with the same records are elected in their order', (c) => ({ 1: tail(c, 10, 10), 2: tail(c, 10, 10) }), 1],
  ['a later report of a growing log is a tie', (c) => ({ 1: tail(c, 10, 20), 2: tail(c, 15, 25) }), 1],
  ['a report from another leader epoch is ignored', (c) => ({ 2: tail(c, 10, 10, 7) }), 1],
  ['a follower that the leader has reported as stalled is passed over', () => ({ 3: stalled(1) }), 2],
];
for (const [name, reportsOf, successor] of elections) {
  test(name, () => {
    const cluster = newCluster();
    assert.equal(successorAfterFencing(cluster, reportsOf(cluster)), successor);
  });
}

test("a replica on another machine still comes before one on the leader's machine that has more records", () => {
  const cluster = newCluster(['a', 'c', 'c']);
  assert.equal(successorAfterFencing(cluster, { 2: tail(cluster, 10, 10) }), 1);
});

test('a full broker that is not sidelined is passed over, and is not given its leaderships back while it is full', () => {
  const cluster = newCluster();
  cluster.createTopic('returning', [[1, 2, 3]]);
  cluster.heartbeat(1, { wantFence: true });
  cluster.heartbeat(1);
  cluster.alterIsr('returning', [1, 2, 3]);
  cluster.alterIsr('orders', [3, 1, 2]);
  const reports: Record<number, Report> = { 1: { fullLogDir: '/data' }, 2: { isLowOnSpace: true }, 3: { isLowOnSpace: true } };
  for (let second = 0; second < 30; second++) {
    cluster.nowMs += 1_000;
    for (const id of [1, 2, 3]) cluster.heartbeat(id, reports[id]);
    cluster.tick();
  }
  assert.equal(cluster.image.isSidelined(1), false);
  assert.equal(cluster.image.topicByName('returning')?.partitions.get(0)?.leader, 2);
  assert.equal(successorAfterFencing(cluster, reports), 2);
});

test('a leadership does not return to a broker that is behind the leader until it has caught up', () => {
  const cluster = newCluster();
  cluster.createTopic('pair', [[1, 2]]);
  cluster.heartbeat(1, { wantFence: true });
  cluster.heartbeat(1);
  cluster.alterIsr('pair', [2, 1]);
  const { id: topicId } = cluster.image.topicByName('pair') ?? assert.fail();
  const leaderAfter = (seconds: number, uncommittedTails: BrokerHeartbeatRequest['uncommittedTails']): number | undefined => {
    for (let second = 0; second < seconds; second++) {
      cluster.nowMs += 1_000;
      for (const id of [1, 2, 3]) cluster.heartbeat(id, id === 2 ? { uncommittedTails } : {});
      cluster.tick();
    }
    return cluster.image.partition(topicId, 0)?.leader;
  };
  assert.equal(
    leaderAfter(30, [{ topicId, partition: 0, leaderEpoch: 1, endOffset: 900, earlierEndOffset: 800, farBehindIds: [] }]),
    2,
  );
  assert.equal(leaderAfter(20, []), 1);
});

test('a requested preferred election disregards which replica has the most records', () => {
  const cluster = newCluster();
  cluster.handle(ApiKey.AlterPartitionReassignments, {
    timeoutMs: 1_000,
    allowReplicationFactorChange: true,
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2, 3] }] }],
  });
  cluster.heartbeat(2, tail(cluster, 10, 10));
  cluster.handle(ApiKey.ElectLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 1_000 });
  assert.equal(leaderOf(cluster), 1);
});

test('a requested preferred election fails while the leader reports that the replica is seconds behind', () => {
  const cluster = newCluster();
  cluster.handle(ApiKey.AlterPartitionReassignments, {
    timeoutMs: 1_000,
    allowReplicationFactorChange: true,
    topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2, 3] }] }],
  });
  const leaderAfter = (farBehindIds: number[]): number => {
    const { uncommittedTails = [] } = tail(cluster, 10, 10);
    cluster.heartbeat(3, { uncommittedTails: uncommittedTails.map((one) => ({ ...one, farBehindIds })) });
    cluster.handle(ApiKey.ElectLeaders, { electionType: 0, topicPartitions: null, timeoutMs: 1_000 });
    return leaderOf(cluster);
  };
  assert.deepEqual([leaderAfter([1, 2]), leaderAfter([2])], [3, 1]);
});

for (const hasFailedOver of [false, true]) {
  test(`a move keeps the leader until a successor has caught up${hasFailedOver ? ', under a new controller' : ''}`, () => {
    const cluster = newCluster();
    const { uncommittedTails = [] } = tail(cluster, 10, 10);
    cluster.heartbeat(3, { uncommittedTails: uncommittedTails.map((one) => ({ ...one, farBehindIds: [1, 2] })) });
    cluster.handle(ApiKey.AlterPartitionReassignments, {
      timeoutMs: 1_000,
      allowReplicationFactorChange: true,
      topics: [{ name: 'orders', partitions: [{ partitionIndex: 0, replicas: [1, 2] }] }],
    });
    const leaderAfterTicks = (): number => {
      cluster.nowMs += 1_000;
      for (let tick = 0; tick < 5; tick++) cluster.tick();
      return leaderOf(cluster);
    };
    assert.equal(leaderAfterTicks(), 3);
    if (hasFailedOver) cluster.failOver();
    cluster.heartbeat(3);
    assert.equal(leaderAfterTicks(), 1);
  });
}

for (const [isRunning, successor] of [
  [true, 2],
  [false, 100],
] as const) {
  const name = isRunning ? 'that still replicates is not succeeded by the controller' : 'that is dead is succeeded in order';
  test(`a silent leader ${name}`, () => {
    // Broker 100 is the controller.
    const cluster = TestController.withBrokers([100, 2, 3]);
    for (const topic of ['orders', 'busy']) cluster.createTopic(topic, [[3, 100, 2]]);
    const topicId = cluster.image.topicByName('busy')?.id ?? assert.fail();
    for (let step = 1; step <= 8; step++) {
      cluster.nowMs += 250;
      cluster.silences.set(3, 250 * step);
      const endOffset = isRunning ? step : 1;
      cluster.heartbeat(100);
      cluster.heartbeat(2, {
        uncommittedTails: [{ topicId, partition: 0, leaderEpoch: 0, endOffset, earlierEndOffset: 1, farBehindIds: [] }],
      });
      cluster.tick();
    }
    assert.equal(leaderOf(cluster), successor);
  });
}
