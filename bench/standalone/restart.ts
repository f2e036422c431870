/**
 * Measures a broker's downtime after SIGKILL, with a lot of data and many partitions.
 *
 *   node dist/bench/standalone/restart.js [--brokers 1] [--partitions 1000] [--mib 1024] [--cycles 3]
 *     [--checkpoint-ms 60000] [--keep]
 *
 * Every broker has a replica of every partition. Each cycle produces records, kills broker 1 and restarts it. It prints the
 * milliseconds from process start until the health endpoint reports ready. With one broker, it also times the first produce,
 * the first read and a produce to all partitions. With several, it times the broker's return to every ISR.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster, Consumer, createTopics, Producer } from '@jackdaw/client';
import { brokerCommand, keepDirectory, makeDirectory, retryUntil, TestProcess } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';

const { values } = parseArgs({
  options: {
    brokers: { type: 'string', default: '1' },
    partitions: { type: 'string', default: '1000' },
    mib: { type: 'string', default: '1024' },
    cycles: { type: 'string', default: '3' },
    'checkpoint-ms': { type: 'string', default: '60000' },
    keep: { type: 'boolean', default: false },
    set: { type: 'string', multiple: true, default: [] },
  },
});
const brokers = Number(values.brokers);
const partitions = Number(values.partitions);
const valueBytes = 16_000;
const topic = 'restarted';
const deadlineMs = 120_000;
const directory = makeDirectory('bench');
if (values.keep) keepDirectory(directory);
const ports = await freePorts(brokers * 3);
const portOf = (kind: number, broker: number): number => ports[kind * brokers + broker - 1] ?? 0;
const bootstrapServers = Array.from({ length: brokers }, (_, i) => `127.0.0.1:${portOf(0, i + 1)}`).join(',');
const children = new Map<number, TestProcess>();

function start(broker: number): void {
  const voters = Array.from({ length: brokers }, (_, i) => `${i + 1}@127.0.0.1:${portOf(1, i + 1)}`);
  const settings = [
    `node.id=${broker}`,
    `log.dirs=${join(directory, String(broker))}`,
    `listeners=PLAINTEXT://127.0.0.1:${portOf(0, broker)},CONTROLLER://127.0.0.1:${portOf(1, broker)}`,
    `controller.quorum.voters=${voters.join(',')}`,
    `admin.port=${portOf(2, broker)}`,
    `log.flush.offset.checkpoint.interval.ms=${values['checkpoint-ms']}`,
    ...values.set,
  ];
  children.set(broker, new TestProcess(brokerCommand({ settings }), { outputFile: join(directory, `${broker}.log`) }));
}

async function kill(broker: number): Promise<void> {
  await children.get(broker)?.stop('SIGKILL');
  children.delete(broker);
}

/** Retries `attempt` until it succeeds or the deadline passes. */
async function retry<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  const check = async (): Promise<{ result: T }> => ({ result: await attempt() });
  return (await retryUntil(what, check, { timeoutMs: deadlineMs, intervalMs: 10 })).result;
}

async function whenReady(broker: number): Promise<void> {
  await retry(`broker ${broker} ready`, async () => {
    const response = await fetch(`http://127.0.0.1:${portOf(2, broker)}/health/ready`);
    await response.arrayBuffer();
    if (!response.ok) throw new Error(`status ${response.status}`);
  });
}

function connect(): Promise<Cluster> {
  return retry('connection', () => Cluster.connect({ bootstrapServers, deadlineMs: 2_000 }));
}

/** Produces `rounds` records to each partition with acks=all. */
async function produce(cluster: Cluster, rounds: number): Promise<void> {
  const producer = new Producer(cluster, { acks: -1, idempotent: false, batchSizeBytes: valueBytes });
  const value = Buffer.alloc(valueBytes, 'jackdaw ');
  for (let round = 0; round < rounds; round++) {
    const sends = Array.from({ length: partitions }, (_, partition) => producer.send({ topic, partition, value }));
    await Promise.all(sends);
  }
  await producer.close();
}

async function readOne(cluster: Cluster): Promise<void> {
  const consumer = new Consumer(cluster);
  consumer.assign([{ topic, partition: 0, start: 'earliest' }]);
  while ((await consumer.poll(1_000)).length === 0);
  await consumer.close();
}

async function whenInEveryIsr(cluster: Cluster, broker: number): Promise<void> {
  await retry(`broker ${broker} in every ISR`, async () => {
    const found = (await cluster.fetchMetadata([topic])).topics.flatMap((described) => described.partitions);
    if (found.length < partitions || found.some(({ isr }) => !isr.includes(broker))) throw new Error('not yet');
  });
}

async function cycle(cluster: Cluster): Promise<Map<string, number>> {
  await produce(cluster, 2);
  const timings = new Map<string, number>();
  await kill(1);
  const began = performance.now();
  const recordTime = (what: string): unknown => timings.set(what, Math.round(performance.now() - began));
  start(1);
  await whenReady(1);
  recordTime('ready');
  if (brokers === 1) {
    const again = await connect();
    await retry('a record', async () => {
      const producer = new Producer(again, { deliveryTimeoutMs: 5_000 });
      await producer.send({ topic, partition: partitions - 1, value: 'first' });
      await producer.close();
    });
    recordTime('first record produced');
    await retry('reading', () => readOne(again));
    recordTime('first record read');
    await produce(again, 1);
    recordTime('all partitions produced to');
    await again.close();
  } else {
    await whenInEveryIsr(cluster, 1);
    recordTime('in every ISR');
  }
  return timings;
}

try {
  for (let broker = 1; broker <= brokers; broker++) start(broker);
  for (let broker = 1; broker <= brokers; broker++) await whenReady(broker);
  const cluster = await connect();
  await createTopics(cluster, [{ name: topic, partitions, replicationFactor: brokers }]);
  const began = performance.now();
  await retry('first round', () => produce(cluster, 1));
  await produce(cluster, Math.ceil((Number(values.mib) * 2 ** 20) / valueBytes / partitions));
  console.log(`${values.mib} MiB in ${partitions} partitions on each of ${brokers}: ${Math.round(performance.now() - began)} ms`);
  for (let i = 1; i <= Number(values.cycles); i++) {
    const timings = await cycle(cluster);
    console.log(`cycle ${i}: ${[...timings].map(([what, ms]) => `${what} ${ms} ms`).join(', ')}`);
  }
  await cluster.close();
} finally {
  for (const broker of [...children.keys()]) await kill(broker);
  if (values.keep) console.log(`data, ports ${ports.join(' ')}: ${directory}`);
}
