/**
 * Tests the history checker on hand-crafted histories. It must pass a valid history and name the violation in each invalid one.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkHistory, describeVerdict } from '../../src/history/checker.ts';
import type { HistoryEvent } from '../../src/history/history.ts';
import { kindsOf } from './kinds.ts';

const key = 't/0';

/** Builds sequential sends by `sender` that are acknowledged at the given offsets. */
function acknowledged(sender: string, offsets: readonly number[], first = 0): HistoryEvent[] {
  return offsets.flatMap((offset, i): HistoryEvent[] => {
    const value = `${sender}-${first + i}`;
    return [invoke(sender, value), { op: 'send', type: 'ok', value, offset }];
  });
}

function invoke(process: string, value: string, to = key): HistoryEvent {
  return { op: 'send', type: 'invoke', process, key: to, value };
}

function poll(process: string, records: readonly (readonly [number, string])[], isFinal = false): HistoryEvent {
  return { op: 'poll', process, key, records, isFinal };
}

function assigned(process: string): HistoryEvent {
  return { op: 'assign', process, key };
}

const threeSent = acknowledged('i', [0, 1, 2]);
const threeRead = poll(
  'r',
  [
    [0, 'i-0'],
    [1, 'i-1'],
    [2, 'i-2'],
  ],
  true,
);

test('A20, A21: a valid history passes and yields the correct counts', () => {
  const events: HistoryEvent[] = [
    assigned('r'),
    ...acknowledged('i', [0, 1]),
    poll('r', [[0, 'i-0']]),
    invoke('p', 'p-0'),
    { op: 'send', type: 'info', value: 'p-0', error: 'timeout' },
    poll('r', [
      [1, 'i-1'],
      [2, 'p-0'],
    ]),
    ...acknowledged('p', [4], 1),
    assigned('r'),
    poll(
      'r',
      [
        [0, 'i-0'],
        [1, 'i-1'],
        [2, 'p-0'],
        [3, 'p-1'],
        [4, 'p-1'],
      ],
      true,
    ),
  ];
  const verdict = checkHistory({ idempotent: new Set(['i']), events });
  assert.deepEqual(describeVerdict(verdict), []);
  assert.deepEqual(verdict.counts, { sent: 4, acknowledged: 3, unknown: 1, read: 4, repeated: 1 });
});

test('A21: two values at one offset are inconsistent, whether seen by a consumer or a producer', () => {
  assert.deepEqual(kindsOf([...threeSent, threeRead, poll('q', [[1, 'i-2']])]), ['duplicate', 'inconsistent-offset']);
  assert.deepEqual(kindsOf([...threeSent, ...acknowledged('p', [2]), threeRead]), ['inconsistent-offset', 'nonmonotonic-send']);
});

test('C1: a record at two offsets is a violation for an idempotent producer, but not for a plain one', () => {
  assert.deepEqual(
    kindsOf([
      ...threeSent,
      poll(
        'r',
        [
          [0, 'i-0'],
          [1, 'i-1'],
          [2, 'i-2'],
          [3, 'i-0'],
        ],
        true,
      ),
    ]),
    ['duplicate'],
  );
  assert.deepEqual(
    kindsOf([
      ...acknowledged('p', [1]),
      poll(
        'r',
        [
          [0, 'p-0'],
          [1, 'p-0'],
        ],
        true,
      ),
    ]),
    [],
  );
});

test('B1: an unread acknowledged record below the highest read offset is a lost write', () => {
  assert.deepEqual(
    kindsOf([
      ...threeSent,
      poll('r', [
        [0, 'i-0'],
        [2, 'i-2'],
      ]),
    ]),
    ['lost-write'],
  );
});

test('B1: an acknowledged record with an unknown offset that is never read is a lost write', () => {
  const repeated = [invoke('i', 'i-3'), { op: 'send', type: 'ok', value: 'i-3', offset: -1 } as const];
  assert.deepEqual(kindsOf([...threeSent, ...repeated, threeRead]), ['lost-write']);
  assert.deepEqual(kindsOf([...threeSent, ...repeated, threeRead, poll('r', [[3, 'i-3']], true)]), []);
});

test('B1: an acknowledged record past the end of the final reads is unseen', () => {
  assert.deepEqual(
    kindsOf([
      ...threeSent,
      poll(
        'r',
        [
          [0, 'i-0'],
          [1, 'i-1'],
        ],
        true,
      ),
    ]),
    ['unseen'],
  );
});

test('A20: a record that was read once but is missing from the final reads is unseen', () => {
  const before = poll('q', [
    [0, 'i-0'],
    [1, 'i-1'],
    [2, 'i-2'],
  ]);
  assert.deepEqual(
    kindsOf([
      ...threeSent,
      before,
      poll(
        'r',
        [
          [0, 'i-0'],
          [1, 'i-1'],
        ],
        true,
      ),
    ]),
    ['unseen'],
  );
});

test('a record acknowledged at one offset and read only at another is reported as moved', () => {
  assert.deepEqual(kindsOf([...acknowledged('p', [0]), poll('r', [[5, 'p-0']], true)]), ['moved']);
});

test('a record read from a different partition is reported as moved', () => {
  assert.ok(kindsOf([invoke('p', 'p-0', 't/1'), poll('r', [[0, 'p-0']])]).includes('moved'));
});

