/**
 * Measures what lag measurement and the chart history cost a broker: memory, CPU time and the longest event-loop turn.
 *
 *   node dist/bench/standalone/lag-history.js [--topics 10000] [--groups 1000] [--brokers 1] [--samples 12]
 *
 * The groups divide all topics among themselves. Before each sample, every group commits a new offset in each of its topics, at a
 * record whose timestamp must be read from disk. One broker is the worst case, because it leads and coordinates everything.
 * Several brokers run in this process, and the figures are their average. The history's memory is allocated at the first sample,
 * so it does not grow with time. Exits with 1 if a figure misses its goal.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { collectGarbage, createLogger, loadConfig, startBroker, type Broker, type BrokerServices } from '@jackdaw/broker';
import { Cluster, commitOffsets, createTopics, Producer } from '@jackdaw/client';
import { freePorts } from '@jackdaw/testing';
import { TurnRecorder } from '../measure/turn-recorder.ts';

const { values } = parseArgs({
  options: {
    topics: { type: 'string', default: '10000' },
    groups: { type: 'string', default: '1000' },
    brokers: { type: 'string', default: '1' },
    samples: { type: 'string', default: '12' },
  },
});
const [topicCount, groupCount] = [Number(values.topics), Number(values.groups)];
const [brokerCount, sampleCount] = [Number(values.brokers), Number(values.samples)];
const topics = Array.from({ length: topicCount }, (_none, i) => `orders-${i}`);
const goals = { megabytes: 20, corePercent: 1, turnMs: 20 };
const topicsAtOnce = 100;
const groupsAtOnce = 50;
const memoryReadings = 20;
/** Enough samples to read every timestamp from disk at the default size, so that what those reads retain is counted. */
const memorySamples = 40;

async function startBrokers(directory: string, brokers: Broker[], services: BrokerServices[]): Promise<void> {
  const ports = await freePorts(2 * brokerCount);
  for (let id = 1; id <= brokerCount; id++) {
    const sets = [
      `node.id=${id}`,
      `process.roles=${id === 1 ? 'broker,controller' : 'broker'}`,
      `listeners=PLAINTEXT://127.0.0.1:${ports[2 * id - 1]},CONTROLLER://127.0.0.1:${ports[2 * id - 2]}`,
      `controller.quorum.voters=1@127.0.0.1:${ports[0]}`,
      `log.dirs=${join(directory, String(id))}`,
      'offsets.topic.replication.factor=1',
      'broker.session.timeout.ms=300000',
      'jackdaw.durability=page-cache',
      // Without the admin port, the broker takes no samples by itself.
      'admin.port=-1',
      'schema.registry.port=-1',
    ];
    const loaded = loadConfig({ env: {}, sets });
    if (!loaded.ok) throw new Error(loaded.errors.join('\n'));
    const logger = createLogger({ nodeId: id, level: 'error', format: 'json', destination: process.stderr });
    brokers.push(await startBroker(loaded.config, { logger, onAssembled: (assembled) => services.push(assembled) }));
  }
  await Promise.all(brokers.map(({ whenReady }) => whenReady));
}

/** Gives each topic one batch, with timestamps that are too far apart to be taken from its header. */
async function fillTopics(client: Cluster): Promise<void> {
  const producer = new Producer(client);
  for (let first = 0; first < topics.length; first += topicsAtOnce) {
    const names = topics.slice(first, first + topicsAtOnce);
    const outcomes = await createTopics(
      client,
      names.map((name) => ({ name, partitions: 1, replicationFactor: 1 })),
    );
    for (const { error } of outcomes) if (error !== undefined) throw error;
    await client.fetchMetadata(names);
    const timestamps = Array.from({ length: sampleCount + 5 }, (_none, i) => Date.now() - 3_600_000 + i * 5_000);
    await Promise.all(names.flatMap((topic) => timestamps.map((timestamp) => producer.send({ topic, value: 'x', timestamp }))));
  }
  await producer.close();
}

