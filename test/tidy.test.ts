/**
 * Enforces the rules of docs/internals/style.md, with one test per rule. A failure lists every violation and how to fix it. The
 * rules are in tidy/rules.ts and tidy/graph.ts, and their limits and patterns in tidy/tables.ts. The linter enforces the rest
 * (.oxlintrc.json).
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as graph from './tidy/graph.ts';
import { indirectClientImports } from './tidy/indirect-imports.ts';
import { forbiddenPartEdges, partTableFaults } from './tidy/parts.ts';
import * as rules from './tidy/rules.ts';
import { root, sourceFiles, textFiles, type Violation } from './tidy/source-tree.ts';
import { parse } from './tidy/syntax.ts';
import { emptyNamePattern, limits, partEdges, partExceptions, purePackages } from './tidy/tables.ts';

const parsedFiles = parse(sourceFiles);

function expectNone(violations: readonly Violation[]): void {
  const lines = violations.map(({ path, line, message }) => `  ${path}:${line}: ${message}`);
  assert.equal(violations.length, 0, `\n${lines.join('\n')}\n`);
}

test('the source tree is found and has only known packages', () => {
  assert.ok(parsedFiles.length > 100, `only ${parsedFiles.length} source files under ${graph.treeRoot}`);
  assert.deepEqual(graph.unknownPackages(parsedFiles), [], 'packages that the table of edges does not know');
});

test('source in a folder named data, and .tsx files, are checked', () => {
  assert.ok(parsedFiles.some(({ path }) => path.startsWith('packages/schemas/src/data/')));
  assert.ok(parsedFiles.some(({ path }) => path.endsWith('.tsx')));
});

test("the linter's purity rules cover every pure package", () => {
  const [, listed = ''] = /"files": \["packages\/\{([a-z,]+)\}\/src\//.exec(readFileSync(`${root}.oxlintrc.json`, 'utf8')) ?? [];
  assert.deepEqual(new Set(listed.split(',')), purePackages);
});

test(`a line of code has at most ${limits.columns} columns`, () => {
  expectNone(textFiles.filter(({ path }) => /\.(tsx?|mjs|js|proto|sh|py|c)$/.test(path)).flatMap(rules.longLines));
});

test('every file starts with a header comment', () => expectNone(parsedFiles.flatMap(rules.missingHeader)));

test('no file has a generic name such as utils', () => {
  const empty = textFiles.filter(({ path }) => emptyNamePattern.test(path));
  expectNone(empty.map(({ path }) => ({ path, line: 1, message: 'name the file after its contents' })));
});

test('no list of unknown length is spread into arguments', () => expectNone(textFiles.flatMap(rules.spreadArguments)));

test('files are removed and copied with calls that work on Windows', () =>
  expectNone(textFiles.flatMap(rules.unportableFileCalls)));

test('no object or array literal is spread', () => expectNone(parsedFiles.flatMap(rules.literalSpreads)));

test('pure packages create no Date', () => expectNone(parsedFiles.flatMap(rules.datesInPureCode)));

test('only error classes use inheritance', () => expectNone(parsedFiles.flatMap(rules.inheritance)));

test('relative imports end in .ts', () => expectNone(parsedFiles.flatMap(rules.importEndings)));

test('packages import only their allowed dependencies', () => expectNone(parsedFiles.flatMap(graph.forbiddenEdges)));

test("the broker's runtime and core do not load the Kafka client through other files", () => {
  expectNone(indirectClientImports(parsedFiles, textFiles));
});

test('imports between the parts of a package follow its layering', () => {
  const partRules = { edges: partEdges, exceptions: partExceptions };
  expectNone(forbiddenPartEdges(parsedFiles, partRules));
  assert.deepEqual(partTableFaults(parsedFiles, partRules), []);
});

test('each package.json declares exactly the dependencies that it uses, with exact versions', () => {
  expectNone(graph.manifestFaults(parsedFiles, textFiles));
});

test("only the replica and storage folders access a partition's log", () => expectNone(textFiles.flatMap(rules.logAccess)));

test('no file is unused', () => expectNone(graph.deadFiles(parsedFiles, textFiles)));

test('no marker of unfinished work is left in place of an issue number', () => expectNone(textFiles.flatMap(rules.unfinished)));

test('no type or lint check is suppressed', () => expectNone(textFiles.flatMap(rules.switchedOff)));

test('no file contains a machine-specific path', () => expectNone(textFiles.flatMap(rules.machinePaths)));

test('browser tests find controls by their exact name', () => {
  expectNone(textFiles.filter(({ path }) => path.startsWith('test/console/')).flatMap(rules.looseNames));
});
