/** Tests that the appends which a log keeps for the journal do not outlive minor garbage collections. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { RecentAppends } from '../../src/flush/recent-appends.ts';

test('minor collections free the durable appends of logs that are rarely written', () => {
  setFlagsFromString('--expose-gc');
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  const collect = runInNewContext('gc') as (options?: { type: 'minor' }) => void;
  const sizeBytes = 16 * 1024;
  const logs = Array.from({ length: 200 }, () => new RecentAppends(4 * sizeBytes));
  collect();
  collect();
  const before = process.memoryUsage().arrayBuffers;
  for (const recent of logs) {
    recent.add(new Uint8Array(sizeBytes), 0);
    recent.forgetBelow(sizeBytes);
  }
  collect({ type: 'minor' });
  collect({ type: 'minor' });
  const keptCount = (process.memoryUsage().arrayBuffers - before) / sizeBytes;
  assert.ok(keptCount < 10, `${keptCount} of ${logs.length} buffers were kept`);
});
