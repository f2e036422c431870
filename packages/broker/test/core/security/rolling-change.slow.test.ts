/** Tests securing a running cluster with two rolling restarts (docs/operate/security.md), without losing records. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Cluster, Consumer, createTopics, Producer, type ClientOptions } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';
import { authority, startSecured, tlsSettings, type Secured } from './secured-brokers.ts';

const ids = [1, 2, 3] as const;
const line = 'org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="s3cret";';

test('a rolling migration from PLAINTEXT to SASL_SSL loses no records', async (context) => {
  const root = mkdtempSync(join(tmpdir(), 'jackdaw-rolling-'));
  const ports = await freePorts(9);
  const addresses = (first: number): string[] => ids.map((id) => `127.0.0.1:${ports[first + id - 1]}`);
  const [open, closed, controllers] = [addresses(0), addresses(3), addresses(6)];
  const certificates = tlsSettings();
  const running = new Map<number, Secured>();
  const start = async (id: number, settings: Record<string, string>): Promise<void> => {
    const common = {
      'node.id': String(id),
      'cluster.id': 'rolling',
      'log.dirs': join(root, String(id)),
      'controller.quorum.voters': ids.map((one) => `${one}@${controllers[one - 1]}`).join(','),
      'controller.quorum.election.timeout.ms': '300',
      'min.insync.replicas': '2',
    };
    running.set(id, await startSecured(context, { ...common, ...settings }));
  };
  const restartAll = async (settingsOf: (id: number) => Record<string, string>): Promise<void> => {
    for (const id of ids) {
      await running.get(id)?.broker.close();
      await start(id, settingsOf(id));
    }
  };
  context.after(() => rmSync(root, { recursive: true, force: true }));
  const listeners = (id: number, hasOpen: boolean, hasClosed: boolean): Record<string, string> => ({
    listeners: [
      ...(hasOpen ? [`PLAINTEXT://${open[id - 1]}`] : []),
      ...(hasClosed ? [`SASL_SSL://${closed[id - 1]}`] : []),
      `CONTROLLER://${controllers[id - 1]}`,
    ].join(','),
  });
  const secured = {
    ...certificates,
    'security.inter.broker.protocol': 'SSL',
    'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
    'sasl.jaas.config': line,
  };

  await Promise.all(ids.map((id) => start(id, listeners(id, true, false))));
  const login: ClientOptions = {
    bootstrapServers: closed,
    tls: { ca: authority.certificate },
    sasl: { mechanism: 'SCRAM-SHA-256', username: 'admin', password: 's3cret' },
  };
  const before = await Cluster.connect({ bootstrapServers: open });
  await createTopics(before, [{ name: 'orders', partitions: 3, replicationFactor: 3 }]);
  const acknowledged = new Set<string>();
  const stopOpen = produceUntil(before, { name: 'open', acknowledged });
  await restartAll((id) => ({ ...listeners(id, true, true), ...secured, 'jackdaw.plaintext.brokers.allowed': 'true' }));
  const stopClosed = produceUntil(await Cluster.connect(login), { name: 'closed', acknowledged });
  await stopOpen();
  await restartAll((id) => ({ ...listeners(id, false, true), ...secured }));
  await stopClosed();

  await assert.rejects(Cluster.connect({ bootstrapServers: open, deadlineMs: 500 }));
  const cluster = await Cluster.connect(login);
  context.after(() => cluster.close());
  assert.deepEqual(await lostOf(cluster, acknowledged), []);
  assert.ok([...acknowledged].some((value) => value.startsWith('closed')) && acknowledged.size > 20, String(acknowledged.size));
});

/** Produces records continuously. Returns a function that stops producing and closes the client. */
function produceUntil(
  cluster: Cluster,
  { name, acknowledged }: { name: string; acknowledged: Set<string> },
): () => Promise<void> {
  let isOver = false;
  const work = (async () => {
    const producer = new Producer(cluster);
    for (let i = 0; !isOver; i++) {
      await producer.send({ topic: 'orders', value: Buffer.from(`${name}-${i}`) });
      acknowledged.add(`${name}-${i}`);
    }
  })();
  return async () => {
    isOver = true;
    await work;
    await cluster.close();
  };
}

/** Returns the acknowledged values that cannot be consumed. */
async function lostOf(cluster: Cluster, acknowledged: ReadonlySet<string>): Promise<string[]> {
  const consumer = new Consumer(cluster);
  consumer.assign([0, 1, 2].map((partition) => ({ topic: 'orders', partition, start: 'earliest' as const })));
  const read = new Set<string>();
  const lost = (): string[] => [...acknowledged].filter((value) => !read.has(value));
  for (const endMs = performance.now() + 20_000; lost().length > 0 && performance.now() < endMs;) {
    for (const { value } of await consumer.poll(500)) read.add(String(value));
  }
  return lost();
}
