/** Tests when the controller lets a topic set `jackdaw.acks1.mode`, and the other config that 0.8.0 lacks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName } from '@jackdaw/protocol';
import { configResourceTypes } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

function setConfig(level: number, value: string, name = 'jackdaw.acks1.mode'): string {
  const controller = TestController.withBrokers([1, 2]);
  controller.createTopic('orders', [[1, 2]]);
  controller.useLevel(level);
  const configs = [{ name, value, configOperation: 0 }];
  const resources = [{ resourceType: configResourceTypes.topic, resourceName: 'orders', configs }];
  const { response } = controller.handle(ApiKey.IncrementalAlterConfigs, { resources, validateOnly: false });
  const { responses } = response as { responses: { errorCode: number; errorMessage: string | null }[] };
  return responses.map(({ errorCode, errorMessage }) => `${errorName(errorCode)} ${errorMessage}`).join();
}

test('a topic can set jackdaw.acks1.mode only from level 8', () => {
  assert.match(setConfig(7, 'leader'), /^INVALID_CONFIG .* only from jackdaw.version 8.*cluster features upgrade/);
  assert.match(setConfig(8, 'leader'), /^NONE/);
});

test('a topic can set jackdaw.schema.origin only from level 8', () => {
  assert.match(setConfig(7, '*', 'jackdaw.schema.origin'), /^INVALID_CONFIG .* only from jackdaw.version 8/);
  assert.match(setConfig(8, '*', 'jackdaw.schema.origin'), /^NONE/);
});

test('an unknown jackdaw.acks1.mode is rejected with the valid ones', () => {
  assert.match(setConfig(8, 'none'), /^INVALID_CONFIG .*all, leader/);
});
