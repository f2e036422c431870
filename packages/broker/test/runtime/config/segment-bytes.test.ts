/** Tests the segment size configs of the coordinators' internal topics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/load-config.ts';

test('a coordinator segment size below 1 MiB loads with a warning', () => {
  for (const key of ['transaction.state.log.segment.bytes', 'share.coordinator.state.topic.segment.bytes']) {
    const loaded = loadConfig({ env: {}, sets: [`${key}=1000`] });
    assert.ok(loaded.ok);
    assert.ok(loaded.warnings.some((warning) => warning.startsWith(`${key}=1000 is below the smallest segment size`)));
  }
});
