/** Tests durations and sizes in config values, and relative times. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseConfigs, readableValue } from '../../src/input/config-values.ts';
import { parseTimestamp } from '../../src/input/quantities.ts';
import { parseCommandLine } from '../../src/parser.ts';

const plain = (pair: string) => [...parseConfigs([pair], 'set').values()][0];

test('units are converted only for durations and sizes', () => {
  const pairs = ['retention.ms=7d', 'segment.ms=PT1H', 'retention.bytes=1.5GiB', 'retention.bytes=2TB', 'retention.ms=-1'];
  assert.deepEqual(pairs.map(plain), ['604800000', '3600000', '1610612736', '2000000000000', '-1']);
  assert.equal(plain('retention.ms=9223372036854775807'), '9223372036854775807');
  assert.equal(plain('broker.rack=7d'), '7d');
  assert.throws(() => plain('retention.ms=1GB'), /retention\.ms: '1GB' is not a duration/);
  assert.throws(() => plain('retention.ms=3M'), /minutes or months/);
  assert.throws(() => plain('retention.bytes=7d'), /not a number of bytes/);
});

test('values are shown with units where that helps', () => {
  assert.equal(readableValue('retention.ms', '604800000'), '7d');
  assert.equal(readableValue('segment.bytes', '1073741824'), '1.0 GiB');
  for (const value of ['-1', '0', '9223372036854775807', null]) assert.equal(readableValue('retention.ms', value), null);
});

test('a time can be relative, but then needs a unit', async (context) => {
  context.mock.method(Date, 'now', () => 10_000_000);
  assert.equal(parseTimestamp('-1h30m', '--before'), 4_600_000);
  assert.equal(parseTimestamp('now', '--before'), 10_000_000);
  assert.throws(() => parseTimestamp('-7', '--before'), /has no unit/);
  const selection = await parseCommandLine(['topic', 'trim', '--before', '-1h', 'orders']);
  assert.deepEqual({ ...selection?.args }, { ...selection?.args, before: '-1h', topic: 'orders' });
});