test("A21: an idempotent producer's records stored out of send order are reported as reordered", () => {
  const events = [invoke('i', 'i-0'), invoke('i', 'i-1')];
  const ends: HistoryEvent[] = [
    { op: 'send', type: 'ok', value: 'i-0', offset: 1 },
    { op: 'send', type: 'ok', value: 'i-1', offset: 0 },
  ];
  assert.deepEqual(
    kindsOf([
      ...events,
      ...ends,
      poll(
        'r',
        [
          [0, 'i-1'],
          [1, 'i-0'],
        ],
        true,
      ),
    ]),
    ['reordered'],
  );
});

test('A21: a send that starts after another was acknowledged must not get a lower offset', () => {
  const events = [...acknowledged('p', [7]), ...acknowledged('q', [3])];
  assert.deepEqual(
    kindsOf([
      ...events,
      poll(
        'r',
        [
          [3, 'q-0'],
          [7, 'p-0'],
        ],
        true,
      ),
    ]),
    ['nonmonotonic-send'],
  );
});

test('reading a value that was never sent is a phantom read, and reading a rejected one is an aborted read', () => {
  assert.deepEqual(kindsOf([poll('r', [[0, 'x-0']])]), ['phantom-read']);
  const rejected = [invoke('p', 'p-0'), { op: 'send', type: 'fail', value: 'p-0', error: 'too large' } as const];
  assert.deepEqual(kindsOf([...rejected, poll('r', [[0, 'p-0']])]), ['aborted-read']);
});

test('A20: a consumer that skips, rewinds or repeats a record is detected, within a poll and across polls', () => {
  const all = [...threeSent, threeRead, assigned('q')];
  assert.deepEqual(
    kindsOf([
      ...all,
      poll('q', [
        [0, 'i-0'],
        [2, 'i-2'],
      ]),
    ]),
    ['int-poll-skip'],
  );
  assert.deepEqual(kindsOf([...all, poll('q', [[1, 'i-1']])]), ['poll-skip']);
  assert.deepEqual(
    kindsOf([
      ...all,
      poll('q', [
        [0, 'i-0'],
        [1, 'i-1'],
        [0, 'i-0'],
      ]),
    ]),
    ['int-nonmonotonic-poll'],
  );
  assert.deepEqual(kindsOf([...all, poll('q', [[0, 'i-0']]), poll('q', [[0, 'i-0']])]), ['nonmonotonic-poll']);
  assert.deepEqual(kindsOf([...all, poll('q', [[0, 'i-0']]), assigned('q'), poll('q', [[0, 'i-0']])]), []);
});

test('A20: an out-of-range consumer position is a violation', () => {
  assert.deepEqual(kindsOf([{ op: 'read-error', process: 'r', error: 't-0: 17' }]), ['read-error']);
});

test('A19: an end offset that decreases or hides an acknowledged record is a violation', () => {
  const request: HistoryEvent = { op: 'end', type: 'invoke', process: 'w' };
  const response = (offset: number): HistoryEvent => ({ op: 'end', type: 'ok', process: 'w', key, offset });
  assert.deepEqual(kindsOf([request, response(5), request, response(4)]), ['nonmonotonic-end']);
  assert.deepEqual(kindsOf([...acknowledged('p', [3]), request, response(3)]), ['end-before-acknowledged']);
  assert.deepEqual(kindsOf([request, ...acknowledged('p', [3]), response(3)]), []);
});

test('A19: a deposed leader may return the end offset of its own epoch, but that offset must not decrease', () => {
  const request: HistoryEvent = { op: 'end', type: 'invoke', process: 'w' };
  const response = (offset: number, leaderEpoch: number): HistoryEvent => {
    return { op: 'end', type: 'ok', process: 'w', key, offset, leaderEpoch };
  };
  const readIn = (leaderEpoch: number): HistoryEvent => {
    return { op: 'poll', process: 'r', key, records: [[0, 'p-0', leaderEpoch]], isFinal: false };
  };
  const sent = acknowledged('p', [0]);
  assert.deepEqual(kindsOf([...sent, readIn(2), request, response(0, 1)]), []);
  assert.deepEqual(kindsOf([...sent, request, response(0, 1), readIn(2)]), [], 'the new epoch shows soon after');
  assert.deepEqual(kindsOf([...sent, readIn(2), request, response(0, 2)]), ['end-before-acknowledged']);
  assert.deepEqual(kindsOf([...sent, readIn(1), request, response(0, 2)]), ['end-before-acknowledged']);
  const later = [request, response(1, 1), request, response(1, 1), request, response(1, 1), request, response(1, 2)];
  assert.deepEqual(kindsOf([...sent, readIn(1), request, response(0, 1), ...later]), ['end-before-acknowledged']);
  assert.deepEqual(kindsOf([...sent, readIn(1), request, response(4, 1), request, response(9, 2), request, response(3, 1)]), [
    'nonmonotonic-end',
  ]);
});

test('D2: fetching an offset older than the last acknowledged commit is a lost commit', () => {
  const commit = (type: 'invoke' | 'ok' | 'info' | 'read', offset: number): HistoryEvent => ({
    op: 'commit',
    type,
    process: 'g',
    key,
    offset,
  });
  const done = [commit('invoke', 1), commit('ok', 1), commit('invoke', 2), commit('ok', 2)];
  assert.deepEqual(kindsOf([...done, commit('read', 1)]), ['lost-commit']);
  assert.deepEqual(kindsOf([...done, commit('read', 2)]), []);
  assert.deepEqual(kindsOf([...done, commit('invoke', 3), commit('info', 3), commit('read', 2), commit('read', 3)]), []);
});
