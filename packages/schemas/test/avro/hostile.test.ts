/** Tests that schemas crafted to cause unbounded work fail with a short error after a bounded number of steps. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { avroFormat, InvalidSchemaError } from '../../src/index.ts';

type Field = readonly [name: string, type: unknown, defaultValue?: unknown];

const none = new Map<string, string>();
const numbers = (count: number) => Array.from({ length: count }, (_, index) => index);
const record = (name: string, fields: readonly Field[]) => ({
  type: 'record',
  name,
  fields: fields.map(([field, type, defaultValue]) => ({ name: field, type, default: defaultValue })),
});
/** Builds a cycle of records that reference each other. */
const ring = (length: number) =>
  JSON.stringify(numbers(length).map((index) => record(`R${index}`, [['next', `R${(index + 1) % length}`]])));

const longSpace = 'n'.repeat(900);
const rejected: Readonly<Record<string, string>> = {
  'lists without end': '['.repeat(500_000),
  'objects without end': '{"type":'.repeat(100_000),
  'a megabyte': `"${'x'.repeat(2 ** 20)}"`,
  'a number with a million digits': `{"type":"int","x":${'1'.repeat(1_000_000)}}`,
  'a name of a megabyte': JSON.stringify({ type: 'fixed', name: '.'.repeat(1_000_000), size: 1 }),
  'types that refer ever deeper': JSON.stringify(numbers(5_000).map((index) => record(`R${index}`, [['f', `R${index + 1}`]]))),
  'defaults that double at each level': JSON.stringify(
    numbers(40).map((index) => {
      const type = index === 0 ? 'int' : `R${index - 1}`;
      const value = index === 0 ? 1 : {};
      return record(`R${index}`, [
        ['a', type, value],
        ['b', type, value],
      ]);
    }),
  ),
  'a long namespace that each name brings back': JSON.stringify({
    ...record(
      'R',
      numbers(7_000).map((index) => [
        `f${index}`,
        { type: 'fixed', name: `T${index}`, size: 1, aliases: ['map', 'int', 'null', 'union'] },
      ]),
    ),
    namespace: longSpace,
  }),
};

describe('malicious Avro schemas', () => {
  for (const [what, text] of Object.entries(rejected)) {
    it(`are rejected: ${what}`, () => {
      assert.throws(
        () => avroFormat.parse(text, none),
        (error) => error instanceof InvalidSchemaError && error.message.length < 300,
      );
    });
  }

  it('hit the comparison depth limit with cycles of different lengths', () => {
    const inRing = (length: number) => avroFormat.parse('"R0"', new Map([['ring', ring(length)]]));
    assert.deepEqual(inRing(2).problemsReading(inRing(3)).length > 0, true, 'names differ');
    assert.match(inRing(97).problemsReading(inRing(101)).join(), /^the comparison exceeds \d+ levels of nesting$/);
  });

  it('hit the comparison step limit with unions of thousands of types', () => {
    const union = (prefix: string) =>
      avroFormat.parse(JSON.stringify(numbers(3_000).map((index) => record(prefix + index, []))), none);
    assert.match(union('A').problemsReading(union('B')).join(), /^the comparison takes more than \d+ steps$/);
  });

  it('are distinguished from legitimately large schemas', () => {
    const fields = numbers(10_000).map((index): Field => [`field${index}`, ['null', 'string'], null]);
    const large = avroFormat.parse(JSON.stringify(record('Large', fields)), none);
    assert.deepEqual(large.problemsReading(large), []);
  });
});
