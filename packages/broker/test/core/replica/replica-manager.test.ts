/**
 * Tests how a broker handles log directories that do not match its metadata, corrupt epochs and a full disk.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvariantError, ManualClock, Prng } from '@jackdaw/base';
import { defaultLogConfig, makeDirectoryDurable, MemoryFs, type LogManager, type PartitionLog } from '@jackdaw/log';
import { batchLeaderEpoch, batchSizeInBytes, encodeBatch, uuidOf } from '@jackdaw/protocol';
import type { DesiredPartition } from '../../../src/core/replica/partition.ts';
import { ReplicaManager } from '../../../src/core/replica/replica-manager.ts';
import { openTestLogs } from '../../test-logs.ts';

const formerId = uuidOf(new Uint8Array(16).fill(1));
const laterId = uuidOf(new Uint8Array(16).fill(2));
const topicName = 'phoenix';
const nodeId = 1;

interface Disk {
  readonly fs: MemoryFs;
  readonly clock: ManualClock;
}

function newDisk(): Disk {
  const fs = new MemoryFs();
  makeDirectoryDurable(fs, '/data');
  return { fs, clock: new ManualClock(0, 1_760_000_000_000) };
}

interface Broker {
  readonly logs: LogManager;
  readonly replicas: ReplicaManager;
  readonly quarantined: string[];
  /** What was reported about stray directories. */
  readonly strays: string[];
  readonly failures: unknown[];
  /** The offsets from which logs were found to have unassigned epochs. */
  readonly damage: number[];
  /** The offsets from which batch epochs were rewritten to the leader's epoch. */
  readonly mended: number[];
  /** The corrupt offsets of logs that have no other replica. */
  readonly unmended: (number | null)[];
}

/** Starts a broker on the disk, ignoring the locks of previous runs. */
async function start({ fs, clock }: Disk, servedEpoch: number | null = null): Promise<Broker> {
  const logs = await openTestLogs({ fs, clock });
  const quarantined: string[] = [];
  const strays: string[] = [];
  const failures: unknown[] = [];
  const damage: number[] = [];
  const mended: number[] = [];
  const unmended: (number | null)[] = [];
  const replicas = new ReplicaManager({
    tieredEndOffset: () => 0,
    nodeId,
    logManager: logs,
    clock,
    scheduler: { defer: (callback) => void setImmediate(callback) },
    timers: { setTimer: () => ({ cancel: () => undefined }) },
    deliveryDelayMs: () => 0,
    isMirrored: () => false,
    logConfig: () => defaultLogConfig,
    minInsyncReplicas: () => 1,
    replicaLagTimeMaxMs: () => 1_000,
    mayAppend: () => true,
    canRecopy: () => true,
    broker: () => ({ brokerEpoch: 1, isFenced: false, isShuttingDown: false }),
    follow: () => undefined,
    unfollow: () => undefined,
    followerDurable: () => undefined,
    isrMayChange: () => undefined,
    isrUnsettled: () => undefined,
    onRole: () => undefined,
    servedEpoch: () => servedEpoch,
    directoryMayDiffer: () => undefined,
    events: {
      onWrongStart: () => undefined,
      onStartAdopted: () => undefined,
      onLogMissing: () => undefined,
      onStartedEmpty: () => undefined,
      onEpochAhead: (_, offset) => void damage.push(offset),
      onAwaitingElection: () => undefined,
      onBecameLeader: () => undefined,
      onBecameFollower: () => undefined,
      onTruncated: () => undefined,
      onFailure: (_, error) => void failures.push(error),
      onCorrupt: () => assert.fail('no batch is corrupt'),
      onLastCopy: ({ damagedFrom }) => void unmended.push(damagedFrom),
      onEpochsRepaired: (_, offset) => void mended.push(offset),
      onRepairing: () => undefined,
      onGapBlocked: () => undefined,
      onSalvaged: () => undefined,
      onRefetching: () => undefined,
      onFormerLogLost: () => undefined,
      onFormerLogRestored: () => undefined,
      onRemoved: () => undefined,
      onQuarantined: (name) => void quarantined.push(name),
      onContinuedAfterTier: () => undefined,
      onStrayRestored: () => void strays.push('restored'),
      onStraysUnused: (_, paths) => void strays.push(`${paths.length} unused`),
    },
  });
  return { logs, replicas, quarantined, strays, failures, damage, mended, unmended };
}

