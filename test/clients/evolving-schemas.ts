/**
 * An order schema in each format, for the registry client tests. Each has three versions: the original, a compatible one that
 * adds an optional note, and an incompatible one whose id is a string.
 */

export type Versions = readonly [old: string, withNote: string, incompatible: string];

export const evolvingSchemas: ReadonlyMap<string, Versions> = new Map([
  ['AVRO', [avro('int'), avro('int', { name: 'note', type: 'string', default: '' }), avro('string')]],
  ['JSON', [json('integer'), json('integer', { note: { type: 'string' } }), json('string')]],
  ['PROTOBUF', [protobuf('int32'), protobuf('int32', 'string note = 2;'), protobuf('string')]],
] as const);

/** One order written with each of the first two schemas, as a reader with the second schema sees them. */
export const readWithNewSchema = [
  { id: 7, note: '' },
  { id: 8, note: 'two pieces' },
] as const;

function avro(id: string, ...more: readonly object[]): string {
  return JSON.stringify({ type: 'record', name: 'Order', namespace: 'shop', fields: [{ name: 'id', type: id }, ...more] });
}

/** Returns a JSON Schema with a closed content model, which is what makes adding a property backward compatible. */
function json(id: string, more: object = {}): string {
  return JSON.stringify({ type: 'object', properties: { id: { type: id }, ...more }, additionalProperties: false });
}

function protobuf(id: string, more = ''): string {
  return `syntax = "proto3"; package shop; message Order { ${id} id = 1; ${more} }`;
}
