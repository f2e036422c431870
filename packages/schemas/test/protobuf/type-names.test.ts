/** Tests that type names resolve as in protoc, and that an option has one identity however its value is written. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dataCodecOf, protobufFormat } from '../../src/index.ts';

const proto3 = 'syntax = "proto3";';
const descriptor = 'import "google/protobuf/descriptor.proto";';
const money = `${proto3} package shop; message Money { int32 right = 1; }`;
/** The first message, whose field 1 is a message whose field 1 is 5. */
const nested = Uint8Array.of(0, 0x0a, 2, 8, 5);

function decode(text: string, imports: Record<string, string> = {}, bytes = nested): unknown {
  const references = Object.entries(imports).map(([name, imported]) => ({ name, text: imported }));
  const codec = dataCodecOf({ id: 1, type: 'PROTOBUF', text, references });
  return codec.decode(Uint8Array.of(0, 0, 0, 0, 1, ...bytes));
}

test('a type that is nested in another message does not hide one in an outer scope', () => {
  const wrong = 'message Money { int32 wrong = 1; }';
  const expected = { m: { right: 5 } };
  assert.deepEqual(
    decode(`${proto3} message M { Money m = 1; message L { ${wrong} } } message Money { int32 right = 1; }`),
    expected,
  );
  const head = `${proto3} package shop.orders; import "a"; import "b";`;
  const imports = { a: money, b: `${proto3} package shop.orders.legacy; ${wrong}` };
  assert.deepEqual(decode(`${head} message M { Money m = 1; }`, imports), expected);
  assert.deepEqual(decode(`${head} message M { Money m = 1; } message O { ${wrong} }`, imports), expected);
  const map = Uint8Array.of(0, 0x0a, 6, 8, 1, 0x12, 2, 8, 5);
  assert.deepEqual(decode(`${head} message M { map<int32, Money> m = 1; }`, imports, map), { m: { 1: { right: 5 } } });
});

test('an enum resolves in the same way', () => {
  const line = 'message Line { enum Status { NONE = 0; CANCELLED = 1; } }';
  const text = `${proto3} enum Status { UNKNOWN = 0; PAID = 1; } message M { Status status = 1; ${line} }`;
  assert.deepEqual(decode(text, {}, Uint8Array.of(0, 8, 1)), { status: 'PAID' });
});

test('an extension finds its type and the message that it extends', () => {
  const decoys = 'message O { message M { extensions 1 to 5; } message V { optional int32 wrong = 1; } }';
  const base = 'package shop; message V { optional int32 right = 1; } message M { extensions 1 to 5; }';
  const extension = `package shop.x; import "base"; ${decoys} extend M { optional V v = 1; }`;
  const text = 'import "base"; import "extension"; message Top { optional shop.M m = 1; }';
  const decoded = decode(text, { base, extension }, Uint8Array.of(0, 0x0a, 4, 0x0a, 2, 8, 5));
  assert.deepEqual(decoded, { m: { '[shop.x.v]': { right: 5 } } });
});

test('a type that is imported only indirectly does not hide a visible one, unless the import is public', () => {
  const text = `${proto3} package shop.orders; import "a"; import "b"; message M { Money m = 1; }`;
  const c = `${proto3} package shop.orders; message Money { int32 near = 1; }`;
  const imports = { a: money, b: `${proto3} import "c";`, c };
  assert.deepEqual(decode(text, imports), { m: { right: 5 } });
  assert.match(protobufFormat.parse(text, new Map(Object.entries(imports))).normalized(), /\.shop\.Money m/);
  assert.deepEqual(decode(text, { ...imports, b: `${proto3} import public "c";` }), { m: { near: 5 } });
});

test('a field named __proto__ is an error, not a dropped value', () => {
  assert.throws(() => decode(`${proto3} message M { int32 __proto__ = 1; }`), /__proto__ is not supported/);
});

test('options with the same serialized value have the same identity', () => {
  const fields = 'int32 min = 1; bool pii = 2; K k = 3; string doc = 4; map<string, int32> m = 5; optional int32 set = 6;';
  const declarations = `message O { ${fields} enum K { NONE = 0; X = 1; } } extend google.protobuf.FieldOptions { O o = 50001; }`;
  const parse = (option: string) =>
    protobufFormat.parse(`${proto3} ${descriptor} message M { int32 a = 1 [${option}]; } ${declarations}`, new Map());
  for (const [one, other, isSame] of [
    ['(o) = { min: 0 pii: false k: NONE doc: "" }', '(o) = {}', true],
    ['(o).pii = false', '(o) = {}', true],
    ['(o) = { pii: t k: 1 }', '(o) = { pii: true k: X }', true],
    ['(o) = { m: [{ key: "z" value: 1 }, { key: "a" }] }', '(o) = { m: [{ key: "a" value: 0 }, { key: "z" value: 1 }] }', true],
    ['(o) = { set: 0 }', '(o) = {}', false],
    ['(o) = { min: 1 }', '(o) = {}', false],
  ] as const) {
    assert.equal(parse(one).identity?.() === parse(other).identity?.(), isSame, one);
    assert.equal(protobufFormat.parse(parse(one).serialized(), new Map()).identity?.(), parse(one).identity?.(), one);
  }
});

test('whitespace and comments inside a name or after a minus sign change nothing', () => {
  const source = `${proto3} package a~.~b; ${descriptor}
    message M { repeated .~a~.~b~.~N n = 1; map<int32, b~.~N> m = 2; oneof o { a~.b.~N x = 3; } }
    message N { int32 i = 1 [(a~.~b.low) = -~1.5]; }
    enum E { A = 0; B = -~1; reserved -~9 to -~5; }
    extend google~.~protobuf.FieldOptions { double low = 5000; }
    service S { rpc R(stream .~a.b~.M) returns (b~.~N); }`;
  const normalized = (gap: string): string => protobufFormat.parse(source.replaceAll('~', gap), new Map()).normalized();
  for (const gap of [' ', '\n', ' /* . */ ', '// x\n']) {
    assert.equal(normalized(gap), normalized(''));
    assert.deepEqual(decode(source.replaceAll('~', gap)), { n: [{ i: 5 }], m: {} });
  }
});
