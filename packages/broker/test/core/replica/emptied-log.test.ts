/**
 * Tests leader changes between two replicas whose records were all removed by retention or DeleteRecords.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { defaultLogConfig, MemoryFs, type PartitionLog } from '@jackdaw/log';
import { encodeBatch, uuidOf } from '@jackdaw/protocol';
import { PartitionFollower, PartitionLeader, type PartitionState } from '@jackdaw/replication';
import { openTestLogs } from '../../test-logs.ts';

const startMs = 1_760_000_000_000;
const replicas = [1, 2];

interface Disk {
  readonly fs: MemoryFs;
  /** Returns the number of directory syncs that blocked the event loop. */
  readonly blockingSyncs: () => number;
}

function countingDisk(): Disk {
  const fs = new MemoryFs();
  let count = 0;
  const syncDirectoryNow = fs.syncDirectoryNow.bind(fs);
  fs.syncDirectoryNow = (path) => {
    count++;
    syncDirectoryNow(path);
  };
  return { fs, blockingSyncs: () => count };
}

/** Builds the same single-record batch of an idempotent producer each time. */
function batchOf(leaderEpoch: number): Uint8Array {
  const records = [{ key: null, value: Buffer.from('once'), timestamp: startMs }];
  return encodeBatch({ records, leaderEpoch, producerId: 7, producerEpoch: 0, baseSequence: 0 });
}

async function openLog(fs: MemoryFs): Promise<PartitionLog> {
  const logs = await openTestLogs({ fs, clock: new ManualClock(0, startMs) });
  const key = { topicName: 'phoenix', topicId: uuidOf(new Uint8Array(16).fill(1)), partition: 0 };
  return logs.getOrCreate(key, { ...defaultLogConfig, retentionMs: 3_600_000 });
}

function stateOf(leader: number, leaderEpoch: number): PartitionState {
  return { leader, leaderEpoch, partitionEpoch: leaderEpoch, replicas, isr: replicas };
}

/** Makes one replica the leader of a new epoch, and truncates the other until its fetch is accepted. */
function changeLeader(from: PartitionLog, to: PartitionLog, state: PartitionState): void {
  const leader = new PartitionLeader({
    nodeId: state.leader,
    state,
    log: to,
    highWatermark: to.logEndOffset,
    config: {
      minInsyncReplicas: () => 1,
      replicaLagTimeMaxMs: () => 1_000,
      broker: () => ({ brokerEpoch: 1, isFenced: false, isShuttingDown: false }),
    },
    nowMs: 0,
    onHighWatermark: () => undefined,
    onUnsettled: () => undefined,
  });
  const follower = new PartitionFollower({ state, log: from, highWatermark: from.logEndOffset });
  const brokerId = 3 - state.leader;
  for (let round = 0; round < 3; round++) {
    const response = leader.checkFetchStart({ brokerId, ...follower.position() });
    if (response.kind === 'accepted') return;
    const { logStartOffset, logEndOffset } = to;
    const bounds = { logStartOffset, logEndOffset, highWatermark: logEndOffset };
    const plan = response.kind === 'diverging' ? follower.planTruncation(response.epochEnd) : follower.planOutOfRange(bounds);
    assert.ok(plan !== null);
    follower.truncate(plan);
  }
  assert.fail('the follower is not accepted');
}

const waysToEmpty: { name: string; empty: (log: PartitionLog) => unknown }[] = [
  { name: 'retention', empty: (log) => log.upkeep.retain(startMs + 2 * 3_600_000, log.logEndOffset) },
  { name: 'DeleteRecords', empty: (log) => log.advanceLogStartOffset(log.logEndOffset, log.logEndOffset) },
];

for (const { name, empty } of waysToEmpty) {
  test(`C1: after ${name} empties a log, leader changes keep producer state and do not block (F10)`, async () => {
    const disks = [countingDisk(), countingDisk()] as const;
    const [a, b] = await Promise.all([openLog(disks[0].fs), openLog(disks[1].fs)]);
    a.assignEpochStartOffset(1, 0);
    a.appendAsLeader(batchOf(1), { leaderEpoch: 1, nowMs: startMs });
    b.appendAsFollower(batchOf(1));
    for (const log of [a, b]) {
      await empty(log);
      assert.deepEqual([log.logStartOffset, log.logEndOffset], [1, 1]);
    }
    const before = disks.map(({ blockingSyncs }) => blockingSyncs());
    // Each replica becomes leader twice without appending, so neither knows the other's epochs.
    for (const leaderEpoch of [2, 3, 4, 5]) {
      const [leader, from, to] = leaderEpoch % 2 === 0 ? ([2, a, b] as const) : ([1, b, a] as const);
      to.assignEpochStartOffset(leaderEpoch, to.logEndOffset);
      changeLeader(from, to, stateOf(leader, leaderEpoch));
    }
    assert.deepEqual(
      disks.map(({ blockingSyncs }) => blockingSyncs()),
      before,
    );
    for (const [log, leaderEpoch] of [
      [a, 5],
      [b, 6],
    ] as const) {
      const retry = log.appendAsLeader(batchOf(-1), { leaderEpoch, nowMs: startMs });
      assert.deepEqual([retry.kind, retry.kind === 'duplicate' && retry.baseOffset], ['duplicate', 0]);
    }
  });
}
