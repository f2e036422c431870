/**
 * Fills a cluster with acknowledged records, stops it, and keeps its disks. Each trial of the sweep starts from a copy of them.
 *
 * The workload makes the broker write every kind of file: it rolls segments, changes the leader epoch, deletes records, aborts
 * transactions, compacts a topic, delays another, and ends with small writes to many partitions, which go to the journal.
 */
import { commitOffsets, createTopics, deleteRecords, Producer, TransactionalProducer, type Cluster } from '@jackdaw/client';
import { writeFully, type MemoryFs } from '@jackdaw/log';
import { dirname } from 'node:path';
import type { SimClient } from '../node/sim-client.ts';
import type { DatabaseDisk } from '../world/sim-database.ts';
import { SweepCluster } from './sweep-cluster.ts';

export interface Scenario {
  readonly replicas: 1 | 3;
  readonly stop: 'clean stop' | 'power cut';
}

export interface AcknowledgedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly value: string;
  /**
   * What is expected to happen to the record. A `replaced` record may have been removed by compaction. An `aborted` or
   * `deleted` record must not be delivered.
   */
  state: 'live' | 'replaced' | 'aborted' | 'deleted';
}

export interface StoppedCluster extends Scenario {
  readonly seed: number;
  /** Each node's disks, starting with broker 1. */
  readonly disks: readonly { readonly disk: MemoryFs; readonly database: DatabaseDisk }[];
  readonly records: readonly AcknowledgedRecord[];
}

export const committedOffset = { groupId: 'readers', topic: 'events', partition: 1, offset: 3 } as const;
const eventPartitions = 7;
const deletedBelow = 5;

export function buildStoppedCluster(scenario: Scenario, seed: number): StoppedCluster {
  const sweep = new SweepCluster({ replicas: scenario.replicas, seed, wallOffsetMs: 0 });
  const { nodes } = sweep.cluster;
  const workload = new Workload(sweep);
  try {
    for (const node of nodes) node.start();
    sweep.until('all brokers start', () => nodes.every(({ broker }) => broker !== null));
    const created = sweep.withClient('create topics', (connection) => createTopics(connection, topicsFor(scenario.replicas)));
    for (const { error } of created) if (error !== undefined) throw error;
    for (let epoch = 0; epoch < 2; epoch++) {
      // With odd seeds, restart broker 1 to start a second leader epoch. With even seeds, all records stay in epoch 0, which a
      // single bit flip can turn into the next leader's epoch.
      if (epoch > 0 && seed % 2 === 1) restartVictim(sweep);
      sweep.until('broker 1 leads', () => sweep.isLedByVictim);
      sweep.withClient('write', (connection, client) => workload.writeHistory(connection, client));
    }
    sweep.withClient('delete records', (connection) => workload.deleteAndCommit(connection));
    sweep.run(2_000);
    sweep.withClient('write the last records', (connection) => workload.writeEvents(new Producer(connection), 5));
    for (const node of nodes.filter(({ isBroker }) => isBroker && scenario.stop === 'clean stop').toReversed()) {
      node.stop();
      sweep.until('a broker stops', () => !node.isRunning);
    }
    if (scenario.stop === 'clean stop') writeBack(sweep.victim.disk);
    for (const node of nodes) node.kill('power', 'loseUnsynced');
    if (scenario.stop === 'power cut') interruptCompaction(sweep.victim.disk);
    return { ...scenario, seed, disks: nodes.map(({ disk, database }) => ({ disk, database })), records: workload.records };
  } catch (error) {
    throw new Error(`the workload failed:\n${sweep.lines.slice(-20).join('\n')}`, { cause: error });
  } finally {
    sweep.close();
  }
}

