/** Tests which differences between responses the comparison reports, and which it ignores. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differences, normalize } from './compare.ts';
import { Side } from './side.ts';

const kafka = new Side('Kafka', { clusterId: 'kafka-id', ports: [1_001, 1_002], logDirs: ['/k1', '/k2'] });
const jackdaw = new Side('Jackdaw', { clusterId: 'jackdaw-id', ports: [2_001, 2_002], logDirs: ['/j1', '/j2'] });

function compare(theirs: unknown, ours: unknown): string[] {
  return differences(normalize(kafka, theirs), normalize(jackdaw, ours)).map(({ path }) => path);
}

test('cluster-specific values and the order of struct lists are ignored', () => {
  const theirs = {
    clusterId: 'kafka-id',
    brokers: [{ port: 1_001 }, { port: 1_002 }],
    logDir: '/k2',
    errorMessage: 'No such topic.',
  };
  const ours = {
    clusterId: 'jackdaw-id',
    brokers: [{ port: 2_002 }, { port: 2_001 }],
    logDir: '/j2',
    errorMessage: 'unknown topic',
  };
  assert.deepEqual(compare(theirs, ours), []);
});

test('different values, missing elements, replica order and a missing message are reported', () => {
  const theirs = { errorCode: 3, errorMessage: null, brokers: [{ port: 1_001 }], topics: [{ name: 't', replicas: [1, 2] }] };
  const ours = { errorCode: 5, errorMessage: 'why', brokers: [], topics: [{ name: 't', replicas: [2, 1] }] };
  assert.deepEqual(compare(theirs, ours), ['errorCode', 'errorMessage', 'brokers', 'topics(t).replicas']);
  assert.deepEqual(compare('the connection is closed', theirs), ['']);
});

test('a missing element of a named list is reported by its name', () => {
  const theirs = { configs: [{ name: 'a', value: 1 }, { name: 'b' }] };
  assert.deepEqual(compare(theirs, { configs: [{ name: 'a', value: 2 }] }), ['configs(a).value', 'configs(b)']);
});