async function commitAll(client: Cluster, offset: number): Promise<void> {
  const perGroup = Math.ceil(topicCount / groupCount);
  for (let first = 0; first < groupCount; first += groupsAtOnce) {
    const commits = Array.from({ length: Math.min(groupsAtOnce, groupCount - first) }, async (_none, i) => {
      const offsets = Array.from({ length: perGroup }, (_unused, j) => {
        return { topic: `orders-${((first + i) * perGroup + j) % topicCount}`, partition: 0, offset };
      });
      for (const { error } of await commitOffsets(client, `billing-${first + i}`, { offsets }))
        if (error !== undefined) throw error;
    });
    await Promise.all(commits);
  }
}

/** Returns the lowest of several readings, because the brokers' periodic tasks hold up to 20 MB while they run. */
async function usedBytes(): Promise<number> {
  let lowest = Infinity;
  for (let i = 0; i < memoryReadings; i++) {
    collectGarbage('full');
    // Buffers are freed after the collection that finds them unreachable.
    await new Promise((resolve) => setTimeout(resolve, 200));
    const { heapUsed, arrayBuffers } = process.memoryUsage();
    lowest = Math.min(lowest, heapUsed + arrayBuffers);
  }
  return lowest;
}

async function measure(client: Cluster, services: readonly BrokerServices[]): Promise<typeof goals> {
  const sampleAll = async (): Promise<void> => {
    for (const { features } of services) await features.lag.sample();
  };
  await fillTopics(client);
  await commitAll(client, 1);
  const bytesBefore = await usedBytes();
  for (let i = 0; i < memorySamples; i++) await sampleAll();
  const megabytes = ((await usedBytes()) - bytesBefore) / 1e6 / brokerCount;
  const groups = services.flatMap(({ features }) => [...features.lag.groups.values()]);
  const measured = groups.filter(({ sampled }) => (sampled?.lagRecords ?? 0) > 0).length;
  if (measured !== groupCount) throw new Error(`only ${measured} of ${groupCount} groups were measured`);
  let [cpuMs, turnMs] = [0, 0];
  for (let sample = 0; sample < sampleCount; sample++) {
    await commitAll(client, 2 + sample);
    const turns = new TurnRecorder(2);
    const before = process.cpuUsage();
    await sampleAll();
    const { user, system } = process.cpuUsage(before);
    const { longestMs, longestGarbageMs } = await turns.end();
    const times = [(user + system) / 1_000, longestMs, longestGarbageMs].map((ms) => ms.toFixed(1));
    console.error(`sample ${sample + 1}: ${times[0]} ms of CPU, longest turn ${times[1]} ms, garbage ${times[2]} ms`);
    cpuMs += (user + system) / 1_000;
    turnMs = Math.max(turnMs, longestMs);
  }
  const intervalMs = Math.min(...services.map(({ features }) => features.lag.intervalMs));
  console.error(`the brokers would take a sample every ${intervalMs / 1_000} s`);
  return { megabytes, corePercent: (100 * cpuMs) / sampleCount / intervalMs / brokerCount, turnMs };
}

async function main(): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'jackdaw-lag-'));
  const brokers: Broker[] = [];
  const services: BrokerServices[] = [];
  let client: Cluster | undefined;
  try {
    await startBrokers(directory, brokers, services);
    client = await Cluster.connect({ bootstrapServers: `127.0.0.1:${brokers[0]?.port}`, deadlineMs: 300_000 });
    const found = await measure(client, services);
    console.log('| cost per broker | measured | goal |\n|---|---:|---:|');
    console.log(`| memory, MB | ${found.megabytes.toFixed(1)} | ${goals.megabytes} |`);
    console.log(`| CPU, % of a core | ${found.corePercent.toFixed(2)} | ${goals.corePercent} |`);
    console.log(`| longest turn, ms of CPU | ${found.turnMs.toFixed(1)} | ${goals.turnMs} |`);
    return found.megabytes <= goals.megabytes && found.corePercent <= goals.corePercent && found.turnMs <= goals.turnMs ? 0 : 1;
  } finally {
    await client?.close();
    await Promise.all(brokers.map((broker) => broker.kill()));
    rmSync(directory, { recursive: true, force: true });
  }
}

process.exitCode = await main();
