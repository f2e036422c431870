/** Tests that the list of pages, which the browser tests visit in every state, is complete. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';
import { consolePages, viewsWithoutData } from './page-list.ts';

test('every view of the console belongs to a page in page-list.ts', () => {
  const files = readdirSync(new URL('../../../packages/console/pages/views', import.meta.url));
  assert.deepEqual(
    new Set([...consolePages.flatMap(({ views }) => views), ...viewsWithoutData]),
    new Set(files.map((file) => file.replace(/\.tsx$/, ''))),
  );
});
