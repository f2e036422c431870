/** Tests the bare fsync loop that runs beside the steady workloads. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fsyncLoopFigures, runFsyncLoop } from './fsync-loop.ts';

test('only the fsyncs above 20 ms count as stalled time', () => {
  assert.deepEqual(fsyncLoopFigures([1, 2, 20, 3, 150], 1_000), { fsyncP50: 3, fsyncMax: 150, fsyncStalled: 15 });
});

test('the loop ends with its workload, even if that fails', async () => {
  const { fsyncP50, fsyncMax } = await runFsyncLoop(Promise.reject(new Error('the load failed')));
  assert.ok(fsyncP50 > 0 && fsyncMax >= fsyncP50);
});
