/**
 * Tests leader election after all brokers crash together and one restarts with a corrupt log. The election must not lose
 * acknowledged records (A30).
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Consumer, createTopics, deleteRecords, electLeaders, Producer } from '@jackdaw/client';
import { writeFully, type MemoryFs } from '@jackdaw/log';
import { batchesIn } from '../../src/faults/damage-faults.ts';
import { inOwnTurn } from '../../src/kernel/own-turn.ts';
import { SweepCluster } from '../../src/sweep/sweep-cluster.ts';

const target = { topic: 'events', partition: 0 };
const segment = `/data/events-0/${'0'.repeat(20)}.log`;
const values = (count: number, from = 0) => Array.from({ length: count }, (_, i) => `${from + i} `.padEnd(600, 'x'));

function rewrite(disk: MemoryFs, change: (bytes: Uint8Array) => Uint8Array, path = segment): void {
  const bytes = change(Uint8Array.from(disk.contentOf(path) ?? []));
  const file = disk.open(path, 'write');
  disk.truncate(file, 0);
  writeFully(disk, file, [bytes], 0);
  disk.dataSyncNow(file);
  disk.close(file);
}

const flipBitOf = (disk: MemoryFs, batch: number) => disk.flipBit(segment, ((batchesIn(disk, segment)[batch] ?? 0) + 200) * 8);
const flipBit = (disk: MemoryFs) => flipBitOf(disk, 5);
const zeroSector = (disk: MemoryFs) => rewrite(disk, (bytes) => bytes.fill(0, 2048, 2560));
function removePartition(disk: MemoryFs): void {
  for (const { path } of disk.files()) if (path.startsWith('/data/events-0/')) disk.unlink(path);
  disk.removeDirectory('/data/events-0');
}
const damages = {
  'a flipped bit': flipBit,
  'an emptied segment': (disk: MemoryFs) => rewrite(disk, () => new Uint8Array(0)),
  'a segment cut between two batches': (disk: MemoryFs) =>
    rewrite(disk, (bytes) => bytes.subarray(0, batchesIn(disk, segment)[9])),
  'a missing partition directory': removePartition,
  'a replaced disk': (disk: MemoryFs) => disk.wipe(),
  'a zeroed last sector': (disk: MemoryFs) => rewrite(disk, (bytes) => bytes.fill(0, (bytes.length - 1) & ~511)),
};

function withCluster(minIsr: number, work: (sweep: SweepCluster) => void, settings: Record<string, string> = {}): Promise<void> {
  return inOwnTurn(() => {
    const sweep = new SweepCluster({ replicas: 3, seed: 1, wallOffsetMs: 0, minIsr, settings });
    try {
      for (const node of sweep.cluster.nodes) node.start();
      sweep.until('the brokers start', () => sweep.cluster.nodes.every(({ broker }) => broker !== null));
      sweep.withClient('create', (connection) => createTopics(connection, [{ name: target.topic, assignments: [[1, 2, 3]] }]));
      sweep.until('broker 1 leads', () => sweep.isLedByVictim);
      produce(sweep, values(10));
      work(sweep);
      assert.deepEqual(sweep.cluster.fatals, []);
    } finally {
      sweep.close();
    }
  });
}

function produce(sweep: SweepCluster, batch: string[]): void {
  sweep.withClient('produce', async (connection) => {
    const producer = new Producer(connection);
    for (const value of batch) await producer.send({ ...target, key: null, value });
  });
}

/** Appends one more record, and returns all the records that precede it. */
function readAll(sweep: SweepCluster): string[] {
  produce(sweep, ['end']);
  return sweep.withClient('consume', async (connection) => {
    const consumer = new Consumer(connection, { maxWaitMs: 100 });
    consumer.assign([{ ...target, start: 'earliest' }]);
    const found: string[] = [];
    while (found.at(-1) !== 'end')
      for (const { value } of await consumer.poll(200)) found.push(Buffer.from(value ?? []).toString());
    return found.slice(0, -1);
  });
}

function crashAll({ cluster }: SweepCluster): void {
  for (const node of cluster.nodes) if (node.isRunning) node.kill('killed', 'processOnly');
}

