/**
 * Tests the history checker on hand-crafted histories of admin and probe requests.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkHistory } from '../../src/history/checker.ts';
import type { HistoryEvent, SettingChanged } from '../../src/history/history.ts';
import { noValue, unknownValue } from '../../src/history/register.ts';
import { kindsOf } from './kinds.ts';

const key = 't/0';

function setting(type: SettingChanged['type'], value: string): HistoryEvent {
  return { op: 'setting', type, process: 'a', name: 'topic x', value };
}

function set(value: string, type: 'ok' | 'fail' | 'info' = 'ok'): HistoryEvent[] {
  return [setting('invoke', value), setting(type, value)];
}

test('E11: an acknowledged setting that has a different value at the end is lost', () => {
  assert.deepEqual(kindsOf([...set('1'), setting('read', '1')]), []);
  assert.deepEqual(kindsOf([...set('1'), setting('read', noValue)]), ['lost-setting']);
  assert.deepEqual(kindsOf([...set('1'), ...set('2'), setting('read', '1')]), ['lost-setting']);
  assert.deepEqual(kindsOf([...set('1'), ...set('2', 'info'), setting('read', '1')]), []);
  assert.deepEqual(kindsOf([...set('1'), ...set('2', 'info'), setting('read', '2')]), []);
  assert.deepEqual(kindsOf([...set('1'), ...set('2', 'fail'), setting('read', '2')]), ['lost-setting']);
});

test('E11: a write of an unknown value matches any value, but not an absent one', () => {
  const made = [setting('invoke', unknownValue), setting('ok', 'id-1')];
  assert.deepEqual(kindsOf([...made, setting('read', 'id-1')]), []);
  assert.deepEqual(kindsOf([...made, setting('read', 'id-2')]), ['lost-setting']);
  assert.deepEqual(kindsOf([...made, setting('read', noValue)]), ['lost-setting']);
  assert.deepEqual(kindsOf([...made, ...set(noValue), setting('read', 'id-1')]), ['lost-setting']);
  assert.deepEqual(kindsOf([...set(unknownValue, 'info'), setting('read', 'id-3')]), []);
  assert.deepEqual(kindsOf([...set(unknownValue, 'info'), setting('read', noValue)]), []);
});

test('C4: a producer id that is allocated twice is a violation', () => {
  const given = (process: string, id: number): HistoryEvent => ({ op: 'producer-id', process, id });
  assert.deepEqual(kindsOf([given('a', 1), given('b', 2)]), []);
  assert.deepEqual(kindsOf([given('a', 1), given('b', 1)]), ['producer-id-repeated']);
});

test("A4: an epoch's end offset must be past every record already read from that epoch", () => {
  const sent: HistoryEvent[] = [0, 1].flatMap((offset): HistoryEvent[] => [
    { op: 'send', type: 'invoke', process: 'p', key, value: `p-${offset}` },
    { op: 'send', type: 'ok', value: `p-${offset}`, offset },
  ]);
  const poll: HistoryEvent = {
    op: 'poll',
    process: 'r',
    key,
    records: [
      [0, 'p-0', 1],
      [1, 'p-1', 3],
    ],
    isFinal: false,
  };
  const request: HistoryEvent = { op: 'epoch-end', type: 'invoke', process: 'x' };
  const response = (epoch: number, endOffset: number): HistoryEvent => {
    return { op: 'epoch-end', type: 'ok', process: 'x', key, epoch, endOffset };
  };
  assert.deepEqual(kindsOf([...sent, poll, request, response(1, 1), request, response(2, 1), request, response(3, 2)]), []);
  assert.deepEqual(kindsOf([...sent, poll, request, response(2, 0)]), ['epoch-end']);
  assert.deepEqual(kindsOf([...sent, poll, request, response(3, 1)]), ['epoch-end']);
  const repaired = { idempotent: new Set<string>(), hasRepairedEpochs: true, events: [...sent, poll, request, response(2, 0)] };
  assert.deepEqual(checkHistory(repaired).violations, [], 'records may have got another epoch (seed 9558)');
  assert.deepEqual(kindsOf([...sent, request, poll, response(3, 1)]), []);
});

test('a response that no fault explains is a violation', () => {
  assert.deepEqual(kindsOf([{ op: 'unexpected', process: 'a', error: 'what?' }]), ['unexpected-answer']);
});

test('A19: an end offset from a deposed leader may be below records acknowledged by the new leader', () => {
  const events: HistoryEvent[] = [
    { op: 'send', type: 'invoke', process: 'p', key, value: 'p-3' },
    { op: 'send', type: 'ok', value: 'p-3', offset: 3 },
    { op: 'end', type: 'invoke', process: 'w' },
  ];
  const response = { op: 'end', type: 'ok', process: 'w', key, offset: 3, leaderEpoch: 1 } as const;
  assert.deepEqual(kindsOf([...events, response]), ['end-before-acknowledged']);
  assert.deepEqual(kindsOf([...events, { ...response, isReplaced: true }]), []);
});
