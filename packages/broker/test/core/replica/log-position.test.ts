/** Tests the log position that a replica reports to the controller for an election (A30). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { defaultLogConfig, MemoryFs } from '@jackdaw/log';
import { encodeBatch, uuidOf } from '@jackdaw/protocol';
import { logPositionOf } from '../../../src/core/replica/log-position.ts';
import { openTestLogs } from '../../test-logs.ts';

test('A30: a log with unsynced records is not reported until it has been synced', async () => {
  const logs = await openTestLogs({ fs: new MemoryFs(), clock: new ManualClock(0, 0) });
  const key = { topicName: 'events', topicId: uuidOf(new Uint8Array(16).fill(1)), partition: 0 };
  const log = await logs.getOrCreate(key, { ...defaultLogConfig, flushMode: 'durable' });
  const position = () =>
    logPositionOf({ ...key, leaderEpoch: 1 }, log, { salvageEndOffset: 0, dueOffset: 0, isRecreated: false });
  log.appendAsFollower(encodeBatch({ records: [{ key: null, value: Buffer.from('a'), timestamp: 0 }], leaderEpoch: 0 }));
  assert.equal(position(), null);
  await log.flush();
  assert.equal(position()?.endOffset, 1);
  assert.deepEqual(position()?.epochs, [{ epoch: 0, endOffset: 1 }]);
});
