/** Tests the log configs that topics get from the brokers' defaults. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Limits } from '@jackdaw/base';
import { coordinatorTopics, MetadataImage } from '@jackdaw/metadata';
import { TopicConfigs } from '../../../src/core/replica/topic-configs.ts';
import { loadConfig } from '../../../src/load-config.ts';

function configsOf(sets: string[], level = 8): TopicConfigs {
  const loaded = loadConfig({ env: {}, sets });
  assert.ok(loaded.ok);
  const image = new MetadataImage();
  image.replay({ type: 'featureLevel', name: 'jackdaw.version', featureLevel: level });
  const limits: unknown = { valueOf: () => Infinity };
  return new TopicConfigs({
    limits: limits as Limits,
    view: loaded.config.view,
    image: () => image,
    durability: 'fsync',
  });
}

test('arrival times are recorded from level 8, to 1% of the retention but between a second and five minutes', () => {
  const resolutionMs = (retentionMs: number, level?: number): number | undefined =>
    configsOf([`log.retention.ms=${retentionMs}`], level).logConfigOf('orders').arrivalResolutionMs;
  assert.deepEqual(
    [1, 3_600_000, 604_800_000, -1].map((ms) => resolutionMs(ms)),
    [1_000, 36_000, 300_000, 300_000],
  );
  assert.equal(resolutionMs(3_600_000, 7), undefined);
});

test("the brokers' default log.retention.bytes does not apply to the state of share groups", () => {
  const configs = configsOf(['log.retention.bytes=1000']);
  assert.equal(configs.logConfigOf('orders').retentionBytes, 1000);
  assert.equal(configs.logConfigOf(coordinatorTopics.share.name).retentionBytes, -1);
});
