/**
 * Fuzzes the decoding of schema-encoded records in the console, the CLI and the HTTP gateway. Any producer controls these
 * bytes. Whatever decodes must survive a round trip.
 */
import { isDeepStrictEqual } from 'node:util';
import { dataCodecOf, InvalidDataError, type DataCodec, type SchemaType } from '@jackdaw/schemas';
import { expect, type Outcome, type Target } from '../engine/target.ts';

const id = 1;

interface Example {
  readonly type: SchemaType;
  readonly text: string;
  readonly values: readonly unknown[];
  readonly words: readonly string[];
  /** The only nested message of a Protobuf schema, and a value of it. */
  readonly nested?: { readonly message: string; readonly value: unknown };
}

const node = {
  type: 'record',
  name: 'Node',
  fields: [
    { name: 'next', type: ['null', 'Node'] },
    { name: 'list', type: { type: 'array', items: ['null', 'long', 'string', { type: 'fixed', name: 'F', size: 2 }] } },
    { name: 'map', type: { type: 'map', values: { type: 'array', items: 'null' } } },
    { name: 'kind', type: { type: 'enum', name: 'E', symbols: ['A', 'B'] } },
    { name: 'numbers', type: { type: 'array', items: { type: 'record', name: 'P', fields: [{ name: 'x', type: 'double' }] } } },
    { name: 'float', type: 'float' },
    { name: 'bytes', type: 'bytes' },
  ],
};
const emptyNode = { next: null, list: [], map: {}, kind: 'A', numbers: [], float: 0, bytes: '' };
const fullNode = {
  next: { Node: emptyNode },
  list: [null, { long: 2n ** 60n + 1n }, { string: 'é' }, { F: '\u0000ÿ' }],
  map: { a: [null, null], b: [] },
  kind: 'B',
  numbers: [{ x: 1.5 }, { x: 'NaN' }],
  float: 0.1,
  bytes: 'ÿ',
};

const proto = `syntax = "proto3";
import "google/protobuf/timestamp.proto";
import "google/protobuf/struct.proto";
import "google/protobuf/wrappers.proto";
message Node {
  Node next = 1;
  repeated sint64 longs = 2;
  map<string, Node> map = 3;
  Kind kind = 4;
  oneof one { string text = 5; bytes bytes = 6; }
  google.protobuf.Timestamp at = 7;
  google.protobuf.Struct any = 8;
  google.protobuf.Int64Value long = 9;
  repeated float floats = 10;
  map<int64, bool> flags = 11;
  message Inner { uint32 x = 1; }
}
enum Kind { A = 0; B = 1; }
`;
const fullMessage = {
  next: { text: 'a' },
  longs: ['-1', '9223372036854775807'],
  map: { a: {}, b: { bytes: '/w==' } },
  kind: 'B',
  at: '2026-01-02T03:04:05Z',
  any: { a: [1, null, 'x'], b: { c: true } },
  long: '5',
  floats: [0.5, 'NaN'],
  flags: { '-5': true },
};

const examples: readonly Example[] = [
  {
    type: 'AVRO',
    text: JSON.stringify(node),
    values: [emptyNode, fullNode],
    words: ['\u0002', '\u0001', '\u00ff\u00ff\u00ff\u00ff\u000f'],
  },
  {
    type: 'PROTOBUF',
    text: proto,
    values: [{}, fullMessage],
    words: ['\u0002\u0000', '\u0004\u0000\u0000', '\u000a\u0000', '\u000b'],
    nested: { message: 'Node.Inner', value: { x: 7 } },
  },
  {
    type: 'JSON',
    text: '{}',
    values: [{}, fullNode],
    words: ['[[', '{"__proto__":', '1e400', '9007199254740993', '\\ud800', '-0'],
  },
];

/** Whether the index path of a valid Protobuf record has two elements. Its length is a zigzag varint after the schema id. */
function hasNestedMessage(record: Uint8Array): boolean {
  return ((record[5] ?? 0) & 0x7f) === 4;
}

function target({ type, text, values, words, nested }: Example): Target {
  const schema = { id, type, text, references: [] };
  const codec = dataCodecOf(schema);
  const nestedCodec = nested === undefined ? null : dataCodecOf({ ...schema, message: nested.message });
  // A codec decodes every message of its file, but encodes only one.
  const encoderFor = (record: Uint8Array): DataCodec => (nestedCodec !== null && hasNestedMessage(record) ? nestedCodec : codec);
  const run = (input: Uint8Array): Outcome => {
    let value: unknown;
    try {
      value = codec.decode(input);
    } catch (error) {
      if (error instanceof InvalidDataError && error.message !== '') return 'refused';
      throw error;
    }
    const record = encoderFor(input).encode(value);
    let again: unknown;
    try {
      again = codec.decode(record);
    } catch (error) {
      // Avro's limit on values depends on the record's size, and the encoder can be more compact than the input.
      const isSizeLimit = error instanceof InvalidDataError && error.message.endsWith('the limit for its size');
      if (isSizeLimit && record.length < input.length) return 'accepted';
      throw error;
    }
    expect(isDeepStrictEqual(again, value), 'encoded and decoded, the data is different');
    return 'accepted';
  };
  return {
    name: `schema-data-${type.toLowerCase()}`,
    what: `records with a schema of the type ${type}, decoded as JSON`,
    seeds: () => [
      ...values.map((value) => codec.encode(value)),
      ...(nestedCodec === null ? [] : [nestedCodec.encode(nested?.value)]),
    ],
    run,
    dictionary: words.map((word) => Buffer.from(word, 'latin1')),
    maxInputBytes: 4_096,
    allocation: { fixedBytes: 32 * 1_048_576, bytesPerInputByte: 4_096 },
  };
}

export const schemaDataTargets: readonly Target[] = examples.map(target);
