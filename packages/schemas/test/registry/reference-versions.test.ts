/** Tests which version applies when a schema's references lead to several versions under one name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { avroFormat, dataCodecOf, jsonSchemaFormat, protobufFormat, type DataCodec, type SchemaType } from '../../src/index.ts';
import { register } from '../../src/registry/register.ts';
import { RegistryState } from '../../src/registry/registry-state.ts';
import { allSteps, schemaRequest } from './ledger.ts';
import { md5 } from './word-format.ts';

const toA = { name: 'a', subject: 'a', version: 1 };
const toC = (version: number): typeof toA => ({ name: 'c', subject: 'c', version });

/** Returns a registry with two versions of `c`, and with `a`, which references the first. */
function registryWith(type: SchemaType, { c1, c2, a }: Readonly<Record<'c1' | 'c2' | 'a', string>>): RegistryState {
  const state = new RegistryState({ formats: [avroFormat, jsonSchemaFormat, protobufFormat], md5 });
  const options = { type, isForced: true };
  const requests = [
    schemaRequest('c', c1, options),
    schemaRequest('c', c2, options),
    schemaRequest('a', a, { ...options, references: [toC(1)] }),
  ];
  for (const request of requests) for (const one of allSteps(register(state, request)).records) state.replay(one);
  return state;
}

function codecsInBothOrders(state: RegistryState, type: SchemaType, text: string): readonly DataCodec[] {
  const references = [toA, toC(2)];
  return [references, references.toReversed()].map((list) =>
    dataCodecOf({ id: 1, type, text, ...state.schemas.flatten({ subject: 't', type, references: list }) }),
  );
}

function record(name: string, fields: Readonly<Record<string, unknown>>): string {
  return JSON.stringify({ type: 'record', name, fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })) });
}

const enumOf = (...symbols: string[]): object => ({ type: 'enum', name: 'C', symbols });
const fixedOf = (size: number): string => JSON.stringify({ type: 'fixed', name: 'C', size });
const differentEncodings = {
  symbols: [JSON.stringify(enumOf('EUR', 'USD')), JSON.stringify(enumOf('EUR', 'GBP', 'USD'))],
  'field order': [record('C', { a: 'int', b: 'int' }), record('C', { b: 'int', a: 'int' })],
  'union order': [record('C', { a: ['int', 'long'] }), record('C', { a: ['long', 'int'] })],
  'item type': [record('C', { a: { type: 'array', items: 'float' } }), record('C', { a: { type: 'array', items: 'double' } })],
  size: [fixedOf(1), fixedOf(2)],
} as const;

for (const [difference, [c1, c2]] of Object.entries(differentEncodings)) {
  test(`Avro versions that differ in their ${difference} can be registered, but not converted`, () => {
    const state = registryWith('AVRO', { c1, c2, a: record('A', { c: 'C' }) });
    const text = record('T', { y: 'C', x: 'A' });
    for (const references of [
      [toA, toC(2)],
      [toC(2), toA],
    ]) {
      const { id } = allSteps(register(state, schemaRequest('t', text, { references }))).result;
      assert.throws(
        () => dataCodecOf({ id, type: 'AVRO', text, ...state.schemas.flatten({ subject: 't', type: 'AVRO', references }) }),
        /type C is encoded differently in version 2 of subject c and version 1 of subject c.*one version/,
      );
    }
  });
}

test('Avro versions may differ in docs, defaults, aliases, properties and unused types', () => {
  const c1 = record('C', { n: 'int' });
  const fields = [{ name: 'n', type: { type: 'int', unit: 'kg' }, default: 1, aliases: ['m'] }];
  const c2 = JSON.stringify({ type: 'record', name: 'C', doc: 'A weight', fields });
  const state = registryWith('AVRO', { c1, c2, a: record('A', { c: 'C' }) });
  for (const codec of codecsInBothOrders(state, 'AVRO', record('T', { x: 'A' }))) {
    assert.deepEqual([...codec.encode({ x: { c: { n: 2 } } }).subarray(5)], [4]);
  }
  const withUnused = registryWith('AVRO', { c1: fixedOf(1), c2: fixedOf(2), a: record('A', { n: 'int' }) });
  for (const codec of codecsInBothOrders(withUnused, 'AVRO', record('T', { x: 'A' }))) {
    assert.deepEqual([...codec.encode({ x: { n: 2 } }).subarray(5)], [4]);
  }
});

