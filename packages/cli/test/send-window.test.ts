/** Tests the limits on the records that `produce` has sent, but that are not acknowledged yet. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { DeliveryListener } from '@jackdaw/client';
import { SendWindow } from '../src/send-window.ts';

const delivery = { topic: 't', partition: 0, offset: 0, timestamp: 0 };

function filledWindow(valueBytes: number): { window: SendWindow; listeners: DeliveryListener[] } {
  const listeners: DeliveryListener[] = [];
  const window = new SendWindow(
    { dispatch: (_record, listener) => void listeners.push(listener) },
    { onDelivered: () => undefined, explain: (error, line) => new Error(`line ${line}: ${error.message}`) },
  );
  const record = { topic: 't', value: new Uint8Array(valueBytes) };
  while (!window.isFull) window.send(record, window.sent + 1);
  return { window, listeners };
}

test('small records are limited by their number, and large ones by their size', () => {
  assert.equal(filledWindow(0).window.sent, 20_000);
  assert.equal(filledWindow(1024 * 1024).window.sent, 16);
});

test('the first acknowledgement makes room, without waiting for the other records', async () => {
  const { window, listeners } = filledWindow(1024 * 1024);
  const room = window.waitForRoom();
  listeners[0]?.resolve(delivery);
  await room;
  assert.deepEqual([window.isFull, window.delivered], [false, 1]);
});

test('a failure makes room too, and the first one is kept with its line', async () => {
  const { window, listeners } = filledWindow(1024 * 1024);
  const room = window.waitForRoom();
  listeners[2]?.reject(new Error('too large'));
  listeners[3]?.reject(new Error('timed out'));
  await room;
  assert.deepEqual([window.failure?.message, window.delivered], ['line 3: too large', 0]);
});
