/** Tests the log configs that topics get from the brokers' defaults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Limits } from '@jackdaw/base';
import { coordinatorTopics, MetadataImage } from '@jackdaw/metadata';
import { TopicConfigs } from '../../../src/core/replica/topic-configs.ts';
import { loadConfig } from '../../../src/load-config.ts';

test("the brokers' default log.retention.bytes does not apply to the state of share groups", () => {
  const loaded = loadConfig({ env: {}, sets: ['log.retention.bytes=1000'] });
  assert.ok(loaded.ok);
  const image = new MetadataImage();
  const limits: unknown = { valueOf: () => Infinity };
  const configs = new TopicConfigs({
    limits: limits as Limits,
    view: loaded.config.view,
    image: () => image,
    durability: 'fsync',
  });
  assert.equal(configs.logConfigOf('orders').retentionBytes, 1000);
  assert.equal(configs.logConfigOf(coordinatorTopics.share.name).retentionBytes, -1);
});
