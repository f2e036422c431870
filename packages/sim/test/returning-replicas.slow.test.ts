/** Tests replicas of a compacted topic that return after tombstones and transaction markers have expired (B21). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, electLeaders, Producer, TransactionalProducer } from '@jackdaw/client';
import type { PartitionLog } from '@jackdaw/log';
import { jackdawVersionFeature } from '@jackdaw/metadata';
import { newestRecords } from '../src/checks/compacted-log.ts';
import { calmPlan } from '../src/cluster/draw-plan.ts';
import type { SimNode } from '../src/node/sim-node.ts';
import { fastFailover } from '../src/scenarios/scenario.ts';
import { operate } from './faults/operator.ts';
import { simulate, type Simulation } from './faults/world.ts';

const topic = 'users';
const partition = 0;
const bigValue = 'x'.repeat(2_000);

/** A topic with three replicas on brokers 2 to 4. Node 1 is the controller. */
class Users {
  readonly simulation: Simulation;
  /** How often the log of each broker has been seen to shrink to nothing. */
  readonly recopies = new Map<number, number>();
  readonly #endOffsets = new Map<PartitionLog, number>();

  constructor(simulation: Simulation) {
    this.simulation = simulation;
    this.until('the topic is fully replicated', () => this.state?.isr.length === 3);
  }

  get state() {
    return this.simulation.cluster.image?.topicByName(topic)?.partitions.get(partition);
  }

  /** The leader, and then its followers. */
  get nodes(): [SimNode, SimNode, SimNode] {
    const { leader, replicas } = this.state ?? assert.fail('no topic');
    const ids = [leader, ...replicas.filter((id) => id !== leader)];
    return ids.map((id) => this.simulation.cluster.node(id)) as [SimNode, SimNode, SimNode];
  }

  logOf(node: SimNode): PartitionLog {
    return node.services?.logManager.get(topic, partition) ?? assert.fail(`node ${node.id} has no log`);
  }

  endOffsetOf(node: SimNode): number {
    return node.services?.logManager.get(topic, partition)?.logEndOffset ?? -1;
  }

  keysOf(node: SimNode): string[] {
    return newestRecords(this.logOf(node), node.disk)
      .split(' ')
      .map((text) => text.split('=')[0] ?? '')
      .filter((key) => key !== 'filler');
  }

  hasFormerFiles(node: SimNode): boolean {
    return node.disk.list(this.logOf(node).directory).some((name) => name.endsWith('.former'));
  }

