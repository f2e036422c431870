/** Tests the command line of the interface benchmark. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPlan } from './plan.ts';

function rowsOf(only: string): string[] {
  return readPlan(['--only', only]).sections.flatMap(({ rows }) => rows.map(({ name }) => name));
}

test('--only selects a row by its name, and several by their first word', () => {
  assert.deepEqual(rowsOf('copy'), ['copy']);
  assert.deepEqual(rowsOf('mirror,search'), ['search-text', 'search-field', 'mirror']);
});

test('the matrix varies the record size, the partitions and the volume in turn', () => {
  const { sections } = readPlan(['--matrix', '--only', 'consume-lines']);
  assert.deepEqual(
    sections.map(({ shape }) => `${shape.recordBytes} ${shape.partitions} ${shape.volume}`),
    ['300 6 1', '50 6 0.5', '1024 6 0.5', '102400 6 0.5', '300 1 0.5', '300 100 0.5', '300 6 0.01', '300 6 10'],
  );
});

test('the matrix does not repeat a row that ignores the input', () => {
  assert.equal(readPlan(['--matrix', '--only', 'queue']).sections.length, 1);
});

test('a bad option is rejected with its value', () => {
  assert.throws(() => rowsOf('prod'), /--only has no "prod"/);
  assert.throws(() => readPlan(['--record-bytes', '49']), /--record-bytes 49: it must be a whole number from 50/);
  assert.throws(() => readPlan(['--volume', '0']), /--volume 0/);
  assert.throws(() => readPlan(['--rounds', '1.5']), /--rounds 1.5/);
});
