/**
 * An order in each format, for the tests of registry clients: the first schema, the same with an optional note, and one whose id
 * is a text, which cannot follow them.
 */

export type Versions = readonly [old: string, withNote: string, incompatible: string];

export const evolvingSchemas: ReadonlyMap<string, Versions> = new Map([
  ['AVRO', [avro('int'), avro('int', { name: 'note', type: 'string', default: '' }), avro('string')]],
  ['JSON', [json('integer'), json('integer', { note: { type: 'string' } }), json('string')]],
  ['PROTOBUF', [protobuf('int32'), protobuf('int32', 'string note = 2;'), protobuf('string')]],
] as const);

/** An order of the first schema and one of the second. */
export const readWithNewSchema = [
  { id: 7, note: '' },
  { id: 8, note: 'two pieces' },
] as const;

function avro(id: string, ...more: readonly object[]): string {
  return JSON.stringify({ type: 'record', name: 'Order', namespace: 'shop', fields: [{ name: 'id', type: id }, ...more] });
}

/** Closed: only then may a property be added. */
function json(id: string, more: object = {}): string {
  return JSON.stringify({ type: 'object', properties: { id: { type: id }, ...more }, additionalProperties: false });
}

function protobuf(id: string, more = ''): string {
  return `syntax = "proto3"; package shop; message Order { ${id} id = 1; ${more} }`;
}
