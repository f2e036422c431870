/** Tests that long config names and values take linear time, and that requests with many of them are split into steps. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName } from '@jackdaw/protocol';
import { brokerConfigKeys } from '../../src/config/broker-keys.ts';
import { clientMetricsConfigKeys, groupConfigKeys } from '../../src/config/group-keys.ts';
import { listenerKeyOf } from '../../src/config/listener-keys.ts';
import { mirrorConfigKeys } from '../../src/config/mirror-keys.ts';
import { canonicalConfigText, maxConfigValueLength, parseConfigValue } from '../../src/config/parse-value.ts';
import { topicConfigKeys } from '../../src/config/topic-keys.ts';
import { configResourceTypes } from '../../src/index.ts';
import { creatableTopic, TestController } from '../fixtures.ts';

/**
 * Linear work on these inputs takes a few milliseconds, and quadratic work about a second. CPU time does not depend on the
 * machine's load, and the retries rule out garbage collection and compilation.
 */
const maxCpuMs = 100;

function assertLinear(what: string, work: () => unknown): void {
  const cpuMs = (): number => {
    const before = process.cpuUsage();
    work();
    return process.cpuUsage(before).user / 1_000;
  };
  assert.ok(
    [1, 2, 3].some(() => cpuMs() < maxCpuMs),
    `${what} takes more than ${maxCpuMs} ms of CPU time`,
  );
}

const units = ['1', ' ', 'a', '.', ':', '=', '/', '\\', '1.', '1:', ' ,', '1s', '${a:', 'a='];
const longValues = [...units.map((unit) => ['1', unit]), ...['http://', 'by_duration:PT'].map((prefix) => [prefix, '1'])].map(
  ([prefix = '', unit = '']) => `${prefix.padEnd(maxConfigValueLength - 2, unit)} !`,
);

const tables = { topicConfigKeys, brokerConfigKeys, groupConfigKeys, clientMetricsConfigKeys, mirrorConfigKeys };
for (const [tableName, table] of Object.entries(tables)) {
  test(`long values of all ${tableName} are parsed in linear time`, () => {
    for (const key of table.values()) {
      for (const value of longValues) {
        assertLinear(`${key.name}=${value.slice(0, 20)}…`, () => [parseConfigValue(key, value), canonicalConfigText(key, value)]);
      }
    }
  });
}

test('a long listener config name is parsed in linear time', () => {
  const listener = 'ssl.'.repeat(8_000) + 'x';
  const name = `listener.name.${listener}.scram-sha-256.sasl.jaas.config`;
  assertLinear('the name', () => assert.equal(listenerKeyOf(name)?.listener, listener));
});

const throttled = 'leader.replication.throttled.replicas';
const replicaList = (count: number): string => Array.from({ length: count }, (_, i) => `${i}:1`).join();
const topicNames = Array.from({ length: 40 }, (_, i) => `topic-${i}`);

function alteration(resourceName: string, name: string, value: string, configOperation = 0) {
  return { resourceType: configResourceTypes.topic, resourceName, configs: [{ name, value, configOperation }] };
}

/** Returns the number of steps that a request takes. Other requests run between them. */
function stepsOf(cluster: TestController, apiKey: number, body: unknown): number {
  const { nowMs, nextIndex } = cluster;
  const steps = cluster.controller.handleInSteps({ apiKey, apiVersion: 99, body, nowMs, nextIndex, principal: '' });
  for (let count = 1; ; count++) {
    const step = steps.next({ nowMs, nextIndex: cluster.nextIndex });
    cluster.append(step.value);
    if (step.done === true) return count;
  }
}

test('a long list is appended and subtracted in linear time', () => {
  const cluster = TestController.withBrokers([1]);
  const topics = [creatableTopic('a', { replicationFactor: 1, configs: [{ name: throttled, value: replicaList(4_000) }] })];
  cluster.handle(ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly: false });
  for (const operation of [2, 3]) {
    const request = { resources: [alteration('a', throttled, replicaList(30_000), operation)], validateOnly: true };
    assertLinear(`operation ${operation}`, () => cluster.handle(ApiKey.IncrementalAlterConfigs, request));
  }
});

test('requests for many topics with long configs are split into steps', () => {
  const cluster = TestController.withBrokers([1]);
  const value = replicaList(4_500);
  const topics = topicNames.map((name) => creatableTopic(name, { replicationFactor: 1, configs: [{ name: throttled, value }] }));
  for (const validateOnly of [true, false]) {
    assert.equal(stepsOf(cluster, ApiKey.CreateTopics, { topics, timeoutMs: 0, validateOnly }), 20);
  }
  // A short change is split too, because the stored configs are validated with it.
  const short = topicNames.map((name) => alteration(name, 'retention.ms', '1'));
  assert.equal(stepsOf(cluster, ApiKey.IncrementalAlterConfigs, { resources: short, validateOnly: true }), 6);
  const long = topicNames.map((name) => alteration(name, throttled, value));
  assert.equal(stepsOf(cluster, ApiKey.AlterConfigs, { resources: long, validateOnly: true }), 10);
});

test('the results of a split request keep its order', () => {
  const cluster = TestController.withBrokers([1]);
  const names = [...topicNames, 'topic-30'];
  const resources = names.map((name) => alteration(name, throttled, replicaList(4_500)));
  const { response } = cluster.handle(ApiKey.IncrementalAlterConfigs, { resources, validateOnly: false });
  const { responses } = response as { responses: { resourceName: string; errorCode: number }[] };
  assert.deepEqual(
    responses.map(({ resourceName, errorCode }) => [resourceName, errorName(errorCode)]),
    names.map((name) => [name, name === 'topic-30' ? 'INVALID_REQUEST' : 'UNKNOWN_TOPIC_OR_PARTITION']),
  );
});
