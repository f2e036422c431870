/** Tests parsing .proto files from text and from descriptors, and their stored text, normal form and descriptor. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { InvalidSchemaError, protobufFormat, storedProtobufFormat, type ProtobufSchema } from '../../src/index.ts';
import { knownFiles } from '../../src/protobuf/known-files.ts';
import { OptionTypes } from '../../src/protobuf/option-types.ts';
import type { ProtoFile } from '../../src/protobuf/proto-file.ts';
import { readText } from '../../src/protobuf/read-text.ts';

const parse = (text: string, imports: Readonly<Record<string, string>> = {}): ProtobufSchema =>
  protobufFormat.parse(text, new Map(Object.entries(imports)));
const descriptorOf = (schema: ProtobufSchema, texts: readonly string[] = []): ProtoFile =>
  new OptionTypes(texts.map((text) => ({ text, file: readText(text) }))).decode(Buffer.from(schema.serialized(), 'base64'));

const order = `syntax = "proto3";
package shop;
import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";

// An order.
message Order {
  reserved 30 to 40, 20;
  message Line { string sku = 1; Order parent = 2; }
  map<string, Line> by_name = 4;
  string id = 1 [json_name = "ID", (confluent.field_meta).tags = "PII"];
  optional int32 count = 2;
  oneof pay { string card = 7; Kind kind = 6; }
  google.protobuf.Timestamp at = 5;
  message Other {}
}
enum Kind { A = 0; C = 2; B = 1 [deprecated = true]; }
service Orders { rpc Get (Order) returns (stream Order.Line) { option idempotency_level = NO_SIDE_EFFECTS; } }
`;

const normalOrder = `syntax = "proto3";
package shop;

import "confluent/meta.proto";
import "google/protobuf/timestamp.proto";

message Order {
  reserved 20;
  reserved 30 to 40;

  string id = 1 [
    (confluent.field_meta) = {
      tags: "PII"
    },
    json_name = "ID"
  ];
  optional int32 count = 2;
  .google.protobuf.Timestamp at = 5;

  oneof pay {
    .shop.Kind kind = 6;
    string card = 7;
  }

  message Line {
    string sku = 1;
    .shop.Order parent = 2;
  }
  map<string, .shop.Order.Line> by_name = 4;
  message Other {}
}
enum Kind {
  A = 0;
  B = 1 [deprecated = true];
  C = 2;
}

service Orders {
  rpc Get (.shop.Order) returns (stream .shop.Order.Line) {
    option idempotency_level = NO_SIDE_EFFECTS;
  };
}
`;

describe('the text of a .proto file', () => {
  it('is stored unchanged', () => {
    assert.equal(parse(order).text, order);
  });

  it('has a stable and compatible normal form', () => {
    const normal = parse(order).normalized();
    assert.equal(normal, normalOrder);
    assert.equal(parse(normal).normalized(), normal);
    assert.deepEqual(parse(normal).problemsReading(parse(order)), []);
  });

  it('is generated from a descriptor, as Python clients send', () => {
    const schema = parse(parse(order).serialized());
    assert.match(schema.text, /^syntax = "proto3";\npackage shop;/);
    assert.equal(schema.normalized(), normalOrder);
    // The order matters, because records identify a nested message by its index.
    const nested = (one: ProtobufSchema): unknown => descriptorOf(one).messageType[0]?.nestedType.map(({ name }) => name);
    assert.deepEqual(nested(schema), ['Line', 'ByNameEntry', 'Other']);
  });

  it('preserves proto2-only features', () => {
    const old = `
message Old {
  required string id = 1;
  optional double most = 2 [default = inf];
  optional string text = 3 [default = "a\\"b"];
  optional group Part = 4 {
    repeated int32 many = 1 [packed = true];
  }

  extensions 100 to max;

  extend .Old {
    optional string more = 100;
  }
}
`;
    assert.equal(parse(old).normalized(), old);
    assert.equal(parse(parse(old).serialized()).text, old);
  });
});

describe('the descriptor of a .proto file', () => {
  const file = descriptorOf(parse(order), [knownFiles.get('confluent/meta.proto') ?? '']);

  it('has a file name, which the Go Protobuf library requires', () => {
    const bytes = Buffer.from(parse(order).serialized(), 'base64');
    // The descriptor starts with field 1 (the name), of length seven.
    assert.equal(bytes.toString('latin1', 0, 9), '\n\u0007default');
  });

  it('lists the imports and uses fully qualified type names', () => {
    assert.deepEqual(file.dependency, ['google/protobuf/timestamp.proto', 'confluent/meta.proto']);
    const fields = file.messageType[0]?.field ?? [];
    const types = fields.map(({ name, type, typeName }) => `${name} ${type} ${typeName ?? ''}`.trim());
    assert.deepEqual(types, [
      'by_name TYPE_MESSAGE .shop.Order.ByNameEntry',
      'id TYPE_STRING',
      'count TYPE_INT32',
      'card TYPE_STRING',
      'kind TYPE_ENUM .shop.Kind',
      'at TYPE_MESSAGE .google.protobuf.Timestamp',
    ]);
  });

  it('keeps nested types and map entries in source order', () => {
    const nested = file.messageType[0]?.nestedType.map(({ name }) => name);
    assert.deepEqual(nested, ['Line', 'ByNameEntry', 'Other']);
  });

  it('includes custom options declared in other files', () => {
    const id = file.messageType[0]?.field.find(({ name }) => name === 'id');
    assert.deepEqual(id?.options?.['.confluent.field_meta'], { tags: ['PII'], rules: [] });
  });
});

describe('a .proto file is rejected', () => {
  const assertRejected = (text: string, message: RegExp, imports?: Readonly<Record<string, string>>): void => {
    assert.throws(
      () => parse(text, imports),
      (error: Error) => error instanceof InvalidSchemaError && message.test(error.message),
    );
  };

  it('if it is malformed', () => {
    assertRejected('{"type": "string"}', /not valid/);
    assertRejected('message A {', /not valid/);
    assertRejected(`\noption a = ${'"\\'.repeat(400_000)}`, /no closing quote \(line 2\)/);
    for (const word of ['hello', 'A', 'A=', 'A==', 'AB', 'ABC==', 'ABCD==']) assertRejected(word, /not valid|neither/);
    assertRejected('} message A {}', /unmatched }/);
    assertRejected('syntax = "proto3"; message A { int32 a = 1; int32 b = 1; }', /duplicate id 1/);
    assertRejected('c29tZXRoaW5nIGVsc2U=', /neither the text .* nor a FileDescriptorProto/);
  });

  it('if it uses an unknown type', () => {
    assertRejected('syntax = "proto3"; package a; message B { C c = 1; }', /a\.B\.c has the type C, which is not defined/);
    assertRejected('syntax = "proto3"; import "c.proto"; message B { C c = 1; }', /has the type C/);
    assertRejected('syntax = "proto3"; import "c.proto";', /the reference c\.proto cannot be used/, { 'c.proto': 'message' });
  });

  it('if it is nested too deeply', () => {
    assertRejected(`syntax = "proto3"; ${'message A { '.repeat(5000)}${'}'.repeat(5000)}`, /max depth/);
  });
});

describe('a stored .proto file', () => {
  it('may use unknown types', () => {
    const stored = (type: string): ProtobufSchema =>
      storedProtobufFormat.parse(
        `extend google.protobuf.FieldOptions { optional int32 size = 50001; } message A { optional ${type} b = 1 [(size) = 5]; }`,
        new Map(),
      );
    assert.throws(() => parse(stored('.b.B').text), InvalidSchemaError);
    assert.match(stored('.b.B').normalized(), /optional \.b\.B b = 1 \[\(size\) = 5\];/);
    assert.notEqual(stored('.b.B').serialized(), '');
    assert.deepEqual(stored('.b.B').problemsReading(stored('.b.B')), []);
    assert.match(stored('.b.C').problemsReading(stored('.b.B')).join(' '), /FIELD_NAMED_TYPE_CHANGED/);
  });
});

describe('name resolution in a .proto file', () => {
  it('finds the built-in well-known files', () => {
    for (const name of knownFiles.keys()) parse(`syntax = "proto3"; import "${name}";`);
    parse('syntax = "proto3"; import "google/type/money.proto"; message A { google.type.Money price = 1; }');
    parse('syntax = "proto3"; import "confluent/type/decimal.proto"; message A { confluent.type.Decimal price = 1; }');
  });

  it('finds registered references and their transitive imports', () => {
    const imports = {
      'b.proto': 'syntax = "proto3"; package b; import public "c.proto"; message B { c.C c = 1; }',
      'c.proto': 'syntax = "proto3"; package c; message C {}',
    };
    const schema = parse('syntax = "proto3"; package a; import "b.proto"; message A { b.B b = 1; c.C c = 2; }', imports);
    assert.match(schema.normalized(), /\.c\.C c = 2;/);
  });

  it('prefers the innermost declaration of a name', () => {
    const schema = parse(
      'syntax = "proto3"; package a.b; message C {} message A { message C {} C x = 1; b.C y = 2; .a.b.C z = 3; }',
    );
    assert.match(schema.normalized(), /\.a\.b\.A\.C x = 1;\n {2}\.a\.b\.C y = 2;\n {2}\.a\.b\.C z = 3;/);
  });
});

describe("an extension inside an option's name", () => {
  const rules = `syntax = "proto2"; package acme.rules; import "google/protobuf/descriptor.proto";
    message Text { optional int32 min_len = 1; extensions 1000 to max; }
    message Rules { optional Text text = 1; extensions 1000 to max; }
    extend Text { optional bool is_date = 1001; }
    extend Rules { optional Text other = 1001; }
    extend google.protobuf.FieldOptions { optional Rules field = 50001; }
    extend google.protobuf.EnumValueOptions { optional Rules value = 50001; }`;
  const schemaOf = (body: string): ProtobufSchema =>
    parse(`syntax = "proto3"; package acme.shop; import "rules.proto"; ${body}`, { 'rules.proto': rules });
  const declarations = {
    field: (options: string) => `message M { string placed = 1 [${options.replaceAll('@', '(acme.rules.field)')}]; }`,
    'enum value': (options: string) => `enum E { A = 0 [${options.replaceAll('@', '(acme.rules.value)')}]; }`,
  };
  const spellings = [
    ['@.text.(acme.rules.is_date) = true', '@.text = { [acme.rules.is_date]: true }'],
    ['@.text . ( .acme.rules.is_date ) = true', '@.text = { [acme.rules.is_date]: true }'],
    ['@.text.(rules.is_date) = true, @.text.min_len = 3', '@.text = { min_len: 3 [acme.rules.is_date]: true }'],
    ['@.(rules.other).(rules.is_date) = true', '@ = { [acme.rules.other] { [acme.rules.is_date]: true } }'],
  ] as const;

  for (const [kind, declare] of Object.entries(declarations)) {
    it(`means the same as a message literal, for each ${kind}`, () => {
      for (const [path, literal] of spellings) {
        const schema = schemaOf(declare(path));
        assert.match(schema.normalized(), /\[acme\.rules\.is_date\]: true/, path);
        assert.equal(schema.normalized(), schemaOf(declare(literal)).normalized(), path);
        assert.equal(schema.serialized(), schemaOf(declare(literal)).serialized(), path);
      }
    });
  }

  it('is accepted among the features of an edition', () => {
    const { options } = readText('edition = "2023"; option features.(pb.cpp).legacy_closed_enum = true;');
    assert.deepEqual(options, { features: { '[pb.cpp]': { legacy_closed_enum: true } } });
  });
});
