/** Tests that the table of client workarounds has a row for each of them, and that the tests in its last column exist. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { workaroundNames } from '@jackdaw/metadata';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const read = (path: string): string => readFileSync(root + path, 'utf8');

test('every client workaround has a row in the manual, which names a test', () => {
  const rows = read('docs/reference/client-workarounds.md')
    .split('\n')
    .filter((line) => line.startsWith('| `'))
    .map((line) => line.slice(2, -2).split(' | '));
  assert.deepEqual(
    rows.map(([name]) => name),
    workaroundNames.map((name) => `\`${name}\``),
  );
  const folder = 'packages/broker/test/core/workarounds/';
  const files = readdirSync(root + folder).map((name) => folder + name);
  const tests = [
    ...files,
    'test/clients/kafkajs-failover.test.ts',
    'test/clients/kafkajs-sends.slow.test.ts',
    'test/telemetry/telemetry.slow.test.ts',
  ]
    .map(read)
    .join('');
  for (const row of rows) assert.ok(tests.replaceAll('test("', "test('").includes(`test('${row.at(-1)}`), row.at(-1));
});
