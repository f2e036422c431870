/** Tests that malformed or malicious config files cause short errors and no crash. The fuzzer found these cases. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadConfig } from '../../../src/load-config.ts';

/** Loads a file with the given content and returns its errors. */
function errorsOf(file: 'c.yaml' | 'c.properties', text: string): readonly string[] {
  const loaded = loadConfig({ file, env: {}, readFile: () => text, hostname: 'machine' });
  assert.ok(!loaded.ok, 'the configuration is taken');
  return loaded.errors;
}

test('deeply nested YAML is rejected before the parser recurses into it', () => {
  const staircase = Array.from({ length: 1_200 }, (_, depth) => `${' '.repeat(depth)}a:`).join('\n');
  const texts = ['['.repeat(20_000), '- '.repeat(20_000), '? '.repeat(20_000), '{a: '.repeat(20_000), staircase];
  for (const text of texts) assert.match(errorsOf('c.yaml', text).join('\n'), /c\.yaml: line \d+: the nesting is too deep/);
  assert.match(errorsOf('c.yaml', 'log: { dirs: [[a]] }').join('\n'), /line 1: log\.dirs must be a list of plain values/);
});

test('a duplicate YAML key is rejected with the line of the second occurrence', () => {
  assert.match(errorsOf('c.yaml', 'node.id: 1\nlog:\n  dirs: a\nnode.id: 2\n').join('\n'), /line 4: duplicate key node\.id/);
});

test('a file with no known keys gets a single error that suggests it is the wrong file', () => {
  const text = Array.from({ length: 5_000 }, (_, i) => `some.quite.long.name.that.is.no.key.of.anybody.${i}=1`).join('\n');
  const errors = errorsOf('c.properties', text);
  assert.equal(errors.length, 1);
  assert.match(errors[0] ?? '', /c\.properties: none of its 5000 settings is a broker config .* is it the right file\?/);
});

test('at most 100 errors are listed, followed by a count of the rest', () => {
  const text = Array.from({ length: 5_000 }, (_, i) => `num.partitions=${i}x`).join('\n');
  const errors = errorsOf('c.properties', text);
  assert.equal(errors.length, 101);
  assert.match(errors.at(-1) ?? '', /4900 more .* is this a Jackdaw configuration/);
});

test('errors and warnings are single lines of bounded length without control characters', () => {
  const [first = '', second = ''] = errorsOf(
    'c.properties',
    `node.id=a\\nb\\u001b[2J\\u202e\nnum.partitions=${'k'.repeat(100_000)}\n`,
  );
  assert.match(first, /^node\.id=a\\u000ab\\u001b\[2J\\u202e \(from c\.properties line 1\): Invalid value/);
  assert.ok(second.length < 1_000, `${second.length} characters`);
  const loaded = loadConfig({ file: 'c.properties', env: {}, readFile: () => `a\\nb\\u001b[2J=1\n${'k'.repeat(100_000)}=1\n` });
  assert.ok(loaded.ok);
  assert.match(
    loaded.warnings.join('\n'),
    /^ignoring unknown settings: a\\u000ab\\u001b\[2J \(from c\.properties line 1\), k{100}… \(/,
  );
  assert.ok(loaded.warnings.join('').length < 1_000);
});

test('long runs of backslashes and reference prefixes are parsed in linear time', () => {
  const read = (text: string): boolean => loadConfig({ file: 'c.properties', env: {}, readFile: () => text }).ok;
  assert.ok(read(`x=${'\\'.repeat(400_001)}y`));
  assert.ok(read(`x=${'${env:'.repeat(100_000)}`));
  assert.ok(!read(`broker.rack=a${' '.repeat(900_000)}b`));
});