test('the order of references is part of a schema only if they lead to several versions of a name', () => {
  const state = registryWith('AVRO', { c1: fixedOf(1), c2: fixedOf(2), a: record('A', { c: 'C' }) });
  const idOf = (subject: string, ...references: (typeof toA)[]): number => {
    const request = schemaRequest(subject, record('T', { x: 'A' }), { references, isForced: true });
    const { records, result } = allSteps(register(state, request));
    for (const one of records) state.replay(one);
    return result.id;
  };
  assert.equal(idOf('s', toA, toC(1)), idOf('s', toC(1), toA));
  const first = idOf('t', toA, toC(2));
  const reversed = idOf('u', toC(2), toA);
  assert.notEqual(reversed, first);
  assert.equal(idOf('t', toC(2), toA), reversed);
  assert.equal(idOf('t', toA, toC(2)), first);
});

test('a direct Protobuf reference overrides an indirect one', () => {
  const c1 = 'message C { optional int32 a = 1; }';
  const c2 = 'message C { optional int32 a = 1; optional int32 b = 2; }';
  const state = registryWith('PROTOBUF', { c1, c2, a: 'import "c"; message A { optional C c = 1; }' });
  for (const codec of codecsInBothOrders(state, 'PROTOBUF', 'import "a"; import "c"; message T { optional C y = 2; }')) {
    assert.deepEqual(codec.decode(Uint8Array.of(0, 0, 0, 0, 1, 0, 18, 4, 8, 1, 16, 2)), { y: { a: 1, b: 2 } });
  }
});

test('Protobuf versions that would change a value cannot be converted', () => {
  const cases = [
    ['message C { optional int32 n = 1; }', 'message C { optional int64 n = 1; }', /field 1 of C is encoded differently/],
    ['message C { map<string, int32> n = 1; }', 'message C { map<string, uint32> n = 1; }', /field 2 of C.NEntry is encoded/],
    ['enum C { EUR = 0; USD = 1; }', 'enum C { EUR = 0; GBP = 1; USD = 2; }', /the enum value C.USD is encoded differently/],
  ] as const;
  for (const [c1, c2, error] of cases) {
    const state = registryWith('PROTOBUF', { c1, c2, a: 'import "c"; message A { optional C c = 1; }' });
    assert.throws(() => codecsInBothOrders(state, 'PROTOBUF', 'import "a"; import "c"; message T { optional A x = 1; }'), error);
  }
});

test('a direct JSON Schema reference overrides an indirect one', () => {
  const state = registryWith('JSON', { c1: '{"maximum":1}', c2: '{"maximum":2}', a: '{"items":{"$ref":"c"}}' });
  for (const codec of codecsInBothOrders(state, 'JSON', '{"properties":{"x":{"$ref":"a"},"y":{"$ref":"c"}}}')) {
    assert.deepEqual(codec.decode(codec.encode({ y: 2 })), { y: 2 });
    assert.throws(() => codec.encode({ y: 3 }));
  }
});

test('a stored schema that is valid only with the indirect version still loads, but a new one is rejected', () => {
  const withTag = (tag: string): string => record('C', { d: { type: 'enum', name: 'D', symbols: ['X'], tag } });
  // The stored text of `a` includes the first definition of D, which conflicts with the second.
  const state = registryWith('AVRO', { c1: withTag('old'), c2: withTag('new'), a: record('A', { d: 'D' }) });
  const source = { subject: 't', type: 'AVRO', text: record('T', { x: 'A' }), references: [toA, toC(2)] } as const;
  assert.equal(state.schemas.parse(source, { isNew: false }).text, source.text);
  const codec = dataCodecOf({ id: 1, ...source, ...state.schemas.flatten(source) });
  assert.deepEqual(codec.decode(codec.encode({ x: { d: 'X' } })), { x: { d: 'X' } });
  assert.throws(() => state.schemas.parse(source, { isNew: true }), /the reference "a"/);
});
