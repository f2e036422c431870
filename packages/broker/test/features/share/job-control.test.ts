/** Tests a leader's handling of jobs: their own settings, reconnecting workers, the rate limit, and removals. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { configResourceTypes } from '@jackdaw/metadata';
import { deadLetterTopicKey, ErrorCode, isError } from '@jackdaw/protocol';
import { ShareBroker, topicId } from './share-broker.ts';

function startQueue(changes: Partial<ShareBroker['config']> = {}, groupId = 'jobs') {
  const broker = new ShareBroker();
  Object.assign(broker.config, { deadLetterTopic: 'dlq.jobs' }, changes);
  const group = { resourceType: configResourceTypes.group, resourceName: groupId };
  broker.image.replay({ type: 'config', ...group, name: deadLetterTopicKey, value: broker.config.deadLetterTopic });
  const leader = () => {
    const opened = broker.services.features.shares.partitions.open(groupId, { topicId, partition: 0 }, 'alice');
    assert.ok(opened !== null && !isError(opened));
    return opened;
  };
  const advance = async (ms: number) => {
    broker.timers.advance(ms);
    for (let i = 0; i < 10; i++) await nextTurn();
  };
  const join = async (memberId: string) => {
    const member = broker.member(memberId, groupId);
    await member.sendFetch({ isWaitOnly: true });
    await advance(0);
    return member;
  };
  const statesOf = (...offsets: number[]) =>
    leader().inspect(({ statuses: records }) => offsets.map((offset) => records.at(offset).state));
  return { broker, leader, advance, join, statesOf };
}

const header = (key: string, value: number) => ({ key, value: Buffer.from(String(value)) });

for (const [groupId, expected] of [
  ['jobs', [1, 2, 4]],
  ['readers', [2, 2, 2]],
] as const) {
  it(`crashes in the group ${groupId} end three jobs after ${expected.join(', ')} attempts`, async () => {
    const { broker, advance, join, statesOf } = startQueue({ deliveryCountLimit: 2 }, groupId);
    for (const headers of [[header('job-attempts', 1)], [], [header('job-attempts', 4)]]) broker.produce(1, headers);
    const deliveries = [0, 0, 0];
    for (let crash = 0; crash < 6; crash++) {
      const member = await join(`worker-${crash}`);
      for (const { firstOffset, lastOffset, deliveryCount } of (await member.fetch())?.acquiredRecords ?? []) {
        deliveries.fill(deliveryCount, firstOffset, lastOffset + 1);
      }
      member.connection.close();
      await advance(1);
    }
    assert.deepEqual(deliveries, expected);
    assert.deepEqual(await statesOf(0, 1, 2), ['dying', 'dying', 'dying']);
  });
}

it("a release by one of Kafka's share consumers uses each job's attempts and backoff", async () => {
  const { broker, advance, join, statesOf } = startQueue();
  for (const headers of [[], [header('job-attempts', 1)], [header('job-backoff-ms', 900)], []]) broker.produce(1, headers);
  const member = await join('java');
  assert.deepEqual(await member.take(), [[0, 3]]);
  await member.acknowledge([{ firstOffset: 0, lastOffset: 3, acknowledgeTypes: [2] }]);
  await advance(899);
  assert.deepEqual(await statesOf(0, 1, 2, 3), ['waiting', 'dying', 'backoff', 'waiting']);
  await advance(1);
  assert.deepEqual(await statesOf(2), ['waiting']);
});

it('a worker whose connection closes keeps the jobs with which it checks in, and loses the others', async () => {
  const { broker, leader, advance, join, statesOf } = startQueue();
  const member = await join('node');
  await member.take({ keepsLocks: true });
  await advance(0);
  broker.produce(2);
  assert.deepEqual(await member.take({ keepsLocks: true }), [[0, 1]]);
  member.connection.close();
  await advance(2_000);
  assert.deepEqual(await statesOf(0, 1), ['running', 'running']);
  const updates = [{ offset: 0, deliveryCount: 1, type: 4 }];
  await leader().locks.update({ memberId: 'node', previousMemberId: null, isCheckIn: true, updates }, 'alice');
  await advance(1_000);
  assert.deepEqual(await statesOf(0, 1), ['running', 'waiting']);
});

for (const { worker, checkInsMs, reconnects, keptMs } of [
  { worker: 'has crashed with a check-in in flight', checkInsMs: [0], reconnects: false, keptMs: 3_000 },
  { worker: 'opens a new session', checkInsMs: [0], reconnects: true, keptMs: 30_000 },
  { worker: 'is too busy to fetch, but keeps checking in', checkInsMs: [1_000, 1_000, 1_000], reconnects: false, keptMs: 30_000 },
]) {
  it(`a disconnected worker that ${worker} keeps its job for ${keptMs} ms after its last check-in`, async () => {
    const { broker, leader, advance, join, statesOf } = startQueue({ recordLockDurationMs: 30_000 });
    const member = await join('node');
    await member.take({ keepsLocks: true });
    await advance(0);
    broker.produce(1);
    assert.deepEqual(await member.take({ keepsLocks: true }), [[0, 0]]);
    member.connection.close();
    if (reconnects) await join('node');
    const updates = [{ offset: 0, deliveryCount: 1, type: 4 }];
    for (const ms of checkInsMs) {
      await advance(ms);
      await leader().locks.update({ memberId: 'node', previousMemberId: null, isCheckIn: true, updates }, 'alice');
    }
    await advance(keptMs - 1);
    assert.deepEqual(await statesOf(0), ['running']);
    await advance(1);
    assert.deepEqual(await statesOf(0), ['waiting']);
  });
}

it('the rate limit outlasts its members, and wakes a waiting fetch', async () => {
  const { broker, advance, join } = startQueue({ deliverySpacingMs: 60_000 });
  broker.produce(10);
  const first = await join('first');
  assert.deepEqual(await first.take({ shareAcquireMode: 0 }), [[0, 0]]);
  await first.acknowledge([{ firstOffset: 0, lastOffset: 0, acknowledgeTypes: [1] }], -1);
  await advance(59_000);
  const second = await join('second');
  assert.deepEqual(await second.take(), []);
  const waiting = second.take({ maxWaitMs: 30_000 });
  await advance(0);
  await advance(1_000);
  assert.deepEqual(await waiting, [[1, 1]]);
});

it('a removal that cannot be persisted leaves the job in the queue', async (t) => {
  const { broker, leader, advance, join, statesOf } = startQueue();
  broker.produce(3);
  await join('idle');
  t.mock.method(broker.persister, 'write', () => Promise.resolve(ErrorCode.REQUEST_TIMED_OUT), { times: 1 });
  assert.equal(await leader().alter('remove', 0, 0, 'alice'), ErrorCode.COORDINATOR_NOT_AVAILABLE);
  await advance(500);
  assert.deepEqual(await leader().alter('remove', 2, Infinity, 'alice'), { count: 1 });
  assert.deepEqual(await statesOf(0, 1, 2, 3), ['waiting', 'waiting', 'finished', 'waiting']);
});

it('one fetch gets the first jobs of keys that lie in different reads', async () => {
  const { broker, join } = startQueue({ isOrdered: true });
  for (const key of 'abc') broker.produce(100, [], Buffer.from(key));
  const member = await join('node');
  assert.deepEqual((await member.take()).flat(), [0, 0, 100, 100, 200, 200]);
  await member.acknowledge([0, 100, 200].map((offset) => ({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [1] })));
  broker.maxBatchesPerRead = 1;
  const fetched = await member.fetch();
  assert.deepEqual(
    fetched?.acquiredRecords.map(({ firstOffset }) => firstOffset),
    [1, 101, 201],
  );
  assert.equal(fetched.records?.length, 3);
});
