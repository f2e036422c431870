/** Tests that normalizing, printing and comparing a .proto file never change what its data means. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Prng } from '@jackdaw/base';
import { dataCodecOf, protobufFormat, type DataCodec, type ProtobufSchema } from '../../src/index.ts';
import { OptionTypes } from '../../src/protobuf/option-types.ts';
import { isMapEntry, type ProtoFile, type ProtoMessage } from '../../src/protobuf/proto-file.ts';
import { fingerprintOf } from '../../src/registry/fingerprint.ts';

const parse = (text: string): ProtobufSchema => protobufFormat.parse(text, new Map());
const identityOf = (text: string): string | undefined => parse(text).identity?.();
const builtInOptions = new OptionTypes([]);
const descriptorOf = (text: string): ProtoFile => builtInOptions.decode(Buffer.from(parse(text).serialized(), 'base64'));
const codecOf = (text: string, message?: string): DataCodec =>
  dataCodecOf({ id: 1, type: 'PROTOBUF', text, references: [], ...(message !== undefined && { message }) });

describe('message indexes', () => {
  const [credit, debit] = ['message Credit { int32 credit = 1; }', 'message Debit { int32 debit = 1; }'];
  const map = 'map<string, int32> m = 1;';
  const file = (...members: string[]): string => `syntax = "proto3"; message O { ${members.join(' ')} }`;
  /** A record whose index path is 0, `index`. */
  const record = (index: number, ...payload: number[]): Uint8Array => Uint8Array.of(0, 0, 0, 0, 1, 4, 0, 2 * index, ...payload);

  it('survive normalization', () => {
    const normal = parse(file(credit, debit, map)).normalized();
    assert.deepEqual(codecOf(normal).decode(record(1, 8, 7)), { debit: 7 });
  });

  it('are part of the identity, unlike the position of a map among the fields', () => {
    assert.notEqual(identityOf(file(credit, debit, map)), identityOf(file(map, credit, debit)));
    const [plain, other] = ['int32 a = 2;', 'map<int32, int32> n = 3;'];
    assert.equal(identityOf(file(map, plain, other, credit)), identityOf(file(other, map, credit, plain)));
  });

  it('are read whether or not the serializer counts map entries', () => {
    const codec = codecOf(file(map, credit, 'message Note { string note = 1; }'));
    assert.deepEqual(codec.decode(record(0, 8, 7)), { credit: 7 });
    assert.deepEqual(codec.decode(record(1, 8, 7)), { credit: 7 });
    assert.deepEqual(codec.decode(record(1, 10, 1, 120)), { note: 'x' });
    assert.deepEqual(codec.decode(record(2, 10, 1, 120)), { note: 'x' });
  });

  it('are rejected if the record could be either of two messages', () => {
    const text = file(map, credit, debit);
    assert.throws(() => codecOf(text).decode(record(1, 8, 7)), /can mean O\.Credit or O\.Debit/);
    assert.throws(() => codecOf(text, 'O.Credit').encode({ credit: 7 }), /can mean O\.Credit or O\.Debit/);
    assert.deepEqual(codecOf(text, 'O.Debit').encode({ debit: 7 }), record(2, 8, 7));
  });

  it('allow for a source that had its maps and groups between the messages', () => {
    const codec = codecOf(file(map, 'map<string, int32> n = 2;', credit, 'message Note { string note = 1; }', 'message Z {}'));
    // The source was Credit, m, Note, n, Z. Neither counting nor skipping the stored maps leads to Note.
    assert.deepEqual(codec.decode(record(2, 10, 1, 120)), { note: 'x' });
    const twins = codecOf(file(map, 'map<string, int32> n = 2;', credit, debit));
    assert.throws(() => twins.decode(record(2, 8, 7)), /can mean O\.Credit or O\.Debit/);
    const grouped = codecOf('message O { optional group G = 1 { optional string s = 1; } message A { optional int32 a = 1; } }');
    assert.deepEqual(grouped.decode(record(0, 8, 7)), { a: 7 });
  });

  it('do not mistake a message for a map entry of the same name', () => {
    const nested = descriptorOf(file('message AEntry {} message B {} message A {}')).messageType[0]?.nestedType;
    assert.deepEqual(
      nested?.map(({ name }) => name),
      ['AEntry', 'B', 'A'],
    );
    assert.match(parse(`${file(map, '.MEntry other = 2;')} message MEntry {}`).normalized(), /\.MEntry other = 2;/);
  });
});

