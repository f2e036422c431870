/** Tests the timers for durations that users choose. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sleep } from '../src/sleep.ts';

test("a delay beyond the limit of Node's timers does not end at once", async () => {
  const stop = new AbortController();
  const long = sleep(30 * 86_400_000, stop.signal);
  await sleep(2);
  stop.abort();
  await assert.rejects(long, { name: 'AbortError' });
});
