/** Tests that a large acknowledgement request yields to the event loop between partitions, and an ordinary one does not. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ErrorCode } from '@jackdaw/protocol';
import { acknowledgeAll, type AcknowledgeOptions } from '../../../src/features/share/acknowledge.ts';
import type { ShareService } from '../../../src/features/share/share-service.ts';

/** Acknowledges `count` records of each of three partitions, and returns the event-loop turn in which each was applied. */
async function turnsOf(count: number): Promise<number[]> {
  const turns: number[] = [];
  let turn = 0;
  const acknowledge = (): Promise<ErrorCode> => {
    turns.push(turn);
    return Promise.resolve(ErrorCode.NONE);
  };
  // Tasks that are deferred in the same turn run together in the next one.
  const deferred: (() => void)[] = [];
  const defer = (task: () => void): void => {
    if (deferred.push(task) > 1) return;
    setImmediate(() => {
      turn++;
      for (const next of deferred.splice(0)) next();
    });
  };
  const service: unknown = { partitions: { open: () => ({ locks: { acknowledge } }) }, acknowledgements: { records: [] } };
  const loop = { clock: { monotonicMs: () => 0 }, scheduler: { defer } };
  const options: unknown = { session: {}, mayRead: () => true, mayRenew: false, loop, owner: 'alice' };
  const acknowledgeTypes = Array.from({ length: count }, (_, i) => 1 + (i % 2));
  const batches = [{ firstOffset: 0, lastOffset: count - 1, acknowledgeTypes }];
  const partitions = [0, 1, 2].map((partition) => ({ topicId: 'jobs', partition, batches }));
  assert.deepEqual(
    await acknowledgeAll(service as ShareService, partitions, options as AcknowledgeOptions),
    [0, 1, 2].map((partition) => ({ topicId: 'jobs', partition, errorCode: ErrorCode.NONE })),
  );
  return turns;
}

it('an ordinary acknowledgement request is applied in one turn', async () => {
  assert.deepEqual(await turnsOf(2_000), [0, 0, 0]);
});

it('a large acknowledgement request yields between partitions', async () => {
  assert.deepEqual(await turnsOf(10_000), [0, 1, 2]);
});
