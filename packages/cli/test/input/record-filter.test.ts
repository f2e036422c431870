/** Tests --filter expressions: their variables, error handling and timeout. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ConsumedRecord } from '@jackdaw/client';
import { acceptedRecords } from '../../src/input/accepted-records.ts';
import { recordFilter, type RecordFilter } from '../../src/input/record-filter.ts';

function recordWith(offset: number, value: string | null = JSON.stringify({ n: offset })): ConsumedRecord {
  const bytes = (text: string): Buffer => Buffer.from(text);
  const headers = [{ key: 'h', value: bytes('x') }];
  const at = { topic: 't', partition: 1, offset, timestamp: 1000 + offset, leaderEpoch: 0 };
  return { ...at, key: bytes(`k${offset}`), value: value === null ? null : bytes(value), headers } as unknown as ConsumedRecord;
}

const records = Array.from({ length: 20 }, (_, offset) => recordWith(offset));

/** Returns the offsets of the records that the filter accepts. */
async function acceptedBy(filter: RecordFilter | undefined, given = records): Promise<number[]> {
  const accepted: number[] = [];
  for (let from = 0; from < given.length;) {
    const verdicts = (await filter?.(given.slice(from))) ?? given.map(() => true);
    assert.ok(verdicts.length > 0, 'it gets on');
    accepted.push(...verdicts.flatMap((isAccepted, i) => (isAccepted ? [given[from + i]?.offset ?? -1] : [])));
    from += verdicts.length;
  }
  return accepted;
}

test('an expression can access the record fields, headers and parsed JSON', async () => {
  assert.deepEqual(await acceptedBy(recordFilter('json.n > 4 && headers.h === "x" && topic === "t" && key === "k7"')), [7]);
  assert.deepEqual(await acceptedBy(recordFilter('this.offset === 3 || globalThis.timestamp === 1005 // these')), [3, 5]);
  assert.deepEqual(
    await acceptedBy(recordFilter('json?.n > 0'), [recordWith(1, 'no JSON'), recordWith(2, null), recordWith(3)]),
    [3],
  );
});

test('variables changed by an expression are reset for the next record', async () => {
  assert.deepEqual(await acceptedBy(recordFilter('(value = value + "!", key = null, json = 1, offset > 17)')), [18, 19]);
  assert.equal((await acceptedBy(recordFilter('typeof seen === "undefined" && (seen = true)'))).length, records.length);
});

test('records before a failing one are still evaluated, and the error names the failing record', async () => {
  const filter = recordFilter('offset < 2 || nothing.here');
  assert.deepEqual(await filter(records), [true, true]);
  await assert.rejects(filter(records.slice(2)), /--filter failed at t-1 offset 2: nothing is not defined/);
  assert.throws(() => recordFilter('(('), /--filter: /);
});

test('an endless loop times out, and the error names the record', async () => {
  await assert.rejects(
    recordFilter('(() => { for (;;); })()')(records),
    /--filter failed at t-1 offset 0: it took longer than 1000 ms/,
  );
});

test('the filter yields to the event loop while evaluating many records', async () => {
  const filter = recordFilter('(() => { for (let i = 0; i < 1e5; i++); return true; })()');
  let isHeard = false;
  setTimeout(() => (isHeard = true), 1);
  const many = Array.from({ length: 1_000 }, (_, offset) => recordWith(offset));
  for (let from = 0; !isHeard; from = (from + 1) % 900) assert.ok((await filter(many.slice(from))).length > 0);
});

test('--contains and --filter are combined, and the expression sees only records that match the search', async () => {
  const filter = acceptedRecords({ contains: 'K1', where: undefined, filter: 'json.n > 14' });
  assert.deepEqual(await acceptedBy(filter), [15, 16, 17, 18, 19]);
  assert.deepEqual(await acceptedBy(acceptedRecords({ contains: 'k7', where: undefined, filter: undefined })), [7]);
  assert.equal(acceptedRecords({ contains: undefined, where: undefined, filter: undefined }), undefined);
});
