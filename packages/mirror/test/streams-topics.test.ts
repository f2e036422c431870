/** Tests which group a topic is attributed to as an internal topic of Kafka Streams. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { applicationOf } from '../src/streams-topics.ts';

const groupIds = new Set(['app', 'app-v2']);

const rows = [
  ['app-counts-changelog', 'app'],
  ['app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition', 'app'],
  ['app-join-subscription-registration-topic', 'app'],
  ['app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic', 'app'],
  ['app-v2-counts-changelog', 'app-v2'],
  ['app-v2-changelog', 'app'],
  ['app-changelog', null],
  ['app-counts', null],
  ['app-counts-changelog-old', null],
  ['apples-counts-changelog', null],
] as const;

for (const [topic, groupId] of rows) {
  test(`${topic} belongs to ${groupId ?? 'no application'}`, () => assert.equal(applicationOf(topic, groupIds), groupId));
}
