/**
 * Tests the rule against indirect imports of the client, with the packages' real entry points.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { indirectClientImports } from './indirect-imports.ts';
import { sourceFileOf, textFiles } from './source-tree.ts';
import { parse } from './syntax.ts';

function violationsIn(sources: Readonly<Record<string, string>>): string[] {
  const files = parse(Object.entries(sources).map(([path, text]) => sourceFileOf({ path: `packages/${path}`, text })));
  return indirectClientImports(files, textFiles).map(({ path, message }) => `${path} ${message.replace(/;.*/, '')}`);
}

test('an import of a package that loads the client is reported with its chain, unless it is for types', () => {
  const violations = violationsIn({
    'broker/src/core/fetch/a.ts': "import { a } from '@jackdaw/http';",
    'broker/src/core/fetch/b.ts': "import type { B } from '@jackdaw/http'; import './a.ts';",
    'broker/src/web/console/c.ts': "import { a } from '@jackdaw/http';",
    'http/src/index.ts': "export { a } from './a.ts';",
    'http/src/a.ts': "import { Cluster } from '@jackdaw/client';",
  });
  assert.deepEqual(violations, [
    'packages/broker/src/core/fetch/a.ts loads the Kafka client through ' +
      'packages/http/src/index.ts → packages/http/src/a.ts → packages/client/src/index.ts',
  ]);
});

test("the client's security code is allowed only while it loads nothing else of the client", () => {
  const violationsWith = (text: string): string[] =>
    violationsIn({
      'broker/src/runtime/config/a.ts': "import { a } from '@jackdaw/client/security';",
      'client/src/security/exports.ts': text,
    });
  assert.deepEqual(violationsWith("export { a } from './scram.ts'; export type { B } from '../cluster.ts';"), []);
  assert.equal(violationsWith("export { a } from '../cluster.ts';").length, 1);
});
