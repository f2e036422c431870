/** Tests the error codes and reports of reads and timestamp searches on a failing or corrupt disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { defaultLogConfig, MemoryFs } from '@jackdaw/log';
import { encodeBatch, ErrorCode } from '@jackdaw/protocol';
import { PartitionReader, type ReaderRole } from '../../../src/core/replica/partition-reader.ts';
import { openTestLogs } from '../../test-logs.ts';

const role = {} as ReaderRole;
const maxBytes = 1 << 20;
const segment = '/data/orders-0/00000000000000000000.log';

/** Creates a reader of three batches with the timestamps 1000, 2000 and 3000. They are not cached, so reads go to the disk. */
async function newReader() {
  const fs = new MemoryFs();
  const manager = await openTestLogs({ fs, clock: new ManualClock() }, { tailCache: { maxTotalBytes: 0, maxBytesPerLog: 0 } });
  const log = await manager.getOrCreate(
    { topicName: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAZA', partition: 0 },
    defaultLogConfig,
  );
  for (const timestamp of [1_000, 2_000, 3_000]) {
    const records = [{ key: null, value: new Uint8Array(100), timestamp }];
    log.appendAsLeader(encodeBatch({ records }), { leaderEpoch: 0, nowMs: timestamp });
  }
  await log.flush();
  const state = { hasRole: true, reports: [] as string[] };
  const reader = new PartitionReader({
    log,
    remote: null,
    hasRole: () => state.hasRole,
    onCorrupt: (offset) => void state.reports.push(`corrupt at ${offset}`),
    onReadFailure: ({ kind }) => void state.reports.push(kind),
  });
  return { fs, reader, state };
}

const searches: Record<string, (reader: PartitionReader) => Promise<unknown>> = {
  offsetForTimestamp: (reader) => reader.offsetForTimestamp(role, 3_000, 3),
  maxTimestampOffset: (reader) => reader.maxTimestampOffset(role, maxBytes),
  lastAppendTimeOffset: (reader) => reader.lastAppendTimeOffset(role, 3, maxBytes),
};
const reads = {
  ...searches,
  read: async (reader: PartitionReader) => await reader.read(role, { fetchOffset: 0, maxOffset: 3, maxBytes, minOneBatch: true }),
};

test('B9: a disk error is reported once and becomes KAFKA_STORAGE_ERROR', async () => {
  for (const [name, read] of Object.entries(reads)) {
    const { fs, reader, state } = await newReader();
    fs.failing.add('read');
    assert.deepEqual([await read(reader), state.reports], [ErrorCode.KAFKA_STORAGE_ERROR, ['io']], name);
  }
});

test('A20: a read that fails after the role has ended gets NOT_LEADER_OR_FOLLOWER, and is not reported', async (t) => {
  for (const [name, read] of Object.entries(reads)) {
    const { fs, reader, state } = await newReader();
    const readDisk = fs.read.bind(fs);
    t.mock.method(fs, 'read', (...params: Parameters<MemoryFs['read']>) => {
      state.hasRole = false;
      fs.failing.add('read');
      return readDisk(...params);
    });
    assert.deepEqual([await read(reader), state.reports], [ErrorCode.NOT_LEADER_OR_FOLLOWER, []], name);
  }
});

test('B3: a search that reaches a corrupt batch starts its repair instead of returning a wrong offset', async () => {
  for (const [name, search] of Object.entries(searches)) {
    const { fs, reader, state } = await newReader();
    fs.flipBit(segment, ((fs.stat(segment)?.sizeBytes ?? 0) - 10) * 8);
    assert.equal(await search(reader), ErrorCode.KAFKA_STORAGE_ERROR, name);
    assert.match(state.reports.join(), /^corrupt at [0-2]$/, name);
  }
});

test('the search for the last append time ignores records at and above the end offset', async () => {
  const { reader } = await newReader();
  assert.equal(await reader.lastAppendTimeOffset(role, 0, maxBytes), null);
  const found = await reader.lastAppendTimeOffset(role, 2, maxBytes);
  assert.deepEqual(found, await reader.offsetForTimestamp(role, 2_000, 3));
  assert.equal(typeof found === 'object' && found?.offset, 1);
});

test('a read without memory for its batch gets a retriable error, and the disk stays online', async (t) => {
  for (const [name, read] of Object.entries(reads)) {
    const { reader, state } = await newReader();
    const allocate = t.mock.method(Buffer, 'allocUnsafeSlow', () => {
      throw new RangeError('Array buffer allocation failed');
    });
    assert.deepEqual([await read(reader), state.reports], [ErrorCode.KAFKA_STORAGE_ERROR, []], name);
    allocate.mock.restore();
  }
});
