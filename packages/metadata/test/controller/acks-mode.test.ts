/** Tests when the controller lets a topic set `jackdaw.acks1.mode`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiKey, errorName } from '@jackdaw/protocol';
import { configResourceTypes } from '../../src/index.ts';
import { TestController } from '../fixtures.ts';

function setMode(level: number, value: string): string {
  const controller = TestController.withBrokers([1, 2]);
  controller.createTopic('orders', [[1, 2]]);
  controller.useLevel(level);
  const configs = [{ name: 'jackdaw.acks1.mode', value, configOperation: 0 }];
  const resources = [{ resourceType: configResourceTypes.topic, resourceName: 'orders', configs }];
  const { response } = controller.handle(ApiKey.IncrementalAlterConfigs, { resources, validateOnly: false });
  const { responses } = response as { responses: { errorCode: number; errorMessage: string | null }[] };
  return responses.map(({ errorCode, errorMessage }) => `${errorName(errorCode)} ${errorMessage}`).join();
}

test('a topic can set jackdaw.acks1.mode only from level 8', () => {
  assert.match(setMode(7, 'leader'), /^INVALID_CONFIG .* only from jackdaw.version 8.*cluster features upgrade/);
  assert.match(setMode(8, 'leader'), /^NONE/);
});

test('an unknown jackdaw.acks1.mode is rejected with the valid ones', () => {
  assert.match(setMode(8, 'none'), /^INVALID_CONFIG .*all, leader/);
});
