/** Tests that a follower that appends many batches at once ends up with the same transaction state as the leader. */
import { encodeBatch, encodeEndTxnMarker } from '@jackdaw/protocol';
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { MemoryFs } from '../../src/disk/memory-fs.ts';
import type { PartitionLog } from '../../src/partition/partition-log.ts';
import { append, openTestLog, readAll, startMs } from '../support.ts';

const step = fc.record({
  producerId: fc.integer({ min: 1, max: 4 }),
  action: fc.constantFrom('write', 'write', 'write', 'commit', 'abort', 'replicate'),
});
type Step = typeof step extends fc.Arbitrary<infer T> ? T : never;

function apply(log: PartitionLog, { producerId, action }: Step, written: Map<number, number>): void {
  const baseSequence = written.get(producerId) ?? 0;
  if (action === 'write') {
    written.set(producerId, baseSequence + 1);
    const records = [{ key: null, value: Buffer.from('x'), timestamp: startMs }];
    append(log, encodeBatch({ records, producerId, producerEpoch: 0, baseSequence, isTransactional: true }));
  } else if (action !== 'replicate') {
    const isCommit = action === 'commit';
    const marker = encodeEndTxnMarker({ producerId, producerEpoch: 0, isCommit, coordinatorEpoch: 0, timestamp: startMs });
    assert.equal(log.appendAsLeader(marker, { leaderEpoch: 0, nowMs: startMs, origin: 'coordinator' }).kind, 'appended');
  }
}

function knownOf(log: PartitionLog) {
  const end = log.logEndOffset;
  const offsets = Array.from({ length: end }, (_, offset) => offset);
  return {
    lastStableOffset: log.lastStableOffset(end),
    aborted: offsets.flatMap((fetchOffset) =>
      offsets.slice(fetchOffset).map((last) => log.abortedTransactions(fetchOffset, last + 1)),
    ),
  };
}

async function compare(steps: readonly Step[]): Promise<void> {
  const { log: leader } = await openTestLog(new MemoryFs());
  const { log: replica } = await openTestLog(new MemoryFs());
  const written = new Map<number, number>();
  for (const one of [...steps, { producerId: 1, action: 'replicate' } as const]) {
    apply(leader, one, written);
    if (one.action !== 'replicate' || replica.logEndOffset === leader.logEndOffset) continue;
    replica.appendAsFollower(await readAll(leader, replica.logEndOffset));
    assert.deepEqual(knownOf(replica), knownOf(leader));
  }
}

test('C8: the earlier of two open transactions in one replicated append sets the last stable offset', () =>
  compare([
    { producerId: 1, action: 'write' },
    { producerId: 2, action: 'write' },
    { producerId: 1, action: 'commit' },
    { producerId: 1, action: 'write' },
  ]));

test('C9: transactions that end in one replicated append are indexed in marker order', () =>
  fc.assert(fc.property(fc.array(step, { maxLength: 25 }), compare)));
