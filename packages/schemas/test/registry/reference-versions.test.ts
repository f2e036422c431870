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

test('a direct Avro reference overrides an indirect one', () => {
  const [c1, c2] = [record('C', { a: 'int', b: 'int' }), record('C', { b: 'int', a: 'int' })];
  const state = registryWith('AVRO', { c1, c2, a: record('A', { c: 'C' }) });
  for (const codec of codecsInBothOrders(state, 'AVRO', record('T', { y: 'C', x: ['null', 'A'] }))) {
    assert.deepEqual([...codec.encode({ y: { a: 1, b: 2 }, x: null }).subarray(5)], [4, 2, 0]);
  }
});

test('a direct Protobuf reference overrides an indirect one', () => {
  const c1 = 'message C { optional int32 a = 1; }';
  const c2 = 'message C { optional int32 a = 1; optional int32 b = 2; }';
  const state = registryWith('PROTOBUF', { c1, c2, a: 'import "c"; message A { optional C c = 1; }' });
  for (const codec of codecsInBothOrders(state, 'PROTOBUF', 'import "a"; import "c"; message T { optional C y = 2; }')) {
    assert.deepEqual(codec.decode(Uint8Array.of(0, 0, 0, 0, 1, 0, 18, 4, 8, 1, 16, 2)), { y: { a: 1, b: 2 } });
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
  const withSymbol = (symbol: string): string => record('C', { d: { type: 'enum', name: 'D', symbols: [symbol] } });
  // The stored text of `a` includes the first definition of D, which conflicts with the second.
  const state = registryWith('AVRO', { c1: withSymbol('X'), c2: withSymbol('Y'), a: record('A', { d: 'D' }) });
  const source = { subject: 't', type: 'AVRO', text: record('T', { x: 'A' }), references: [toA, toC(2)] } as const;
  assert.equal(state.schemas.parse(source, { isNew: false }).text, source.text);
  const codec = dataCodecOf({ id: 1, ...source, ...state.schemas.flatten(source) });
  assert.deepEqual(codec.decode(codec.encode({ x: { d: 'X' } })), { x: { d: 'X' } });
  assert.throws(() => state.schemas.parse(source, { isNew: true }), /the reference "a"/);
});