/** Starts the nodes 700 ms apart, in the given order. Node 4 is the controller. */
function startInOrder(sweep: SweepCluster, ids: number[]): void {
  for (const id of ids) {
    sweep.cluster.node(id).start();
    sweep.run(700);
  }
}

const partitionOf = ({ cluster }: SweepCluster) => cluster.image?.topicByName(target.topic)?.partitions.get(0);

for (const [name, damage] of Object.entries(damages)) {
  test(`A30: ${name} on one broker loses nothing, in whatever order the brokers return`, async () => {
    for (const minIsr of [1, 2]) {
      for (const order of ['4123', '4213', '4231', '1234']) {
        await withCluster(minIsr, (sweep) => {
          crashAll(sweep);
          damage(sweep.victim.disk);
          startInOrder(sweep, Array.from(order, Number));
          sweep.until('the damaged broker has caught up and leads again', () => sweep.isLedByVictim);
          assert.deepEqual(readAll(sweep), values(10), `min ISR ${minIsr}, order ${order}`);
        });
      }
    }
  });
}

/** Broker 3 misses ten records. Brokers 1 and 2 then crash, and broker 1 loses files and the checkpoints that list them. */
function loseLogWithoutTrace(sweep: SweepCluster, lose: (disk: MemoryFs) => void): void {
  sweep.cluster.node(3).kill('killed', 'processOnly');
  sweep.until('the ISR shrinks', () => partitionOf(sweep)?.isr.length === 2);
  produce(sweep, values(10, 10));
  crashAll(sweep);
  const { disk } = sweep.victim;
  lose(disk);
  for (const { path } of disk.files()) if (/-offset-checkpoint$|journal/.test(path)) disk.unlink(path);
  startInOrder(sweep, [4, 1, 3]);
  sweep.run(60_000);
  assert.equal(partitionOf(sweep)?.leader, -1);
}

for (const [name, lose] of Object.entries({ directory: removePartition, segment: (disk: MemoryFs) => disk.unlink(segment) })) {
  test(`A30: an eligible replica whose ${name} is missing waits for an intact one, also across its own restart`, () =>
    withCluster(2, (sweep) => {
      loseLogWithoutTrace(sweep, lose);
      assert.ok(sweep.lines.some((line) => line.includes('the log of a replica that was in sync is missing')));
      crashAll(sweep);
      startInOrder(sweep, [4, 1, 3]);
      sweep.run(60_000);
      assert.equal(partitionOf(sweep)?.leader, -1);
      startInOrder(sweep, [2]);
      assert.deepEqual(readAll(sweep), values(20));
      sweep.until('broker 1 has caught up and leads again', () => sweep.isLedByVictim);
      assert.equal(sweep.victim.disk.stat('/data/events-0/.jackdaw-recreated'), null);
    }));
}

test('A30: an intact eligible replica replaces one whose log is missing, without waiting for the third', () =>
  withCluster(2, (sweep) => {
    loseLogWithoutTrace(sweep, removePartition);
    sweep.cluster.node(3).kill('killed', 'processOnly');
    startInOrder(sweep, [2]);
    assert.deepEqual(readAll(sweep), values(20));
  }));

test("B14: a leader with an old log start offset checkpoint adopts its followers' offset", () =>
  withCluster(2, (sweep) => {
    const checkpoint = '/data/log-start-offset-checkpoint';
    const deleteBefore = (beforeOffset: number) =>
      sweep.withClient('delete', (connection) => deleteRecords(connection, [{ ...target, beforeOffset }]));
    deleteBefore(2);
    const old = Uint8Array.from(sweep.victim.disk.contentOf(checkpoint) ?? assert.fail());
    deleteBefore(7);
    for (const id of [3, 2, 1]) {
      sweep.cluster.node(id).stop();
      sweep.until('a broker stops', () => !sweep.cluster.node(id).isRunning);
    }
    rewrite(sweep.victim.disk, () => old, checkpoint);
    startInOrder(sweep, [1, 2, 3]);
    sweep.until('broker 1 leads', () => sweep.isLedByVictim);
    assert.deepEqual(readAll(sweep), values(3, 7));
    assert.ok(sweep.lines.some((line) => line.includes('log-start-offset-checkpoint was behind')));
  }));

