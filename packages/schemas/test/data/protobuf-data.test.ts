/** Tests the Protobuf data codec: message indexes, the JSON mapping and invalid data. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Prng } from '@jackdaw/base';
import { dataCodecOf, InvalidDataError, parseExactJson } from '../../src/index.ts';

const file = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
import "item.proto";

message Order {
  int64 id = 1;
  string customer_name = 2;
  repeated Item items = 3;
  map<string, int32> counts = 4;
  Kind kind = 5;
  google.protobuf.Timestamp at = 6;
  bytes stamp = 7;
  optional bool paid = 8;
  double total = 9;
  oneof way { string street = 10; Place place = 11; }
  message Place { uint64 number = 1; }
}
enum Kind { PLAIN = 0; SPECIAL = 1; }
message Refund { string reason = 1; message Part { int32 cents = 1; } }
`;
const references = [{ name: 'item.proto', text: 'syntax = "proto3"; package shop; message Item { sint32 price = 1; }' }];
const order = dataCodecOf({ id: 9, type: 'PROTOBUF', text: file, references });
const header = [0, 0, 0, 0, 9];
const full = {
  id: '9223372036854775807',
  customerName: 'é€😀',
  items: [{ price: -5 }, { price: 0 }],
  counts: { __proto__x: 1, b: 0 },
  kind: 'SPECIAL',
  at: '2026-01-02T03:04:05.006Z',
  stamp: '/wA=',
  paid: false,
  total: 'NaN',
  place: { number: '18446744073709551615' },
};

describe('the Protobuf data codec', () => {
  it('round-trips a message', () => {
    assert.deepEqual(order.decode(order.encode(full)), full);
  });

  it('encodes the message index, with a single zero byte for the first message', () => {
    assert.deepEqual([...order.encode({ id: 1 })], [...header, 0, 8, 1]);
    assert.deepEqual(order.decode(Uint8Array.of(...header, 2, 2, 10, 1, 97)), { reason: 'a' });
    assert.deepEqual(order.decode(Uint8Array.of(...header, 4, 2, 0, 8, 3)), { cents: 3 });
  });

  it('includes defaults for fields without explicit presence', () => {
    const empty = { id: '0', customerName: '', items: [], counts: {}, kind: 'PLAIN', stamp: '', total: 0 };
    assert.deepEqual(order.decode(Uint8Array.of(...header, 0)), empty);
  });

  it('accepts original field names and integers in any form', () => {
    const decoded = order.decode(order.encode({ customer_name: 'a', id: 2n ** 60n + 1n, kind: 1 }));
    assert.deepEqual(decoded, {
      ...(order.decode(Uint8Array.of(...header, 0)) as object),
      customerName: 'a',
      id: '1152921504606846977',
      kind: 'SPECIAL',
    });
  });

  it('rejects a declared field with the wrong wire type instead of showing its default', () => {
    const decode = (...bytes: number[]): unknown => order.decode(Uint8Array.of(...header, 0, ...bytes));
    assert.throws(() => decode(10, 2, 104, 105), /shop\.Order\.id: wire type 2 does not match/);
    assert.throws(() => decode(34, 3, 18, 1, 104), /shop\.Order\.counts: wire type 2 does not match/);
  });

  it('names the invalid field', () => {
    assert.throws(() => order.encode({ id: 1.5 }), { name: 'InvalidDataError', message: 'shop.Order.id: not an integer: 1.5' });
    assert.throws(() => order.encode({ items: [{ price: 'x' }] }), /^InvalidDataError: shop\.Item\.price: invalid integer: "x"$/);
    assert.throws(() => order.encode({ idd: 1 }), /^InvalidDataError: shop\.Order: unknown field: "idd"$/);
    assert.throws(() => order.encode({ stamp: '%' }), /^InvalidDataError: .*stamp/);
    assert.throws(() => order.decode(Uint8Array.of(...header, 2, 4)), /the schema has no message type with the index 2/);
  });

  it('throws only InvalidDataError for corrupt bytes', () => {
    const random = new Prng(5);
    const bytes = order.encode(full);
    for (let round = 0; round < 20_000; round++) {
      const damaged = Uint8Array.from(bytes.subarray(0, bytes.length - random.below(4)));
      for (let count = random.below(3); count >= 0; count--) damaged[5 + random.below(damaged.length - 5)] = random.below(256);
      try {
        order.decode(damaged);
      } catch (error) {
        assert.ok(error instanceof InvalidDataError, String(error));
      }
    }
  });
});

describe('exact Protobuf conversion', () => {
  const imports = ['any', 'duration', 'field_mask', 'struct', 'timestamp', 'wrappers'].map(
    (name) => `import "google/protobuf/${name}.proto";`,
  );
  const codecOf = (fields: string, syntax = 'proto3') =>
    dataCodecOf({
      id: 9,
      type: 'PROTOBUF',
      text: `syntax = "${syntax}"; ${imports.join('')} message M { ${fields} }`,
      references: [],
    });
  const record = (hex: string) => Buffer.from(`000000000900${hex}`, 'hex');
  const roundTrip = (type: string, json: string) => {
    const codec = codecOf(`${type.replace(/^[A-Z]../, 'google.protobuf.$&')} a = 1;`);
    return (codec.decode(codec.encode(parseExactJson(`{"a":${json}}`))) as { a: unknown }).a;
  };

  it('encodes and decodes the values of a Struct', () => {
    const codec = codecOf('google.protobuf.Struct a = 1;');
    const bytes = record('0a0a0a080a016b12031a0176');
    assert.deepEqual(Buffer.from(codec.encode({ a: { k: 'v' } })), bytes);
    assert.deepEqual(codec.decode(bytes), { a: { k: 'v' } });
    assert.deepEqual(codecOf('google.protobuf.Value a = 1;').decode(record('0a020810')), { a: null });
  });

  it('round-trips the well-known types', () => {
    const cases = [
      ['Value', '{"n":null,"list":[0,-0,1.5,"",false,{},[]],"__proto__":"NaN"}'],
      ['Value', 'null'],
      ['ListValue', '[null,"a"]'],
      ['Timestamp', '"0001-01-01T00:00:00Z"'],
      ['Timestamp', '"1969-12-31T23:59:59.000000500Z"'],
      ['Duration', '"-0.500s"'],
      ['FieldMask', '"a.fooBar,b"'],
      ['FloatValue', '0.1'],
      ['BytesValue', '""'],
      ['Any', '{"@type":"x/google.protobuf.Struct","value":{"a":1}}'],
      ['Any', '{"@type":"x/M","a":{}}'],
    ] as const;
    for (const [type, json] of cases) assert.deepEqual(roundTrip(type, json), JSON.parse(json), json);
  });

  it('converts numbers from their decimal digits', () => {
    assert.equal(roundTrip('float', '0.1'), 0.1);
    assert.equal(roundTrip('float', '3.4028235e38'), 3.4028235e38);
    assert.equal(roundTrip('double', '-0.0'), -0);
    assert.equal(roundTrip('int64', '9007199254740993.0'), '9007199254740993');
    assert.equal(roundTrip('uint64', '"1.8446744073709551615e19"'), '18446744073709551615');
  });

  it('judges an integer by its value, not its spelling', () => {
    for (const json of ['9007199254740993', '9007199254740993.0', '9.007199254740993e15', '90071992547409930E-1']) {
      assert.throws(() => roundTrip('Value', json), /send it as a string/, json);
      assert.throws(() => roundTrip('Struct', `{"a":[-${json}]}`), /send it as a string/, json);
      for (const given of [json, `"${json}"`]) {
        assert.equal(roundTrip('sfixed64', given), '9007199254740993');
        assert.equal(roundTrip('double', given), 2 ** 53);
        assert.throws(() => roundTrip('int32', given), /out of range/);
      }
      assert.deepEqual(roundTrip('map<int64, bool>', `{"${json}":true}`), { '9007199254740993': true });
    }
    for (const json of ['1e23', '1e+23', '100000000000000000000000', '99999999999999991611392.0']) {
      assert.equal(roundTrip('Value', json), 1e23, json);
    }
  });

  it('rejects a value that its field cannot hold', () => {
    const cases = [
      ['int32', '1.0000000000000000001', /not an integer/],
      ['string', '12345678901234567890', /expected string/],
      ['float', '1e39', /out of range for float/],
      ['bytes', '"YW=I"', /not valid base64/],
      ['Value', '9007199254740993', /send it as a string/],
      ['Timestamp', '"2023-02-29T00:00:00Z"', /expected a time/],
      ['Any', '{"@type":"M"}', /"@type" needs a prefix/],
      ['Any', '{"a":1}', /"@type" must name a message/],
      ['Any', '{"@type":"x/Duration","value":"1s"}', /"@type" must name a message/],
      ['Any', '{"@type":"x/google.protobuf.Duration","value":"1s","x":1}', /expected only "@type" and "value"/],
    ] as const;
    for (const [type, json, error] of cases) assert.throws(() => roundTrip(type, json), error, json);
  });

  it('rejects a message without a required field, in both directions', () => {
    const codec = codecOf('required int64 cents = 1; repeated M parts = 2;', 'proto2');
    for (const json of [{}, { cents: null }, { cents: 1, parts: [{}] }]) {
      assert.throws(() => codec.encode(json), /M\.cents: the required field is missing/);
    }
    assert.throws(() => codec.decode(record('')), /M\.cents: the required field is missing/);
    assert.deepEqual(codec.decode(codec.encode({ cents: 0 })), { cents: '0', parts: [] });
  });

  it('names groups and extensions as protoc does', () => {
    const codec = codecOf(
      'optional group SubGroup = 1 { optional int32 n = 1; } extensions 2; extend M { repeated int32 e = 2; }',
      'proto2',
    );
    assert.deepEqual(codec.decode(record('0b08050c')), { subgroup: { n: 5 } });
    assert.deepEqual(Buffer.from(codec.encode({ subgroup: { n: 5 }, '[M.e]': [1] })), record('0b08050c1001'));
  });

  it('merges repeated occurrences of a message, and keeps the last member of a oneof', () => {
    const codec = codecOf('M m = 1; oneof o { int32 x = 2; int32 y = 3; } optional int32 z = 4;');
    assert.deepEqual(codec.decode(record('0a0410012003' + '0a021802')), { m: { y: 2, z: 3 } });
  });

  it('rejects invalid UTF-8 in proto2, and keeps a leading U+FEFF', () => {
    assert.throws(
      () => codecOf('optional string s = 1;', 'proto2').decode(record('0a01ff')),
      /M\.s: a string is not valid UTF-8/,
    );
    assert.equal(roundTrip('string', '"\\ufeffa"'), '\ufeffa');
  });

  it('limits the nesting of messages', () => {
    assert.throws(() => roundTrip('Value', '['.repeat(60) + ']'.repeat(60)), /nested deeper than 100 levels/);
    const groups = codecOf('optional group G = 1 { optional M m = 1; }', 'proto2');
    assert.throws(() => groups.decode(record('0b'.repeat(100_000))), InvalidDataError);
  });
});
