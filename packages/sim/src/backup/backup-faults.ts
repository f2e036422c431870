/** The faults that the simulator injects into a cluster with continuous backup. Each fault ends before the next one begins. */
import { expectDefined } from '@jackdaw/base';
import { alterConfigs, createTopics, deleteRecords, deleteTopics, electLeaders, Producer, type Cluster } from '@jackdaw/client';
import { CheckFailure } from '../checks/check.ts';
import type { SimNode } from '../node/sim-node.ts';
import { crash, isolate, leaderOf, whileStoreHangs } from '../tier/tier-faults.ts';
import type { TierStage } from '../tier/tier-stage.ts';
import type { BackupApplications } from './backup-applications.ts';
import type { PointWatch } from './backup-checks.ts';
import { contentOfPoint } from './point-content.ts';

export interface BackupContext {
  readonly stage: TierStage;
  readonly cluster: Cluster;
  readonly applications: BackupApplications;
  readonly watch: PointWatch;
}

export const backupFaults: Readonly<Record<string, (context: BackupContext) => Promise<void>>> = {
  'crash a broker': ({ stage }) => crash(stage, anyNode(stage)),
  'crash the backup leader': ({ stage }) => crash(stage, stage.node(1)),
  'crash all brokers': async ({ stage }) => {
    await Promise.all(stage.nodes.map((node) => crash(stage, node)));
  },
  'isolate a broker': ({ stage }) => isolate(stage, anyNode(stage)),

  // Pauses the broker that leads the backup until it is replaced. It then resumes in the middle of a backup round or a garbage
  // collection.
  'pause the backup leader': async ({ stage }) => {
    const durationMs = stage.prng.between(6_000, 15_000);
    stage.node(1).pause(durationMs);
    await stage.sleep(durationMs);
  },

  // Delays random links, so that the brokers receive each step of taking a restore point at different times.
  'slow links': async ({ stage }) => {
    const { network } = stage.world;
    const links = stage.nodes.flatMap((from) => stage.nodes.map((to) => [from.host, to.host] as const));
    for (let i = 0; i < 5; i++) {
      for (const [from, to] of links) network.slow(from, to, stage.prng.chance(0.4) ? stage.prng.between(10, 80) : 0);
      await stage.sleep(4_000);
    }
    for (const [from, to] of links) network.slow(from, to, 0);
  },

  'store hangs': (context) =>
    whileTombstonesExpire(context, () => whileStoreHangs(context.stage, () => expectOutageIsHarmless(context))),

  // Slows the object store, so that compaction runs after a restore point's end offsets are recorded and before its data is
  // uploaded.
  'store is slow': (context) =>
    whileTombstonesExpire(context, async () => {
      const { stage } = context;
      const { weather } = stage.store;
      stage.store.weather = { ...weather, maxLatencyMs: 4_000 };
      await stage.sleep(stage.prng.between(15_000, 30_000));
      stage.store.weather = weather;
    }),

  'delete records': async ({ stage, cluster, applications }) => {
    const [beforeOffset = 0] = stage.prng.shuffled([...applications.events.keys()]);
    await stage.retrying('delete records', () => deleteRecords(cluster, [{ topic: 'events', partition: 0, beforeOffset }]));
  },

  'create topics': async ({ stage, cluster }) => {
    const names = Array.from({ length: 20 }, (_, i) => `new-${Math.floor(stage.world.loop.nowMs)}-${i}`);
    for (const name of names) {
      await stage.retrying('create a topic', () => createTopics(cluster, [{ name, partitions: 1 }]));
      await stage.sleep(stage.prng.below(200));
    }
    await stage.retrying('delete the topics', () => deleteTopics(cluster, names));
  },

  'elect a stale replica': electStaleReplica,
};

function anyNode(stage: TierStage): SimNode {
  return stage.node(stage.prng.between(1, stage.nodes.length));
}

