/**
 * Tests the recovery of a lost quorum from a voter that lacks the latest metadata. test/docs/disaster-recovery.slow.test.ts
 * follows the manual with real processes.
 */
import assert from 'node:assert/strict';
import { cpSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { setProbes } from '@jackdaw/base';
import { alterConfigs, alterReassignments, describeQuorum } from '@jackdaw/client';
import { freePorts, startCluster, type TestCluster } from '@jackdaw/testing';
import {
  createLogger,
  loadConfig,
  recoverQuorum,
  rejoinQuorum,
  startBroker,
  systemPlatform,
  type BrokerConfig,
  type Platform,
} from '../../../src/index.ts';

interface Fixture {
  readonly cluster: TestCluster;
  readonly configOf: (id: number) => BrokerConfig;
}

async function startThree(t: TestContext, configs: Record<string, string> = {}): Promise<Fixture> {
  // The election after the recovery waits this long for the other brokers, which must be enough for them to start.
  const config = { 'broker.session.timeout.ms': 6_000, 'controller.quorum.election.timeout.ms': 1_000 };
  const cluster = await startCluster({
    brokers: 3,
    topics: { orders: { configs } },
    config: { ...config, 'jackdaw.durability': 'fsync' },
  });
  t.after(() => cluster.stop());
  const addresses = cluster.brokers.map(({ broker }) => `127.0.0.1:${broker?.rpcPort}`);
  const configOf = (id: number): BrokerConfig => {
    const sets = [
      `node.id=${id}`,
      `log.dirs=${join(cluster.directory, String(id))}`,
      `listeners=PLAINTEXT://${cluster.broker(id).address},CONTROLLER://${addresses[id - 1]}`,
      `controller.quorum.voters=${addresses.map((address, i) => `${i + 1}@${address}`).join(',')}`,
    ];
    const loaded = loadConfig({ env: {}, sets });
    return loaded.ok ? loaded.config : assert.fail(loaded.errors.join());
  };
  await cluster.waitForIsr('orders', 3);
  await cluster.produce('orders', ['early']);
  return { cluster, configOf };
}

/** Kills node 1, lets the others move on in a new leader epoch, and then kills them too. */
async function loseQuorumWithoutNodeOne(cluster: TestCluster): Promise<void> {
  await cluster.broker(1).kill();
  await cluster.waitForIsr('orders', 2);
  await cluster.createTopic('late', { replicationFactor: 2 });
  await cluster.produce('late', ['in a late topic']);
  for (const id of [2, 3]) {
    await cluster.broker(id).kill();
    await cluster.broker(id).start();
    await cluster.waitForIsr('orders', 2);
  }
  await cluster.produce('orders', ['late']);
  // A clean shutdown saves the high watermark, so the brokers know that the late record was committed.
  await Promise.all([cluster.broker(2).stop(), cluster.broker(3).stop()]);
}

function hasStray(cluster: TestCluster, id: number, partition: string): boolean {
  return readdirSync(join(cluster.directory, String(id))).some((name) => name.startsWith(partition) && name.endsWith('-stray'));
}

function recover(config: BrokerConfig, platform: Platform = systemPlatform): Promise<void> {
  return recoverQuorum(config, platform, async () => true);
}

async function rejoin(config: BrokerConfig): Promise<void> {
  await rejoinQuorum(config, systemPlatform, async () => undefined);
}

test('records that only a rejoined broker has survive, and an unknown topic is kept as a stray', async (t) => {
  const { cluster, configOf } = await startThree(t);
  await loseQuorumWithoutNodeOne(cluster);
  await recover(configOf(1));
  await rejoin(configOf(2));
  await Promise.all([cluster.broker(1).start(), cluster.broker(2).start()]);
  await cluster.waitForIsr('orders', 2);
  // A reused producer id would make this record look like a duplicate of the late one.
  await cluster.produce('orders', ['after']);
  assert.deepEqual(await cluster.values('orders', { count: 3 }), ['early', 'late', 'after']);
  await cluster.waitFor('a stray', async () => hasStray(cluster, 2, 'late-0'));
  await assert.rejects(recover(configOf(3)), { code: 'ALREADY_RECOVERED' });
});

test('a broker that rejoins too late keeps its extra records until unclean elections are enabled', async (t) => {
  // The survivor must accept a write while it is the only in-sync replica.
  const { cluster, configOf } = await startThree(t, { 'min.insync.replicas': '1' });
  await loseQuorumWithoutNodeOne(cluster);
  await recover(configOf(1));
  await cluster.broker(1).start();
  await cluster.waitForIsr('orders', 1);
  await rejoin(configOf(2));
  await rejoin(configOf(3));
  const late = [cluster.broker(2), cluster.broker(3)];
  await Promise.all(late.map((broker) => broker.start()));
  await cluster.waitFor('a rejected truncation', async () => cluster.logs().includes('keeps its log and stops following'));
  await cluster.produce('orders', ['after']);

  const change = { key: 'unclean.leader.election.enable', operation: 'set', value: 'true' } as const;
  assert.equal((await alterConfigs(await cluster.client(), { type: 'topic', name: 'orders' }, [change])).error, undefined);
  await Promise.all(late.map((broker) => broker.stop().then(() => broker.start())));
  await cluster.waitForIsr('orders', 3);
  assert.deepEqual(await cluster.values('orders', { count: 2 }), ['early', 'after']);
});

test('the log of a reassignment that the survivor missed is kept as a stray', async (t) => {
  const { cluster, configOf } = await startThree(t);
  const moveTo = async (id: number): Promise<void> => {
    await alterReassignments(await cluster.client(), [{ topic: 'orders', partition: 0, replicas: [id] }]);
    await cluster.waitFor(`orders to be on broker ${id} alone`, async () => {
      const { partitions } = await (await cluster.client()).topic('orders', { isFresh: true });
      return partitions[0]?.replicas.join() === String(id);
    });
    await cluster.waitForIsr('orders', 1);
  };
  await moveTo(1);
  // Node 1 continues from a copy of this state, so it misses the next reassignment.
  await cluster.broker(1).stop();
  const [directory, copy] = [join(cluster.directory, '1'), join(cluster.directory, 'copy')];
  cpSync(directory, copy, { recursive: true });
  await cluster.broker(1).start();
  await moveTo(2);
  await cluster.produce('orders', ['only on broker 2']);
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  rmSync(directory, { recursive: true });
  cpSync(copy, directory, { recursive: true });

  await recover(configOf(1));
  await cluster.broker(1).start();
  await cluster.waitForLeader('orders', 0);
  await rejoin(configOf(2));
  await cluster.broker(2).start();
  await cluster.waitFor('a stray', async () => hasStray(cluster, 2, 'orders-0'));
});

test("static voters are recovered from a copy of another node's newer metadata", async (t) => {
  setProbes({ sometimes: () => undefined, buggify: (name) => name.includes('the voters of a new cluster stay those') });
  const { cluster, configOf } = await startThree(t).finally(() => setProbes(null));
  await loseQuorumWithoutNodeOne(cluster);
  const [own, newer] = [join(cluster.directory, '1', 'raft'), join(cluster.directory, '2', 'raft')];
  rmSync(own, { recursive: true });
  cpSync(newer, own, { recursive: true });
  await recoverQuorum(configOf(1), systemPlatform, async ({ hasStaticVoters, partitionsElsewhere }) => {
    assert.ok(hasStaticVoters);
    assert.deepEqual(
      partitionsElsewhere.map(({ topic }) => topic),
      ['orders', 'late'],
    );
    return true;
  });
  for (const id of [2, 3]) await rejoin(configOf(id));
  await Promise.all(cluster.brokers.map((broker) => broker.start()));
  await cluster.waitForIsr('orders', 3);
  assert.deepEqual(await cluster.values('orders', { count: 2 }), ['early', 'late']);
  assert.deepEqual(await cluster.values('late', { count: 1 }), ['in a late topic']);
  assert.deepEqual(
    (await describeQuorum(await cluster.client())).voters.map(({ replicaId }) => replicaId),
    [1],
  );
});

test('a new node joins a recovered quorum, and gets an id that the lost metadata cannot have allocated', async (t) => {
  const { cluster, configOf } = await startThree(t);
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  await recover(configOf(1));
  await cluster.broker(1).start();
  const [clientPort, controllerPort] = await freePorts(2);
  const sets = [
    `log.dirs=${join(cluster.directory, 'new')}`,
    `listeners=PLAINTEXT://127.0.0.1:${clientPort},CONTROLLER://127.0.0.1:${controllerPort}`,
    `controller.quorum.bootstrap.servers=127.0.0.1:${cluster.broker(1).broker?.rpcPort}`,
    'admin.port=-1',
  ];
  const loaded = loadConfig({ env: {}, sets });
  assert.ok(loaded.ok);
  const logger = createLogger({ nodeId: 0, level: 'silent', format: 'json' });
  const joined = await startBroker(loaded.config, { logger, includeProcessMetrics: false });
  try {
    await joined.whenReady;
    assert.equal(joined.nodeId, 103);
  } finally {
    await joined.kill();
  }
});

test('empty nodes join the quorum at their bootstrap servers, although they could form one of their own', async (t) => {
  const cluster = await startCluster({ brokers: 1, config: { 'jackdaw.durability': 'fsync' } });
  t.after(() => cluster.stop());
  const { rpcPort, clusterId } = cluster.broker(1).broker ?? assert.fail('not running');
  const ports = await freePorts(5);
  const voters = [5, 6, 7].map((id, i) => `${id}@127.0.0.1:${ports[i]}`).join();
  const start = async (id: number, i: number) => {
    const sets = [
      `node.id=${id}`,
      `log.dirs=${join(cluster.directory, String(id))}`,
      `listeners=PLAINTEXT://127.0.0.1:${ports[3 + i]},CONTROLLER://127.0.0.1:${ports[i]}`,
      `controller.quorum.voters=${voters}`,
      `controller.quorum.bootstrap.servers=127.0.0.1:${rpcPort}`,
      'admin.port=-1',
    ];
    const loaded = loadConfig({ env: {}, sets });
    assert.ok(loaded.ok);
    const logger = createLogger({ nodeId: id, level: 'silent', format: 'json' });
    return await startBroker(loaded.config, { logger, includeProcessMetrics: false });
  };
  const nodes = await Promise.all([5, 6].map(start));
  try {
    await Promise.all(nodes.map(({ whenReady }) => whenReady));
    for (const node of nodes) assert.equal(node.clusterId, clusterId);
    const { observers } = await describeQuorum(await cluster.client());
    assert.deepEqual(new Set(observers.map(({ replicaId }) => replicaId)), new Set([5, 6]));
  } finally {
    await Promise.all(nodes.map((node) => node.kill()));
  }
});

test('recovery is rejected while it is unsafe, and takes effect entirely or not at all', async (t) => {
  const { cluster, configOf } = await startThree(t);
  await assert.rejects(recover(configOf(1)), { name: 'StorageError', kind: 'exists' });
  await cluster.broker(1).stop();
  await cluster.controller();
  await assert.rejects(recover(configOf(1)), { code: 'QUORUM_AVAILABLE' });
  await assert.rejects(rejoin(configOf(1)), { code: 'QUORUM_AVAILABLE' });
  await cluster.broker(2).kill();
  await assert.rejects(recover(configOf(1)), { code: 'QUORUM_AVAILABLE' });
  await cluster.broker(3).kill();

  const crashing = (when: 'before' | 'after'): Platform => ({
    ...systemPlatform,
    openDatabase: async (directory) => {
      const database = await systemPlatform.openDatabase(directory);
      const write: typeof database.write = async (operations, isSynced) => {
        if (when === 'after') await database.write(operations, isSynced);
        throw new Error(`crashed ${when} the first write`);
      };
      return { ...database, write };
    },
  });
  await assert.rejects(recover(configOf(1), crashing('before')), /crashed before/);
  await assert.rejects(recover(configOf(1), crashing('after')), /crashed after/);
  await assert.rejects(recover(configOf(1)), { code: 'ONLY_VOTER' });
  await assert.rejects(rejoin(configOf(1)), { code: 'ONLY_VOTER' });
  await cluster.broker(1).start();
  assert.equal(await cluster.controller(), 1);
});
