/**
 * Tests the tokenizer and the rules of the style tests. A rule that detected nothing would always pass.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as graph from './graph.ts';
import * as rules from './rules.ts';
import { sourceFileOf, type SourceFile } from './source-tree.ts';
import { tokenize } from './tokens.ts';

function file(text: string, path = 'packages/raft/src/sample.ts'): SourceFile {
  return sourceFileOf({ path, text });
}

test('the tokenizer distinguishes strings, templates, comments and regular expressions', () => {
  const kinds = tokenize("const a = 'b // c'; // d\nx = `e ${f(`g ${h}`)} i`; y = /[/'`]/g.test(z) / 2;").map(
    ({ kind, text }) => `${kind} ${text}`,
  );
  assert.ok(kinds.includes("string 'b // c'"));
  assert.ok(kinds.includes('comment // d'));
  assert.ok(kinds.includes('template e '));
  assert.ok(kinds.includes('template g '));
  assert.ok(kinds.includes('word h'));
  assert.ok(kinds.includes("regex /[/'`]/g"));
  assert.equal(kinds.filter((kind) => kind === 'punctuator /').length, 1);
});

test('line numbers are tracked through multi-line comments and templates', () => {
  const tokens = tokenize('/* a\nb */ c\n`d\n${e}`\nf');
  assert.deepEqual(
    tokens.filter(({ kind }) => kind === 'word').map(({ text, line }) => [text, line]),
    [
      ['c', 2],
      ['e', 4],
      ['f', 5],
    ],
  );
});

test('each rule detects its violation', () => {
  assert.equal(rules.longLines(file('a'.repeat(131))).length, 1);
  assert.equal(rules.missingHeader(file('export {};')).length, 1);
  assert.equal(rules.bannedCode(file('const a = Date.now();')).length, 1);
  assert.equal(rules.bannedCode(file('const a = Date.now();', 'packages/log/src/sample.ts')).length, 0);
  assert.equal(rules.bannedCode(file("const a = 'Date.now()'; // Date.now()")).length, 0);
  assert.equal(rules.inheritance(file('class A extends B {} class C extends RangeError {}')).length, 1);
  assert.equal(rules.importEndings(file("import { a } from './a.js';")).length, 1);
  assert.equal(rules.focusedTests(file("test.only('a', () => {});")).length, 1);
  assert.equal(rules.unfinished(file(`// ${'TO' + 'DO'}: later`)).length, 1);
  assert.equal(rules.machinePaths(file(`const a = '${'/ro' + 'ot/'}a';`)).length, 1);
});

test('forbidden imports between packages are detected', () => {
  const importing = (name: string, path: string): SourceFile => file(`import { a } from '${name}';`, path);
  assert.equal(graph.forbiddenEdges(importing('@jackdaw/protocol', 'packages/raft/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('@jackdaw/base', 'packages/raft/src/a.ts')).length, 0);
  assert.equal(graph.forbiddenEdges(importing('node:fs', 'packages/raft/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('node:fs', 'packages/log/src/a.ts')).length, 0);
  assert.equal(graph.forbiddenEdges(importing('pino', 'packages/cli/src/a.ts')).length, 1);
  assert.equal(graph.forbiddenEdges(importing('../../base/src/a.ts', 'packages/raft/src/a.ts')).length, 1);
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
