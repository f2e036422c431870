/**
 * Checks docs/reference/api-support.md against the code: the supported Kafka APIs, their versions and their handler files.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { apiDefinitions } from '@jackdaw/protocol';
import { root, sourceFiles } from '../tidy/source-tree.ts';

const document = readFileSync(`${root}docs/reference/api-support.md`, 'utf8');

/** Only the `handlers` list counts. Handlers for APIs that are not enabled yet are in other lists. */
const handlersText = sourceFiles.find(({ path }) => path === 'packages/broker/src/api/dispatch/handlers.ts')?.text ?? '';
const servedHandlers = /export const handlers\b[^]*?\n\];/.exec(handlersText)?.[0] ?? '';

/** Returns the expected table row for each supported API: key, name, versions and handler file. */
function servedRows(): string[] {
  return [...apiDefinitions.values()]
    .filter(({ name }) => handlerOf(name) !== undefined)
    .map(({ key, name, minVersion, maxVersion }) => {
      const versions = minVersion === maxVersion ? `${minVersion}` : `${minVersion}–${maxVersion}`;
      return `| ${key} | ${name} | ${versions} | ${handlerLink(name)} |`;
    });
}

function handlerOf(name: string): string | undefined {
  const lowerCase = `${name.charAt(0).toLowerCase()}${name.slice(1)}`;
  if (!servedHandlers.includes(` ${lowerCase}Handler`)) return undefined;
  const declaration = `defineHandler({ api: apis.${lowerCase},`;
  return sourceFiles.find(({ path, text }) => {
    return /^packages\/broker\/src\/(features\/\w+\/)?api\//.test(path) && text.replaceAll(/\s+/g, ' ').includes(declaration);
  })?.path;
}

function handlerLink(name: string): string {
  const path = handlerOf(name) ?? '';
  return `[${path.slice(path.lastIndexOf('/') + 1)}](../../${path})`;
}

test('the table of supported APIs matches what the broker advertises', () => {
  const rows = document.split('\n').filter((line) => /^\| \d/.test(line));
  const expected = servedRows();
  assert.ok(expected.length > 20);
  const documented = rows.map((row) => /^(?:\|[^|]*){4}\|/.exec(row)?.[0] ?? row);
  assert.deepEqual(documented, expected);
});
