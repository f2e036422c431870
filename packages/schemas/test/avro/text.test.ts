/**
 * Tests that Avro schemas are serialized as in Java, and their normal form. `beside-java` compares many more schemas with
 * Java's output.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { avroFormat, storedAvroFormat } from '../../src/index.ts';
import { SchemaGenerator } from './schema-generator.ts';

const none = new Map<string, string>();
const textOf = (text: string) => avroFormat.parse(text, none).text;
const normalOf = (text: string) => avroFormat.parse(text, none).normalized();
const record = (fields: string, rest = '') => `{"type":"record","name":"R"${rest},"fields":[${fields}]}`;

describe('Avro schema serialization', () => {
  it('uses the short form for types without properties', () => {
    assert.equal(textOf('{ "type": "string" }'), '"string"');
    assert.equal(textOf('{"type":"int","logicalType":"date"}'), '{"type":"int","logicalType":"date"}');
  });

  it('writes standard properties in Avro order and custom ones in input order', () => {
    const text = '{"zone":1,"aliases":["Q"],"fields":[],"doc":"d","namespace":"a.b","name":"R","type":"record","area":2}';
    const expected = '{"type":"record","name":"R","namespace":"a.b","doc":"d","fields":[],"zone":1,"area":2,"aliases":["Q"]}';
    assert.equal(textOf(text), expected);
  });

  it('keeps a recursive record apart from a type with the same name and no namespace', () => {
    const union = `[${record('', ',"namespace":""')},"a.R"]`;
    const text = record(`{"name":"x","type":${union}}`, ',"namespace":"a"');
    assert.equal(textOf(text), text);
  });

  it('preserves numbers and key order in defaults', () => {
    const field = '{"name":"f","type":{"type":"map","values":"long"},"default":{"2":9007199254740993,"1":0}}';
    assert.equal(textOf(record(field)), record(field));
    const double = (value: string) => record(`{"name":"f","type":"double","default":${value}}`);
    const written = {
      '1.50': '1.5',
      '1e10': '1.0E10',
      '"NaN"': '"NaN"',
      '0.00012': '1.2E-4',
      '-0.0': '-0.0',
      '10000000.0': '1.0E7',
    };
    for (const [value, expected] of Object.entries(written)) assert.equal(textOf(double(value)), double(expected));
  });

  it('defines a type at its first use, even if the input defined it later', () => {
    const fixed = '{"type":"fixed","name":"F","size":1}';
    const text = record(`{"name":"a","type":"F"},{"name":"b","type":${fixed}}`);
    assert.equal(textOf(text), record(`{"name":"a","type":${fixed}},{"name":"b","type":"F"}`));
  });

  it('refers to imported types by name without defining them', () => {
    const imports = new Map([
      ['money', '{"type":"fixed","name":"shop.Money","size":8}'],
      ['item', '{"type":"record","name":"shop.Item","fields":[{"name":"price","type":"Money"}]}'],
    ]);
    const text = '{"type":"record","name":"Order","namespace":"shop","fields":[{"name":"item","type":"Item"}]}';
    assert.equal(avroFormat.parse(text, imports).text, text);
    assert.throws(() => avroFormat.parse(text, none), {
      name: 'InvalidSchemaError',
      message: 'the type "shop.Item" is not defined',
    });
  });

  it('gives the same text when an imported type is inlined', () => {
    const list = '{"type":"record","name":"List","namespace":"x","fields":[{"name":"next","type":["null","List"]}]}';
    const text = '{"type":"record","name":"Owner","namespace":"x","fields":[{"name":"list","type":"List"}]}';
    const imports = new Map([['list', list]]);
    assert.equal(avroFormat.parse(text.replace('"List"', list), imports).text, text);
    const other = list.replace('"null"', '"int"');
    assert.throws(() => avroFormat.parse(text.replace('"List"', other), imports), {
      message: '"x.List" has two conflicting definitions',
    });
  });

  it('puts the logical type of a map first, as Confluent does', () => {
    const items = '{"type":"record","name":"E","fields":[{"name":"key","type":"int"},{"name":"value","type":"int"}]}';
    const text = `{"type":"array","items":${items},"element-id":1,"logicalType":"map"}`;
    assert.equal(textOf(text), `{"type":"array","items":${items},"logicalType":"map","element-id":1}`);
  });

  it('escapes like Java and replaces lone surrogates', () => {
    assert.equal(
      textOf(String.raw`{"type":"int","x":"\u00e9\u001f\n\/\ud800\ud83d\ude00"}`),
      String.raw`{"type":"int","x":"é\u001F\n/?😀"}`,
    );
  });

  it('skips comments', () => assert.equal(textOf('/* a */ "int" // b'), '"int"'));

  it('is idempotent, as is normalization', () => {
    for (const text of validSchemas(2_000)) {
      const written = textOf(text);
      assert.equal(textOf(written), written);
      const normal = normalOf(text);
      assert.equal(normalOf(written), normal);
      assert.equal(textOf(normal), normal);
      assert.equal(normalOf(normal), normal);
    }
  });
});

