/**
 * Tests the invariant checks for the leader epoch checkpoint. The checkpoint must cover both existing records and records that
 * were just deleted.
 */
import { test } from 'node:test';
import { EpochStorage } from '../../src/checks/epoch-storage.ts';
import type { LiveNode } from '../../src/checks/watch.ts';
import { assertCheckFails } from './fakes.ts';

const batchBytes = 70;
const lengthAt = 8;
const lengthBefore = 12;
const epochAt = 12;
const directory = '/data/t1-0';

/** Builds a segment that contains one batch with the given leader epoch. */
function segmentOfEpoch(epoch: number): Uint8Array {
  const bytes = new Uint8Array(batchBytes);
  const view = new DataView(bytes.buffer);
  view.setInt32(lengthAt, batchBytes - lengthBefore);
  view.setInt32(epochAt, epoch);
  return bytes;
}

/**
 * Creates a fake broker 1 with a single log. The log's recovery point is 20, and its leader epoch checkpoint contains the given
 * lines.
 */
function brokerWith(epochLines: readonly string[]) {
  const files = new Map<string, Uint8Array>([
    ['/data/recovery-point-offset-checkpoint', Buffer.from('0\n1\nt1 0 20\n')],
    [`${directory}/leader-epoch-checkpoint`, Buffer.from(`0\n${epochLines.length}\n${epochLines.join('\n')}\n`)],
  ]);
  const disk = {
    contentOf: (path: string) => files.get(path) ?? null,
    list: () => [...files.keys()].map((path) => path.slice(directory.length + 1)),
  };
  const log = {
    name: 't1-0',
    directory,
    isOffline: false,
    truncations: 0,
    segmentBaseOffsets: [0, 10, 20],
    logStartOffset: 0,
    latestEpoch: (): number | null => 4,
    epochForOffset: (offset: number) => (offset < 5 ? 3 : 4),
  };
  const services = { logManager: { logs: () => [log] } };
  const cluster = { damaged: new Set() };
  const live = { cluster, node: { id: 1, disk }, services, label: 'node 1, start 1' } as unknown as LiveNode;
  const check = new EpochStorage();
  check.onStarted(live);
  return { files, log, check, look: () => check.onEvent(live), mark: (name: string) => check.onMark(live, name) };
}

test('B6: an epoch below the recovery point that is missing from the checkpoint is detected (EpochsAreFound)', () => {
  assertCheckFails('EpochsAreFound', brokerWith(['3 0']).look);
});

test('a leader epoch checkpoint that matches the log passes', () => {
  brokerWith(['3 0', '4 5']).look();
});

test('B6: deleting a segment before its epoch is checkpointed is detected (EpochsOutliveRecords)', () => {
  const broker = brokerWith([]);
  broker.look();
  broker.files.set(`${directory}/00000000000000000000.log.deleted`, segmentOfEpoch(4));
  Object.assign(broker.log, { segmentBaseOffsets: [10, 20], logStartOffset: 10, truncations: 1 });
  broker.mark('log: segments deleted by retention');
  assertCheckFails('EpochsOutliveRecords', broker.look);
});

test('a log that was fully truncated to match its leader needs no epochs in the checkpoint (seed 1323)', () => {
  const broker = brokerWith([]);
  broker.look();
  broker.files.set(`${directory}/00000000000000000000.log.deleted`, segmentOfEpoch(4));
  Object.assign(broker.log, { segmentBaseOffsets: [10], logStartOffset: 10, truncations: 1, latestEpoch: () => null });
  broker.mark('log: segments deleted by retention');
  broker.look();
});
