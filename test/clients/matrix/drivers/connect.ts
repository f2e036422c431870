/** Tests Kafka Connect as it runs in production: a distributed worker, controlled through its REST API. */
import { deepEqual } from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, Consumer } from '@jackdaw/client';
import { untilWith } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import { bootstrap, prefix, tryFeatures } from './driver-support.ts';
import { Worker, workDirectory } from './worker.ts';

/** Waits with a long timeout, because JVMs start slowly and killed group members expire only after the session timeout. */
const until = untilWith({ timeoutMs: 120_000, intervalMs: 10 });
const [port] = await freePorts(1);
const address = `http://127.0.0.1:${port}`;
const converter = 'org.apache.kafka.connect.storage.StringConverter';
let worker = newWorker(prefix, {});
/** The number of lines that each worker copies before it is killed. */
const linesEach = 50;
const source = join(workDirectory, 'source.txt');
const sink = join(workDirectory, 'sink.txt');
const topic = `${prefix}-lines`;
/** Connect names a sink's consumer group after the connector, and other versions run on the same cluster at the same time. */
const sinkName = `${prefix}-sink`;

await tryFeatures({
  source: async () => {
    worker.start();
    writeFileSync(source, 'one\ntwo\n');
    await untilServing();
    const name = 'org.apache.kafka.connect.file.FileStreamSourceConnector';
    await create('source', { 'connector.class': name, file: source, topic, 'tasks.max': '1' });
  },
  sink: async () => {
    const name = 'org.apache.kafka.connect.file.FileStreamSinkConnector';
    await create(sinkName, { 'connector.class': name, file: sink, topics: topic, 'tasks.max': '1' });
    await until('the lines in the sink', () => linesOf(sink) === 'one\ntwo\n');
  },
  restart: async () => {
    // Wait for both offset commits before killing the worker. Otherwise duplicate lines would be legitimate.
    await untilCommitted('source', 'position', 'one\ntwo\n'.length);
    await untilCommitted(sinkName, 'kafka_offset', 2);
    await worker.kill();
    appendFileSync(source, 'three\n');
    worker.start();
    await until('the next line', () => linesOf(sink).includes('three\n'));
    deepEqual(linesOf(sink), 'one\ntwo\nthree\n');
  },
  'exactly-once': copyExactlyOnce,
});
await worker.kill();
process.exit(0);

function newWorker(name: string, settings: Readonly<Record<string, string>>): Worker {
  return new Worker('org.apache.kafka.connect.cli.ConnectDistributed', {
    'bootstrap.servers': bootstrap.join(','),
    'group.id': `${name}-workers`,
    'config.storage.topic': `${name}-configs`,
    'offset.storage.topic': `${name}-offsets`,
    'status.storage.topic': `${name}-status`,
    'key.converter': converter,
    'value.converter': converter,
    'offset.flush.interval.ms': '500',
    // Avoids scanning the whole classpath, which dominates the startup time.
    'plugin.discovery': 'service_load',
    // The time until a killed worker is removed from the group.
    'session.timeout.ms': '6000',
    'heartbeat.interval.ms': '2000',
    listeners: address,
    ...settings,
  });
}

/**
 * Tests the exactly-once source. Each line is one transaction, and lines are appended continuously while the worker is killed.
 * Every line must arrive exactly once and in order.
 *
 * Lines keep coming until the end, because with a batch size of one, the source holds back buffered lines until the file grows.
 */
async function copyExactlyOnce(): Promise<void> {
  await worker.kill();
  worker = newWorker(`${prefix}-exact`, {
    'exactly.once.source.support': 'enabled',
    // A new worker starts serving only after the killed worker's open transactions have ended.
    'producer.transaction.timeout.ms': '10000',
  });
  worker.start();
  await untilServing();
  const file = join(workDirectory, 'exact.txt');
  const exactTopic = `${prefix}-exact`;
  let written = 0;
  const writing = setInterval(() => appendFileSync(file, `${written++}\n`), 5);
  const name = 'org.apache.kafka.connect.file.FileStreamSourceConnector';
  await create('exact', {
    'connector.class': name,
    file,
    topic: exactTopic,
    'tasks.max': '1',
    'batch.size': '1',
    'exactly.once.support': 'required',
    'transaction.boundary': 'poll',
  });
  const cluster = await Cluster.connect({ bootstrapServers: bootstrap });
  const reader = new Consumer(cluster, { isolationLevel: 'read_committed', maxWaitMs: 50 });
  reader.assign([{ topic: exactTopic, partition: 0, start: 'earliest' }]);
  const read: string[] = [];
  const poll = async (): Promise<number> => {
    const records = await reader.poll(linesEach);
    for (const { value } of records) read.push(Buffer.from(value ?? []).toString());
    return records.length;
  };
  const untilCopied = async (target: number): Promise<void> => {
    await until(`${target} lines`, async () => {
      await poll();
      return read.length >= target;
    });
  };
  for (let kills = 0; kills < 2; kills++) {
    await untilCopied(read.length + linesEach);
    await worker.kill();
    // Drain what the killed worker committed, so that all later records are from its successor.
    while ((await poll()) > 0);
    worker.start();
  }
  await untilCopied(read.length + linesEach);
  clearInterval(writing);
  deepEqual(
    read,
    read.map((_, i) => `${i}`),
  );
  await reader.close();
  await cluster.close();
}

async function untilServing(): Promise<void> {
  await until('the worker to serve', async () => {
    worker.expectRunning();
    const response = await fetch(`${address}/connectors`).catch(() => null);
    return response?.ok === true;
  });
}

async function create(name: string, config: Readonly<Record<string, string>>): Promise<void> {
  const body = JSON.stringify({ name, config });
  const response = await fetch(`${address}/connectors`, {
    method: 'POST',
    body,
    headers: { 'content-type': 'application/json' },
  });
  if (!response.ok) throw new Error(`creating the ${name}: ${response.status} ${await response.text()}`);
  await until(`the ${name} to run`, async () => {
    const status = (await (await fetch(`${address}/connectors/${name}/status`)).json()) as {
      tasks?: { state: string; trace?: string }[];
    };
    const failed = status.tasks?.find(({ state }) => state === 'FAILED');
    if (failed !== undefined) throw new Error(`the ${name} failed: ${failed.trace?.split('\n')[0]}`);
    return status.tasks?.[0]?.state === 'RUNNING';
  });
}

/**
 * Waits until the connector has committed offsets whose `field` adds up to `total`. The offsets endpoint exists only since Kafka
 * 3.5; older workers rely on the commit interval having passed.
 */
async function untilCommitted(name: string, field: string, total: number): Promise<void> {
  await until(`the offsets of the ${name}`, async () => {
    const response = await fetch(`${address}/connectors/${name}/offsets`);
    if (response.status === 404) return true;
    const { offsets } = (await response.json()) as { offsets: { offset: Record<string, number> }[] };
    return offsets.reduce((sum, { offset }) => sum + (offset[field] ?? 0), 0) === total;
  });
}

function linesOf(file: string): string {
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}
