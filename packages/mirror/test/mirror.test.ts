/** Tests the mirror's pure functions: name patterns, fitting batches to the log, and selecting configs. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { batchBaseOffset, batchLastOffset, batchLeaderEpoch, eachBatch, encodeBatch, isValidCrc } from '@jackdaw/protocol';
import * as fc from 'fast-check';
import { fitBatches, UnfitBatchError } from '../src/fit-batches.ts';
import { isSelected } from '../src/names.ts';
import { settingChanges, settingsToCopy } from '../src/topic-settings.ts';

test('patterns match exactly, except that * matches any text', async () => {
  const selected = (name: string, included: string[], excluded: string[] = []) => isSelected(name, { included, excluded });
  assert.equal(selected('orders', ['*']), true);
  assert.equal(selected('orders', ['order']), false);
  assert.equal(selected('orders-eu', ['orders*']), true);
  assert.equal(selected('orders-eu', ['orders*'], ['*-eu']), false);
  assert.equal(selected('ab', ['a*ab']), false, 'nothing counts for two parts');
  assert.equal(selected('a'.repeat(200), [`${'a*'.repeat(100)}b`]), false);
  const part = fc.stringMatching(/^[a-c.*]{0,8}$/);
  await fc.assert(
    fc.property(part, fc.stringMatching(/^[a-c.]{0,8}$/), (pattern, name) => {
      const expected = new RegExp(`^${pattern.replaceAll('.', String.raw`\.`).replaceAll('*', '.*')}$`).test(name);
      assert.equal(selected(name, [pattern]), expected);
    }),
  );
});

const batch = (baseOffset: number, lastOffset: number): Uint8Array =>
  encodeBatch({ records: [{ key: null, value: Buffer.from('x') }], baseOffset, lastOffset, leaderEpoch: 7 });

test('fitted batches continue the log without gaps or duplicates, and only their epoch changes', async () => {
  const ranges = fc.array(fc.tuple(fc.nat(3), fc.nat(5)), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.property(ranges, fc.nat(4), fc.nat(40), (steps, skipped, cut) => {
      let next = 0;
      const batches = steps.map(([gap, length]) => {
        const one = batch(next + gap, next + gap + length);
        next += gap + length + 1;
        return one;
      });
      const have = batches.slice(0, skipped).reduce((end, one) => Math.max(end, batchLastOffset(one, 0) + 1), 0);
      const whole = Buffer.concat(batches);
      const fitted = Buffer.concat(fitBatches(whole.subarray(0, whole.length - cut), { endOffset: have, leaderEpoch: 3 }));
      let expected = have;
      for (const position of eachBatch(fitted)) {
        assert.equal(batchBaseOffset(fitted, position), expected);
        assert.equal(batchLeaderEpoch(fitted, position), 3);
        assert.ok(isValidCrc(fitted, position));
        expected = batchLastOffset(fitted, position) + 1;
      }
      if (cut === 0) assert.equal(expected, Math.max(have, next));
    }),
  );
});

test('a batch that overlaps the log end, has an old format or is corrupt is rejected', () => {
  assert.throws(() => fitBatches(batch(3, 9), { endOffset: 5, leaderEpoch: 0 }), UnfitBatchError);
  const old = Buffer.from(batch(0, 0));
  old[16] = 1;
  assert.throws(() => fitBatches(old, { endOffset: 0, leaderEpoch: 0 }), /format 1/);
  const damaged = Buffer.from(batch(0, 0));
  damaged[damaged.length - 1] = 0xff;
  assert.throws(() => fitBatches(damaged, { endOffset: 0, leaderEpoch: 0 }), /checksum/);
});

test('topic overrides and selected broker defaults are copied, but cluster-specific configs are not', () => {
  const entry = (name: string, value: string, source: 'topic' | 'static' | 'default') => ({
    name,
    value,
    source,
    isReadOnly: false,
    isSensitive: false,
    isDefault: source === 'default',
    synonyms: [],
    type: 'string',
    documentation: null,
  });
  const entries = [
    entry('retention.ms', '5', 'static'),
    entry('segment.ms', '6', 'static'),
    entry('compression.type', 'zstd', 'topic'),
    entry('min.insync.replicas', '2', 'topic'),
    entry('some.vendors.key', 'x', 'topic'),
    entry('cleanup.policy', 'delete', 'default'),
  ];
  const defaults = new Map([
    ['retention.ms', '5'],
    ['segment.ms', '6'],
    ['cleanup.policy', 'delete'],
  ]);
  const local = {
    accepts: (name: string) => name !== 'some.vendors.key',
    defaultOf: (name: string) => defaults.get(name) ?? null,
  };
  const settings = settingsToCopy(entries, local);
  assert.deepEqual(Object.fromEntries(settings), { 'retention.ms': '5', 'cleanup.policy': 'delete', 'compression.type': 'zstd' });
  // M1: Kafka reports what follows from log.retention.hours as a default.
  const inherited = [
    entry('retention.ms', '31536000000', 'default'),
    entry('segment.ms', '7', 'default'),
    entry('old.key', '1', 'default'),
  ];
  assert.deepEqual(Object.fromEntries(settingsToCopy(inherited, local)), { 'retention.ms': '31536000000', 'segment.ms': '7' });
  const here = new Map([
    ['retention.ms', '5'],
    ['max.message.bytes', '9'],
    ['min.insync.replicas', '2'],
    ['mirror.name', 'old'],
  ]);
  assert.deepEqual(Object.fromEntries(settingChanges(here, settings)), {
    'compression.type': 'zstd',
    'cleanup.policy': 'delete',
    'max.message.bytes': null,
  });
});
