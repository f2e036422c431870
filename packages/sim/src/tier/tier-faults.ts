/** The faults that the simulator injects into a cluster with tiered storage. Each fault ends before the next one begins. */
import { Buffer } from 'node:buffer';
import { expectDefined } from '@jackdaw/base';
import {
  alterReassignments,
  Consumer,
  createTopics,
  deleteRecords,
  electLeaders,
  listReassignments,
  Producer,
  type Cluster,
} from '@jackdaw/client';
import { CheckFailure } from '../checks/check.ts';
import type { SimNode } from '../node/sim-node.ts';
import { tieredConfigs, topic, type TierApplications } from './tier-applications.ts';
import type { TierStage } from './tier-stage.ts';

export interface FaultContext {
  readonly stage: TierStage;
  readonly cluster: Cluster;
  readonly applications: TierApplications;
}

export const tierFaults: Readonly<Record<string, (context: FaultContext) => Promise<void>>> = {
  'crash a leader': async ({ stage }) => crash(stage, await leaderOf(stage, topic, stage.prng.below(2))),
  'crash all brokers': async ({ stage }) => {
    await Promise.all(stage.nodes.map((node) => crash(stage, node)));
  },

  // The isolated leader can still reach the object store, so it keeps uploading at the same time as its successor.
  'isolate a leader': async ({ stage }) => isolate(stage, await leaderOf(stage, topic, stage.prng.below(2))),

  'pause a leader': async ({ stage }) => {
    const durationMs = stage.prng.between(6_000, 15_000);
    (await leaderOf(stage, topic, stage.prng.below(2))).pause(durationMs);
    await stage.sleep(durationMs);
  },

  'store hangs': (context) =>
    whileStoreHangs(context.stage, async () => {
      await context.stage.sleep(context.stage.prng.between(1_000, 8_000));
      await expectTailUnaffected(context);
      await expectOutageReported(context.stage);
    }),

  'store hangs while the leaders change': (context) =>
    whileStoreHangs(context.stage, async () => {
      await crash(context.stage, await leaderOf(context.stage, topic, 0));
      await context.stage.sleep(10_000);
      await expectTailUnaffected(context);
    }),

  'store is slower than a fetch waits': async ({ stage }) => {
    const { weather } = stage.store;
    stage.store.weather = { ...weather, maxLatencyMs: 4_000 };
    await stage.sleep(stage.prng.between(10_000, 25_000));
    stage.store.weather = weather;
  },

  'delete records': async ({ stage, cluster, applications }) => {
    const record = applications.partitions[stage.prng.chance(0.5) ? 0 : 1];
    const [beforeOffset = 0] = stage.prng.shuffled([...record.acknowledged.keys()]);
    record.deletableBelow = Math.max(record.deletableBelow, beforeOffset);
    await stage.retrying('delete records', () => deleteRecords(cluster, [{ topic, partition: record.partition, beforeOffset }]));
    record.deletedBelow = Math.max(record.deletedBelow, beforeOffset);
    await crash(stage, await leaderOf(stage, topic, record.partition));
  },

  'move a replica away and back': async ({ stage, cluster }) => {
    const [partition, ids] = [stage.prng.below(2), stage.prng.shuffled([1, 2, 3])];
    for (const replicas of [ids.slice(1), ids]) {
      await stage.retrying('reassign', () => alterReassignments(cluster, [{ topic, partition, replicas }]));
      await stage.until('ReassignmentEnds', 90_000, async () =>
        (await listReassignments(cluster)).length === 0 ? null : 'moving',
      );
    }
  },

  'elect a stale replica': (context) => electStaleReplica(context, { failsBack: false }),
  'elect a stale replica, and fail back before it has uploaded': (context) => electStaleReplica(context, { failsBack: true }),
};

/** Kills a node or cuts its power, and restarts it. */
export async function crash(stage: TierStage, node: SimNode): Promise<void> {
  stage.note(`${node.host} crashes`);
  if (stage.prng.chance(0.5)) node.kill('killed', 'processOnly');
  else node.kill('power', 'random');
  await stage.sleep(stage.prng.between(200, 10_000));
  node.start();
  await stage.sleep(5_000);
}

/** Cuts a node off from the other nodes for a while, but not from clients or the store. */
export async function isolate(stage: TierStage, { host }: SimNode): Promise<void> {
  const { network } = stage.world;
  const links = stage.nodes.flatMap((other) =>
    other.host === host ? [] : [[host, other.host] as const, [other.host, host] as const],
  );
  for (const [from, to] of links) network.block(from, to);
  await stage.sleep(stage.prng.between(6_000, 20_000));
  for (const [from, to] of links) network.open(from, to);
}

export async function leaderOf(stage: TierStage, name: string, partition: number): Promise<SimNode> {
  const find = (): SimNode | undefined =>
    stage.nodes.find(({ services }) => Boolean(services?.replicas.get(name, partition)?.leader));
  let leader = find();
  await stage.until('Convergence', 60_000, () => ((leader = find()) === undefined ? `${name}-${partition} has no leader` : null));
  return expectDefined(leader, 'the wait has ended');
}