/** Each row has a type, a literal, another spelling of its value, and a nearby value. */
const literals = [
  ['int64', '9223372036854775807', '0x7fffffffffffffff', '9223372036854775806'],
  ['sint64', '-9007199254740993', '-0400000000000000001', '-9007199254740992'],
  ['uint64', '18446744073709551615', '0xFFFFFFFFFFFFFFFF', '18446744073709551614'],
  ['string', String.raw`"\u00e9"`, String.raw`"\303" '\xa9'`, '"00e9"'],
  ['string', String.raw`"\ud83d\ude00\0\\"`, String.raw`"\U0001f600\000\134"`, String.raw`"😀\\"`],
  ['bytes', String.raw`"\377é\n"`, String.raw`"\xff\303\251\012"`, String.raw`"ÿé\n"`],
  ['float', '3.14159265358979', '3.14159274', '3.141593'],
  ['float', '0.1', '0.100000001', '0.10000001'],
  ['double', '1e20', '100000000000000000000', '1.0000000000000002e20'],
  ['double', '-0.0', '-0e0', '0'],
  ['double', '-inf', '-1e999', 'inf'],
  ['E', 'TRUE', 'TRUE', 'NAN'],
] as const;

describe('literals', () => {
  const enumeration = 'enum E { FALSE = 0; TRUE = 1; NAN = 2; }';
  const withDefault = (type: string, value: string): string =>
    `${enumeration} message M { optional ${type} a = 1 [default = ${value}]; }`;
  const withOptions = (type: string, value: string): string => `import "google/protobuf/descriptor.proto"; ${enumeration}
    message R { repeated ${type} all = 1; }
    extend google.protobuf.FieldOptions { optional ${type} one = 5003; optional R r = 5004; }
    message M { optional int32 a = 1 [(one) = ${value}, (r) = { all: ${value} all: ${value} }]; }`;

  for (const [type, literal, same, other] of literals) {
    it(`compare ${type} ${literal} by value, and keep it`, () => {
      for (const file of [withDefault, withOptions]) {
        const text = file(type, literal);
        assert.equal(identityOf(file(type, same)), identityOf(text));
        assert.notEqual(identityOf(file(type, other)), identityOf(text));
        assert.equal(identityOf(parse(text).normalized()), identityOf(text));
        assert.equal(identityOf(parse(text).serialized()), identityOf(text));
      }
    });
  }

  it('are stored in the descriptor as protoc stores them', () => {
    const stored = (type: string, value: string): unknown =>
      descriptorOf(withDefault(type, value)).messageType[0]?.field[0]?.defaultValue;
    assert.equal(stored('int64', '0x7fffffffffffffff'), '9223372036854775807');
    assert.equal(stored('string', String.raw`"\303\251"`), 'é');
    assert.equal(stored('bytes', String.raw`"\xffé"`), String.raw`\377\303\251`);
    assert.equal(stored('E', 'TRUE'), 'TRUE');
  });

  it('keep a zero that begins a repeated option', () => {
    assert.match(parse(withOptions('int32', '0')).normalized(), /all: \[\s+0,\s+0\s+\]/);
  });

  it('are unescaped in a JSON name', () => {
    const codec = codecOf(String.raw`syntax = "proto3"; message M { int32 a = 1 [json_name = "\u00e9"]; }`);
    assert.deepEqual(codec.decode(Uint8Array.of(0, 0, 0, 0, 1, 0, 8, 7)), { é: 7 });
  });
});

it("normalization keeps an enum's default, and the first of its aliases", () => {
  const text = 'enum E { option allow_alias = true; PENDING = 2; Z = 3; A = 3; PAID = 1; }';
  const values = descriptorOf(parse(text).normalized()).enumType[0]?.value.map(({ name }) => name);
  assert.deepEqual(values, ['PENDING', 'PAID', 'Z', 'A']);
});

it('reserved names are printed as identifiers in editions', () => {
  const text = 'edition = "2023"; message M { int32 a = 1; reserved foo; } enum E { A = 0; reserved B; }';
  assert.equal(identityOf(parse(text).normalized()), identityOf(text));
  assert.equal(identityOf(parse(text).serialized()), identityOf(text));
});

