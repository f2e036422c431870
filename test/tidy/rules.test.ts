/**
 * Tests the rules of the style tests. A rule that detected nothing would always pass.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as graph from './graph.ts';
import * as rules from './rules.ts';
import { sourceFileOf } from './source-tree.ts';
import { parse, type ParsedFile } from './syntax.ts';

function file(text: string, path = 'packages/raft/src/sample.ts'): ParsedFile {
  const [parsed] = parse([sourceFileOf({ path, text })]);
  assert.ok(parsed);
  return parsed;
}

test('imports of every form are found with their lines, and look-alikes are not', () => {
  const text = [
    "/* é 😀 import 'comment' */ import a from 'a';",
    "import type { B } from 'b';",
    "export * from 'c';",
    "import 'd';",
    "const e = await import('e');",
    "type F = import('f').F;",
    "const g = `import 'template'`;",
  ].join('\n');
  assert.deepEqual(
    file(text).imports.map(({ specifier, line }) => `${line} ${specifier}`),
    ['1 a', '2 b', '3 c', '4 d', '5 e', '6 f'],
  );
});

test('spreads of literals are detected, and other spreads are allowed', () => {
  assert.equal(rules.literalSpreads(file('a({ ...{ b } }, [...[c]], ...([d]));')).length, 3);
  assert.equal(rules.literalSpreads(file('<a {...{ b }} />;', 'packages/console/pages/a.tsx')).length, 1);
  assert.equal(rules.literalSpreads(file('a({ ...(b ? { c } : {}) }, ...[d].map(e)); function f(...[g]: H) {}')).length, 0);
});

test('each rule detects its violation', () => {
  assert.equal(rules.longLines(file('a'.repeat(131))).length, 1);
  assert.equal(rules.missingHeader(file(`/*${'\n'.repeat(30)}*/`)).length, 1);
  assert.equal(rules.missingHeader(file('export {};')).length, 1);
  assert.equal(rules.inheritance(file('class A extends B {} class C extends RangeError {} interface D extends E {}')).length, 1);
  assert.equal(rules.inheritance(file('const a = class<T> extends B<T> {};')).length, 1);
  assert.equal(rules.datesInPureCode(file('new Date(); Date.UTC(2000);')).length, 1);
  assert.equal(rules.datesInPureCode(file('new Date();', 'packages/log/src/sample.ts')).length, 0);
  assert.equal(rules.unportableFileCalls(file('rmSync(a);\nfs.rm(a);\nconfirm(a);')).length, 2);
  assert.equal(rules.importEndings(file("import { a } from './a.js';")).length, 1);
  assert.equal(rules.unfinished(file(`// ${'TO' + 'DO'}: later`)).length, 1);
  assert.equal(rules.machinePaths(file(`const a = '${'/ro' + 'ot/'}a';`)).length, 1);
});

test('forbidden imports between packages are detected', () => {
  const importing = (name: string, path: string): ParsedFile => file(`import { a } from '${name}';`, path);
  assert.equal(graph.forbiddenEdges(importing('@jackdaw/protocol', 'packages/raft/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('@jackdaw/base', 'packages/raft/src/a.ts')).length, 0);
  assert.equal(graph.forbiddenEdges(importing('node:fs', 'packages/raft/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('node:fs', 'packages/log/src/a.ts')).length, 0);
  assert.equal(graph.forbiddenEdges(importing('pino', 'packages/cli/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('../../base/src/a.ts', 'packages/raft/src/a.ts')).length, 1);
});

test("the broker's runtime and core may import only some entry points of the client", () => {
  const isAllowed = (folder: string, name: string): boolean =>
    graph.forbiddenEdges(file(`import type { A } from '${name}';`, `packages/broker/src/${folder}/a.ts`)).length === 0;
  for (const folder of ['runtime/platform', 'core/security']) {
    assert.equal(isAllowed(folder, '@jackdaw/client'), false);
    assert.equal(isAllowed(folder, '@jackdaw/client/drain'), false);
    assert.equal(isAllowed(folder, '@jackdaw/client/security'), true);
  }
  assert.equal(isAllowed('runtime/platform', '@jackdaw/client/platform'), true);
  assert.equal(isAllowed('core/net', '@jackdaw/client/platform'), false);
  assert.equal(isAllowed('features/mirror', '@jackdaw/client'), true);
});

test('source files that only tests import are reported as dead', () => {
  const tree = [
    file("import './b.ts';", 'packages/raft/src/index.ts'),
    file('', 'packages/raft/src/b.ts'),
    file('', 'packages/raft/src/c.ts'),
    file("import '../src/c.ts'; import './d.ts';", 'packages/raft/test/c.test.ts'),
    file('', 'packages/raft/test/d.ts'),
  ];
  assert.deepEqual(
    graph.deadFiles(tree, []).map(({ path }) => path),
    ['packages/raft/src/c.ts'],
  );
});
