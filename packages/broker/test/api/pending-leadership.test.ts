/** Tests Produce requests for partitions that the broker is about to lead. They wait only if necessary, and keep their order. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whenLeaderReady } from '../../src/api/shared/pending-leadership.ts';

const topicId = 'aaaaaaaaaaaaaaaaaaaaaa';

/** Creates a broker with a manual clock and timers. It leads the partitions listed in `logs`. */
function brokerThatLeads(partitions: number) {
  const world = { nowMs: 0, timers: [] as (() => void)[], logs: new Set<number>(), isKnown: true, leader: 1 };
  const topic = {
    id: topicId,
    partitions: { get: (index: number) => (index < partitions ? { leader: world.leader } : undefined) },
  };
  const broker = {
    nodeId: 1,
    image: () => ({
      topicByName: (name: string) => (world.isKnown && name === 't' ? topic : null),
      topicsById: new Map(world.isKnown ? [[topicId, topic]] : []),
    }),
    replicas: {
      getById: (_id: string, index: number) => ({ isOpen: world.logs.has(index), storageFailure: null }),
    },
    clock: { monotonicMs: () => world.nowMs },
    timers: { setTimer: (_delayMs: number, fire: () => void) => void world.timers.push(fire) },
  };
  const connection = {};
  const started: string[] = [];
  const produce = (name: string, ...indexes: number[]) => {
    const topicData = [{ name: 't', topicId: '', partitionData: indexes.map((index) => ({ index })) }];
    const request = { topicData, timeoutMs: 30_000 };
    const attempt = { request, connection, proceed: () => void started.push(name) };
    return whenLeaderReady(broker as never, attempt as never);
  };
  const pass = async (ms: number) => {
    world.nowMs += ms;
    for (const fire of world.timers.splice(0)) fire();
    await new Promise((resolve) => setImmediate(resolve));
  };
  return { world, produce, pass, started };
}

test('a request for a ready leader proceeds immediately', () => {
  const { world, produce, started } = brokerThatLeads(1);
  world.logs.add(0);
  void produce('a', 0);
  assert.deepEqual(started, ['a']);
});

test('a request waits for its log to open, and later requests on the connection queue behind it', async () => {
  const { world, produce, pass, started } = brokerThatLeads(2);
  world.logs.add(0);
  void produce('a', 0, 1);
  void produce('b', 0);
  await pass(5);
  assert.deepEqual(started, []);
  world.logs.add(1);
  await pass(5);
  assert.deepEqual(started, ['a', 'b']);
  void produce('c', 0);
  assert.deepEqual(started, ['a', 'b', 'c'], 'nothing waits any more');
});

test('a request for an unknown topic waits briefly for the metadata', async () => {
  const { world, produce, pass, started } = brokerThatLeads(1);
  world.logs.add(0);
  world.isKnown = false;
  void produce('a', 0);
  await pass(5);
  assert.deepEqual(started, []);
  world.isKnown = true;
  await pass(5);
  assert.deepEqual(started, ['a']);
  world.isKnown = false;
  void produce('b', 0);
  await pass(0);
  await pass(200);
  assert.deepEqual(started, ['a', 'b'], 'it answers that there is no such topic');
});

test('a request for a partition led by another broker does not wait', () => {
  const { world, produce, started } = brokerThatLeads(1);
  world.leader = 2;
  void produce('a', 0);
  assert.deepEqual(started, ['a']);
});