/** Generates a proto2 file with every kind of member that declares a nested type, in random order. */
function generatedFile(random: Prng): string {
  let count = 0;
  const number = (): number => 1 + ((++count * 7919) % 9973);
  const some = (most: number, make: () => string): string => Array.from({ length: 1 + random.below(most) }, make).join('\n');
  const scalar = (): string => {
    const [type, literal] = literals[random.below(literals.length)] ?? literals[0];
    return `${type} f${++count} = ${number()} [default = ${literal}];`;
  };
  const group = (base = 0): string => `group MyGroup${++count} = ${base + number()} { optional ${scalar()} }`;
  const extension = (): string => `extend Base { optional ${group(20_000)} }`;
  const message = (depth: number): string => {
    const members = [
      () => `optional ${scalar()}`,
      () => `map<string, int32> m${++count} = ${number()};`,
      () => `repeated ${group()}`,
      () => `oneof o${++count} { ${some(3, scalar)} }`,
      () => `enum E${++count} { ${some(4, () => `V${++count} = ${number() - 5000};`)} }`,
      extension,
      () => (depth < 2 ? message(depth + 1) : ''),
    ];
    return `message M${++count} { ${some(8, () => members[random.below(members.length)]?.() ?? '')} }`;
  };
  const head = 'package p; enum E { FALSE = 0; TRUE = 1; } message Base { extensions 20000 to max; }';
  return `${head} ${some(3, () => (random.chance(0.2) ? extension() : message(0)))}`;
}

/** Lists the facts of a file that affect its data, in a canonical order. */
function meaningOf(text: string): readonly string[] {
  const facts: string[] = [];
  const add = (scope: string, parent: ProtoFile | ProtoMessage): void => {
    const isMessage = 'field' in parent;
    for (const { oneofIndex = -1, ...field } of [...(isMessage ? parent.field : []), ...parent.extension]) {
      facts.push(JSON.stringify([scope, field, isMessage && parent.oneofDecl[oneofIndex]?.name]));
    }
    for (const { name, value } of parent.enumType) {
      for (const one of value) facts.push(`${scope}.${name} ${one.name}=${one.number}, default ${value[0]?.name}`);
    }
    for (const [index, message] of (isMessage ? parent.nestedType : parent.messageType).entries()) {
      if (!isMapEntry(message)) facts.push(`${scope}.${message.name} has index ${index}`);
      add(`${scope}.${message.name}`, message);
    }
  };
  add('', descriptorOf(text));
  return facts.sort();
}

it('generated files keep their meaning when they are normalized, printed and parsed', () => {
  for (let seed = 1; seed <= 50; seed++) {
    const text = generatedFile(new Prng(seed));
    const [schema, meaning, label] = [parse(text), meaningOf(text), `seed ${seed}:\n${text}`];
    const normal = schema.normalized();
    for (const form of [normal, schema.serialized(), identityOf(text) ?? '']) assert.deepEqual(meaningOf(form), meaning, label);
    assert.equal(parse(normal).normalized(), normal, label);
    assert.equal(identityOf(schema.serialized()), identityOf(text), label);
  }
});

describe('a message in an option', () => {
  it('can be enclosed in angle brackets', () => {
    const file = (value: string): string => `syntax = "proto3"; import "google/protobuf/descriptor.proto";
      message O { string a = 1; O s = 2; repeated O map = 3; }
      extend google.protobuf.MessageOptions { O o = 50001; }
      message M { option (o) = ${value}; map<string, O> m = 1; }`;
    const angled = file('{ s<a: "<y>" s: <>> map<a: "z"> }');
    assert.equal(identityOf(angled), identityOf(file('{ s { a: "<y>" s {} } map { a: "z" } }')));
    assert.deepEqual(codecOf(angled, 'M').decode(codecOf(angled, 'M').encode({})), { m: {} });
  });
});

describe('source that protoc accepts', () => {
  const file = (body: string): string => `syntax = "proto3"; message M { ${body} }`;

  it('may have a field with the name of a synthetic oneof', () => {
    for (const body of ['string _id = 1; optional string id = 2;', 'optional string id = 2; optional string _id = 1;']) {
      assert.equal(parse(parse(file(body)).serialized()).identity?.(), identityOf(file(body)));
      const codec = codecOf(file(body));
      assert.deepEqual(codec.decode(codec.encode({ _id: 'a', id: '' })), { Id: 'a', id: '' });
    }
  });

  it('has the same identity with a comment between any two tokens', () => {
    const body = 'optional int32 a = 1 [ deprecated = true ] ; map < string , M > m = 2 ; enum E { Z = 0 ; } reserved 5 to 7 ;';
    const tokens = body.split(' ');
    for (const comment of ['// in "cents\n', '/* = 3; */', '/// x\u2028y\r\n', '/**/', `/** ${'long '.repeat(99)}*/`]) {
      for (let i = 0; i <= tokens.length; i++) {
        const text = file(tokens.toSpliced(i, 0, comment).join(' '));
        assert.equal(identityOf(text), identityOf(file(body)), text);
        assert.equal(fingerprintOf({ type: 'PROTOBUF', text }), fingerprintOf({ type: 'PROTOBUF', text: file(body) }), text);
      }
    }
  });
});
