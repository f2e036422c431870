/**
 * Tests that a burst of similar log lines is reduced to a few lines and a count.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { LineBursts } from '../../../src/runtime/logging/line-bursts.ts';

function fixture(): { bursts: LineBursts; lines: string[]; debug: string[]; clock: ManualClock; fire: () => void } {
  const lines: string[] = [];
  const debug: string[] = [];
  const clock = new ManualClock();
  const due = new Set<() => void>();
  const add = (_: object, message: string): void => void lines.push(message);
  const logger = { info: add, warn: add, debug: (_: object, message: string): void => void debug.push(message) };
  const timers = {
    setTimer: (_: number, callback: () => void) => {
      due.add(callback);
      return { cancel: () => due.delete(callback) };
    },
  };
  const fire = (): void => {
    for (const callback of due) callback();
    due.clear();
  };
  return { bursts: new LineBursts(logger, { clock, timers }), lines, debug, clock, fire };
}

test('a thousand simultaneous elections log ten lines and one summary', () => {
  const { bursts, lines, debug, fire } = fixture();
  for (let i = 0; i < 1_000; i++) bursts.log('info', { partition: i }, 'leader elected');
  fire();
  assert.equal(lines.length, 11);
  assert.equal(debug.length, 990);
  assert.match(lines[10] ?? '', /^leader elected: further occurrences/);
});

test('each message is counted separately, and the limit resets every second', () => {
  const { bursts, lines, debug, clock } = fixture();
  for (let i = 0; i < 10; i++) bursts.log('info', {}, 'leader elected');
  bursts.log('warn', {}, 'ISR shrunk');
  clock.advance(1_000);
  bursts.log('info', {}, 'leader elected');
  assert.equal(lines.length, 12);
  assert.equal(debug.length, 0);
});

test('the pending summary is logged once at shutdown', () => {
  const { bursts, lines, fire } = fixture();
  for (let i = 0; i < 12; i++) bursts.log('info', {}, 'leader elected');
  bursts.end();
  assert.equal(lines.length, 11);
  fire();
  assert.equal(lines.length, 11);
});