/** Sets up a cluster in which broker 1 is the last known leader, has a corrupt log, and is the only running broker. */
function leaveCorruptBrokerAlone(sweep: SweepCluster): void {
  sweep.cluster.node(2).kill('killed', 'processOnly');
  sweep.cluster.node(3).kill('killed', 'processOnly');
  sweep.until('the ISR shrinks', () => partitionOf(sweep)?.isr.length === 1);
  crashAll(sweep);
  flipBit(sweep.victim.disk);
  startInOrder(sweep, [4, 1]);
  sweep.run(15_000);
  assert.equal(partitionOf(sweep)?.leader, -1);
}

test('A30: a corrupt replica waits for the others, also across its own restart and a controller failover', () =>
  withCluster(1, (sweep) => {
    leaveCorruptBrokerAlone(sweep);
    assert.ok(sweep.lines.some((line) => line.includes('start the other replicas')));
    assert.ok(sweep.lines.some((line) => line.includes('start broker 2, 3.')));
    crashAll(sweep);
    startInOrder(sweep, [4, 1]);
    sweep.run(15_000);
    assert.equal(partitionOf(sweep)?.leader, -1);
    startInOrder(sweep, [2, 3]);
    assert.deepEqual(readAll(sweep), values(10));
  }));

test('A30: a forced unclean election salvages a corrupt replica, which loses only the damaged batch', () =>
  withCluster(1, (sweep) => {
    leaveCorruptBrokerAlone(sweep);
    sweep.withClient('elect', (connection) => electLeaders(connection, 'unclean', [target]));
    assert.deepEqual(readAll(sweep), values(10).toSpliced(5, 1));
  }));

test('A30: a corrupt replica that was ahead of the others and their intact copies add up to the whole log', async () => {
  for (const damage of [flipBit, zeroSector]) {
    await withCluster(1, (sweep) => {
      sweep.cluster.node(2).kill('killed', 'processOnly');
      sweep.cluster.node(3).kill('killed', 'processOnly');
      produce(sweep, values(10, 10));
      // Wait long enough for the high watermark to be checkpointed.
      sweep.run(1_500);
      crashAll(sweep);
      damage(sweep.victim.disk);
      startInOrder(sweep, [4, 1, 2, 3]);
      sweep.run(10_000);
      sweep.until('broker 1 leads', () => sweep.isLedByVictim);
      assert.deepEqual(readAll(sweep), values(20));
    });
  }
});

/** Leaves broker 1 with 30 records and a corrupt batch at offset 15. `holder` has 20 records, and the third broker 10. */
function corruptBeyondLaggingReplica(sweep: SweepCluster, holder: number): void {
  sweep.cluster.node(5 - holder).kill('killed', 'processOnly');
  produce(sweep, values(10, 10));
  sweep.cluster.node(holder).kill('killed', 'processOnly');
  produce(sweep, values(10, 20));
  sweep.run(1_500);
  crashAll(sweep);
  flipBitOf(sweep.victim.disk, 15);
}

function expectAllReplicasComplete(sweep: SweepCluster): void {
  sweep.run(10_000);
  sweep.until('broker 1 leads', () => sweep.isLedByVictim);
  for (const id of [2, 3]) assert.deepEqual(sweep.cluster.node(id).disk.contentOf(segment), sweep.victim.disk.contentOf(segment));
  assert.deepEqual(readAll(sweep), values(30));
  assert.ok(!sweep.victim.disk.list('/data/events-0').some((name) => name.endsWith('.gap')));
}

test('A30: a lagging follower does not copy the gap of a salvaged leader that another replica can fill', async () => {
  for (const holder of [2, 3]) {
    await withCluster(1, (sweep) => {
      corruptBeyondLaggingReplica(sweep, holder);
      startInOrder(sweep, [4, 1, 2, 3]);
      expectAllReplicasComplete(sweep);
    });
  }
});

test('A30: a salvaged leader waits for the replica that can fill its gap, also across its own restart', () =>
  withCluster(1, (sweep) => {
    corruptBeyondLaggingReplica(sweep, 3);
    startInOrder(sweep, [4, 1, 2]);
    sweep.cluster.node(3).start();
    sweep.until('broker 1 is elected', () => partitionOf(sweep)?.leader === 1);
    sweep.cluster.node(3).kill('killed', 'processOnly');
    sweep.run(5_000);
    assert.ok(sweep.lines.some((line) => line.includes('start or unregister broker 3')));
    sweep.victim.stop();
    sweep.until('broker 1 stops', () => !sweep.victim.isRunning);
    sweep.victim.start();
    sweep.run(15_000);
    assert.deepEqual(partitionOf(sweep)?.isr, [1]);
    sweep.cluster.node(3).start();
    expectAllReplicasComplete(sweep);
  }));

