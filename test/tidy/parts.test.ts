/**
 * Tests the layering rule for the parts of a package. A rule that detected nothing would always pass.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { forbiddenPartEdges, partTableFaults, type PartRules } from './parts.ts';
import { sourceFileOf, type SourceFile } from './source-tree.ts';
import { parse } from './syntax.ts';

function file(text: string, path: string): SourceFile {
  return sourceFileOf({ path, text });
}

test('forbidden imports between parts, and errors in the layering table, are detected', () => {
  const tree = parse([
    file("import './low/a.ts'; import './top.ts';", 'packages/raft/src/index.ts'),
    file("import '../high/b.ts'; import './c.ts';", 'packages/raft/src/low/a.ts'),
    file('', 'packages/raft/src/low/c.ts'),
    file("import type { A } from '../low/a.ts'; import '../index.ts';", 'packages/raft/src/high/b.ts'),
    file("import './high/b.ts';", 'packages/raft/src/top.ts'),
    file("import '../src/high/b.ts';", 'packages/raft/test/low/a.test.ts'),
    file("import './b/b.ts';", 'packages/base/src/a.ts'),
  ]);
  const rulesOf = (parts: Record<string, string[]>, ...exceptions: string[]): PartRules => {
    return {
      edges: new Map([['raft', new Map(Object.entries(parts))]]),
      exceptions: new Map(exceptions.map((key) => [key, 'why'])),
    };
  };
  const rows = { low: [], high: ['low'], top: ['high'] };
  const messages = (partRules: PartRules) => forbiddenPartEdges(tree, partRules).map(({ message }) => message);
  assert.deepEqual(messages(rulesOf(rows)), ['low → high: not an edge of raft', 'high → index: not an edge of raft']);
  assert.deepEqual(messages(rulesOf(rows, 'packages/raft/src/low/a.ts high')), ['high → index: not an edge of raft']);
  assert.deepEqual(partTableFaults(tree, rulesOf(rows, 'packages/raft/src/low/a.ts high')), []);
  assert.deepEqual(partTableFaults(tree, rulesOf({ low: ['high'], high: ['low'], gone: [] }, 'packages/raft/src/top.ts low')), [
    'raft: top is not in the table',
    'raft: low may only import parts above it, not high',
    'raft: there is no gone',
    'packages/raft/src/top.ts low: nothing needs this exception any more',
  ]);
});
