/** Tests that invalid options are rejected before anything starts, since JavaScript callers have no type checks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startCluster, type ClusterOptions } from '../src/index.ts';

const invalidOptions: [given: unknown, message: RegExp][] = [
  [{ brokers: 2 }, /brokers must be 1, 3 or 5, not 2/],
  [{ topic: 'orders' }, /no option topic; the options are brokers, topics/],
  [{ topics: { orders: { replicas: 3 } } }, /topic orders has no option replicas; the options are partitions, replicationFactor/],
  [{ log: 'trace' }, /log must be one of silent, warn, info, debug, not trace/],
  [{ config: { 'num.partitons': 3 } }, /num\.partitons.*did you mean num\.partitions/],
];

for (const [given, message] of invalidOptions) {
  test(`${JSON.stringify(given)} is rejected with the valid choices`, async () => {
    await assert.rejects(startCluster(given as ClusterOptions), { message });
  });
}
