/** Tests that a running cluster raises its heartbeat before a fresh copy of it may do so, or delete anything (H12). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@jackdaw/base';
import { MetadataImage } from '@jackdaw/metadata';
import { MemoryStore } from '@jackdaw/store';
import { StoreHeartbeat } from '../../../src/features/tier/store-heartbeat.ts';
import type { TieringBroker } from '../../../src/features/tier/tiering-broker.ts';

test('H12: a broker that has just started waits three intervals, and then raises the heartbeat once per interval', async () => {
  let nowMs = 0;
  const image = new MetadataImage();
  image.replay({ type: 'featureLevel', name: 'jackdaw.version', featureLevel: 8 });
  image.storeState = { ...image.storeState, heartbeatId: 'a', heartbeat: 7 };
  const objects = new MemoryStore(new ManualClock());
  await objects.put('c/heartbeats/a', Buffer.from('7\n'));
  const broker = { image: () => image, folder: () => 'c', clock: { monotonicMs: () => nowMs }, view: { number: () => 30_000 } };
  const heartbeat = new StoreHeartbeat(broker as unknown as TieringBroker, {
    objects,
    isWritable: true,
    find: (key, options) => objects.get(key, options),
    recordHeartbeat: (value) => {
      image.storeState = { ...image.storeState, heartbeat: value };
      return Promise.resolve();
    },
  });
  const seen: [number | undefined, boolean][] = [];
  for (nowMs of [0, 30_000, 60_000, 90_000, 91_000, 120_000]) {
    heartbeat.onCheckPassed(await heartbeat.read());
    await setImmediate();
    seen.push([(await heartbeat.read())?.value, heartbeat.hasWaitedForOriginal]);
  }
  assert.deepEqual(
    seen.map(([value]) => value),
    [7, 7, 7, 8, 8, 9],
  );
  assert.deepEqual(
    seen.map(([, hasWaited]) => hasWaited),
    [false, false, false, true, true, true],
  );
});
