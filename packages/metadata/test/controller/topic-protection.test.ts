/** Tests which requests the controller rejects for a protected topic. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName, zeroUuid } from '@jackdaw/protocol';
import { configResourceTypes } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

const pairsOf = (words: readonly string[]) => words.map((word) => word.split('=') as [string, string]);

/** Creates a cluster with the topic `orders`. A change is a topic, a broker id or `default`, and then `key=value` or `key`. */
function clusterWith(...topicConfigs: string[]) {
  const controller = TestController.withBrokers([1, 2]);
  const topicId = controller.createTopic('orders', [[1, 2]], pairsOf(topicConfigs));
  controller.principal = 'User:alice';
  const send = (apiKey: number, body: object): string => {
    const { responses } = controller.handle(apiKey, body).response as { responses: { errorCode: number }[] };
    return responses.map(({ errorCode }) => errorName(errorCode)).join();
  };
  const requestOf = (changes: readonly string[]) => ({ resources: changes.map(resourceOf), validateOnly: false });
  return {
    controller,
    alter: (...changes: string[]) => send(ApiKey.IncrementalAlterConfigs, requestOf(changes)),
    replace: (...changes: string[]) => send(ApiKey.AlterConfigs, requestOf(changes)),
    deleteById: () => send(ApiKey.DeleteTopics, { topics: [{ name: null, topicId }], topicNames: [] }),
    deleteByName: () => send(ApiKey.DeleteTopics, { topics: [{ name: 'orders', topicId: zeroUuid }], topicNames: [] }),
  };
}

function resourceOf(change: string): object {
  const [target = '', ...words] = change.split(' ');
  return {
    resourceType: target === 'orders' ? configResourceTypes.topic : configResourceTypes.broker,
    resourceName: target === 'default' ? '' : target,
    configs: words.map((word) => {
      const [name, value = null] = word.split('=');
      return { name, value, configOperation: value === null ? 1 : 0 };
    }),
  };
}

test('a protected topic rejects every change that removes records, until a separate request lifts the protection', () => {
  for (const change of [
    'orders retention.ms=7',
    'orders retention.ms',
    'orders retention.bytes=1000',
    'orders cleanup.policy=compact,delete',
    'orders jackdaw.restore.incomplete=true',
    'orders jackdaw.protected=false retention.ms=7',
    'default log.retention.bytes=1000',
    'default log.cleanup.policy=compact',
    '2 log.retention.bytes=1000',
  ]) {
    const { alter } = clusterWith('jackdaw.protected=true', 'retention.ms=-1');
    assert.equal(alter(change), 'POLICY_VIOLATION', change);
    assert.deepEqual([alter('orders jackdaw.protected=false'), alter(change)], ['NONE', 'NONE'], change);
  }
});

test('a protected topic accepts longer retention, other configs, and defaults that do not apply to it', () => {
  const { alter } = clusterWith('jackdaw.protected=true', 'retention.ms=1000', 'cleanup.policy=compact,delete');
  for (const change of ['retention.ms', 'retention.ms=-1', 'cleanup.policy=delete,compact', 'segment.ms=60000'])
    assert.equal(alter(`orders ${change}`), 'NONE', change);
  assert.equal(alter('default log.retention.ms=7'), 'NONE');
  assert.equal(clusterWith('jackdaw.protected=true', 'cleanup.policy=compact').alter('default log.retention.ms=7'), 'NONE');
});

test('the cluster default protects a topic from deletion, unless the topic overrides it', () => {
  const { alter, deleteById, deleteByName } = clusterWith();
  assert.equal(alter('1 jackdaw.protected.default=true'), 'INVALID_REQUEST');
  assert.equal(alter('default jackdaw.protected.default=true log.retention.ms=-1'), 'NONE');
  for (const result of [deleteById(), deleteByName(), alter('default log.retention.ms')])
    assert.equal(result, 'POLICY_VIOLATION');
  assert.deepEqual([alter('orders jackdaw.protected=false'), deleteByName()], ['NONE', 'NONE']);
});

test('the resources of one request can neither lift protection for each other nor shorten retention together', () => {
  const changes = ['orders retention.ms', 'default log.retention.ms=7'];
  for (const request of [changes, changes.toReversed(), ['orders jackdaw.protected', 'default log.retention.bytes=1']])
    assert.equal(clusterWith('jackdaw.protected=true', 'retention.ms=1000').alter(...request), 'NONE,POLICY_VIOLATION');
});

test('an AlterConfigs request that omits the protection keeps it', () => {
  const { alter, replace, deleteByName } = clusterWith('jackdaw.protected=true', 'retention.ms=-1');
  assert.equal(replace('orders segment.ms=60000'), 'POLICY_VIOLATION');
  assert.deepEqual([replace('orders retention.ms=-1'), deleteByName()], ['NONE', 'POLICY_VIOLATION']);
  alter('orders jackdaw.protected', 'default jackdaw.protected.default=true');
  assert.deepEqual([replace('default min.insync.replicas=1'), deleteByName()], ['NONE', 'POLICY_VIOLATION']);
});

test('a restore and a mirror can set the retention of their topic', () => {
  const { controller, alter } = clusterWith('jackdaw.protected=true', 'jackdaw.restore.incomplete=true');
  assert.equal(alter('orders jackdaw.restore.incomplete retention.ms=1000'), 'NONE');
  assert.equal(alter('orders retention.ms=7'), 'POLICY_VIOLATION');
  controller.principal = '';
  assert.equal(alter('orders retention.ms=7'), 'NONE');
});
