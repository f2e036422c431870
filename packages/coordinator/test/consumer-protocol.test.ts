/**
 * Tests decoding of consumer protocol subscriptions, including malformed ones.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { consumerProtocolSubscription, ElementBudget, encodeBody } from '@jackdaw/protocol';
import { assignmentBytes, assignmentOf, maxEmbeddedElements, subscribedTopicsOf } from '../src/consumer-protocol.ts';

function subscription(version: number, topics: string[]): Uint8Array {
  return Uint8Array.of(0, version, ...encodeBody(consumerProtocolSubscription, version, { topics }));
}

test('topics are decoded from every subscription version, including future ones', () => {
  for (let version = 0; version <= 3; version++)
    assert.deepEqual(subscribedTopicsOf(subscription(version, ['a', 'b'])), ['a', 'b']);
  const newer = subscription(3, ['a']);
  newer[1] = 9;
  assert.deepEqual(subscribedTopicsOf(newer), ['a']);
});

test('a malformed subscription decodes to null', () => {
  const whole = subscription(0, ['topic']);
  for (let length = 0; length < whole.length; length++) assert.equal(subscribedTopicsOf(whole.subarray(0, length)), null);
  assert.equal(subscribedTopicsOf(Uint8Array.of(0xff, 0xff, 0, 0, 0, 0)), null);
  assert.equal(subscribedTopicsOf(Uint8Array.of(0, 0, 0x7f, 0xff, 0xff, 0xff)), null);
});

test('subscriptions and assignments beyond the element limit decode to null, alone or together', () => {
  const partitions = Array.from({ length: maxEmbeddedElements }, () => 0);
  assert.equal(assignmentOf(assignmentBytes(0, [{ topic: 'a', partitions }])), null);
  const budget = new ElementBudget(3);
  assert.deepEqual(subscribedTopicsOf(subscription(0, ['a', 'b']), budget), ['a', 'b']);
  assert.equal(subscribedTopicsOf(subscription(0, ['a', 'b']), budget), null);
  assert.ok(budget.isExceeded);
});