test('A30: after a forced election, a salvaged leader does not wait for the replica that is down', () =>
  withCluster(1, (sweep) => {
    corruptBeyondLaggingReplica(sweep, 3);
    startInOrder(sweep, [4, 1, 2]);
    sweep.run(5_000);
    sweep.withClient('elect', (connection) => electLeaders(connection, 'unclean', [target]));
    sweep.run(10_000);
    assert.deepEqual(
      partitionOf(sweep)?.isr.toSorted((a, b) => a - b),
      [1, 2],
    );
    assert.deepEqual(readAll(sweep), values(30).toSpliced(15, 1));
  }));

test('A30: a replica that had fallen behind is not elected while an intact one is down', async () => {
  for (const minIsr of [1, 2]) {
    for (const damage of Object.values(damages)) {
      await withCluster(minIsr, (sweep) => {
        sweep.cluster.node(3).kill('killed', 'processOnly');
        produce(sweep, values(10, 10));
        sweep.run(1_500);
        sweep.cluster.node(2).kill('killed', 'processOnly');
        sweep.until('the ISR shrinks', () => partitionOf(sweep)?.isr.length === 1);
        crashAll(sweep);
        damage(sweep.victim.disk);
        startInOrder(sweep, [4, 1, 3]);
        sweep.run(15_000);
        assert.ok(
          sweep.lines.some((line) => line.includes('start broker 2.')),
          `min ISR ${minIsr}`,
        );
        startInOrder(sweep, [2]);
        assert.deepEqual(readAll(sweep), values(20));
      });
    }
  }
});

/** Crashes brokers 1 and 2 after they have acknowledged records that broker 3 lacks, and shortens broker 1's log. */
function shortenLogBehindLaggingReplica(sweep: SweepCluster): void {
  sweep.cluster.node(3).kill('killed', 'processOnly');
  produce(sweep, values(10, 10));
  sweep.run(1_500);
  crashAll(sweep);
  rewrite(sweep.victim.disk, (bytes) => bytes.subarray(0, batchesIn(sweep.victim.disk, segment)[12]));
}

test('A30: a replica with a damaged high watermark checkpoint waits for all others after a crash', () =>
  withCluster(2, (sweep) => {
    shortenLogBehindLaggingReplica(sweep);
    sweep.victim.disk.flipBit('/data/replication-offset-checkpoint', 6 * 8);
    startInOrder(sweep, [4, 1, 3]);
    sweep.run(15_000);
    startInOrder(sweep, [2]);
    assert.deepEqual(readAll(sweep), values(20));
  }));

test('A30: an election waits for a missing ELR member even if a lagging replica has reported', () =>
  withCluster(2, (sweep) => {
    shortenLogBehindLaggingReplica(sweep);
    sweep.victim.disk.unlink('/data/replication-offset-checkpoint');
    startInOrder(sweep, [4, 1, 3, 2]);
    assert.deepEqual(readAll(sweep), values(20));
  }));

test('A30: damage that a clean shutdown leaves no evidence of is found by comparing the logs', () =>
  withCluster(2, (sweep) => {
    for (const node of [3, 2, 1].map((id) => sweep.cluster.node(id))) {
      node.stop();
      sweep.until('a broker stops', () => !node.isRunning);
    }
    for (const { path } of sweep.victim.disk.files()) if (path.endsWith('-offset-checkpoint')) sweep.victim.disk.unlink(path);
    removePartition(sweep.victim.disk);
    startInOrder(sweep, [1, 2, 3]);
    assert.deepEqual(readAll(sweep), values(10));
  }));

test('A30: an intact replica is elected after a session timeout if the others stay down', () =>
  withCluster(1, (sweep) => {
    sweep.cluster.node(2).kill('killed', 'processOnly');
    sweep.cluster.node(3).kill('killed', 'processOnly');
    sweep.until('the ISR shrinks', () => partitionOf(sweep)?.isr.length === 1);
    crashAll(sweep);
    startInOrder(sweep, [4, 1]);
    assert.deepEqual(readAll(sweep), values(10));
  }));

