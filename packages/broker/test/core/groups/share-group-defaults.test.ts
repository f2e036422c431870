/** Tests how a share group's defaults depend on `share.version`. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ConfigView, MetadataImage, shareVersionFeature } from '@jackdaw/metadata';
import { defaultDeadLetterTopic } from '@jackdaw/protocol';
import { shareGroupConfigOf } from '../../../src/core/groups/share-groups.ts';

function defaultsAt(featureLevel: number): unknown[] {
  const image = new MetadataImage();
  image.replay({ type: 'featureLevel', name: shareVersionFeature, featureLevel });
  const { releaseBackoffMode, deadLetterTopic } = shareGroupConfigOf('workers', image, new ConfigView(new Map()));
  return [releaseBackoffMode, deadLetterTopic];
}

test('a group without configs backs off and keeps dead letters only from share.version 2', () => {
  assert.deepEqual(defaultsAt(1), ['off', null]);
  assert.deepEqual(defaultsAt(2), ['exponential', defaultDeadLetterTopic]);
});