export async function whileStoreHangs(stage: TierStage, during: () => Promise<void>): Promise<void> {
  for (const { host } of stage.nodes) stage.store.cutOff.add(host);
  await during();
  stage.store.cutOff.clear();
}

/**
 * Checks that a consumer promptly receives a new record, even while it is waiting for tiered records of another partition (H5).
 */
async function expectTailUnaffected({ stage, cluster, applications }: FaultContext): Promise<void> {
  const producer = new Producer(cluster);
  const { offset } = await producer.send({ topic, partition: 0, value: 'tail' });
  await producer.close();
  const consumer = new Consumer(await stage.connect(), { autoOffsetReset: 'none' });
  consumer.assign([
    { topic, partition: 1, start: applications.partitions[1].deletableBelow },
    { topic, partition: 0, start: offset },
  ]);
  await stage.until('TailIsUnaffected', 12_000, async () =>
    (await consumer.poll(500)).some(({ partition }) => partition === 0) ? null : `offset ${offset} is not delivered`,
  );
  await consumer.close();
}

function expectOutageReported(stage: TierStage): Promise<void> {
  return stage.until('OutageIsReported', 15_000, () => {
    const silent = stage.nodes.find(({ services }) => services?.features.tier.warnings?.().length === 0);
    return silent === undefined ? null : `${silent.host} has no warning`;
  });
}

/**
 * Forces an unclean election. Checks that the partition's log is then the new leader's, although the object store has later
 * records from the old leader (H3).
 */
async function electStaleReplica({ stage, cluster }: FaultContext, { failsBack }: { failsBack: boolean }): Promise<void> {
  const name = `stale-${Math.floor(stage.world.loop.nowMs)}`;
  const topicPartition = { topic: name, partition: 0 };
  await stage.retrying('create a topic', () => createTopics(cluster, [{ name, replicationFactor: 2, configs: tieredConfigs }]));
  const write = async (label: string, count: number): Promise<string[]> => {
    const producer = new Producer(cluster);
    const values = Array.from({ length: count }, (_, i) => `${label} ${i}`);
    for (const value of values) {
      await producer.send({ ...topicPartition, value });
      await stage.sleep(stage.prng.between(0, 1_000));
    }
    await producer.close();
    return values;
  };
  const whenOffloaded = (node: SimNode): Promise<void> =>
    stage.until('UploadsContinue', 120_000, () => {
      const bounds = node.services?.replicas.get(name, 0)?.bounds;
      return bounds !== undefined && bounds.localLogStartOffset === bounds.logEndOffset ? null : `${name} stays on disk`;
    });
  const shared = await write('shared', stage.prng.between(1, 6));
  await stage.until('Convergence', 60_000, () => {
    const ends = stage.nodes.flatMap(({ services }) => services?.replicas.get(name, 0)?.highWatermark ?? []);
    return ends.length === 2 && ends.every((end) => end === shared.length) ? null : `${name} is not replicated`;
  });
  const leader = await leaderOf(stage, name, 0);
  const stale = expectDefined(
    stage.nodes.find((node) => node !== leader && node.services?.replicas.get(name, 0) !== undefined),
    'the topic has two replicas',
  );
  stale.kill('killed', 'processOnly');
  await write('lost', stage.prng.between(1, 8));
  await whenOffloaded(leader);
  leader.kill('killed', 'processOnly');
  if (failsBack) stage.store.cutOff.add(stale.host);
  stale.start();
  await stage.until('Convergence', 90_000, async () => {
    await electLeaders(cluster, 'unclean', [topicPartition]);
    return stale.services?.replicas.get(name, 0)?.leader ? null : `${name} has no leader`;
  });
  const expected = [...shared, ...(await write('new', stage.prng.between(failsBack ? 9 : 1, 12)))];
  if (!failsBack) await whenOffloaded(stale);
  leader.start();
  if (failsBack) {
    await stage.until('Convergence', 90_000, () =>
      stale.services?.replicas.get(name, 0)?.desired.state.isr.length === 2 ? null : `${name} is under-replicated`,
    );
    stale.kill('killed', 'processOnly');
    await whenOffloaded(await leaderOf(stage, name, 0));
    stage.store.cutOff.clear();
    stale.start();
  }
  const consumer = new Consumer(cluster);
  consumer.assign([{ ...topicPartition, start: 'earliest' }]);
  const found: string[] = [];
  await stage.until('FinalRead', 120_000, async () => {
    for (const { value } of await consumer.poll(500)) found.push(Buffer.from(value ?? []).toString());
    return found.length >= expected.length ? null : `${name} has only ${found.join()}`;
  });
  await consumer.close();
  if (found.join() !== expected.join()) throw new CheckFailure('TierAgreesWithLeader', `${name} has ${found.join()}`);
  await stage.sleep(5_000);
}