function keyOf(topicId: string): { topicName: string; topicId: string; partition: number } {
  return { topicName, topicId, partition: 0 };
}

function leading(leaderEpoch: number): DesiredPartition {
  const state = { leader: nodeId, leaderEpoch, partitionEpoch: 0, replicas: [nodeId], isr: [nodeId] };
  return { state, isRecovering: false, isLost: false, isOnlyCandidate: true, directoryId: null };
}

/** Waits for pending work, which takes only a few event-loop turns in these tests. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

/** Creates the disk of a broker that was killed while holding records of the recreated topic. */
async function diskOfLaterTopic(): Promise<Disk> {
  const disk = newDisk();
  const { logs } = await start(disk);
  const log = await logs.getOrCreate(keyOf(laterId), defaultLogConfig);
  log.appendAsFollower(encodeBatch({ records: [{ key: null, value: Buffer.from('acknowledged') }], leaderEpoch: 0 }));
  await settle();
  disk.fs.crash('processOnly', new Prng(1));
  return disk;
}

test('A25: stale metadata does not delete the records of a topic that was recreated since', async () => {
  const { replicas, quarantined } = await start(await diskOfLaterTopic());
  replicas.update(keyOf(formerId), leading(3));
  await settle();
  assert.deepEqual(quarantined, []);
  // The metadata catches up.
  replicas.remove(formerId, 0, 'deleted');
  replicas.update(keyOf(laterId), leading(1));
  await settle();
  const log = replicas.getById(laterId, 0)?.log;
  assert.equal(log?.logEndOffset, 1);
  assert.deepEqual(quarantined, []);
});

test('the empty directory of a partition whose creation a crash interrupted is replaced without a warning', async () => {
  const disk = newDisk();
  await start(disk);
  makeDirectoryDurable(disk.fs, `/data/${topicName}-0`);
  disk.fs.crash('processOnly', new Prng(1));
  const { replicas, quarantined } = await start(disk);
  replicas.update(keyOf(laterId), leading(0));
  await replicas.onMetadataCurrent();
  await settle();
  await settle();
  assert.deepEqual([quarantined, replicas.getById(laterId, 0)?.log?.topicId], [[], laterId]);
});

test('A25: a directory with another topic id is quarantined once the metadata is current', async () => {
  const { replicas, quarantined } = await start(await diskOfLaterTopic());
  replicas.update(keyOf(formerId), leading(3));
  await settle();
  await replicas.onMetadataCurrent();
  await settle();
  assert.deepEqual(quarantined, [`${topicName}-0`]);
  assert.equal(replicas.getById(formerId, 0)?.log?.logEndOffset, 0);
});

/** Creates the disk of a broker that quarantined a log with one record, because it ran with metadata that lacked the topic. */
async function diskWithStray(disk: Disk = newDisk()): Promise<Disk> {
  const { logs, replicas } = await start(disk);
  const log = await logs.getOrCreate(keyOf(laterId), defaultLogConfig);
  log.appendAsFollower(encodeBatch({ records: [{ key: null, value: Buffer.from('acknowledged') }], leaderEpoch: 0 }));
  await log.flush();
  await replicas.onMetadataCurrent();
  await logs.shutdown({ brokerEpoch: 1 });
  return disk;
}

/** Starts a broker, and assigns it the partition. Returns the log end offset and the reports about strays. */
async function assign(disk: Disk, topicId: string, desired: DesiredPartition): Promise<unknown[]> {
  const { replicas, strays, failures } = await start(disk);
  replicas.update(keyOf(topicId), desired);
  await settle();
  await replicas.onMetadataCurrent();
  await settle();
  assert.deepEqual(failures, []);
  return [replicas.getById(topicId, 0)?.log?.durableOffset, ...strays];
}

test('B16: the only replica of a partition takes its stray directory back, and keeps it after a power cut', async () => {
  const disk = await diskWithStray();
  assert.deepEqual(await assign(disk, laterId, leading(1)), [1, 'restored']);
  disk.fs.crash('loseUnsynced', new Prng(1));
  assert.deepEqual(await assign(disk, laterId, leading(2)), [1]);
});

