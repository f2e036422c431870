/** Tests the Protobuf data codec: message indexes, the JSON mapping and invalid data. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Prng } from '@jackdaw/base';
import { dataCodecOf, InvalidDataError } from '../../src/index.ts';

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