function topicsFor(replicas: number): Parameters<typeof createTopics>[1] {
  const assignment = [1, 2, 3].slice(0, replicas);
  const rolling = { 'segment.ms': '400' };
  const compacted = { ...rolling, 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
  return [
    {
      name: 'events',
      assignments: Array.from({ length: eventPartitions }, () => assignment),
      configs: { 'segment.ms': '5000', 'retention.ms': '600000' },
    },
    { name: 'payments', assignments: [assignment], configs: compacted },
    { name: 'orders', assignments: [assignment], configs: rolling },
    { name: 'expiring', assignments: [assignment], configs: { ...rolling, 'retention.ms': '600000' } },
    {
      name: 'delayed',
      assignments: [assignment],
      configs: { 'jackdaw.delivery.delay.ms': '100', 'message.timestamp.type': 'LogAppendTime' },
    },
  ];
}

function restartVictim(sweep: SweepCluster): void {
  const { victim } = sweep;
  victim.stop();
  sweep.until('broker 1 stops', () => !victim.isRunning);
  sweep.run(3_000);
  victim.start();
}

/** Syncs every file to disk, as the kernel eventually does after a broker has stopped. */
function writeBack(disk: MemoryFs): void {
  for (const { path } of disk.files()) {
    const file = disk.open(path, 'write');
    disk.dataSyncNow(file);
    disk.close(file);
    disk.syncDirectoryNow(dirname(path));
  }
}

/**
 * Simulates the disk state after a power loss during compaction: the compacted file is complete, but the old segment has not
 * been deleted yet.
 */
function interruptCompaction(disk: MemoryFs): void {
  const directory = '/data/payments-0';
  const [first] = disk
    .list(directory)
    .filter((name) => name.endsWith('.log'))
    .sort();
  const file = disk.open(`${directory}/${first}.swap`, 'write');
  writeFully(disk, file, [disk.contentOf(`${directory}/${first}`) ?? new Uint8Array(0)], 0);
  disk.dataSyncNow(file);
  disk.close(file);
  disk.syncDirectoryNow(directory);
}

class Workload {
  readonly records: AcknowledgedRecord[] = [];
  readonly #sweep: SweepCluster;
  #sent = 0;

  constructor(sweep: SweepCluster) {
    this.#sweep = sweep;
  }

  async writeHistory(connection: Cluster, client: SimClient): Promise<void> {
    const producer = new Producer(connection);
    const transactional = await TransactionalProducer.open(connection, { transactionalId: 'payer' });
    for (let round = 0; round < 6; round++) {
      await this.writeEvents(producer, 1);
      await this.#send(producer, { topic: 'delayed', partition: 0 });
      for (let i = 0; i < 3; i++) await this.#send(producer, { topic: 'expiring', partition: 0 });
      transactional.begin();
      const payment = await this.#send(transactional, { topic: 'payments', partition: 0 });
      const balance = await this.#send(transactional, { topic: 'payments', partition: 0, key: 'balance' });
      const order = await this.#send(transactional, { topic: 'orders', partition: 0 });
      balance.state = 'replaced';
      if (round % 2 === 1) payment.state = order.state = balance.state = 'aborted';
      await (round % 2 === 1 ? transactional.abort() : transactional.commit());
      await client.sleep(200);
    }
  }

  async writeEvents(producer: Producer, rounds: number): Promise<void> {
    for (let round = 0; round < rounds; round++) {
      const sends = Array.from({ length: 2 * eventPartitions }, (_, i) =>
        this.#send(producer, { topic: 'events', partition: i >> 1 }),
      );
      await Promise.all(sends);
    }
  }

  async deleteAndCommit(connection: Cluster): Promise<void> {
    await deleteRecords(connection, [{ topic: 'events', partition: 0, beforeOffset: deletedBelow }]);
    for (const record of this.records) {
      if (record.topic === 'events' && record.partition === 0 && record.offset < deletedBelow) record.state = 'deleted';
    }
    await commitOffsets(connection, committedOffset.groupId, { offsets: [committedOffset] });
  }

  async #send(
    producer: Pick<Producer, 'send'>,
    target: { topic: string; partition: number; key?: string },
  ): Promise<AcknowledgedRecord> {
    const value = `record ${this.#sent++}`;
    const timestamp = Math.floor(this.#sweep.wallMs);
    const { offset } = await producer.send({ key: value, ...target, value, timestamp });
    const record: AcknowledgedRecord = {
      topic: target.topic,
      partition: target.partition,
      offset,
      timestamp,
      value,
      state: 'live',
    };
    this.records.push(record);
    return record;
  }
}
