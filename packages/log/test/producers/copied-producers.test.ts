/** Tests that a mirrored log resets its producer state where the mirror ends, because local producers may reuse the ids. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeEndTxnMarker } from '@jackdaw/protocol';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import { everyProducerId, type PartitionLog } from '../../src/index.ts';
import { batchOf, openTestLog, readAll, startMs } from '../support.ts';

function write(log: PartitionLog, producer: { producerId: number; producerEpoch: number; baseSequence: number }): string {
  const result = log.appendAsLeader(batchOf(['value'], producer), { leaderEpoch: 0, nowMs: startMs });
  return result.kind === 'error' ? `error ${result.error}` : result.kind;
}

function endCopy(log: PartitionLog): void {
  const marker = { producerId: everyProducerId, producerEpoch: 0, coordinatorEpoch: 0, isCommit: true, timestamp: startMs };
  const result = log.appendAsLeader(encodeEndTxnMarker(marker), { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' });
  assert.equal(result.kind, 'appended');
}

const foreign = { producerId: 7, producerEpoch: 3, baseSequence: 0 };
const local = { producerId: 7, producerEpoch: 0, baseSequence: 0 };

test('a local producer is not confused with a source cluster producer that had the same id', async () => {
  const fs = new MemoryFs();
  const { log } = await openTestLog(fs);
  assert.equal(write(log, foreign), 'appended');
  assert.match(write(log, local), /^error/);
  endCopy(log);
  assert.equal(write(log, local), 'appended');
  assert.equal(write(log, local), 'duplicate', 'and is known itself from then on');

  const { log: replica } = await openTestLog(new MemoryFs());
  replica.appendAsFollower(await readAll(log));
  assert.deepEqual(replica.activeProducers(), log.activeProducers(), 'a replica that gets all of it at once knows the same');

  await log.close();
  const { log: reopened } = await openTestLog(fs);
  assert.deepEqual(reopened.activeProducers(), replica.activeProducers(), 'and so does the log when it is opened again');
});

test('a client cannot reset all producers by using the reserved producer id', async () => {
  const { log } = await openTestLog(new MemoryFs());
  assert.equal(write(log, foreign), 'appended');
  assert.equal(write(log, { producerId: everyProducerId, producerEpoch: 0, baseSequence: 0 }), 'appended');
  assert.equal(write(log, foreign), 'duplicate');
});
