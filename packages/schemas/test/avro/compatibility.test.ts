/** Tests Avro reader and writer compatibility. `beside-java` compares many more pairs with Java's results. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { avroFormat, type ParsedSchema, type SchemaFormat } from '../../src/index.ts';
import { SchemaGenerator } from './schema-generator.ts';

const parse = (schema: unknown) => avroFormat.parse(JSON.stringify(schema), new Map());
const problems = (reader: unknown, writer: unknown) => parse(reader).problemsReading(parse(writer));
const record = (name: string, ...fields: object[]) => ({ type: 'record', name, fields });
const enumOf = (symbols: string[], rest = {}) => ({ type: 'enum', name: 'E', symbols, ...rest });

describe('Avro compatibility', () => {
  it('allows numeric promotion and conversion between strings and bytes', () => {
    const wider = {
      int: ['long', 'float', 'double'],
      long: ['float', 'double'],
      float: ['double'],
      string: ['bytes'],
      bytes: ['string'],
    };
    for (const [writer, readers] of Object.entries(wider))
      for (const reader of readers) assert.deepEqual(problems(reader, writer), []);
    assert.deepEqual(problems('int', 'long'), ['/: int cannot read long']);
    assert.deepEqual(problems(record('R', { name: 'f', type: 'int' }), record('R', { name: 'f', type: 'string' })), [
      '/fields/0/type: int cannot read string',
    ]);
  });

  it('rejects a change of a logical type that changes the values', () => {
    const decimal = (precision: number, scale: number) => ({ type: 'bytes', logicalType: 'decimal', precision, scale });
    const long = (logicalType: string) => ({ type: 'long', logicalType });
    const fixed = (scale: number) => ({ ...decimal(9, scale), type: 'fixed', name: 'F', size: 8 });
    assert.deepEqual(problems(decimal(12, 4), decimal(12, 2)), [
      "/: decimal with scale 4 would misread the writer's decimal with scale 2; add a new field instead",
    ]);
    for (const [reader, writer] of [
      [fixed(4), fixed(2)],
      [long('timestamp-micros'), long('timestamp-millis')],
      [long('timestamp-millis'), { type: 'int', logicalType: 'date' }],
      [['double', long('timestamp-micros')], long('timestamp-millis')],
    ]) {
      assert.match(problems(reader, writer).join(), /would misread/);
    }
    for (const [reader, writer] of [
      [decimal(18, 2), decimal(12, 2)],
      [long('timestamp-millis'), 'long'],
      ['long', long('timestamp-millis')],
      [long('timestamp-millis'), long('local-timestamp-millis')],
    ]) {
      assert.deepEqual(problems(reader, writer), []);
    }
  });

  it('ignores extra writer fields, and requires defaults for missing ones', () => {
    const short = record('R', { name: 'a', type: 'int' });
    const long = record('R', { name: 'a', type: 'int' }, { name: 'b', type: 'int' });
    assert.deepEqual(problems(short, long), []);
    assert.deepEqual(problems(long, short), ['/: the field "b" has no default, and the writer\'s "R" lacks it']);
    assert.deepEqual(problems(record('R', { name: 'b', type: 'int', default: 0 }), short), []);
  });

  it('matches renamed types and fields through reader aliases', () => {
    const writer = record('x.Old', { name: 'a', type: 'int' });
    assert.deepEqual(problems({ ...record('New', { name: 'b', type: 'int', aliases: ['a'] }), aliases: ['x.Old'] }, writer), []);
    assert.deepEqual(problems(record('y.Old'), writer), [], 'namespaces do not count');
    assert.deepEqual(problems(record('New'), writer), ['/: the record "New" has no name or alias that matches "x.Old"']);
    const both = record('Old', { name: 'a', type: 'int', aliases: ['b'] });
    const twice = record('Old', { name: 'a', type: 'int' }, { name: 'b', type: 'int' });
    assert.deepEqual(problems(both, twice), ['the field "a" and its aliases match several of the writer\'s fields']);
  });

  it('allows unknown enum symbols only if the reader has a default', () => {
    assert.deepEqual(problems(enumOf(['A'], { default: 'A' }), enumOf(['A', 'B'])), []);
    assert.deepEqual(problems(enumOf(['A']), enumOf(['A', 'B'])), [
      '/: the enum "E" has no default, and lacks 1 of the writer\'s symbols: "B"',
    ]);
  });

  it('accepts a union if any branch matches, and otherwise explains the closest branch', () => {
    assert.deepEqual(problems(['null', 'long'], 'int'), []);
    assert.deepEqual(problems(['null', 'string'], ['null', 'int']), ['/: no branch of the union can read int']);
    assert.deepEqual(problems('int', ['int', 'null']), ['/: int cannot read null']);
    const reader = ['null', record('R', { name: 'a', type: 'int' }), record('Other')];
    assert.deepEqual(problems(reader, ['null', record('R')]), [
      '/: no branch of the union can read the record "R"',
      '/1: the field "a" has no default, and the writer\'s "R" lacks it',
    ]);
  });

  it('handles recursive types', () => {
    const list = (type: string) => record('List', { name: 'value', type }, { name: 'next', type: ['null', 'List'] });
    assert.deepEqual(problems(list('long'), list('int')), []);
    assert.deepEqual(problems(list('int'), list('long')), ['/fields/0/type: int cannot read long']);
  });

  it('rejects a schema of another format', () => {
    const other: ParsedSchema = { text: '', normalized: () => '', problemsReading: () => [] };
    assert.deepEqual(parse('int').problemsReading(other), ['the schemas have different formats']);
  });

  it('finds every schema compatible with itself and with its normal form', () => {
    const generator = new SchemaGenerator(3);
    for (let count = 0; count < 2_000; count++) {
      const schema = parsed(avroFormat, generator.schema());
      if (schema === null) continue;
      const found = schema.problemsReading(schema);
      // Skip schemas in which an alias matches another field of the same record.
      if (found.some((problem) => problem.includes('aliases match several'))) continue;
      assert.deepEqual(found, [], schema.text);
      assert.deepEqual(avroFormat.parse(schema.normalized(), new Map()).problemsReading(schema), [], schema.text);
    }
  });
});

function parsed(format: SchemaFormat, text: string): ParsedSchema | null {
  try {
    return format.parse(text, new Map());
  } catch {
    return null;
  }
}
