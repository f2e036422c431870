/** Tests which fenced brokers Metadata still lists, for which clients and for how long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MetadataDelta } from '@jackdaw/metadata';
import { RecentlyFencedBrokers } from '../../src/api/shared/recently-fenced-brokers.ts';

const librdkafka = 'librdkafka 2.16.0';
const states = { live: { fenced: false }, fenced: { fenced: true }, unregistered: null };

function setUp() {
  const time = { nowMs: 0 };
  const brokers = new RecentlyFencedBrokers({ monotonicMs: () => time.nowMs, wallMs: () => 0 }, () => 60_000);
  const change = (before: keyof typeof states, after: keyof typeof states): void => {
    const changedBrokers = new Map([[2, { brokerId: 2, before: states[before], after: states[after] }]]);
    brokers.onMetadata({ changedBrokers } as unknown as MetadataDelta);
  };
  return { time, brokers, change };
}

test('a fenced broker is listed until the grace period ends, even if it registers again meanwhile', () => {
  const { time, brokers, change } = setUp();
  change('live', 'fenced');
  time.nowMs = 59_999;
  change('fenced', 'fenced');
  assert.deepEqual(brokers.listedFor(librdkafka), [2]);
  time.nowMs = 60_000;
  assert.deepEqual(brokers.listedFor(librdkafka), []);
});

test('only clients built on librdkafka see fenced brokers', () => {
  const { brokers, change } = setUp();
  change('live', 'fenced');
  for (const software of ['confluent-kafka-python 2.16.0-rdkafka-2.16.0', 'confluent-kafka-dotnet 2.6.1', 'node-rdkafka 3.6.1']) {
    assert.deepEqual(brokers.listedFor(software), [2], software);
  }
  for (const software of ['apache-kafka-java 4.4.0', 'jackdaw 0.3.0', 'unknown']) {
    assert.deepEqual(brokers.listedFor(software), [], software);
  }
});

test('a broker that is unregistered, or has never served clients, is not listed', () => {
  const { brokers, change } = setUp();
  change('unregistered', 'fenced');
  assert.deepEqual(brokers.listedFor(librdkafka), []);
  change('live', 'fenced');
  change('fenced', 'unregistered');
  assert.deepEqual(brokers.listedFor(librdkafka), []);
});
