/** Tests the memory of effective cancellations. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RecentCancellations } from '../src/recent-cancellations.ts';

test('a cancellation that has been forgotten is unknown, and never reported as ineffective', () => {
  const cancellations = new RecentCancellations();
  for (let offset = 0; offset < 90_000; offset += 7) cancellations.add(offset);
  for (let offset = 0; offset < 90_000; offset++)
    assert.equal(cancellations.has(offset), offset < 30_000 ? null : offset % 7 === 0);
});

test('offsets may descend, as those of dropped records do', () => {
  const cancellations = new RecentCancellations();
  for (let offset = 89_999; offset >= 0; offset -= 7) cancellations.add(offset);
  for (let offset = 0; offset < 90_000; offset++)
    assert.equal(cancellations.has(offset), offset < 60_000 && offset % 7 === 0 ? true : null);
});
