/** Tests how the lost-writes report counts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countLosses } from './losses.ts';

test('a record is lost if its own partition lacks it, and the worst partition gives the seconds', () => {
  const losses = countLosses(
    [
      ['0', '1', '2'],
      ['0', '1'],
    ],
    [['0'], ['1', '2']],
  );
  assert.deepEqual(losses, { acknowledged: 5, lost: 3, lostSeconds: 0.04, duplicates: 0 });
});

test('every extra copy is a duplicate, and a record that was never acknowledged is not', () => {
  assert.deepEqual(countLosses([['0']], [['0', '0', '0', '1']]), { acknowledged: 1, lost: 0, lostSeconds: 0, duplicates: 2 });
});
