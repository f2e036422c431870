/** Runs simulated clusters with the faults that expose the backup's mutants. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runBackup } from '../../src/backup/backup-run.ts';

const run = (seed: number, faults: string[], flakiness = 0) => runBackup({ seed, faults, flakiness });

test('H7, H8, H10, H11: points are consistent when the brokers get the steps of a cut at different times', async () => {
  assert.equal((await run(1, ['slow links', 'slow links'])).failure, null);
});

test('H9: a compacted topic is exact although it is compacted during slow uploads and an outage', async () => {
  assert.equal((await run(1, ['store is slow', 'store hangs'])).failure, null);
});

test('the backup follows an uncleanly elected leader', async () => {
  assert.equal((await run(3, ['elect a stale replica'])).failure, null);
});

test('a former backup leader, lost responses and late writes are harmless', async () => {
  assert.equal((await run(2, ['pause the backup leader', 'isolate a broker'], 0.1)).failure, null);
});