test('B16: a stray directory is restored in place of the log of another topic with the same name', async () => {
  const disk = await diskWithStray();
  const { logs } = await start(disk);
  await logs.getOrCreate(keyOf(formerId), defaultLogConfig);
  await logs.shutdown({ brokerEpoch: 2 });
  assert.deepEqual(await assign(disk, laterId, leading(1)), [1, 'restored']);
});

test('B16: one of several replicas starts empty, and reports its stray directory at every startup', async () => {
  const disk = await diskWithStray();
  const desired = { ...leading(1), state: { ...leading(1).state, leader: 2, replicas: [nodeId, 2], isr: [2] } };
  assert.deepEqual(await assign(disk, laterId, desired), [0, '1 unused']);
  assert.deepEqual(await assign(disk, laterId, desired), [0, '1 unused']);
});

test('B16: two stray directories of one partition are reported, and neither is restored', async () => {
  assert.deepEqual(await assign(await diskWithStray(await diskWithStray()), laterId, leading(1)), [0, '2 unused']);
});

test('A25: the stray directory of another topic with the same name is not restored', async () => {
  assert.deepEqual(await assign(await diskWithStray(), formerId, leading(1)), [0]);
});

test('B16: stale metadata does not restore a stray directory', async () => {
  const { replicas, logs } = await start(await diskWithStray());
  replicas.update(keyOf(laterId), leading(1));
  await settle();
  replicas.remove(laterId, 0, 'moved');
  await replicas.onMetadataCurrent();
  await settle();
  assert.equal(logs.straysOf(keyOf(laterId)).length, 1);
});

test('A24: replaying an old reassignment does not delete the log of a partition that has moved back', async () => {
  const { replicas } = await start(await diskOfLaterTopic(), 4);
  replicas.update(keyOf(laterId), leading(1));
  await settle();
  replicas.remove(laterId, 0, 'moved');
  replicas.update(keyOf(laterId), leading(4));
  await settle();
  await replicas.onMetadataCurrent();
  await settle();
  assert.equal(replicas.getById(laterId, 0)?.log?.logEndOffset, 1);
  assert.equal(replicas.getById(laterId, 0)?.role.kind, 'leader');
});

test('A24: the log of a reassigned partition is deleted once the metadata is current', async () => {
  const { replicas, logs, quarantined } = await start(await diskOfLaterTopic(), 4);
  replicas.update(keyOf(laterId), leading(1));
  await settle();
  replicas.remove(laterId, 0, 'moved');
  await settle();
  assert.equal([...logs.logs()].length, 1, 'it may come back');
  await replicas.onMetadataCurrent();
  await settle();
  assert.deepEqual([...logs.logs()], []);
  assert.deepEqual(quarantined, []);
});

test('a log that is assigned elsewhere is quarantined, not deleted, if it has a later epoch than the metadata', async () => {
  const { replicas, quarantined } = await start(await diskWithEpochs([0, 5]), 4);
  await replicas.onMetadataCurrent();
  assert.equal(quarantined.length, 1);
});

test('B10: a log that could not be created on a full disk is opened later, without leftover files', async () => {
  const disk = newDisk();
  const { replicas, failures } = await start(disk);
  disk.fs.capacityBytes = 0;
  replicas.update(keyOf(formerId), leading(0));
  await settle();
  assert.equal(failures.length, 1);
  replicas.retryPendingOpens();
  await settle();
  assert.equal(replicas.getById(formerId, 0)?.log, null, 'it waits a moment before the next try');
  disk.fs.capacityBytes = Infinity;
  disk.clock.advance(1_000);
  replicas.retryPendingOpens();
  await settle();
  assert.equal(replicas.getById(formerId, 0)?.role.kind, 'leader');
  assert.deepEqual(
    disk.fs.list('/data').filter((name) => name.startsWith(topicName)),
    [`${topicName}-0`],
  );
});

