/** Tests that leaders fence each other through the manifest, and recover from writes whose outcome is unknown. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { MemoryStore, StoreError } from '@jackdaw/store';
import { decodeManifest, withStart } from '@jackdaw/tier';
import { ManifestWriter } from '../../../src/features/tier/manifest-writer.ts';
import { TierStore } from '../../../src/features/tier/tier-store.ts';
import type { TieringBroker } from '../../../src/features/tier/tiering-broker.ts';

function leaderOf(objects: MemoryStore, leaderEpoch: number, { isStillLeader = false, quorumGeneration = 0 } = {}) {
  const writer = new ManifestWriter({
    store: new TierStore(objects, {} as TieringBroker),
    prefix: 'p/',
    signal: new AbortController().signal,
    inTurn: (change) => change(),
    leaderLog: () => ({ quorumGeneration, leaderEpoch, localStartOffset: 0, epochs: [{ epoch: 1, startOffset: 0 }], nowMs: 0 }),
    localCrcAt: () => assert.fail('there are no pieces'),
    isStillLeader: () => Promise.resolve(isStillLeader),
    registry: {
      isEnabled: () => false,
      mark: () => null,
      record: () => assert.fail('the level is too low'),
      failAsAhead: () => assert.fail('the level is too low'),
    },
    onChanged: () => undefined,
    onDiverged: () => assert.fail('the logs agree'),
  });
  return { writer, deleteBefore: (offset: number) => writer.update((manifest, log) => withStart(manifest, offset, log)) };
}

const storedIn = (objects: MemoryStore) => decodeManifest(objects.peek('p/manifest') ?? new Uint8Array(0));

test('H2: once a new leader has claimed the manifest, its predecessor cannot change it', async () => {
  const objects = new MemoryStore(new ManualClock());
  const [former, current] = [leaderOf(objects, 1), leaderOf(objects, 2)];
  await former.deleteBefore(10);
  await current.deleteBefore(10);
  await assert.rejects(former.deleteBefore(20), /belongs to leader epoch 2/);
  assert.deepEqual([storedIn(objects).startOffset, former.writer.current?.startOffset], [10, 10]);
});

test('H2: below level 8, a manifest of a later epoch is taken over once, if the quorum confirms the leader', async () => {
  const objects = new MemoryStore(new ManualClock());
  const original = leaderOf(objects, 5, { isStillLeader: true });
  await original.deleteBefore(10);
  await assert.rejects(leaderOf(objects, 2).deleteBefore(0), /belongs to leader epoch 5/);
  await leaderOf(objects, 2, { isStillLeader: true }).deleteBefore(0);
  await assert.rejects(original.deleteBefore(20), /another copy of this cluster/);
  assert.deepEqual([storedIn(objects).leaderEpoch, storedIn(objects).startOffset], [2, 0]);
});

test('H2: a manifest of a later quorum generation is never taken over', async () => {
  const objects = new MemoryStore(new ManualClock());
  await leaderOf(objects, 5, { quorumGeneration: 1 }).deleteBefore(10);
  for (const epoch of [2, 9]) {
    await assert.rejects(leaderOf(objects, epoch, { isStillLeader: true }).deleteBefore(0), /from quorum generation 1/);
  }
});

test('H1: a write without a response counts only after the manifest has been read again', async (context) => {
  const objects = new MemoryStore(new ManualClock());
  const { writer, deleteBefore } = leaderOf(objects, 1);
  await deleteBefore(10);
  const put = objects.put.bind(objects);
  const loseResponse: MemoryStore['put'] = async (...args) => {
    await put(...args);
    throw new StoreError('unavailable', 'the connection was reset');
  };
  context.mock.method(objects, 'put', loseResponse, { times: 1 });
  await assert.rejects(deleteBefore(20), /reset/);
  assert.equal(writer.current?.startOffset, 10);
  await deleteBefore(20);
  assert.deepEqual([writer.current, storedIn(objects).revision], [storedIn(objects), 2]);
});

test('H1: a manifest that was replaced by an older version is not built on', async () => {
  const objects = new MemoryStore(new ManualClock());
  const { deleteBefore } = leaderOf(objects, 1);
  await deleteBefore(10);
  const { body } = await objects.get('p/manifest');
  await deleteBefore(20);
  await objects.put('p/manifest', body);
  await assert.rejects(deleteBefore(30), /replaced by an older version/);
});
