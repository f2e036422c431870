/** Detects changes in the undocumented parts of protobufjs that are used (docs/decisions/0032-private-interfaces.md). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import protobuf from 'protobufjs';
import { isUndeclaredInClosedEnum } from '../../src/data/protobuf-fields.ts';
import { protobufFormat } from '../../src/index.ts';
import { parseSource } from '../../src/protobuf/parse-source.ts';

function rootOf(text: string): protobuf.Root {
  const { root } = parseSource(text, new protobuf.Root());
  root.resolveAll();
  return root;
}

test('the synthetic oneof of an optional field is renamed if a field has its name', () => {
  const type = rootOf('syntax = "proto3"; message M { optional int32 id = 1; int32 _id = 2; }').lookupType('M');
  assert.deepEqual(Object.keys(type.oneofs), ['X_id']);
});

test('a proto2 enum is closed, and a proto3 enum is open', () => {
  const isClosed = (syntax: string): boolean =>
    isUndeclaredInClosedEnum(rootOf(`syntax = "${syntax}"; enum E { A = 0; }`).lookupEnum('E'), 1);
  assert.deepEqual(['proto2', 'proto3'].map(isClosed), [true, false]);
});

test('labels, groups and repeated options survive parsing', () => {
  const text = `syntax = "proto2";
    import "google/protobuf/descriptor.proto";
    extend google.protobuf.FieldOptions { repeated int32 tag = 50000; }
    message M {
      required int32 a = 1 [(tag) = 71, (tag) = 72];
      repeated int32 b = 2;
      optional group G = 3 { optional int32 c = 4; }
    }`;
  const normalized = protobufFormat.parse(text, new Map()).normalized();
  for (const part of [/required int32 a/, /71[^;]*72/, /repeated int32 b/, /group G = 3/]) assert.match(normalized, part);
});
