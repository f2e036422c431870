/** Checks which topic configs the manual's way back to Kafka copies. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { topicConfigKeys } from '@jackdaw/metadata';
import { wayBackProperties } from './mirror-maker.ts';

test('MirrorMaker copies only topic configs that Kafka accepts without further setup', () => {
  const patterns = wayBackProperties()['jackdaw->kafka.config.properties.exclude']?.split(', ') ?? [];
  const excluded = new RegExp(`^(?:${patterns.join('|')})$`);
  const copied = [...topicConfigKeys.keys()].filter((name) => !excluded.test(name));
  // A new topic config belongs either here or in the manual's list.
  assert.deepEqual(copied.toSorted(), [
    'cleanup.policy',
    'compression.gzip.level',
    'compression.lz4.level',
    'compression.type',
    'compression.zstd.level',
    'delete.retention.ms',
    'file.delete.delay.ms',
    'flush.messages',
    'flush.ms',
    'index.interval.bytes',
    'max.compaction.lag.ms',
    'max.message.bytes',
    'min.cleanable.dirty.ratio',
    'min.compaction.lag.ms',
    'preallocate',
    'retention.bytes',
    'retention.ms',
    'segment.bytes',
    'segment.index.bytes',
    'segment.jitter.ms',
    'segment.ms',
  ]);
});
