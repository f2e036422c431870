/**
 * Tests delayed and scheduled delivery in simulated clusters whose clocks are skewed or jump.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Partition } from '@jackdaw/broker';
import { Producer, type ProducerRecord } from '@jackdaw/client';
import { whatIsNotAtRest } from '../src/cluster/at-rest.ts';
import type { RunPlan, TopicPlan } from '../src/cluster/plan.ts';
import { SimClient } from '../src/node/sim-client.ts';
import type { SimNode } from '../src/node/sim-node.ts';
import { simulate, type Simulation } from './faults/world.ts';

const hourMs = 3_600_000;

function topicOf(name: string, configs: TopicPlan['configs'] = {}): TopicPlan {
  return { name, partitions: 1, replicationFactor: 3, minInsyncReplicas: 2, configs };
}

function delayedBy(delayMs: number): Partial<RunPlan> {
  return {
    topics: [topicOf('slow', { 'jackdaw.delivery.delay.ms': String(delayMs), 'message.timestamp.type': 'LogAppendTime' })],
  };
}

function produce({ cluster, until }: Simulation, record: ProducerRecord): void {
  const { world, bootstrap } = cluster;
  const client = new SimClient({ name: `writer-${world.loop.executed}`, world, seed: 1, bootstrap });
  let isSent = false;
  const send = async (): Promise<void> => {
    await new Producer(await client.connect(), { idempotent: true }).send(record);
    isSent = true;
  };
  client.spawn(send, assert.ifError);
  until('the record is acknowledged', () => isSent);
  client.process.die('killed');
}

function leaderOf({ cluster }: Simulation, topic: string): { node: SimNode; partition: Partition } | undefined {
  return [...cluster.replicas()].find(({ partition }) => partition.topicName === topic && partition.leader !== null);
}

const visibleEnd = (simulation: Simulation): number | null =>
  leaderOf(simulation, 'slow')?.partition.bounds.visibleEndOffset ?? null;

function moveClocks({ cluster }: Simulation, byMs: number): void {
  for (const { clockFault } of cluster.nodes) clockFault.wallOffsetMs += byMs;
}

test('A28: a new leader whose clock is an hour behind keeps visible records visible, and delays new ones correctly', () =>
  simulate((simulation) => {
    const { until } = simulation;
    produce(simulation, { topic: 'slow', value: 'one' });
    assert.equal(visibleEnd(simulation), 0);
    until('it is visible', () => visibleEnd(simulation) === 1);
    moveClocks(simulation, -hourMs);
    leaderOf(simulation, 'slow')?.node.kill('killed', 'processOnly');
    until('a new leader tells an end', () => visibleEnd(simulation) !== null);
    assert.equal(visibleEnd(simulation), 1);
    produce(simulation, { topic: 'slow', value: 'two' });
    assert.equal(visibleEnd(simulation), 1);
    until('the second is visible', () => visibleEnd(simulation) === 2, 2_100);
  }, delayedBy(2_000)));

test('A28: visible records stay visible after all machines lose power and their clocks go back', () =>
  simulate((simulation) => {
    const { cluster, until } = simulation;
    produce(simulation, { topic: 'slow', value: 'one' });
    until('it is visible', () => visibleEnd(simulation) === 1);
    for (const node of cluster.nodes) node.kill('power', 'random');
    moveClocks(simulation, -hourMs);
    for (const node of cluster.nodes) node.start();
    until('a new leader tells an end', () => visibleEnd(simulation) !== null);
    assert.equal(visibleEnd(simulation), 1);
  }, delayedBy(500)));

test('A29: a delayed record becomes visible within a second after the clock jumps to its due time', () =>
  simulate((simulation) => {
    produce(simulation, { topic: 'slow', value: 'one' });
    simulation.run(3_000);
    assert.equal(visibleEnd(simulation), 0);
    moveClocks(simulation, hourMs);
    simulation.until('it is visible', () => visibleEnd(simulation) === 1, 1_100);
  }, delayedBy(hourMs)));

const withSchedules = { topics: [topicOf('orders'), topicOf('later', { 'jackdaw.schedule.enable': 'true' })] };
const delivered = (simulation: Simulation): number | undefined => leaderOf(simulation, 'orders')?.partition.highWatermark;

function scheduleInAnHour(simulation: Simulation): void {
  simulation.until('all is at rest', () => whatIsNotAtRest(simulation.cluster) === null);
  const headers = [
    { key: 'deliver-after', value: '1h' },
    { key: 'deliver-to', value: 'orders' },
  ];
  produce(simulation, { topic: 'later', value: 'one', headers });
}

test('D16: a scheduled record is delivered within a second after the clock jumps to its due time', () =>
  simulate((simulation) => {
    scheduleInAnHour(simulation);
    simulation.run(3_000);
    assert.equal(delivered(simulation), 0);
    moveClocks(simulation, hourMs);
    simulation.until('it is delivered', () => delivered(simulation) === 1, 1_100);
  }, withSchedules));

test('A13: the leader of a schedule topic starts no delivery round while it is below min.insync.replicas', () =>
  simulate(
    (simulation) => {
      const { cluster, until, run } = simulation;
      scheduleInAnHour(simulation);
      const follower = leaderOf(simulation, 'later')?.partition.leader?.replicas.at(-1);
      assert.ok(follower !== undefined);
      cluster.node(follower).kill('killed', 'processOnly');
      until('the ISR is too small', () => leaderOf(simulation, 'later')?.partition.leader?.isUnderMinIsr === true);
      const logEnd = (): number | undefined => leaderOf(simulation, 'later')?.partition.log?.logEndOffset;
      const before = logEnd();
      moveClocks(simulation, hourMs);
      run(3_000);
      assert.equal(logEnd(), before);
      cluster.node(follower).start();
      until('it is delivered', () => delivered(simulation) === 1);
    },
    { topics: withSchedules.topics.map((topic) => ({ ...topic, minInsyncReplicas: 3 })) },
  ));
