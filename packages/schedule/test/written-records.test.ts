/** Tests the matching of batches with their notes in logs that were cut, damaged, or written by release 0.3.0. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  batchCrc,
  batchLastOffset,
  batchSizeInBytes,
  eachBatch,
  encodeBatch,
  encodeEndTxnMarker,
  patchBaseOffset,
} from '@jackdaw/protocol';
import { encodeNotes, encodeWritten, SchedulePartition, type PlannedRecord, type ScheduleNote } from '../src/index.ts';

const writer = { principal: 'User:ann', host: '10.0.0.1' };
const limits = { recordsPerSecond: 10_000, recordsPerRound: 500 };
const plan = (dueMs: number, target = 'orders', id: string | null = null): PlannedRecord => ({ dueMs, target, id });
const plans = (length: number): PlannedRecord[] => Array.from({ length }, (_, index) => plan(index));
const split = (bytes: Uint8Array): Uint8Array[] =>
  Array.from(eachBatch(bytes), (at) => bytes.slice(at, at + batchSizeInBytes(bytes, at)));

/** Returns the batches of one append: the notes, and then the records. A producer id makes them transactional. */
function append(records: readonly PlannedRecord[], producerId = -1): Uint8Array[] {
  const values = records.map(({ dueMs }) => ({ key: null, value: Buffer.from(String(dueMs)), timestamp: 0 }));
  const isTransactional = producerId >= 0;
  const batch = encodeBatch({ records: values, producerId, producerEpoch: isTransactional ? 0 : -1, isTransactional });
  return [...split(encodeWritten({ crc: batchCrc(batch, 0), writer, records }, 0)), batch];
}

const note = (one: ScheduleNote): Uint8Array => encodeNotes([one], 0);
const commit = (producerId: number): Uint8Array =>
  encodeEndTxnMarker({ producerId, producerEpoch: 0, isCommit: true, coordinatorEpoch: 0, timestamp: 0 });
const rawNote = (text: string): Uint8Array =>
  encodeBatch({
    records: [{ key: new Uint8Array([0, 0, 0x4a, 0x53]), value: Buffer.from(text), timestamp: 0 }],
    isControl: true,
  });

function replay(batches: readonly Uint8Array[]) {
  const unscheduled: [number, number][] = [];
  const state = new SchedulePartition({ ...limits, onUnscheduled: (offset, count) => unscheduled.push([offset, count]) });
  let endOffset = 0;
  for (const original of batches) {
    const batch = original.slice();
    patchBaseOffset(batch, 0, endOffset);
    endOffset = batchLastOffset(batch, 0) + 1;
    state.replay(batch, 0);
  }
  const pending = state.soonest(10_000).map(({ offset, dueMs, target }) => ({ offset, dueMs, target }));
  assert.equal(state.undelivered, pending.length);
  return { state, pending, unscheduled };
}

const pendingFrom = (firstOffset: number, records: readonly PlannedRecord[]) =>
  records.map(({ dueMs, target }, index) => ({ offset: firstOffset + index, dueMs, target }));

test('D16: after any two cuts between the batches of an append, a retry schedules each record once', () => {
  for (const producerId of [-1, 7]) {
    for (const records of [1, 500, 501, 1_500].map(plans)) {
      const batches = append(records, producerId);
      for (let first = 0; first < batches.length; first++) {
        for (let second = 0; second < batches.length; second++) {
          const orphans = [...batches.slice(0, first), ...batches.slice(0, second)];
          assert.deepEqual(replay(orphans).pending, []);
          const { pending } = replay([...orphans, ...batches, commit(7)]);
          assert.deepEqual(pending, pendingFrom(orphans.length + batches.length - 1, records));
        }
      }
    }
  }
});

test('orphans are not applied to a retry that was written while scheduling was disabled', () => {
  const batches = append(plans(1_500));
  const { pending } = replay([...append([plan(9)]), ...batches.toSpliced(2, 1)]);
  assert.deepEqual(pending, pendingFrom(1, [plan(9)]));
});

test('a malformed note affects only the records that it describes, and those are reported', () => {
  const records = plans(1_001);
  for (const text of [
    '{',
    'null',
    '{"kind":"written"}',
    '{"kind":"round","shipments":7}',
    '{"kind":"settled"}',
    '{"kind":"new"}',
  ]) {
    const { pending, unscheduled } = replay(append(records).with(1, rawNote(text)));
    assert.deepEqual(pending, pendingFrom(3, records).toSpliced(500, 500), text);
    assert.deepEqual(unscheduled, [[503, 500]]);
  }
});

test('a note does not affect an offset that is not pending for its target', () => {
  const route = { writer, target: 'orders' };
  const shipments = [{ partition: 0, baseSequence: 0, offsets: [3, 40] }];
  const { pending } = replay([
    note({ kind: 'failed', route, atMs: 0, offsets: [3], reason: 'deleted' }),
    note({ kind: 'cancelled', atMs: 0, offsets: [3] }),
    ...append([plan(5, 'refunds')]),
    note({ kind: 'round', route, topic: 'orders', topicId: 'T', producerId: 1, atMs: 0, shipments }),
    note({ kind: 'settled', route, atMs: 0, refusals: [{ offsets: [3, 40], reason: 'too large', isFinal: true }] }),
    note({ kind: 'dropped', route, offsets: [3] }),
  ]);
  assert.deepEqual(pending, [{ offset: 3, dueMs: 5, target: 'refunds' }]);
});

test('a round removes its records even if many earlier ones are pending', () => {
  const route = { writer, target: 'orders' };
  const shipments = [{ partition: 0, baseSequence: 0, offsets: [2, 900] }];
  const { pending } = replay([
    ...append(plans(1_000)),
    note({ kind: 'round', route, topic: 'orders', topicId: 'T', producerId: 1, atMs: 0, shipments }),
    note({ kind: 'settled', route, atMs: 0, refusals: [] }),
  ]);
  assert.deepEqual(
    pending,
    pendingFrom(2, plans(1_000)).filter(({ offset }) => offset !== 2 && offset !== 900),
  );
});

test('the log does not start between a transactional cancellation and the later record that it cancelled', () => {
  const { state, pending } = replay([...append([plan(-1, '', 'a')], 7), ...append([plan(5, 'orders', 'a')]), commit(7)]);
  assert.deepEqual(pending, []);
  assert.deepEqual(
    [1, 2, 3, 4].map((offset) => state.overtaken.roundDown(offset, 0)),
    [1, 1, 1, 4],
  );
});

/**
 * A broker of release 0.3.0 wrote this segment. Its log was cut inside a batch of four records, which was then produced again at
 * offsets 2 to 5. The broker made up records at offsets 6 to 9. The first replaced the record at offset 2, which has an id. The
 * others made it send offset 7 to the wrong target, dead-letter offset 8, and deliver offset 9 early.
 */
test('D16: the records that release 0.3.0 lost or misdirected after an orphaned note are pending again', () => {
  const state = new SchedulePartition(limits);
  state.replay(readFileSync(new URL('../../test/testdata/orphaned-note-0.3.0.bin', import.meta.url)), 0);
  const pending = state.soonest(100).map(({ offset, target }) => `${offset} ${target}`);
  assert.deepEqual(pending, ['2 reminders', '7 refunds', '8 refunds', '10 refunds']);
  assert.equal(state.undelivered, 4);
});