describe('Avro schema normalization', () => {
  it('sorts properties and aliases, with the logical type first', () => {
    const text = '{"type":"long","connect.version":1,"logicalType":"timestamp-millis","a":{"y":1,"x":2}}';
    assert.equal(normalOf(text), '{"type":"long","logicalType":"timestamp-millis","a":{"x":2,"y":1},"connect.version":1}');
    assert.equal(normalOf(record('', ',"aliases":["Z","Y"]')), '{"type":"record","name":"R","fields":[],"aliases":["Y","Z"]}');
  });

  it('formats defaults according to their type', () => {
    const field = (type: string, value: string) => record(`{"name":"f","type":${type},"default":${value}}`);
    assert.equal(normalOf(field('"double"', '1')), field('"double"', '1.0'));
    assert.equal(normalOf(field('"float"', '3.141592653589793')), field('"float"', '3.1415927'));
    assert.equal(normalOf(field('["null","float"]', '1')), field('["null","float"]', '1.0'));
  });
});

describe('an invalid Avro schema', () => {
  const reasons = {
    '': 'invalid JSON at character 0: expected a value, but found the end of the input',
    '{"type":"record"}': 'a "record" type must have a name',
    '{"type":"record","name":"R"}': 'the record "R" has no list of fields',
    '{"type":"enum","name":"E","symbols":["A","A"]}': 'the enum "E" has the symbol "A" twice',
    '{"type":"fixed","name":"a-b","size":1}':
      '"a-b" is not a valid name: use only letters, digits and _, and do not start with a digit',
    '["int","int"]': 'a union contains "int" twice',
    '["int",["null"]]': 'a union cannot directly contain another union',
    [record('{"name":"f","type":"int","default":null}')]: 'the default of "R.f" does not match its type',
    [record('{"name":"f","type":"R","default":{"f":{}}}')]: 'the default of "R.f" is infinitely recursive',
  };
  for (const [text, message] of Object.entries(reasons)) {
    it(`is rejected: ${message}`, () =>
      assert.throws(() => avroFormat.parse(text, none), { name: 'InvalidSchemaError', message }));
  }

  it('is accepted as a stored schema if older registries allowed it', () => {
    const text = '{"type":"record","name":"Größe","namespace":"a-b","fields":[{"name":"f","type":"int","default":null}]}';
    assert.throws(() => avroFormat.parse(text, none), { name: 'InvalidSchemaError' });
    assert.equal(storedAvroFormat.parse(text, none).text, text);
  });
});

function validSchemas(count: number): string[] {
  const generator = new SchemaGenerator(7);
  return Array.from({ length: count }, () => generator.schema()).filter((text) => {
    try {
      avroFormat.parse(text, none);
      return true;
    } catch {
      return false;
    }
  });
}
