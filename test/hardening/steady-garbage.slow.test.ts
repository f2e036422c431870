/**
 * Tests that steady traffic leaves almost nothing for a full garbage collection, whose pauses would set the tail latency. The
 * tests count bytes for a fixed amount of work. They pace that work, and a slow machine only makes it take longer.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { after, before, test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Cluster, GroupConsumer, Producer, TransactionalProducer } from '@jackdaw/client';
import { brokerCommand, environmentWithout, makeDirectory, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { createTopic } from './broker-probe.ts';
import type { Promotions } from './promotion-probe.ts';

const mebibyte = 1024 * 1024;
const partitions = 16;
let port: number;
let broker: TestProcess;
let cluster: Cluster;

before(async () => {
  const [clientPort = 0, controllerPort] = await freePorts(2);
  port = clientPort;
  const command = brokerCommand({
    env: environmentWithout(/^(JACKDAW|KAFKA|NODE_TEST|NODE_OPTIONS)/),
    nodeFlags: ['--import', new URL('./promotion-probe.js', import.meta.url).href],
    settings: [
      'node.id=1',
      `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
      `controller.quorum.voters=1@127.0.0.1:${controllerPort}`,
      `log.dirs=${makeDirectory('steady-garbage')}`,
      'admin.port=-1',
      'group.initial.rebalance.delay.ms=0',
    ],
  });
  broker = new TestProcess(command, { hasIpc: true });
  await broker.whenReady(() => broker.output.includes('clients are served'));
  cluster = await Cluster.connect({ bootstrapServers: `127.0.0.1:${port}` });
});

after(async () => {
  await cluster.close();
  await broker.stop('SIGKILL');
});

async function askProbe(message: 'begin' | 'end'): Promise<Promotions> {
  broker.child.send(message);
  const response: unknown[] = await once(broker.child, 'message', { signal: AbortSignal.timeout(60_000) });
  return response[0] as Promotions;
}

/** Runs the work while a group reads the topic and commits. The first two runs fill the caches and compile the code. */
async function promotionsOf(t: TestContext, topic: string, work: () => Promise<void>): Promise<Promotions> {
  const consumer = new GroupConsumer(cluster, { groupId: topic, topics: [topic], isolationLevel: 'read_committed' });
  const finished = new AbortController();
  const consume = async (): Promise<void> => {
    while (!finished.signal.aborted) if ((await consumer.poll(100)).length > 0) await consumer.commit();
    await consumer.close();
  };
  const measure = async (): Promise<Promotions> => {
    await work();
    await work();
    await askProbe('begin');
    await work();
    return await askProbe('end');
  };
  const [promotions] = await Promise.all([measure().finally(() => finished.abort()), consume()]);
  t.diagnostic(JSON.stringify(promotions));
  return promotions;
}

test('40 MiB into 16 partitions leave no request buffers for a full collection', async (t) => {
  await createTopic(port, 'events', { partitions });
  const producer = new Producer(cluster, { acks: -1, lingerMs: 0 });
  const value = Buffer.alloc(16 * 1024, 'x');
  const { bufferBytes, fullCollections } = await promotionsOf(t, 'events', async () => {
    for (let sent = 0; sent < (40 * mebibyte) / value.length;) {
      const sends = Array.from({ length: 8 }, () => producer.send({ topic: 'events', partition: sent++ % partitions, value }));
      await Promise.all([...sends, sleep(10)]);
    }
  });
  await producer.close();
  assert.equal(fullCollections, 0);
  assert.ok(bufferBytes < 8 * mebibyte, `${bufferBytes} bytes of buffers were promoted`);
});

test('400 transactions leave few objects for a full collection', async (t) => {
  const topic = 'payments';
  await createTopic(port, topic, { partitions });
  const ids = ['a', 'b', 'c', 'd'];
  const producers = await Promise.all(ids.map((transactionalId) => TransactionalProducer.open(cluster, { transactionalId })));
  const transact = async (producer: TransactionalProducer): Promise<void> => {
    for (let round = 0; round < 100; round++) {
      producer.begin();
      for (let i = 0; i < 4; i++) await producer.send({ topic, partition: (4 * round + i) % partitions, value: 'paid' });
      await producer.commit();
    }
  };
  const { objectBytes, fullCollections } = await promotionsOf(t, topic, async () => {
    await Promise.all(producers.map(transact));
  });
  await Promise.all(producers.map((producer) => producer.close()));
  assert.equal(fullCollections, 0);
  assert.ok(objectBytes < 4 * mebibyte, `${objectBytes} bytes of objects were promoted`);
});