/** Creates the disk of a killed broker, with one single-record batch for each epoch. Also returns the original log. */
async function diskWithEpochs(epochs: readonly number[]): Promise<Disk & { readonly log: PartitionLog }> {
  const disk = newDisk();
  const { logs } = await start(disk);
  const log = await logs.getOrCreate(keyOf(laterId), defaultLogConfig);
  for (const leaderEpoch of epochs) {
    const records = [{ key: null, value: Buffer.from(`in ${leaderEpoch}`) }];
    log.appendAsFollower(encodeBatch({ records, leaderEpoch, baseOffset: log.logEndOffset }));
  }
  await settle();
  disk.fs.crash('processOnly', new Prng(1));
  return { ...disk, log };
}

test('B3: an epoch beyond the current leader epoch counts as corruption once the metadata is current', async () => {
  const { log, ...disk } = await diskWithEpochs([0, 0, 512]);
  const { replicas, damage } = await start(disk);
  replicas.update(keyOf(laterId), leading(3));
  await settle();
  assert.equal(replicas.getById(laterId, 0)?.role.kind, 'none', 'it does not lead in an epoch that its log is past');
  assert.deepEqual(damage, [], 'metadata that is older than the disk proves nothing');
  await replicas.onMetadataCurrent();
  assert.deepEqual(damage, [2]);
  const state = { leader: 2, leaderEpoch: 4, partitionEpoch: 1, replicas: [nodeId, 2], isr: [2] };
  replicas.update(keyOf(laterId), { ...leading(4), state });
  assert.equal(replicas.getById(laterId, 0)?.role.kind, 'none', 'nor does it follow before it was cut');
  replicas.update(keyOf(laterId), { ...leading(4), state: { ...state, partitionEpoch: 2 }, isLost: true });
  assert.equal(replicas.getById(laterId, 0)?.role.kind, 'follower');
  assert.equal(log.logEndOffset, 3);
  assert.equal(replicas.getById(laterId, 0)?.log?.logEndOffset, 2);
});

test('B3: a corrupt epoch equal to the new leader epoch does not stop the only replica from leading', async () => {
  const { log: _log, ...disk } = await diskWithEpochs([0, 0, 2, 2]);
  const { replicas, damage, mended } = await start(disk);
  replicas.update(keyOf(laterId), { ...leading(2), isOnlyCandidate: true });
  await settle();
  await replicas.onMetadataCurrent();
  const replica = replicas.getById(laterId, 0) ?? assert.fail();
  replicas.onLastCopy(replica, true);
  assert.deepEqual([damage, mended, replica.role.kind, replica.log?.logEndOffset], [[2], [2], 'leader', 4]);
});

test('B3: if no other replica can lead, corrupt epochs are rewritten to the new leader epoch', async () => {
  const { log: former, ...disk } = await diskWithEpochs([0, 1, 512, 513]);
  const { replicas, damage, mended, failures, unmended } = await start(disk);
  const another = { ...leading(3), isOnlyCandidate: false };
  replicas.update(keyOf(laterId), another);
  await settle();
  await replicas.onMetadataCurrent();
  const replicaUnderTest = replicas.getById(laterId, 0);
  const log = replicaUnderTest?.log;
  assert.ok(replicaUnderTest && log);
  assert.deepEqual([replicaUnderTest.role.kind, damage], ['none', [2]]);
  // The controller cannot elect another replica, because the only candidate is offline.
  replicas.onLastCopy(replicaUnderTest, true);
  replicas.onLastCopy(replicaUnderTest, false);
  assert.deepEqual(
    [replicaUnderTest.role.kind, mended, unmended],
    ['none', [], [2]],
    'the partition is waiting for another replica that was in sync',
  );
  replicas.update(keyOf(laterId), leading(3));
  replicas.onLastCopy(replicaUnderTest, false);
  assert.deepEqual([replicaUnderTest.role.kind, mended, replicaUnderTest.damagedFrom, failures], ['leader', [2], null, []]);
  assert.deepEqual([log.logEndOffset, log.latestEpoch(), log.epochForOffset(1)], [former.logEndOffset, 3, 1]);
  assert.deepEqual(log.endOffsetForEpoch(1), { leaderEpoch: 1, endOffset: 2 }, 'others fetch again what was mended');
  assert.deepEqual(await epochsOf(log), [0, 1, 3, 3]);
  await settle();
  assert.equal(log.durableOffset, 4);
  replicas.onLastCopy(replicaUnderTest, false);
  assert.deepEqual(mended, [2], 'once');
  disk.fs.crash('loseUnsynced', new Prng(2));
  const again = await start(disk);
  again.replicas.update(keyOf(laterId), leading(4));
  await settle();
  await again.replicas.onMetadataCurrent();
  assert.equal(again.replicas.getById(laterId, 0)?.role.kind, 'leader');
  assert.deepEqual(await epochsOf(again.replicas.getById(laterId, 0)?.log ?? log), [0, 1, 3, 3]);
});

