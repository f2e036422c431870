/** Tests that each remedy frees a full disk within seconds, with long intervals and all records in one segment (B10). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alterConfigs, createTopics, deleteRecords, deleteTopics, Producer, type Cluster } from '@jackdaw/client';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const recordBytes = 30_000;
const recordCount = 100;
const withinMs = 8_000;
const settings = {
  // The producer keeps writing while a full follower holds up the commits.
  'jackdaw.acks1.mode': 'leader',
  'log.retention.check.interval.ms': '300000',
  'log.segment.delete.delay.ms': '60000',
  'remote.log.storage.system.enable': 'true',
  'remote.log.manager.task.interval.ms': '300000',
  'jackdaw.store.url': 'file:///store',
};

type Remedy = (connection: Cluster) => Promise<unknown>;

function setConfig(type: 'topic' | 'broker', key: string, value: string): Remedy {
  return async (connection) => {
    const resource = { type, name: type === 'topic' ? 'bulk' : '' };
    const { error } = await alterConfigs(connection, resource, [{ key, operation: 'set', value }]);
    assert.ifError(error);
  };
}

const remedies: Record<string, { readonly apply: Remedy; readonly configs?: Record<string, string> }> = {
  'a lower retention.ms': { apply: setConfig('topic', 'retention.ms', '1000') },
  'retention.bytes=0': { apply: setConfig('topic', 'retention.bytes', '0') },
  'a retention.bytes that keeps a record': { apply: setConfig('topic', 'retention.bytes', '1') },
  'a lower log.retention.ms': { apply: setConfig('broker', 'log.retention.ms', '1000') },
  'a lower local.retention.ms': {
    apply: setConfig('topic', 'local.retention.ms', '1000'),
    configs: { 'remote.storage.enable': 'true' },
  },
  'a trim': { apply: (connection) => deleteRecords(connection, [{ topic: 'bulk', partition: 0, beforeOffset: -1 }]) },
  'deleting the topic': { apply: (connection) => deleteTopics(connection, ['bulk']) },
};

/** Broker 1 leads. */
const layouts: Record<string, { readonly replicas: 1 | 3; readonly fullIds: readonly number[] }> = {
  'the only broker': { replicas: 1, fullIds: [1] },
  'a leader': { replicas: 3, fullIds: [1] },
  'a follower': { replicas: 3, fullIds: [2] },
  'all brokers': { replicas: 3, fullIds: [1, 2, 3] },
};

/** Calls `work` with a running cluster that has the topics `bulk` and `other`. */
function withBulkTopic(replicas: 1 | 3, configs: Record<string, string>, work: (sweep: SweepCluster) => void): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas, seed: 1, wallOffsetMs: 0, isCombined: true, settings });
    const { nodes, fatals } = sweep.cluster;
    try {
      for (const node of nodes) node.start();
      sweep.until('the brokers start', () => nodes.every(({ broker }) => broker !== null));
      sweep.withClient('create topics', async (connection) => {
        const assignments = [nodes.map(({ id }) => id)];
        await createTopics(connection, [
          { name: 'bulk', assignments, configs },
          { name: 'other', assignments },
        ]);
      });
      sweep.run(2_000);
      work(sweep);
      assert.deepEqual(fatals, []);
    } finally {
      sweep.close();
    }
  });
}

async function send(producer: Producer, topic: string): Promise<void> {
  await producer.send({ topic, partition: 0, key: null, value: new Uint8Array(recordBytes) });
}

/** Sends records to `bulk`, and gives up on those that are rejected. */
function writeBulk(sweep: SweepCluster): void {
  sweep.withClient('fill the disks', async (connection, client) => {
    const producer = new Producer(connection, { acks: 1, idempotent: false, lingerMs: 0 });
    for (let i = 0; i < recordCount; i++) {
      void send(producer, 'bulk').catch(() => undefined);
      await client.sleep(20);
    }
    await client.sleep(3_000);
  });
}

for (const [layout, { replicas, fullIds }] of Object.entries(layouts)) {
  for (const [remedy, { apply, configs = {} }] of Object.entries(remedies)) {
    test(`B10: ${remedy} frees the full disk of ${layout} within seconds, and writes resume`, () =>
      withBulkTopic(replicas, configs, (sweep) => {
        const disks = fullIds.map((id) => sweep.cluster.node(id).disk);
        // Followers fill up first, so a full leader has records that it cannot commit.
        for (const id of fullIds) {
          const { disk } = sweep.cluster.node(id);
          disk.capacityBytes = disk.usedBytes + recordBytes * (recordCount - 10 - id);
        }
        writeBulk(sweep);
        const usedBefore = disks.map(({ usedBytes }) => usedBytes);
        assert.ok(sweep.lines.some((line) => line.includes('writes fail until space is freed')));
        const beganMs = sweep.wallMs;
        sweep.withClient('apply the remedy', apply);
        sweep.until('the space is free', () => disks.every(({ usedBytes }, i) => usedBytes < (usedBefore[i] ?? 0) / 2));
        sweep.withClient('write again', (connection) => send(new Producer(connection), 'other'));
        assert.ok(sweep.wallMs - beganMs < withinMs, `it took ${sweep.wallMs - beganMs} ms`);
        sweep.until('every replica has the record', () =>
          [...sweep.cluster.replicas()].every(({ partition }) => partition.topicName !== 'other' || partition.highWatermark > 0),
        );
      }));
  }
}

test('a mistyped retention deletes nothing before the next check if the disk has room', () =>
  withBulkTopic(1, {}, (sweep) => {
    sweep.victim.disk.capacityBytes = sweep.victim.disk.usedBytes + 2 * recordCount * recordBytes;
    writeBulk(sweep);
    sweep.withClient('lower the retention', setConfig('topic', 'retention.ms', '1'));
    sweep.run(120_000);
    const bulk = [...sweep.cluster.replicas()].find(({ partition }) => partition.topicName === 'bulk');
    assert.deepEqual([bulk?.partition.bounds.logStartOffset, bulk?.partition.bounds.logEndOffset], [0, recordCount]);
  }));
