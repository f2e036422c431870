/** One user sends many expensive regular expressions at once, through every API that takes one, while another user is served. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, ErrorCode, isRetriable } from '@jackdaw/protocol';
import type { RawConnection } from '../hardening/raw-connection.ts';
import { skipUnlessLinux } from './capped-broker.ts';
import { HttpBroker, times } from './http-broker.ts';

/** The event loop's CPU time in which another user must be able to connect, authenticate, produce and fetch. */
const maxServingMs = 1_000;

/** Random names, so that a matcher cannot reuse the work for one name on the next. */
function nameOf(length: number): string {
  return Array.from(randomBytes(length), (byte) => (byte < 128 ? 'a' : 'b')).join('');
}

function expensive(index: number): string {
  return `(.*a.{20}){1,40}(.?){1000}(.?){1000}x${index}`;
}

async function heartbeat(connection: RawConnection, groupId: string, fields: object) {
  const body = { groupId, memberId: 'member', memberEpoch: 0, rebalanceTimeoutMs: 60_000, topicPartitions: [], ...fields };
  for (;;) {
    const response = await connection.request({ ...apis.consumerGroupHeartbeat, version: 1, body, timeoutMs: 120_000 });
    if (response.errorCode === ErrorCode.NONE) return response;
    assert.ok(isRetriable(response.errorCode), response.errorMessage ?? '');
    await sleep(50);
  }
}

describe('expensive regular expressions', { skip: skipUnlessLinux }, () => {
  let broker: HttpBroker;
  const connections = (count: number) => Promise.all(times(count, () => broker.capped.open('mallory')));

  before(async () => {
    broker = await HttpBroker.start();
    const connection = await broker.capped.open('mallory');
    const topics = times(300, () => ({
      name: nameOf(240),
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }));
    await connection.request({ ...apis.createTopics, version: 7, body: { topics, timeoutMs: 60_000, validateOnly: false } });
    for (const keyType of [0, 1]) {
      const body = { keyType, coordinatorKeys: ['any'] };
      while ((await connection.request({ ...apis.findCoordinator, version: 4, body })).coordinators[0]?.errorCode !== 0)
        await sleep(50);
    }
  });
  after(() => broker.stop());

  /** Waits until the broker is busy, and then checks that alice is served, and that her own pattern is matched. */
  async function expectOthersServed(t: TestContext): Promise<void> {
    const { capped } = broker;
    for (const startMs = capped.eventLoopCpuMs; capped.eventLoopCpuMs < startMs + 500;) await sleep(20);
    const beforeMs = capped.eventLoopCpuMs;
    await capped.expectServing('alice');
    const servingMs = Math.round(capped.eventLoopCpuMs - beforeMs);
    t.diagnostic(`a new client was served within ${servingMs} ms of CPU time`);
    assert.ok(servingMs < maxServingMs, `another user waited for ${servingMs} ms of CPU time`);
    const joined = await heartbeat(await capped.open('alice'), `alice-${nameOf(20)}`, { subscribedTopicRegex: 'stead.' });
    assert.equal(joined.assignment?.topicPartitions.length, 1);
  }

  /** Unlike `whenIdle`, this fails if the abandoned matching runs to its end. */
  async function expectCancelled(): Promise<void> {
    const beforeMs = broker.capped.eventLoopCpuMs;
    await broker.whenIdle();
    assert.ok(broker.capped.eventLoopCpuMs - beforeMs < 2_000, 'matching continued');
  }

  test('in the heartbeats of 100 groups', { timeout: 300_000 }, async (t) => {
    const members = await connections(100);
    const joins = Promise.all(
      members.map((member, i) => heartbeat(member, `group-${i}`, { subscribedTopicRegex: expensive(i) })),
    );
    await expectOthersServed(t);
    await joins;
    await Promise.all(members.map((member, i) => heartbeat(member, `group-${i}`, { memberEpoch: -1 })));
    await expectCancelled();
  });

  test('in the topic_pattern of 10 HTTP consumers', { timeout: 300_000 }, async (t) => {
    const api = broker.api('mallory');
    const post = (path: string, body: object) =>
      api.request('POST', path, { body: JSON.stringify(body), type: 'application/vnd.kafka.v2+json' });
    const paths = times(10, (i) => `/consumers/http-${i}/instances/one`);
    for (const [i, path] of paths.entries()) {
      assert.equal((await post(`/consumers/http-${i}`, { name: 'one' })).status, 200);
      assert.equal((await post(`${path}/subscription`, { topic_pattern: expensive(i) })).status, 204);
    }
    const reads = Promise.all(paths.map((path) => api.request('GET', `${path}/records?timeout=60000`)));
    await expectOthersServed(t);
    await Promise.all(paths.map((path) => api.request('DELETE', path)));
    await expectCancelled();
    for (const { status, text } of await reads) assert.equal(status, 404, text);
  });

  test('in 40 ListTransactions requests', { timeout: 300_000 }, async (t) => {
    const producer = await broker.capped.open('mallory');
    for (const transactionalId of times(100, () => nameOf(300))) {
      const body = { transactionalId, transactionTimeoutMs: 60_000, producerId: -1, producerEpoch: -1 };
      while ((await producer.request({ ...apis.initProducerId, version: 4, body })).errorCode !== 0) await sleep(50);
    }
    const listers = await connections(40);
    const listings = Promise.allSettled(
      listers.map((lister, i) => {
        const body = { stateFilters: [], producerIdFilters: [], transactionalIdPattern: expensive(i) };
        return lister.request({ ...apis.listTransactions, version: 2, body, timeoutMs: 120_000 });
      }),
    );
    await expectOthersServed(t);
    for (const lister of listers) lister.close();
    await listings;
    await expectCancelled();
  });
});