  until(what: string, condition: () => boolean): void {
    this.simulation.until(
      what,
      () => {
        for (const { id, services } of this.simulation.cluster.nodes) {
          const log = services?.logManager.get(topic, partition);
          if (log === undefined) continue;
          const isEmptied = log.logEndOffset === 0 && (this.#endOffsets.get(log) ?? 0) > 0;
          if (isEmptied) this.recopies.set(id, (this.recopies.get(id) ?? 0) + 1);
          this.#endOffsets.set(log, log.logEndOffset);
        }
        return condition();
      },
      120_000,
    );
  }

  run(durationMs: number): void {
    const { loop } = this.simulation.cluster.world;
    const endMs = loop.nowMs + durationMs;
    this.until('time passes', () => loop.nowMs >= endMs);
  }

  write(records: Record<string, string | null>): void {
    operate(this.simulation, 'write', async (cluster) => {
      const producer = new Producer(cluster, { idempotent: false });
      for (const [key, value] of Object.entries(records)) await producer.send({ topic, partition, key, value });
      await producer.close();
    });
  }

  /** Lets the running replicas compact several times, with more than a short `delete.retention.ms` in between. */
  compact(): void {
    for (let round = 0; round < 5; round++) {
      this.write({ filler: 'x' });
      this.run(400);
    }
  }

  configure(key: string, value: string): void {
    operate(this.simulation, `set ${key}`, async (cluster) => {
      const { error } = await alterConfigs(cluster, { type: 'topic', name: topic }, [{ key, operation: 'set', value }]);
      assert.equal(error, undefined);
    });
  }

  kill(node: SimNode): void {
    node.kill('killed', 'processOnly');
    this.until('the broker has left the ISR', () => this.state?.isr.includes(node.id) === false);
  }

  rejoin(node: SimNode): void {
    if (!node.isRunning) node.start();
    this.until('the broker is in sync', () => this.state?.isr.includes(node.id) === true);
    this.run(500);
  }

  /**
   * Makes a follower miss the tombstone of `ann`, and throttles its copy of the 100 other keys. Returns when it is a third done.
   */
  beginSlowCopy(node: SimNode): void {
    this.write({ ann: 'private', ...Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`key${i}`, bigValue])) });
    this.kill(node);
    this.write({ ann: null });
    this.compact();
    this.configure('leader.replication.throttled.replicas', '*');
    operate(this.simulation, 'throttle', async (cluster) => {
      const change = { key: 'leader.replication.throttled.rate', operation: 'set', value: '5000' } as const;
      for (const id of [2, 3, 4].filter((one) => one !== node.id))
        assert.equal((await alterConfigs(cluster, { type: 'broker', name: `${id}` }, [change])).error, undefined);
    });
    node.start();
    this.until('the copy is under way', () => this.recopies.has(node.id) && this.endOffsetOf(node) > 30);
    assert.ok(this.endOffsetOf(node) < 90, `the copy is already at offset ${this.endOffsetOf(node)}`);
  }
}

function withUsers(work: (users: Users) => void, deleteRetentionMs = 100): Promise<void> {
  const plan = calmPlan(7);
  const template = plan.nodes[0] ?? assert.fail('a plan has nodes');
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': `${deleteRetentionMs}`,
    'min.cleanable.dirty.ratio': '0',
    'segment.ms': '100',
  };
  return simulate((simulation) => work(new Users(simulation)), {
    nodes: [1, 2, 3, 4].map((id) => ({ ...template, id, roles: id === 1 ? 'controller' : 'broker' })),
    voters: [1],
    topics: [{ name: topic, partitions: 1, replicationFactor: 3, minInsyncReplicas: 1, configs }],
    settings: {
      ...plan.settings,
      ...fastFailover,
      'log.cleaner.backoff.ms': '50',
      'auto.leader.rebalance.enable': 'false',
      'replica.lag.time.max.ms': '1000',
      'replica.fetch.max.bytes': '5000',
      'transaction.state.log.num.partitions': '1',
      'transaction.state.log.min.isr': '1',
    },
  });
}

test('B21: a deleted key stays deleted, although leadership has moved to a replica that copied the compacted log', () =>
  withUsers((users) => {
    const [leader, first, second] = users.nodes;
    users.write({ ann: 'private', bob: 'kept' });
    users.kill(first);
    users.kill(second);
    users.write({ ann: null });
    users.compact();
    users.configure('cleanup.policy', 'delete');
    users.rejoin(first);
    users.kill(leader);
    users.rejoin(second);
    for (const node of [first, second]) {
      assert.deepEqual([users.keysOf(node), users.recopies.get(node.id), users.hasFormerFiles(node)], [['bob'], 1, false]);
    }
  }));

test('B21: an aborted transaction stays aborted on a replica that missed its marker', () =>
  withUsers((users) => {
    const [leader, , absent] = users.nodes;
    operate(users.simulation, 'write transactions', async (cluster) => {
      const producer = await TransactionalProducer.open(cluster, { transactionalId: 'drafts' });
      producer.begin();
      await producer.send({ topic, partition, key: 'aborted', value: 'x' });
      absent.kill('killed', 'processOnly');
      await producer.abort();
      for (let i = 0; i < 6; i++) {
        producer.begin();
        await producer.send({ topic, partition, key: 'committed', value: 'x' });
        await producer.commit();
      }
      await producer.close();
    });
    users.compact();
    users.rejoin(absent);
    const log = users.logOf(absent);
    assert.deepEqual([users.keysOf(leader), users.keysOf(absent)], [['committed'], ['committed']]);
    assert.deepEqual([users.recopies.get(absent.id), log.lastStableOffset(log.logEndOffset)], [1, log.logEndOffset]);
  }));

