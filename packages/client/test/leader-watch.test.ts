/**
 * Tests overdue requests: the client refreshes its metadata from other brokers and stops waiting once the leader has changed.
 * The tests shorten the time after which a request is overdue.
 */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { ApiKey } from '@jackdaw/protocol';
import { apis } from '@jackdaw/protocol';
import { Cluster } from '../src/cluster.ts';
import { ConnectionError } from '../src/errors.ts';
import { overdueAfterMs, recheckAfterMs } from '../src/leader-watch.ts';
import { systemClientPlatform } from '../src/system-client-platform.ts';
import { startFakeBroker, type FakeRequest } from './fake-broker.ts';

const { scheduler } = systemClientPlatform;
const fastPlatform = {
  ...systemClientPlatform,
  scheduler: {
    ...scheduler,
    setTimer: (delayMs: number, callback: () => void) =>
      scheduler.setTimer([overdueAfterMs, recheckAfterMs].includes(delayMs) ? 5 : delayMs, callback),
  },
};

interface FakeState {
  /** The leader of partition t-0 that both brokers report. */
  leader: { id: number; epoch: number };
  /** Whether Metadata omits broker 1. */
  isFenced?: boolean;
  /** Whether broker 1 ignores every request, including those that open a connection. */
  isFrozen?: boolean;
  metadataRequests: number;
  /** The request that broker 1 has received but not responded to. */
  waiting: FakeRequest | undefined;
  /** While set, Metadata responses are queued here instead of being sent. */
  deferredResponses: (() => void)[] | undefined;
}

async function startTwo(context: TestContext): Promise<{ cluster: Cluster; led: FakeState }> {
  const led: FakeState = { leader: { id: 1, epoch: 5 }, metadataRequests: 0, waiting: undefined, deferredResponses: undefined };
  const handler = (request: FakeRequest): boolean => {
    if (request.header.apiKey === ApiKey.FindCoordinator) led.waiting = request;
    if (request.header.apiKey !== ApiKey.Metadata) return request.header.apiKey === ApiKey.FindCoordinator;
    led.metadataRequests++;
    if (led.deferredResponses === undefined) respondWithMetadata(request);
    else led.deferredResponses.push(() => respondWithMetadata(request));
    return true;
  };
  const respondWithMetadata = (request: FakeRequest): void => {
    const of = { partitionIndex: 0, leaderId: led.leader.id, leaderEpoch: led.leader.epoch };
    const partition = { ...of, replicaNodes: [1, 2], isrNodes: [1, 2], offlineReplicas: [] };
    request.respond({
      brokers: [first, second]
        .map(({ port }, i) => ({ nodeId: i + 1, host: '127.0.0.1', port }))
        .slice(led.isFenced === true ? 1 : 0),
      clusterId: 'fake',
      controllerId: 1,
      topics: [{ name: 't', topicId: 'AAAAAAAAAAAAAAAAAAAAAQ', errorCode: 0, partitions: [partition] }],
    });
  };
  const first = await startFakeBroker((request) => led.isFrozen === true || handler(request));
  const second = await startFakeBroker(handler);
  const cluster = await Cluster.connect({ bootstrapServers: [first.address, second.address], platform: fastPlatform });
  await cluster.topic('t');
  context.after(() => Promise.all([cluster.close(), first.close(), second.close()]));
  return { cluster, led };
}

/** Sends a request to broker 1. The API is irrelevant, because only the missing response matters. */
function askFirst(cluster: Cluster): Promise<unknown> {
  const hasMoved = (): boolean => cluster.cachedTopic('t')?.partitions[0]?.leaderId !== 1;
  const draft = { key: 'g', keyType: 0, coordinatorKeys: ['g'] };
  return cluster.callLeader(1, apis.findCoordinator, draft, { lane: 'test', watch: { topics: ['t'], hasMoved } });
}

async function untilAskedTwice(led: FakeState): Promise<void> {
  const before = led.metadataRequests;
  while (led.metadataRequests < before + 2) await new Promise((resolve) => setImmediate(resolve));
}

test('F10: a request to an unresponsive broker fails before its timeout once the leader has changed', async (context) => {
  const { cluster, led } = await startTwo(context);
  const call = askFirst(cluster);
  call.catch(() => undefined);
  await untilAskedTwice(led);
  led.leader = { id: 2, epoch: 6 };
  await assert.rejects(call, (error) => error instanceof ConnectionError && /was closed/.test(error.message));
});

test('F10: the client keeps waiting for a broker that is still the leader, and accepts its late response', async (context) => {
  const { cluster, led } = await startTwo(context);
  const call = askFirst(cluster);
  await untilAskedTwice(led);
  led.waiting?.respond({ coordinators: [{ key: 'g', nodeId: 1, host: 'h', port: 1, errorCode: 0, errorMessage: null }] });
  const body = (await call) as { coordinators: readonly { nodeId: number }[] };
  assert.equal(body.coordinators[0]?.nodeId, 1);
});

test('the connection stays open if the response arrives during the metadata refresh', async (context) => {
  const { cluster, led } = await startTwo(context);
  const connection = await cluster.connectionTo(1, 'test');
  const call = askFirst(cluster);
  const questions: (() => void)[] = (led.deferredResponses = []);
  while (questions.length === 0) await new Promise((resolve) => setImmediate(resolve));
  led.leader = { id: 2, epoch: 6 };
  led.waiting?.respond({ coordinators: [{ key: 'g', nodeId: 1, host: 'h', port: 1, errorCode: 0, errorMessage: null }] });
  await call;
  led.deferredResponses = undefined;
  for (const handler of questions) handler();
  while (cluster.cachedTopic('t')?.partitions[0]?.leaderId !== 2) await new Promise((resolve) => setImmediate(resolve));
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(connection.isClosed, false);
});

for (const phase of ['connecting', 'waiting for the response']) {
  test(`a request to a silent coordinator fails once that broker is fenced, while the client is ${phase}`, async (context) => {
    const { cluster, led } = await startTwo(context);
    if (phase !== 'connecting') await cluster.connectionTo(1, 'test');
    led.isFrozen = true;
    const call = cluster.callNode(1, apis.describeLogDirs, { topics: null }, { lane: 'test' });
    await untilAskedTwice(led);
    led.isFenced = true;
    await assert.rejects(call, (error) => error instanceof ConnectionError && /has been replaced/.test(error.message));
  });
}
