/** Tests waiting for a metadata change that never becomes visible, for example because another client reverted it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '@jackdaw/base';
import { waitForImageWhileConnected, type ImageWatcher } from '../../src/api/shared/image-waits.ts';
import { imageOfTopics } from '../test-images.ts';

/** Starts a client's wait for a topic on a broker whose metadata never changes. */
function waitingClient(): { waiting: Promise<boolean>; leave: () => void; pass: () => void; listeners: Set<() => void> } {
  const timers = new Set<() => void>();
  const listeners = new Set<() => void>();
  const image = imageOfTopics([]);
  const broker: ImageWatcher = {
    clock: new ManualClock(0, 0),
    timers: {
      setTimer: (_delayMs, callback) => {
        timers.add(callback);
        return { cancel: () => void timers.delete(callback) };
      },
    },
    image: () => image,
    whenApplied: () => new Promise(() => {}),
  };
  const connection = {
    addCloseListener: (listener: () => void) => void listeners.add(listener),
    removeCloseListener: (listener: () => void) => void listeners.delete(listener),
  };
  const callAll = (callbacks: Set<() => void>) => (): void => {
    for (const callback of [...callbacks]) callback();
  };
  const limits = { deadlineMs: 300_000, connection };
  const waiting = waitForImageWhileConnected(broker, ({ topicIdsByName }) => topicIdsByName.has('gone'), limits);
  return { waiting, leave: callAll(listeners), pass: callAll(timers), listeners };
}

test('the wait for a topic ends when the client disconnects', async () => {
  const { waiting, leave, listeners } = waitingClient();
  leave();
  assert.equal(await waiting, false);
  assert.equal(listeners.size, 0);
});

test('the wait for a topic ends at its deadline', async () => {
  const { waiting, pass, listeners } = waitingClient();
  pass();
  assert.equal(await waiting, false);
  assert.equal(listeners.size, 0);
});