test('B21: an absence within delete.retention.ms costs no copy, despite compactions and restarts of the other brokers', () =>
  withUsers((users) => {
    const [leader, follower, absent] = users.nodes;
    users.write({ ann: 'private', bob: '1' });
    users.kill(absent);
    users.write({ ann: null, bob: '2' });
    users.write({ bob: '3' });
    users.compact();
    for (const node of [leader, follower]) {
      users.kill(node);
      users.rejoin(node);
    }
    users.rejoin(absent);
    assert.deepEqual([users.keysOf(absent), users.recopies.size], [['bob'], 0]);
  }, 86_400_000));

test('B21: a slow copy finishes without starting over, while keys are deleted and the follower restarts', () =>
  withUsers((users) => {
    const [leader, , absent] = users.nodes;
    users.beginSlowCopy(absent);
    users.write({ key0: null });
    users.compact();
    assert.ok(users.endOffsetOf(absent) < 100);
    absent.kill('power', 'random');
    users.write({ key1: null });
    users.compact();
    users.rejoin(absent);
    assert.equal(users.keysOf(absent).length, 98);
    assert.deepEqual([users.keysOf(absent), users.recopies.get(absent.id)], [users.keysOf(leader), 1]);
  }));

test('B21: a copy starts over under a new leader, which has let a tombstone expire meanwhile', () =>
  withUsers((users) => {
    const [leader, follower, absent] = users.nodes;
    users.beginSlowCopy(absent);
    users.write({ key0: null });
    users.compact();
    users.kill(leader);
    users.rejoin(absent);
    assert.equal(users.keysOf(absent).length, 99);
    assert.deepEqual([users.keysOf(absent), users.recopies.get(absent.id)], [users.keysOf(follower), 2]);
  }));

test('B21: a leader that returns does not vouch for a copy that another leader has continued', () =>
  withUsers((users) => {
    const [leader, , absent] = users.nodes;
    users.beginSlowCopy(absent);
    const { copies } = users.logOf(leader).current.segments;
    assert.ok(copies.has(absent.id));
    leader.pause(3_000);
    users.until('another broker leads', () => users.state?.leader !== leader.id);
    users.rejoin(leader);
    operate(users.simulation, 'elect', (cluster) => electLeaders(cluster, 'preferred', [{ topic, partition }]));
    users.until('the broker leads again', () => leader.services?.replicas.get(topic, partition)?.leader !== null);
    assert.equal(copies.has(absent.id), false);
  }));

test('B21: a replica that is elected uncleanly during its copy leads with its former records', () =>
  withUsers((users) => {
    const [leader, follower, absent] = users.nodes;
    users.beginSlowCopy(absent);
    for (const node of [leader, follower, absent]) node.kill('power', 'random');
    users.run(2_000);
    absent.start();
    users.run(2_000);
    operate(users.simulation, 'elect', (cluster) => electLeaders(cluster, 'unclean', [{ topic, partition }]));
    users.write({ bob: 'new' });
    assert.equal(users.state?.leader, absent.id);
    assert.deepEqual([users.keysOf(absent).length, users.hasFormerFiles(absent)], [102, false]);
  }));

test('below jackdaw.version 8 no follower is asked to copy its log afresh, because 0.8.0 would stop following', () =>
  withUsers((users) => {
    const [leader, , absent] = users.nodes;
    leader.services?.image().replay({ type: 'featureLevel', name: jackdawVersionFeature, featureLevel: 7 });
    users.write({ ann: 'private' });
    users.kill(absent);
    users.write({ ann: null });
    users.compact();
    users.rejoin(absent);
    assert.equal(users.recopies.size, 0);
  }));
