/** Tests the order of a failover's changes, and counts the work of the elections after a start of the whole cluster. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import {
  brokerRecoveryFlags,
  ErrorCode,
  internalTopics,
  type AlterPartitionResponse,
  type BrokerHeartbeatResponse,
} from '@jackdaw/protocol';
import { Decision } from '../../src/controller/decision.ts';
import { maxChangesAtOnce } from '../../src/controller/many-partitions.ts';
import { noLeader, type ControllerDecision } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const recoveryFlags = brokerRecoveryFlags.reportsLogs | brokerRecoveryFlags.justRestarted;

/** Returns a cluster with topic `t` on three brokers. Broker 1 leads partitions 0, 3, 6 and so on. */
function withPartitions(count: number): { cluster: TestController; topicId: string } {
  const cluster = TestController.withBrokers([1, 2, 3]);
  const replicas = Array.from({ length: count }, (_, partition) => [0, 1, 2].map((at) => 1 + ((partition + at) % 3)));
  return { cluster, topicId: cluster.createTopic('t', replicas, [['min.insync.replicas', '2']]) };
}

function tickOnce(cluster: TestController): ControllerDecision {
  return cluster.append(cluster.controller.tick({ nowMs: cluster.nowMs, nextIndex: cluster.nextIndex }));
}

function changedIn({ records }: ControllerDecision, topicId: string): number[] {
  return records.flatMap((record) => (record.type === 'partitionChange' && record.topicId === topicId ? record.partitionId : []));
}

test('a failover handles the busy partitions first, then those that need a leader, and fences the broker last', () => {
  const { cluster, topicId } = withPartitions(900);
  const offsetsId = cluster.createTopic(internalTopics.consumerOffsets, [[2, 1, 3]]);
  cluster.heartbeat(1, { busyPartitions: [{ topicId, partitions: [897] }] });
  cluster.heartbeat(2, { busyPartitions: [{ topicId, partitions: [898] }] });
  cluster.controller.onBrokerGone(1);
  const first = tickOnce(cluster);
  assert.deepEqual([changedIn(first, topicId).slice(0, 4), changedIn(first, offsetsId)], [[897, 898, 0, 3], [0]]);
  for (let batch = 0; batch < 3; batch++) tickOnce(cluster);
  const partitions = [...(cluster.committed.topicsById.get(topicId)?.partitions.values() ?? [])];
  assert.equal(partitions.filter(({ leader }) => leader === 1).length, 0);
  assert.equal(cluster.tick().records.at(-1)?.type, 'brokerRegistrationChange');
});

test('a partition whose writes begin to wait during a failover is in the next batch', () => {
  const { cluster, topicId } = withPartitions(900);
  cluster.controller.onBrokerGone(1);
  tickOnce(cluster);
  const tail = { topicId, partition: 899, leaderEpoch: 0, endOffset: 1, earlierEndOffset: 1, farBehindIds: [] };
  cluster.heartbeat(2, { uncommittedTails: [tail] });
  assert.equal(changedIn(tickOnce(cluster), topicId)[0], 899);
});

test('hints about unknown partitions change nothing, and every partition changes once', () => {
  const { cluster, topicId } = withPartitions(300);
  const busyPartitions = [
    { topicId, partitions: [-1, 5, 5, 300] },
    { topicId: 'unknown', partitions: [0] },
  ];
  cluster.heartbeat(2, { busyPartitions });
  cluster.controller.onBrokerGone(1);
  const changed = changedIn(cluster.tick(), topicId);
  assert.deepEqual([changed.length, new Set(changed).size], [300, 300]);
});

test('A14: a broker that is being fenced cannot rejoin an ISR that it has left, until it is unfenced', () => {
  const { cluster } = withPartitions(300);
  const rejoin = (): number | undefined =>
    (cluster.alterIsr('t', [1, 2, 3]).response as AlterPartitionResponse).topics[0]?.partitions[0]?.errorCode;
  cluster.controller.onBrokerGone(1);
  tickOnce(cluster);
  assert.ok(cluster.image.isActiveBroker(1));
  assert.equal(rejoin(), ErrorCode.INELIGIBLE_REPLICA);
  cluster.tick();
  cluster.heartbeat(1);
  assert.equal(rejoin(), ErrorCode.NONE);
});

/** A cluster whose brokers have all stopped. It counts the partitions that the controller examines from then on. */
function stoppedCluster(context: TestContext, count: number) {
  const { cluster, topicId } = withPartitions(count);
  for (const id of [1, 2, 3]) cluster.heartbeat(id, { wantFence: true, recoveryFlags });
  cluster.tick();
  const { mock } = context.mock.method(Decision.prototype, 'changePartition');
  const work = { total: 0, largestStep: 0 };
  const counted = <T>(step: () => T): T => {
    const result = step();
    work.total += mock.callCount();
    work.largestStep = Math.max(work.largestStep, mock.callCount());
    mock.resetCalls();
    return result;
  };
  const requested = new Map<number, BrokerHeartbeatResponse['wantsLogPositions']>();
  const empty = { startOffset: 0, endOffset: 0, salvageEndOffset: -1, dueOffset: 0, isRecreated: false, epochs: [] };
  /** Sends a heartbeat with up to `maxPositions` of the requested log positions, and runs the elections that follow. */
  const heartbeat = (id: number, maxPositions: number): void => {
    const logPositions = (requested.get(id) ?? []).slice(0, maxPositions).map(({ partition }) => {
      const leaderEpoch = cluster.image.partition(topicId, partition)?.leaderEpoch ?? -1;
      return { topicId, partition, leaderEpoch, ...empty };
    });
    const { response } = counted(() => cluster.heartbeat(id, { recoveryFlags, logPositions }));
    requested.set(id, (response as Partial<BrokerHeartbeatResponse>).wantsLogPositions ?? []);
    while (counted(() => tickOnce(cluster)).isPart === true);
  };
  const leaderless = (): number =>
    [...(cluster.image.topicsById.get(topicId)?.partitions.values() ?? [])].filter(({ leader }) => leader === noLeader).length;
  return { cluster, work, heartbeat, leaderless };
}

test('A30: the elections after a start of all brokers examine each partition a few times, in small steps', (context) => {
  const count = 1_000;
  const { cluster, work, heartbeat, leaderless } = stoppedCluster(context, count);
  for (let round = 0; round < 25; round++) {
    cluster.nowMs += 50;
    for (const id of [1, 2, 3]) heartbeat(id, 50);
  }
  assert.equal(leaderless(), 0);
  assert.ok(work.total <= 7 * count, `${work.total} partitions examined`);
  assert.ok(work.largestStep <= 2 * maxChangesAtOnce, `${work.largestStep} partitions examined in one step`);
});

test('A30: elections that wait for a stopped broker are not retried before their deadline, and end at it', (context) => {
  const { cluster, work, heartbeat, leaderless } = stoppedCluster(context, 300);
  const run = (rounds: number): void => {
    for (let round = 0; round < rounds; round++) {
      cluster.nowMs += 500;
      heartbeat(3, Infinity);
    }
  };
  run(3);
  const examined = work.total;
  run(14);
  assert.deepEqual([leaderless(), work.total], [300, examined]);
  run(3);
  assert.equal(leaderless(), 0);
});
