/**
 * Tests voters that are started without their metadata by mistake. They must not form a new cluster, and must serve their records
 * again once the mistake is corrected (B16).
 */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { ErrorCode } from '@jackdaw/protocol';
import { freePorts, TestCluster } from '@jackdaw/testing';
import { batchOf, createTopic, fetch, produce, valuesOf } from './broker-probe.ts';
import { BrokerProcess, type ProcessOptions } from './broker-process.ts';
import { RawConnection } from './raw-connection.ts';

function newDirectory(context: TestContext): string {
  const base = mkdtempSync(join(tmpdir(), 'jackdaw-missing-metadata-'));
  context.after(() => rmSync(base, { recursive: true, force: true }));
  return base;
}

async function singleNode(context: TestContext): Promise<{ one: string; two: string; options: ProcessOptions }> {
  const base = newDirectory(context);
  const [one, two] = [join(base, 'one'), join(base, 'two')];
  const [port = 0, controllerPort = 0] = await freePorts(2);
  return { one, two, options: { port, controllerPort, dataDir: `${one},${two}` } };
}

/** Replaces a directory with an empty one, and returns a function that undoes that. */
function unmount(path: string): () => void {
  renameSync(path, `${path}.real`);
  mkdirSync(path);
  return () => {
    rmSync(path, { recursive: true, force: true });
    renameSync(`${path}.real`, path);
  };
}

async function expectRejected(options: ProcessOptions, ...parts: readonly string[]): Promise<void> {
  const { code, output } = await new BrokerProcess(options).whenEnded();
  assert.equal(code, 1, output);
  for (const part of ['error: METADATA_MISSING: ', ...parts]) assert.ok(output.includes(part), `${part} in ${output}`);
}

test('B16: the only voter does not start without its metadata, and keeps its records', async (context) => {
  const { one, two, options } = await singleNode(context);
  const first = await BrokerProcess.start(options);
  await createTopic(first.port, 'orders', { partitions: 2 });
  const writer = await RawConnection.open(first.port);
  for (const partition of [0, 1]) {
    assert.equal((await produce(writer, { topic: 'orders', partition, records: batchOf('kept') })).errorCode, ErrorCode.NONE);
  }
  writer.close();
  await first.stop();

  await expectRejected({ ...options, dataDir: `${two},${one}` }, `there is in ${join(one, 'raft')}`, 'restore the order');
  const mount = unmount(one);
  await expectRejected(options, `${two} holds the partition orders-`, 'mount the disk', 'To start a new cluster');
  assert.deepEqual(readdirSync(one), []);
  mount();
  const restore = unmount(join(one, 'raft'));
  // The first attempt creates an empty database, which must not satisfy the second.
  for (let attempt = 0; attempt < 2; attempt++) await expectRejected(options, `${one} holds the partition orders-`);
  restore();

  const again = await BrokerProcess.start(options);
  const reader = await RawConnection.open(again.port);
  for (const partition of [0, 1]) {
    let read = await fetch(reader, { topic: 'orders', partition, offset: 0 });
    for (let retry = 0; read.errorCode !== ErrorCode.NONE && retry < 200; retry++) {
      await sleep(100);
      read = await fetch(reader, { topic: 'orders', partition, offset: 0 });
    }
    assert.deepEqual(valuesOf(read.records), ['kept']);
  }
  reader.close();
  await again.stop();
});

test('the only voter notices its missing metadata without partitions, and starts afresh once it is emptied', async (context) => {
  const { one, two, options } = await singleNode(context);
  await (await BrokerProcess.start(options)).stop();
  unmount(one);
  await expectRejected(options, `a broker has already run in ${two}`);
  // This is what a crash early in the first start leaves.
  for (const name of readdirSync(two)) if (name !== 'meta.properties') rmSync(join(two, name), { recursive: true });
  mkdirSync(join(one, 'raft'));
  assert.equal((await (await BrokerProcess.start(options)).stop()).code, 0);
});

test('a node that was stopped while it joined a cluster does not elect itself', async (context) => {
  const { one, options } = await singleNode(context);
  const [absentPort] = await freePorts(1);
  // A formatted node opens its storage without waiting for the quorum, as it would after one response.
  mkdirSync(one);
  writeFileSync(join(one, 'meta.properties'), 'version=1\ncluster.id=abc\nnode.id=1\ndirectory.id=AQIDBAUGBwgJCgsMDQ4PEA\n');
  const settings = ['controller.quorum.voters=', `controller.quorum.bootstrap.servers=127.0.0.1:${absentPort}`];
  const joining = new BrokerProcess({ ...options, settings });
  while (joining.isRunning && !joining.output.includes('joining the cluster')) await sleep(50);
  assert.ok(joining.isRunning, joining.output);
  await joining.stop();
  await expectRejected(options, 'was started to join a cluster', 'start it with --join');
});

test('a node that has formed its own cluster does not ignore the address of another one', async (context) => {
  const [own, other] = [(await singleNode(context)).options, (await singleNode(context)).options];
  await (await BrokerProcess.start({ ...own, nodeId: 2 })).stop();
  const settings = ['controller.quorum.voters=', `controller.quorum.bootstrap.servers=127.0.0.1:${other.controllerPort}`];
  const early = await BrokerProcess.start({ ...own, nodeId: 2, settings });
  const founder = await BrokerProcess.start(other);
  for (let retry = 0; !early.output.includes('which belongs to cluster') && retry < 300; retry++) await sleep(100);
  assert.match((await early.stop()).output, /only voter of cluster .* which belongs to cluster/);
  const { code, output } = await new BrokerProcess({ ...own, nodeId: 2, settings }).whenEnded();
  assert.equal(code, 1);
  assert.match(output, /error: OTHER_CLUSTER: this node is the only voter of cluster/);
  await founder.stop();
});

test('B16: voters that all lack their metadata form no cluster, and a single one copies it from the others', async (context) => {
  const directory = newDirectory(context);
  await using cluster = await TestCluster.start({ brokers: 3, directory, topics: { orders: { replicationFactor: 3 } } });
  await cluster.produce('orders', ['kept']);
  await Promise.all(cluster.brokers.map((broker) => broker.stop()));
  const restores = [1, 2, 3].map((id) => unmount(join(directory, String(id), 'raft')));
  const starts = Promise.allSettled(cluster.brokers.map((broker) => broker.start()));
  const countWaiting = (): number => cluster.logs().split('has partitions but no metadata').length - 1;
  await cluster.waitFor('every voter reports its missing metadata', () => Promise.resolve(countWaiting() >= 3));
  // Nothing signals that no election takes place. A new cluster would form in a fraction of this time.
  assert.equal(await Promise.race([starts, sleep(3_000, 'waiting')]), 'waiting');
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await starts;

  for (const restore of restores.slice(1)) restore();
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  await cluster.waitForIsr('orders', 3);
  assert.deepEqual(await cluster.values('orders'), ['kept']);
});