/**
 * Runs a fault with a short `delete.retention.ms` on the compacted topic. The other faults keep tombstones for longer, because a
 * follower that is down for longer than the retention would miss tombstones even without a backup.
 */
async function whileTombstonesExpire({ stage, cluster, watch }: BackupContext, during: () => Promise<void>): Promise<void> {
  const setRetention = (value: string): Promise<void> =>
    stage.until('Convergence', 60_000, async () => {
      const change = { key: 'delete.retention.ms', operation: 'set', value } as const;
      return (await alterConfigs(cluster, { type: 'topic', name: 'state' }, [change])).error?.message ?? null;
    });
  await setRetention('3000');
  await watch.nextPoint();
  await during();
  if (stage.prng.chance(0.5)) await watch.nextPoint();
  await setRetention('86400000');
  await stage.sleep(5_000);
}

async function expectOutageIsHarmless({ stage, applications }: BackupContext): Promise<void> {
  await stage.sleep(5_000);
  const [events, commits] = [applications.events.size, applications.committed.size];
  await stage.sleep(5_000);
  if (applications.events.size < events + 5 || applications.committed.size < commits + 5) {
    throw new CheckFailure('ProducersAreUnaffected', 'the applications have slowed down while the store hangs');
  }
  await stage.until('OutageIsReported', 30_000, () => {
    const silent = stage.nodes.find(({ services }) => services?.features.backup.warnings().length === 0);
    return silent === undefined ? null : `${silent.host} has no warning`;
  });
}

/**
 * Forces an unclean election. Checks that the next restore point has the new leader's records, although the backup already has
 * different records at those offsets.
 */
async function electStaleReplica({ stage, cluster, watch }: BackupContext): Promise<void> {
  const name = `stale-${Math.floor(stage.world.loop.nowMs)}`;
  const topicPartition = { topic: name, partition: 0 };
  const configs = { 'min.insync.replicas': '1' };
  await stage.retrying('create a topic', () => createTopics(cluster, [{ name, partitions: 1, replicationFactor: 2, configs }]));
  const write = async (label: string, count: number): Promise<string[]> => {
    const producer = new Producer(cluster);
    const values = Array.from({ length: count }, (_, i) => `${label} ${i}`);
    for (const value of values) await producer.send({ ...topicPartition, value });
    await producer.close();
    return values;
  };
  const expectBackedUp = async (expected: readonly string[]): Promise<void> => {
    const content = await contentOfPoint(await watch.nextPoint());
    const values = (await content.partition(name, 0)).records.map(({ value }) => value).join();
    if (values !== expected.join()) throw new CheckFailure('BackupAgreesWithLeader', `${content.name} has ${values} in ${name}`);
  };
  const shared = await write('shared', stage.prng.between(1, 6));
  await expectBackedUp(shared);
  const leader = await leaderOf(stage, name, 0);
  const stale = expectDefined(
    stage.nodes.find((node) => node !== leader && node.services?.replicas.get(name, 0) !== undefined),
    'the topic has two replicas',
  );
  await stage.until('Convergence', 60_000, () =>
    stale.services?.replicas.get(name, 0)?.highWatermark === shared.length ? null : `${name} is not replicated`,
  );
  stale.kill('killed', 'processOnly');
  await expectBackedUp([...shared, ...(await write('lost', stage.prng.between(1, 4)))]);
  let replaced: string[] = [];
  // Keep the object store unreachable, so that no backup round sees the new leader's log while it is still shorter than the
  // backup.
  await whileStoreHangs(stage, async () => {
    leader.kill('killed', 'processOnly');
    stale.start();
    await stage.until('Convergence', 90_000, async () => {
      await electLeaders(cluster, 'unclean', [topicPartition]);
      return stale.services?.replicas.get(name, 0)?.leader ? null : `${name} has no leader`;
    });
    replaced = await write('new', stage.prng.between(3, 8));
    leader.start();
  });
  await expectBackedUp([...shared, ...replaced]);
  await stage.retrying('delete the topic', () => deleteTopics(cluster, [name]));
}
