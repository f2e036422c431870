/** Tests the Avro data codec: the binary encoding and Avro's JSON encoding, invalid values and corrupt bytes. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Prng } from '@jackdaw/base';
import { avroFormat, dataCodecOf, InvalidDataError, InvalidSchemaError, parseExactJson, schemaIdOf } from '../../src/index.ts';
import { storedAvroType } from '../../src/avro/avro-format.ts';
import { SchemaGenerator } from '../avro/schema-generator.ts';
import { avroValue } from './avro-values.ts';

const codec = (schema: unknown, references: readonly { name: string; text: string }[] = []) =>
  dataCodecOf({ id: 7, type: 'AVRO', text: JSON.stringify(schema), references, usesAvroJsonEncoding: true });
const record = (...fields: readonly (readonly [string, unknown])[]) => ({
  type: 'record',
  name: 'shop.Order',
  fields: fields.map(([name, type]) => ({ name, type })),
});
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const invalidData = (message: string) => ({ name: 'InvalidDataError', message });

describe('the Avro data codec', () => {
  it('writes the schema id followed by the encoding from the specification', () => {
    const order = codec(
      record(['a', 'long'], ['b', 'string'], ['c', ['null', 'string']], ['d', { type: 'array', items: 'long' }], ['e', 'double']),
    );
    const bytes = order.encode({ a: 27, b: 'foo', c: { string: 'a' }, d: [3, 27], e: 1.5 });
    assert.equal(hex(bytes), '0000000007' + '36' + '06666f6f' + '0202' + '61' + '04063600' + '000000000000f83f');
    assert.equal(schemaIdOf(bytes), 7);
    assert.deepEqual(order.decode(bytes), { a: 27, b: 'foo', c: { string: 'a' }, d: [3, 27], e: 1.5 });
  });

  it('omits the length for a top-level bytes schema, as Confluent does', () => {
    assert.equal(hex(codec('bytes').encode('\u00ffa')), '0000000007ff61');
    assert.equal(codec('bytes').decode(Uint8Array.of(0, 0, 0, 0, 7, 255, 97)), '\u00ffa');
  });

  it('treats logical types as their underlying types', () => {
    const at = codec(record(['at', { type: 'long', logicalType: 'timestamp-millis' }]));
    assert.deepEqual(at.decode(at.encode({ at: 1_700_000_000_000 })), { at: 1_700_000_000_000 });
  });

  it('supports schemas that Java accepts but avsc rejects', () => {
    const named = (namespace: string) => ({ type: 'record', name: 'R', namespace, fields: [{ name: 'x', type: 'int' }] });
    const schemas: readonly [schema: unknown, value: unknown][] = [
      [[named('a'), named('b')], { 'b.R': { x: 1 } }],
      [{ ...record(), fields: [{ name: 'a', type: ['null', 'int'], default: 5 }] }, { a: { int: 5 } }],
      [record(['a', named('s')], ['b', named('s')]), { a: { x: 1 }, b: { x: 2 } }],
      [{ ...record(), fields: [{ name: 'a', type: 'long', default: 0 }] }, { a: 2n ** 62n + 1n }],
    ];
    for (const [schema, value] of schemas) assert.deepEqual(codec(schema).decode(codec(schema).encode(value)), value);
  });

  it('resolves types from references', () => {
    const user = codec(record(['item', 'shop.Item']), [
      { name: 'item', text: JSON.stringify({ ...record(['price', 'int']), name: 'shop.Item' }) },
    ]);
    assert.deepEqual(user.decode(user.encode({ item: { price: 3 } })), { item: { price: 3 } });
  });

  it('names the invalid field when encoding', () => {
    const order = codec(
      record(['items', { type: 'array', items: { ...record(['price', ['null', 'int']]), name: 'Item' } }], ['kind', 'string']),
    );
    const wrong: readonly [value: unknown, message: string][] = [
      [{ items: [] }, 'kind: the field is missing'],
      [{ items: [], kind: 1 }, 'kind: expected a text, not 1'],
      [{ items: [], kind: 'a', king: 'b' }, 'king: shop.Order has no such field'],
      [
        { items: [{ price: null }, { price: 5 }], kind: 'a' },
        'items[1].price: expected a union value wrapped in its type: null or {"int": …}, not 5',
      ],
      [{ items: [{ price: { int: 2 ** 31 } }], kind: 'a' }, 'items[0].price: expected a 32-bit integer, not 2147483648'],
      ['x', 'the value: expected an object, not "x"'],
    ];
    for (const [value, message] of wrong) assert.throws(() => order.encode(value), invalidData(message));
  });

  it('reports the location of invalid bytes when decoding', () => {
    const order = codec(record(['a', 'string'], ['b', { type: 'enum', name: 'E', symbols: ['X'] }]));
    const header = [0, 0, 0, 0, 7];
    assert.throws(() => order.decode(Uint8Array.of(...header, 8, 97)), invalidData('a: the data is truncated'));
    assert.throws(
      () => order.decode(Uint8Array.of(...header, 2, 97, 2)),
      invalidData('b: the union or enum index 1 is out of range; there are 1 choices'),
    );
    assert.throws(() => order.decode(Uint8Array.of(0, 0, 0, 0, 8, 0, 0)), invalidData('the data has schema id 8, not 7'));
    assert.throws(() => order.decode(Uint8Array.of(1, 2)), invalidData('the data has no schema id'));
  });

  it('converts numbers from their decimal digits', () => {
    const roundTrip = (type: string, text: string) => codec(type).decode(codec(type).encode(parseExactJson(text)));
    assert.equal(roundTrip('long', '9007199254740993.0'), 9007199254740993n);
    assert.equal(roundTrip('long', '1234567890123456789e0'), 1234567890123456789n);
    assert.equal(roundTrip('float', '-0.0'), -0);
    assert.equal(roundTrip('float', '1.00000005960464477539062501'), 1.0000001);
    assert.equal(roundTrip('float', '7.038531e-26'), 7.0385307e-26);
    assert.throws(() => roundTrip('int', '1.0000000000000000001'), /expected a 32-bit integer, not 1\.0000000000000000001/);
    assert.throws(() => roundTrip('long', '1e999999999'), /expected a 64-bit integer/);
    assert.throws(() => roundTrip('float', '1e39'), /in the range of a float/);
    assert.throws(() => roundTrip('double', '1e400'), /in the range of a double/);
    assert.throws(() => codec({ type: 'map', values: 'string' }).encode(parseExactJson('1.0')), /expected an object, not 1\.0/);
  });

  it('keeps every character of a string, or rejects it', () => {
    const map = codec({ type: 'map', values: 'string' });
    assert.deepEqual(map.decode(map.encode({ '\ufeffa': '\ufeff\ufffd' })), { '\ufeffa': '\ufeff\ufffd' });
    assert.throws(() => map.encode({ a: '\ud800' }), /unpaired surrogates/);
    assert.throws(() => map.encode({ '\udc00': 'a' }), /unpaired surrogates/);
  });

  it('rejects a few bytes that expand to megabytes of field names', () => {
    const items = codec({ type: 'array', items: record(['f'.repeat(100), 'null']) });
    const withCount = (count: string) => Buffer.from(`0000000007${count}00`, 'hex');
    assert.equal((items.decode(withCount('a09c01')) as unknown[]).length, 10_000);
    assert.throws(() => items.decode(withCount('90bf05')), /more than 1052576 characters of field names/);
  });

  it('rejects bytes that no writer of the schema produces', () => {
    const cases: readonly [type: string, data: string, error: RegExp][] = [
      ['int', '020406', /2 bytes follow the end of the data/],
      ['boolean', '02', /a boolean must be 0 or 1, not 2/],
      ['string', '02ff', /not valid UTF-8/],
      ['long', 'ffffffffffffffffff03', /more than 64 bits/],
    ];
    for (const [type, data, error] of cases)
      assert.throws(() => codec(type).decode(Buffer.from(`0000000007${data}`, 'hex')), error);
  });

  it('round-trips data of any schema, and throws only InvalidDataError for corrupt bytes', () => {
    const generator = new SchemaGenerator(41);
    const random = new Prng(41);
    let compared = 0;
    for (let round = 0; round < 3_000; round++) {
      const text = generator.schema();
      const type = typeOf(text);
      const data = type === null ? null : avroValue(type, random);
      if (data === null) continue;
      const any = codec(JSON.parse(text));
      const bytes = any.encode(data.value);
      assert.deepEqual(any.decode(bytes), data.value, text);
      compared++;
      for (let damage = 0; damage < 5; damage++) {
        const damaged = Uint8Array.from(bytes.subarray(0, bytes.length - random.below(3)));
        if (damaged.length > 5) damaged[5 + random.below(damaged.length - 5)] = random.below(256);
        decodes(() => any.decode(damaged));
      }
    }
    assert.ok(compared > 1_000, `only ${compared} schemas had data`);
  });

  it('limits the size and depth that a small input can expand to', () => {
    const nothing = codec({ type: 'array', items: { type: 'array', items: 'null' } });
    const long = [254, 255, 255, 255, 15];
    const node = codec({ type: 'record', name: 'N', fields: [{ name: 'next', type: ['null', 'N'] }] });
    assert.throws(() => nothing.decode(Uint8Array.of(0, 0, 0, 0, 7, ...long, ...long)), InvalidDataError);
    assert.throws(
      () => node.decode(Buffer.concat([Uint8Array.of(0, 0, 0, 0, 7), Buffer.alloc(1_000_000, 2)])),
      /deeper than 500 levels/,
    );
  });
});

function typeOf(text: string) {
  try {
    avroFormat.parse(text, new Map());
    return storedAvroType(text, new Map());
  } catch (error) {
    assert.ok(error instanceof InvalidSchemaError);
    return null;
  }
}

function decodes(decode: () => unknown): void {
  try {
    decode();
  } catch (error) {
    assert.ok(error instanceof InvalidDataError, String(error));
  }
}
