/**
 * Tests the history checker on hand-crafted transaction histories, each of which violates one guarantee.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HistoryEvent, TransactionEnded } from '../../src/history/history.ts';
import { kindsOf } from './kinds.ts';

const key = 't/0';

/** Builds the events of one acknowledged send, optionally within a transaction. */
function sent(
  value: string,
  offset: number,
  of: { transaction?: string; copyOf?: { key: string; offset: number } },
): HistoryEvent[] {
  return [
    { op: 'send', type: 'invoke', process: 'i', key, value, ...of },
    { op: 'send', type: 'ok', value, offset },
  ];
}

function ended(name: string, ...types: TransactionEnded['type'][]): HistoryEvent[] {
  return types.map((type) => ({ op: 'transaction', type, process: 'i', name }));
}

/** Builds the final reads of a read_uncommitted consumer and a read_committed consumer. */
function finals(all: readonly [number, string][], committed: readonly [number, string][]): HistoryEvent[] {
  return [
    { op: 'assign', process: 'all', key },
    { op: 'poll', process: 'all', key, records: all, isFinal: true },
    { op: 'assign', process: 'strict', key },
    { op: 'poll', process: 'strict', key, records: committed, isFinal: true, isCommitted: true },
  ];
}

const first = [...sent('i-0', 0, { transaction: 'a' }), ...sent('i-1', 1, { transaction: 'a' })];
const both: [number, string][] = [
  [0, 'i-0'],
  [1, 'i-1'],
];

test('C8: read_committed consumers see all records of committed transactions and none of aborted ones', () => {
  assert.deepEqual(kindsOf([...first, ...ended('a', 'commit', 'committed'), ...finals(both, both)]), []);
  assert.deepEqual(kindsOf([...first, ...finals(both, [])]), []);
  assert.deepEqual(kindsOf([...first, ...ended('a', 'commit'), ...finals(both, [])]), [], 'nobody was told the outcome');
  const later = sent('i-2', 3, {});
  const all: [number, string][] = [...both, [3, 'i-2']];
  assert.deepEqual(kindsOf([...first, ...later, ...finals(all, [[3, 'i-2']])]), [], 'what was aborted is no gap');
});

test('C8: reading a record of an open or aborted transaction is a violation', () => {
  const early = finals([], both);
  assert.deepEqual(kindsOf([...first, ...early, ...ended('a', 'commit', 'committed'), ...finals(both, both)]), [
    'uncommitted-read',
  ]);
  assert.deepEqual(kindsOf([...first, ...ended('a', 'commit', 'aborted'), ...finals(both, both)]), ['uncommitted-read']);
  assert.deepEqual(kindsOf([...first, ...finals(both, both)]), ['uncommitted-read']);
});

test('C9, C10: a partially visible transaction is a violation', () => {
  const half = finals(both, [[0, 'i-0']]);
  assert.deepEqual(kindsOf([...first, ...ended('a', 'commit'), ...half]), ['torn-transaction', 'unseen']);
  assert.deepEqual(kindsOf([...first, ...ended('a', 'commit', 'committed'), ...finals(both, [])]), [
    'torn-transaction',
    'unseen',
  ]);
});

test('C12, C15: the output of a consume-transform-produce loop must match its committed offset', () => {
  const inputs = [...sent('i-0', 0, {}), ...sent('i-1', 1, {})];
  const copy = (value: string, [offset, of]: readonly [number, number], transaction: string): HistoryEvent[] => [
    ...sent(value, offset, { transaction, copyOf: { key, offset: of } }),
    ...ended(transaction, 'commit', 'committed'),
  ];
  const copied = (offset: number): HistoryEvent => ({ op: 'copied', process: 'r', key, offset });
  const once = [...inputs, ...copy('c-0', [2, 0], 'a'), ...copy('c-1', [4, 1], 'b')];
  const all: [number, string][] = [...both, [2, 'c-0'], [4, 'c-1']];
  assert.deepEqual(kindsOf([...once, copied(2), ...finals(all, all)]), []);
  assert.deepEqual(kindsOf([...once, copied(1), ...finals(all, all)]), ['copied-twice'], 'the position is behind its copies');
  const more: [number, string][] = [...all, [6, 'c-2']];
  assert.deepEqual(kindsOf([...once, ...copy('c-2', [6, 1], 'c'), copied(2), ...finals(more, more)]), ['copied-twice']);
  const less: [number, string][] = [...both, [2, 'c-0']];
  assert.deepEqual(kindsOf([...inputs, ...copy('c-0', [2, 0], 'a'), copied(2), ...finals(less, less)]), ['not-copied']);
});
