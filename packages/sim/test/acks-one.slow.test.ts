/** Tests when an acks=1 batch is acknowledged or rejected, with each `jackdaw.acks1.mode`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nodeCodecs } from '@jackdaw/broker';
import { apis, createTopics, Producer } from '@jackdaw/client';
import { encodeBatch, errorName } from '@jackdaw/protocol';
import type { RunPlan } from '../src/cluster/plan.ts';
import { SimClient } from '../src/node/sim-client.ts';
import { simulate, type Simulation } from './faults/world.ts';

const leaderMode = { 'jackdaw.acks1.mode': 'leader' };

type Configs = Readonly<Record<string, string>>;

function planOf(replicationFactor: number, configs: Configs = {}, settings: Configs = {}): Partial<RunPlan> {
  return { settings, topics: [{ name: 't1', partitions: 1, replicationFactor, minInsyncReplicas: 1, configs }] };
}

/** Commits one record, holds all fsyncs, and sends a second one with acks=1. */
function sendWhileSyncsHang({ cluster, until, run }: Simulation) {
  const { world, bootstrap } = cluster;
  const leading = () => [...cluster.replicas()].find(({ partition }) => partition.name === 't1-0' && partition.leader !== null);
  const highWatermark = () => leading()?.partition.leader?.highWatermark;
  /** The high watermark at the time of each acks=1 acknowledgement. */
  const acknowledged: (number | undefined)[] = [];
  const client = new SimClient({ name: 'producer', world, seed: 5, bootstrap, settings: { codecs: nodeCodecs } });
  client.spawn(async () => {
    const connection = await client.connect();
    await new Producer(connection).send({ topic: 't1', partition: 0, value: 'committed' });
    for (const { disk } of cluster.nodes) disk.holdSyncs = true;
    await new Producer(connection, { acks: 1 }).send({ topic: 't1', partition: 0, value: 'held' });
    acknowledged.push(highWatermark());
  }, assert.ifError);
  until('the record is appended', () => leading()?.partition.log?.logEndOffset === 2);
  run(100);
  return { acknowledged, highWatermark };
}

function expectWaitForSyncs(simulation: Simulation): void {
  const { acknowledged, highWatermark } = sendWhileSyncsHang(simulation);
  assert.deepEqual([acknowledged, highWatermark()], [[], 1]);
  for (const { disk } of simulation.cluster.nodes) {
    disk.holdSyncs = false;
    disk.releaseSyncs();
  }
  simulation.run(100);
  assert.deepEqual(acknowledged, [2]);
}

test('A34: by default, an acks=1 record is acknowledged only once it is committed', () =>
  simulate(expectWaitForSyncs, planOf(3)));

test("A34: a topic's mode overrides the brokers' default", () =>
  simulate(expectWaitForSyncs, planOf(3, { 'jackdaw.acks1.mode': 'all' }, leaderMode)));

test('in leader mode with one replica, an acks=1 record is visible when it is acknowledged, and not before it is durable', () =>
  simulate(expectWaitForSyncs, planOf(1, leaderMode)));

test('in leader mode with followers in the ISR, acks=1 waits neither for them nor for an fsync', async () => {
  for (const plan of [planOf(3, leaderMode), planOf(3, {}, leaderMode)])
    await simulate((simulation) => assert.deepEqual(sendWhileSyncsHang(simulation).acknowledged, [1]), plan);
});

/** Sends one acks=1 request for both topics to broker `leader`, and returns a list that receives the result for each. */
function produceToBoth({ cluster: { world, bootstrap } }: Simulation, leader: number, timeoutMs: number): string[] {
  const results: string[] = [];
  const client = new SimClient({ name: 'producer', world, seed: 5, bootstrap });
  client.spawn(async () => {
    const records = encodeBatch({ records: [{ key: null, value: Buffer.from('value'), timestamp: world.wallMs }] });
    const topicData = ['safe', 'fast'].map((name) => ({ name, partitionData: [{ index: 0, records }] }));
    const connection = await client.connect();
    const { responses } = await connection.callNode(leader, apis.produce, { acks: 1, timeoutMs, topicData }, { maxVersion: 12 });
    for (const { errorCode, errorMessage } of responses.flatMap(({ partitionResponses }) => partitionResponses))
      results.push(errorMessage === null ? errorName(errorCode) : `${errorName(errorCode)}: ${errorMessage}`);
  }, assert.ifError);
  return results;
}

/** Creates two topics that broker 1 leads and that need all three replicas. `fast` is in leader mode. */
function createBoth({ cluster: { world, bootstrap }, until, run }: Simulation): void {
  let isDone = false;
  const client = new SimClient({ name: 'admin', world, seed: 5, bootstrap });
  client.spawn(async () => {
    const configs = { 'min.insync.replicas': '3' };
    const created = await createTopics(await client.connect(), [
      { name: 'safe', assignments: [[1, 2, 3]], configs },
      { name: 'fast', assignments: [[1, 2, 3]], configs: { ...configs, ...leaderMode } },
    ]);
    for (const { error } of created) assert.ifError(error);
    isDone = true;
  }, assert.ifError);
  until('the topics exist', () => isDone);
  run(1_000);
}

test('A34: below min ISR, acks=1 is rejected with the reason, except for the topics in leader mode', () =>
  simulate((simulation) => {
    const { cluster, until, run } = simulation;
    createBoth(simulation);
    cluster.node(3).kill('killed', 'processOnly');
    until('the ISR shrinks', () => cluster.image?.topicByName('safe')?.partitions.get(0)?.isr.length === 2);
    run(1_000);
    const results = produceToBoth(simulation, 1, 30_000);
    until('the response', () => results.length > 0);
    assert.match(results.join('\n'), /^NOT_ENOUGH_REPLICAS: .*jackdaw.acks1.mode=leader\nNONE$/);
  }, planOf(3)));

test('an acks=1 write succeeds although its timeout, which Kafka ignores, is too short for replication', () =>
  simulate((simulation) => {
    createBoth(simulation);
    const results = produceToBoth(simulation, 1, 0);
    simulation.until('the response', () => results.length > 0);
    assert.deepEqual(results, ['NONE', 'NONE']);
  }, planOf(3)));
