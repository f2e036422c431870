/** Tests which groups a topic could belong to as an internal topic of Kafka Streams. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { possibleOwners } from '../src/streams-topics.ts';

const groups = new Map([
  ['app', 'classic'],
  ['app-v2', 'streams'],
  ['app-join', 'consumer'],
]);

const rows = [
  ['app-counts-changelog', ['app']],
  ['app-KSTREAM-AGGREGATE-STATE-STORE-0000000003-repartition', ['app']],
  ['app-join-fk-subscription-registration-topic', ['app']],
  ['app-KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000014-topic', ['app']],
  ['app-v2-counts-changelog', ['app-v2', 'app']],
  ['app-v2-changelog', ['app']],
  ['app-changelog', []],
  ['app-counts', []],
  ['app-counts-changelog-old', []],
  ['apples-counts-changelog', []],
] as const;

for (const [topic, owners] of rows) {
  test(`${topic} could belong to ${owners.join(' or ') || 'no group'}`, () =>
    assert.deepEqual(possibleOwners(topic, groups), owners));
}
