/** Tests that exact JSON finds numbers and keys wherever they are, and that encoded records do not overwrite each other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ByteReader } from '../../src/data/byte-reader.ts';
import { ByteWriter } from '../../src/data/byte-writer.ts';
import { maxLevels } from '../../src/data/exact-json.ts';
import { exactJsonText, parseExactJson } from '../../src/index.ts';

const strings = ['""', '"\\""', '"\\\\"', '"\\\\\\""', '"2.50"', '"[{:"', '"é"'];
const numbers = [
  '1.50',
  '1e2',
  '1E+2',
  '-0',
  '-0.0',
  '0.0000001',
  '9007199254740993',
  '0.30000000000000004',
  '0.10000000000000001',
];

test('a number keeps its digits after any string, and before any delimiter', () => {
  for (const string of strings) {
    for (const number of numbers) {
      for (const text of [number, `[${string},${number}]`, `{${string}:${number}}`, `[true,${number},${string}]`]) {
        assert.equal(exactJsonText(parseExactJson(text)), text);
        assert.equal(exactJsonText(parseExactJson(text.replaceAll(number, ` ${number}\n`))), text);
      }
    }
  }
});

test('numeric keys keep their order, even if they are escaped', () => {
  assert.equal(exactJsonText(parseExactJson('{"b":"\\\\","2" :1,"a":{}}')), '{"b":"\\\\","2":1,"a":{}}');
  assert.equal(exactJsonText(parseExactJson('{"b":1,"\\u0032":2}')), '{"b":1,"2":2}');
});

test('nesting is limited, but the number of brackets is not', () => {
  const nested = (levels: number): string => `${'['.repeat(levels)}1${']'.repeat(levels)}`;
  assert.equal(exactJsonText(parseExactJson(nested(maxLevels))), nested(maxLevels));
  assert.throws(() => parseExactJson(nested(maxLevels + 1)), /nested deeper than/);
  const wide = Array.from({ length: 2 * maxLevels }, () => ['[']);
  assert.deepEqual(parseExactJson(JSON.stringify(wide)), wide);
});

test('the results of writers that share a buffer stay intact', () => {
  const texts = [0, 1, 31, 32, 64, 5_000, 16_384, 40_000].flatMap((length) =>
    ['', 'a', 'é', '😀'].flatMap((end) => ['x'.repeat(length) + end, end + 'y'.repeat(length)]),
  );
  const results = texts.map((text) => {
    const outer = new ByteWriter();
    outer.double(text.length);
    const inner = new ByteWriter();
    inner.text(text);
    outer.raw(inner.written());
    outer.text(text);
    return outer.written();
  });
  for (const [i, text] of texts.entries()) {
    const reader = new ByteReader(results[i] as Uint8Array);
    assert.deepEqual([reader.double(), reader.text(), reader.text(), reader.rest().length], [text.length, text, text, 0]);
  }
});
