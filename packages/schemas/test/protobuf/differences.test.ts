/**
 * Tests every kind of Protobuf difference with an example pair and its classification in Confluent's registry. A kind without
 * an example fails the test.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { protobufFormat } from '../../src/index.ts';
import { compareFiles } from '../../src/protobuf/compare-files.ts';
import { differenceKinds } from '../../src/protobuf/differences.ts';
import { namesIn } from '../../src/protobuf/names.ts';
import { readText } from '../../src/protobuf/read-text.ts';
import { resolveFile } from '../../src/protobuf/resolve-file.ts';

type Example = readonly [older: string, newer: string];

const proto3 = (text: string): string => `syntax = "proto3"; ${text}`;
const message = (fields: string): string => proto3(`message M { ${fields} } message A {} message B {}`);
const proto2 = (fields: string): string => `message M { ${fields} }`;

const allowed: Readonly<Record<string, Example>> = {
  MESSAGE_ADDED: [proto3('message A {}'), proto3('message A {} message B {}')],
  MESSAGE_MOVED: [proto3('message A {} message B {}'), proto3('message B {} message A {}')],
  ENUM_ADDED: [proto3(''), proto3('enum E { X = 0; }')],
  ENUM_REMOVED: [proto3('enum E { X = 0; }'), proto3('')],
  ENUM_CONST_ADDED: [proto3('enum E { X = 0; }'), proto3('enum E { X = 0; Y = 1; }')],
  ENUM_CONST_CHANGED: [proto3('enum E { X = 0; }'), proto3('enum E { Y = 0; }')],
  ENUM_CONST_REMOVED: [proto3('enum E { X = 0; Y = 1; }'), proto3('enum E { X = 0; }')],
  FIELD_ADDED: [message(''), message('int32 a = 1;')],
  FIELD_REMOVED: [message('int32 a = 1;'), message('')],
  FIELD_NAME_CHANGED: [message('int32 a = 1;'), message('int32 b = 1;')],
  FIELD_STRING_OR_BYTES_LABEL_CHANGED: [message('optional string a = 1;'), message('repeated string a = 1;')],
  ONEOF_ADDED: [message('int32 a = 1;'), message('oneof o { int32 a = 1; }')],
  ONEOF_REMOVED: [message('oneof o { int32 a = 1; }'), message('')],
  ONEOF_FIELD_ADDED: [message('oneof o { int32 a = 1; }'), message('oneof o { int32 a = 1; int32 b = 2; }')],
  ONEOF_FIELD_MOVED_TO_TOP_LEVEL: [
    message('oneof o { int32 a = 1; int32 b = 2; }'),
    message('oneof o { int32 a = 1; } int32 b = 2;'),
  ],
};

const incompatible: Readonly<Record<string, Example>> = {
  PACKAGE_CHANGED: [proto3('package a;'), proto3('package b;')],
  MESSAGE_REMOVED: [proto3('message A { message B {} }'), proto3('message A {}')],
  FIELD_KIND_CHANGED: [message('A a = 1;'), message('map<string, A> a = 1;')],
  FIELD_SCALAR_KIND_CHANGED: [message('int32 a = 1;'), message('sint32 a = 1;')],
  FIELD_NAMED_TYPE_CHANGED: [message('A a = 1;'), message('B a = 1;')],
  FIELD_NUMERIC_LABEL_CHANGED: [message('optional int32 a = 1;'), message('repeated int32 a = 1;')],
  REQUIRED_FIELD_ADDED: [proto2(''), proto2('required int32 a = 1;')],
  REQUIRED_FIELD_REMOVED: [proto2('required int32 a = 1;'), proto2('')],
  ONEOF_FIELD_REMOVED: [message('oneof o { int32 a = 1; int32 b = 2; }'), message('oneof o { int32 a = 1; }')],
  MULTIPLE_FIELDS_MOVED_TO_ONEOF: [message('int32 a = 1; int32 b = 2;'), message('oneof o { int32 a = 1; int32 b = 2; }')],
  FIELD_MOVED_TO_EXISTING_ONEOF: [
    message('int32 a = 1; oneof o { int32 b = 2; }'),
    message('oneof o { int32 a = 1; int32 b = 2; }'),
  ],
};

function kindsIn(example: Example): readonly string[] {
  const [older, newer] = example.map((text) => {
    const file = readText(text);
    const resolved = resolveFile(file, { names: namesIn(file, []), visible: new Set([file]) }, {});
    return { file: resolved, names: namesIn(resolved, []) };
  });
  assert.ok(older !== undefined && newer !== undefined);
  return compareFiles(older, newer).map(({ kind }) => kind);
}

function problemsIn([older, newer]: Example, imports: Readonly<Record<string, string>>[] = []): readonly string[] {
  const parse = (text: string, i: number) => protobufFormat.parse(text, new Map(Object.entries(imports[i] ?? {})));
  return parse(newer, 1).problemsReading(parse(older, 0));
}

describe('a difference between .proto files', () => {
  for (const [kind, example] of Object.entries(allowed)) {
    it(`is compatible: ${kind}`, () => {
      assert.ok(kindsIn(example).includes(kind), `found ${kindsIn(example).join(', ')}`);
      assert.deepEqual(problemsIn(example), []);
    });
  }

  for (const [kind, example] of Object.entries(incompatible)) {
    it(`is incompatible: ${kind}`, () => {
      const problems = problemsIn(example);
      assert.ok(
        problems.some((problem) => problem.endsWith(`(${kind})`)),
        `found ${problems.join(', ')}`,
      );
    });
  }

  it('has an example for every kind', () => {
    assert.deepEqual([...Object.keys(allowed), ...Object.keys(incompatible)].sort(), Object.keys(differenceKinds).sort());
  });
});

describe('the type of a field', () => {
  const change = (older: string, newer: string): number =>
    problemsIn([`${message(`${older} a = 1;`)} enum E { X = 0; }`, `${message(`${newer} a = 1;`)} enum E { X = 0; }`]).length;

  it('may change only to a wire-compatible type', () => {
    const alike = [
      ['int32', 'int64', 'uint32', 'uint64', 'bool', 'E'],
      ['sint32', 'sint64'],
      ['string', 'bytes'],
    ];
    const sizes = [
      ['fixed32', 'sfixed32'],
      ['fixed64', 'sfixed64'],
      ['float'],
      ['double'],
      ['A'],
      ['map<int32, A>', 'map<bool, A>'],
    ];
    const groups = [...alike, ...sizes];
    for (const group of groups) {
      for (const older of group) {
        for (const newer of groups.flat())
          assert.equal(change(older, newer), group.includes(newer) ? 0 : 1, `${older} to ${newer}`);
      }
    }
  });

  it('is also checked for map values', () => {
    assert.equal(change('map<string, int32>', 'map<string, string>'), 1);
    assert.equal(change('map<string, A>', 'map<string, B>'), 1);
  });
});

describe('imported messages', () => {
  const user = (name: string): string => proto3(`import "${name}"; message M { one.Money price = 1; }`);
  const money = (fields: string): string => proto3(`package one; message Money { ${fields} }`);

  it('are compared where a field uses them', () => {
    const imports = (newer: string): Record<string, string>[] => [
      { 'money.proto': money('int32 a = 1;') },
      { 'money.proto': money(newer) },
    ];
    const example = [user('money.proto'), user('money.proto')] as const;
    assert.deepEqual(problemsIn(example, imports('int64 a = 1;')), []);
    assert.match(problemsIn(example, imports('string a = 1;')).join(' '), /^#\/Money\/1 .*FIELD_SCALAR_KIND_CHANGED/);
  });

  it('may be recursive', () => {
    const imports = (type: string): Record<string, string> => ({ 'money.proto': money(`Money next = 1; ${type} a = 2;`) });
    const example = [user('money.proto'), user('money.proto')] as const;
    assert.equal(problemsIn(example, [imports('int32'), imports('int32')]).length, 0);
    assert.equal(problemsIn(example, [imports('int32'), imports('double')]).length, 1);
  });

  it('may move into the importing file if their name is unchanged', () => {
    const inside = proto3('message M { Money price = 1; } message Money { int32 a = 1; }');
    assert.deepEqual(problemsIn([user('money.proto'), inside], [{ 'money.proto': money('int32 a = 1;') }]), []);
    assert.match(problemsIn([user('money.proto'), inside], [{ 'money.proto': money('string a = 1;') }]).join(' '), /#\/Money\/1/);
  });
});