/** Each batch gets its own segment, and the saved recovery point stays at 0, so recovery has many segments to sync. */
const manyUnsyncedSegments = { 'log.roll.ms': '1', 'log.flush.offset.checkpoint.interval.ms': '600000' };

/** Crashes brokers 1 and 2 after they have acknowledged 40 records, of which broker 3 has 10. */
function crashAheadOfLaggingReplica(sweep: SweepCluster, slowBrokers: number[]): void {
  sweep.cluster.node(3).kill('killed', 'processOnly');
  for (const value of values(30, 10)) {
    produce(sweep, [value]);
    sweep.run(2);
  }
  crashAll(sweep);
  for (const id of slowBrokers) sweep.cluster.world.slowDisks.set(id, 60);
}

function expectNothingLost(sweep: SweepCluster): void {
  sweep.run(20_000);
  sweep.cluster.world.slowDisks.clear();
  assert.notEqual(partitionOf(sweep)?.leader, 3);
  sweep.until('all replicas are in sync', () => sweep.isLedByVictim);
  assert.deepEqual(readAll(sweep), values(40));
}

test('A30: a stale replica is not elected while the complete ones are still syncing their recovered segments', () =>
  withCluster(
    2,
    (sweep) => {
      crashAheadOfLaggingReplica(sweep, [1, 2]);
      startInOrder(sweep, [4, 3, 1, 2]);
      expectNothingLost(sweep);
    },
    manyUnsyncedSegments,
  ));

test('A30: a corrupt replica is not elected while the intact one is still syncing its recovered segments', () =>
  withCluster(
    2,
    (sweep) => {
      crashAheadOfLaggingReplica(sweep, [2]);
      const damaged = `/data/events-0/${'25'.padStart(20, '0')}.log`;
      sweep.victim.disk.flipBit(damaged, 200 * 8);
      startInOrder(sweep, [4, 1, 3, 2]);
      sweep.until('broker 2 is elected', () => partitionOf(sweep)?.leader === 2);
      expectNothingLost(sweep);
    },
    manyUnsyncedSegments,
  ));

test('A30: a broker syncs its recovered logs before it starts', () =>
  withCluster(
    2,
    (sweep) => {
      crashAheadOfLaggingReplica(sweep, [1]);
      startInOrder(sweep, [4]);
      sweep.victim.start();
      sweep.until('the logs are open', () => sweep.victim.services !== null);
      assert.equal(sweep.victim.services?.logManager.get(target.topic, 0)?.durableOffset, 40);
    },
    manyUnsyncedSegments,
  ));

/** Like `shortenLogBehindLaggingReplica`, but leaves broker 1 no evidence of the loss, so that it stays in the ELR. */
function shortenLogUnnoticed(sweep: SweepCluster): void {
  shortenLogBehindLaggingReplica(sweep);
  for (const { path } of sweep.victim.disk.files()) if (path.endsWith('-offset-checkpoint')) sweep.victim.disk.unlink(path);
}

test('A30: restarting a stale leader and its in-sync followers elects the replica that refused to follow it', () =>
  withCluster(2, (sweep) => {
    shortenLogUnnoticed(sweep);
    startInOrder(sweep, [4, 1, 3]);
    sweep.run(15_000);
    startInOrder(sweep, [2]);
    sweep.until('broker 2 refuses to follow', () => sweep.lines.some((line) => line.includes('First stop the leader')));
    for (const node of [1, 3].map((id) => sweep.cluster.node(id))) {
      node.stop();
      sweep.until('a broker stops', () => !node.isRunning);
    }
    startInOrder(sweep, [1, 3]);
    assert.deepEqual(readAll(sweep), values(20));
  }));

