/** Tests how the broker schedules moves between log directories (KIP-113). */
import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { defaultLogConfig, MemoryFs } from '@jackdaw/log';
import { ConfigView } from '@jackdaw/metadata';
import { DirectoryMoves } from '../../../src/core/replica/directory-moves.ts';
import type { Partition } from '../../../src/core/replica/partition.ts';
import { ManualTimers } from '../../runtime/time/manual-timers.ts';
import { openTestLogs } from '../../test-logs.ts';

test('a move whose copy diverges from the log is reported, and retried ten seconds later', async () => {
  const timers = new ManualTimers();
  const { clock } = timers;
  const logManager = await openTestLogs({ fs: new MemoryFs(), clock }, { directories: [resolve('/one'), resolve('/two')] });
  const key = { topicName: 'orders', topicId: 'AAAAAAAAAAAAAAAAAAAAZA', partition: 0 };
  const log = await logManager.getOrCreate(key, defaultLogConfig);
  const replica = { log, isRemoved: false } as Partition;
  const failures: unknown[] = [];
  const events = { onMoveBegun() {}, onMoved() {}, onMoveFailed: (_: Partition, error: unknown) => failures.push(error) };
  const moves = new DirectoryMoves({
    clock,
    timers,
    view: new ConfigView(new Map()),
    logManager,
    replicaOf: () => replica,
    onMoved: () => undefined,
    onCorrupt: () => undefined,
    events,
  });
  const divergence = new Error('the copy ends at offset 1, but the source log ends at offset 0');
  const run = logManager.moves.run.bind(logManager.moves);
  logManager.moves.run = () => {
    logManager.moves.run = run;
    return Promise.reject(divergence);
  };
  const directoryAfter = async (ms: number): Promise<string | undefined> => {
    timers.pass(ms);
    for (let turn = 0; turn < 100; turn++) await nextTurn();
    return logManager.directoryOf(log)?.path;
  };

  await moves.begin(replica, logManager.directories[1]!);
  assert.equal(await directoryAfter(0), resolve('/one'));
  assert.equal(await directoryAfter(9_000), resolve('/one'));
  assert.equal(await directoryAfter(2_000), resolve('/two'));
  assert.deepEqual(failures, [divergence]);
  moves.close();
});