async function epochsOf(log: PartitionLog): Promise<number[]> {
  const read = await log.read({ fetchOffset: 0, maxOffset: log.logEndOffset, maxBytes: 1 << 20, minOneBatch: true });
  assert.equal(read.kind, 'data');
  const bytes = Buffer.concat(read.kind === 'data' ? read.chunks : []);
  const epochs: number[] = [];
  for (let at = 0; at < bytes.length; at += batchSizeInBytes(bytes, at)) epochs.push(batchLeaderEpoch(bytes, at));
  return epochs;
}

test('A4, B14: a log that restarts in the middle of a batch appends the whole batch and keeps its start', async () => {
  const { replicas } = await start(newDisk());
  const state = { leader: 2, leaderEpoch: 4, partitionEpoch: 1, replicas: [nodeId, 2], isr: [2] };
  replicas.update(keyOf(laterId), { ...leading(4), state });
  await settle();
  const replicaUnderTest = replicas.getById(laterId, 0);
  assert.ok(replicaUnderTest !== undefined && replicaUnderTest.log !== null);
  // The leader has deleted the first record of a three-record batch.
  replicaUnderTest.log.truncateFullyAndStartAt(1);
  const records = ['a', 'b', 'c'].map((value) => ({ key: null, value: Buffer.from(value) }));
  replicas.appendAsFollower(replicaUnderTest, encodeBatch({ records, leaderEpoch: 4 }));
  assert.deepEqual([replicaUnderTest.log.logStartOffset, replicaUnderTest.log.logEndOffset], [1, 3]);
  assert.throws(() => replicas.appendAsFollower(replicaUnderTest, encodeBatch({ records, leaderEpoch: 4 })), /cannot follow/);
  assert.equal(replicaUnderTest.log.logEndOffset, 3);
});

test('A5: if a full disk rejects the first batch after a full truncation, the log offsets do not change', async () => {
  const disk = newDisk();
  const { replicas } = await start(disk);
  const state = { leader: 2, leaderEpoch: 4, partitionEpoch: 1, replicas: [nodeId, 2], isr: [2] };
  replicas.update(keyOf(laterId), { ...leading(4), state });
  await settle();
  const replicaUnderTest = replicas.getById(laterId, 0);
  assert.ok(replicaUnderTest !== undefined && replicaUnderTest.role.kind === 'follower');
  replicaUnderTest.role.follower.truncate({ offset: 1, isFull: true, isBelowHighWatermark: false });
  assert.equal(replicaUnderTest.highWatermark, 1);
  disk.fs.capacityBytes = 0;
  const records = ['a', 'b', 'c'].map((value) => ({ key: null, value: Buffer.from(value) }));
  assert.throws(() => replicas.appendAsFollower(replicaUnderTest, encodeBatch({ records, leaderEpoch: 4 })), { kind: 'noSpace' });
  assert.deepEqual(
    [replicaUnderTest.log?.logStartOffset, replicaUnderTest.log?.logEndOffset, replicaUnderTest.highWatermark],
    [1, 1, 1],
  );
  disk.fs.capacityBytes = Number.POSITIVE_INFINITY;
  replicas.appendAsFollower(replicaUnderTest, encodeBatch({ records, leaderEpoch: 4 }));
  assert.equal(replicaUnderTest.log?.logEndOffset, 3);
});

test('A9: a decreasing leader epoch in the metadata throws an InvariantError', async () => {
  const { replicas } = await start(newDisk());
  replicas.update(keyOf(formerId), leading(3));
  await settle();
  assert.throws(() => replicas.update(keyOf(formerId), leading(2)), InvariantError);
  assert.equal(replicas.getById(formerId, 0)?.leader?.leaderEpoch, 3);
});
