/** Tests the charts that broker 1's console builds from the history of broker 2, which has no admin port. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { alterConfigs, Cluster, commitOffsets, createTopics } from '@jackdaw/client';
import type { ChartHistory } from '@jackdaw/console';
import { until } from '@jackdaw/harness';
import { freePorts } from '@jackdaw/testing';
import type { LagService } from '../../../src/features/lag/lag-service.ts';
import { PartitionLag } from '../../../src/features/lag/partition-lag.ts';
import { loadConfig } from '../../../src/load-config.ts';
import { createLogger } from '../../../src/runtime/logging/logger.ts';
import { startBroker, type Broker } from '../../../src/node/broker.ts';

const directory = mkdtempSync(join(tmpdir(), 'jackdaw-charts-'));
const brokers: Broker[] = [];
const lagServices: LagService[] = [];
let client: Cluster;

before(async () => {
  const ports = await freePorts(4);
  for (const nodeId of [1, 2]) {
    const sets = [
      `node.id=${nodeId}`,
      `process.roles=${nodeId === 1 ? 'broker,controller' : 'broker'}`,
      `listeners=PLAINTEXT://127.0.0.1:${ports[2 * nodeId - 1]},CONTROLLER://127.0.0.1:${ports[2 * nodeId - 2]}`,
      `controller.quorum.voters=1@127.0.0.1:${ports[0]}`,
      `log.dirs=${join(directory, String(nodeId))}`,
      'offsets.topic.replication.factor=1',
      'offsets.topic.num.partitions=1',
      'admin.host=127.0.0.1',
      `admin.port=${nodeId === 1 ? 0 : -1}`,
      'schema.registry.port=-1',
      'jackdaw.lag.max.partitions=400',
    ];
    const loaded = loadConfig({ env: {}, sets });
    assert.ok(loaded.ok, JSON.stringify(loaded));
    const broker = await startBroker(loaded.config, {
      logger: createLogger({ nodeId, level: 'silent', format: 'json' }),
      includeProcessMetrics: false,
      onAssembled: ({ features }) => lagServices.push(features.lag),
    });
    brokers.push(broker);
  }
  await Promise.all(brokers.map(({ whenReady }) => whenReady));
  client = await Cluster.connect({ bootstrapServers: `127.0.0.1:${ports[1]}` });
});

after(async () => {
  await client.close();
  await Promise.all(brokers.map((broker) => broker.kill()));
  rmSync(directory, { recursive: true, force: true });
});

/** Polls a chart until it is as expected, and returns it. */
async function chartOf(subject: string, isExpected: (chart: ChartHistory) => boolean | Promise<boolean>): Promise<ChartHistory> {
  let chart: ChartHistory | undefined;
  const check = async (): Promise<ChartHistory | false> => {
    const response = await fetch(`http://127.0.0.1:${brokers[0]?.adminPort}/api/v1/${subject}/history`);
    chart = (await response.json()) as ChartHistory;
    return response.ok && (await isExpected(chart)) && chart;
  };
  return until(`the expected chart of ${subject}`, check, { timeoutMs: 40_000, lastSeen: () => JSON.stringify(chart) });
}

/** Creates a topic with a partition on each broker, and takes samples until the topic's chart is as expected. */
async function sampledTopic(name: string, isExpected: (chart: ChartHistory) => boolean): Promise<ChartHistory> {
  const [outcome] = await createTopics(client, [{ name, partitions: 2, replicationFactor: 1 }]);
  assert.equal(outcome?.error, undefined);
  return await chartOf(`topics/${name}`, async (chart) => {
    for (const lag of lagServices) await lag.sample();
    return isExpected(chart);
  });
}

// This test comes first, because any request for lag starts the sampling too.
test('a broker without an admin port starts sampling when its chart is requested', async () => {
  const { points, incompleteBrokers } = await chartOf('brokers/2', (chart) => chart.points.length > 0);
  assert.deepEqual([points[0]?.bytesIn, incompleteBrokers], [0, []]);
});

test("a topic's chart names a broker that has no room for the topic's history", async () => {
  await sampledTopic('early', ({ points }) => points.length > 0);
  const { broker } = lagServices[1] ?? assert.fail('broker 2 has not started');
  const { replicas } = broker;
  const fillers = Array.from({ length: 100 }, (_none, i) => ({ topicId: `id-${i}`, topicName: `filler-${i}`, leader: {} }));
  const partitions = () => [...fillers, ...replicas.partitions()];
  Object.assign(broker, { replicas: { get: replicas.get.bind(replicas), partitions } });
  const late = await sampledTopic('late', ({ brokersAtLimit }) => brokersAtLimit.length > 0);
  assert.deepEqual([late.incompleteBrokers, late.brokersAtLimit], [[2], [2]]);
  const early = await chartOf('topics/early', () => true);
  assert.deepEqual([early.incompleteBrokers, early.brokersAtLimit], [[], []]);
});

test("a topic's chart names a coordinator that has no room for the history of a group that reads it", async () => {
  // A periodic sample would release the histories that this test adds.
  for (const lag of lagServices) lag.close();
  await commitOffsets(client, 'billing', { offsets: [{ topic: 'early', partition: 0, offset: 0 }] });
  const coordinator = await client.coordinatorOf('group', 'billing');
  const lag = lagServices[coordinator - 1] ?? assert.fail(`unknown coordinator ${coordinator}`);
  const unsampled = await chartOf('topics/early', async () => {
    const isMeasured = lag.groups.has('billing');
    await lag.refresh();
    return isMeasured;
  });
  assert.deepEqual(unsampled.brokersAtLimit, []);

  const group = lag.groups.get('billing') ?? assert.fail('the group was not measured');
  const fillers = Array.from({ length: 100 }, (_none, i) => {
    return new PartitionLag({ topic: `filler-${i}`, partition: 0, offset: 0, finished: 0 }, undefined);
  });
  group.measured = { ...group.measured, partitions: [...fillers, ...group.measured.partitions] };
  Array.from(group.sample());
  const { incompleteBrokers, brokersAtLimit } = await chartOf('topics/early', () => true);
  assert.deepEqual([incompleteBrokers, brokersAtLimit], [[coordinator], [coordinator]]);
});

test('a higher jackdaw.lag.max.partitions makes room without a restart', async () => {
  const raise = { key: 'jackdaw.lag.max.partitions', value: '1000', operation: 'set' } as const;
  assert.equal((await alterConfigs(client, { type: 'broker', name: '' }, [raise])).error, undefined);
  await chartOf('topics/early', ({ brokersAtLimit }) => brokersAtLimit.length === 0);
});