test('A30: an election waits beyond the session timeout for a running ELR member that cannot report yet', (t) =>
  withCluster(2, (sweep) => {
    shortenLogUnnoticed(sweep);
    startInOrder(sweep, [4, 1, 3]);
    const slow = sweep.cluster.node(2);
    slow.start();
    sweep.until('broker 2 has opened its logs', () => slow.services !== null);
    assert.ok(slow.services !== null);
    const silence = t.mock.method(slow.services.replicas, 'logPosition', () => null);
    sweep.run(30_000);
    assert.equal(partitionOf(sweep)?.leader, -1);
    assert.ok(sweep.lines.some((line) => line.includes('broker 2 is still opening or syncing its logs')));
    silence.mock.restore();
    assert.deepEqual(readAll(sweep), values(20));
  }));

test('A20: a corrupt leader epoch is not rewritten while a stopped replica has the original', () =>
  withCluster(3, (sweep) => {
    const { cluster, victim } = sweep;
    const original = Uint8Array.from(victim.disk.contentOf(segment) ?? []);
    for (const id of [2, 3]) cluster.node(id).stop();
    sweep.until('broker 1 is alone in the ISR', () => partitionOf(sweep)?.isr.length === 1);
    victim.kill('killed', 'processOnly');
    // The third byte of the last batch's leader epoch.
    victim.disk.flipBit(segment, ((batchesIn(victim.disk, segment).at(-1) ?? 0) + 14) * 8);
    victim.start();
    sweep.run(10_000);
    startInOrder(sweep, [2, 3]);
    sweep.until('all replicas are in sync', () => partitionOf(sweep)?.isr.length === 3);
    for (const id of [1, 2, 3]) assert.deepEqual(Uint8Array.from(cluster.node(id).disk.contentOf(segment) ?? []), original);
  }));

const leaderAcks = { 'jackdaw.acks1.mode': 'leader' };

/** Leader 1 crashes with uncommitted batches, whose epoch then changes to that of the batch that replaces them on the others. */
function forgeEpochOfReplacedBatch(sweep: SweepCluster, batchSizes: number[]): void {
  const { cluster, victim } = sweep;
  const { disk } = victim;
  const lastBatchIn = (node: { disk: MemoryFs }) => batchesIn(node.disk, segment).at(-1) ?? 0;
  sweep.withClient('produce without followers', async (connection) => {
    const producer = new Producer(connection, { acks: 1 });
    await producer.send({ ...target, key: null, value: 'fetches the metadata' });
    await new Producer(connection).send({ ...target, key: null, value: 'committed' });
    for (const id of [2, 3]) cluster.node(id).kill('killed', 'processOnly');
    for (const length of batchSizes)
      await Promise.all(Array.from({ length }, () => producer.send({ ...target, key: null, value: 'uncommitted' })));
  });
  victim.kill('killed', 'processOnly');
  startInOrder(sweep, [2, 3]);
  sweep.until('the others are in sync', () => partitionOf(sweep)?.isr.toSorted().join() === '2,3');
  produce(sweep, ['acknowledged']);
  const other = cluster.node(2);
  const epoch = other.disk.contentOf(segment)?.subarray(lastBatchIn(other) + 12, lastBatchIn(other) + 16) ?? [];
  const positions = batchesIn(disk, segment).slice(-batchSizes.length);
  rewrite(disk, (bytes) => {
    for (const position of positions) bytes.set(epoch, position + 12);
    return bytes;
  });
}

test('B3: uncommitted batches are dropped although their corrupt epoch matches the batch that replaced them', async () => {
  for (const batchSizes of [[1], [1, 1], [1, 2, 1]]) {
    await withCluster(
      2,
      (sweep) => {
        forgeEpochOfReplacedBatch(sweep, batchSizes);
        sweep.victim.start();
        sweep.until('the damaged broker leads again', () => sweep.isLedByVictim);
        assert.deepEqual(readAll(sweep).slice(-2), ['committed', 'acknowledged']);
        assert.ok(sweep.lines.some((line) => line.includes('this broker had only seen epoch')));
      },
      leaderAcks,
    );
  }
});

test('A30: an uncommitted batch with a corrupt epoch does not win an election', () =>
  withCluster(
    2,
    (sweep) => {
      forgeEpochOfReplacedBatch(sweep, [5]);
      crashAll(sweep);
      startInOrder(sweep, [4, 1, 2, 3]);
      sweep.until('the damaged broker leads again', () => sweep.isLedByVictim);
      assert.deepEqual(readAll(sweep).slice(-1), ['acknowledged']);
    },
    leaderAcks,
  ));
