/** The limits of the schema registry, and on the conversion of records with a schema. */
import { ceiling, fixed, mebibyte, pool } from './limit.ts';

const maxExpandedLength = 8 * mebibyte;

export const schemaLimits = {
  // At 1 GiB, this holds about 20,000 distinct schemas of 1 KB.
  registryState: pool({
    what: 'memory for subjects and schemas',
    unit: 'bytes',
    key: 'schema.registry.max.bytes',
    value: (memory) => memory / 16,
    memory: 'heap',
    guaranteedShare: 1 / 32,
    exceeded: 'error 42205 for new schemas and configs',
    isCommon: true,
  }),
  // Confluent's registry writes each schema as one record, so Kafka's default `max.message.bytes` limits it to 1 MiB.
  // Brokers of 0.4.0 cannot parse a larger one, so the default keeps a rollback possible.
  schemaBytes: ceiling({
    what: 'size of a schema with its metadata and rules',
    unit: 'bytes',
    key: 'schema.registry.max.schema.bytes',
    value: mebibyte,
    adjust: (value) => Math.min(value, maxExpandedLength),
    exceeded: 'error 42209. The key allows up to 8 MiB',
    isCommon: true,
  }),
  // The default is generous, because a transitive compatibility check compares a schema with every version of its subject.
  schemaWorkTime: ceiling({
    what: 'time to parse and compare the schemas of a request, or to convert one key or value',
    unit: 'ms',
    key: 'schema.registry.max.processing.ms',
    value: 10_000,
    exceeded: 'error 50002, or status 503 in the gateway and the console',
  }),
  // The limit is high, because a schema generator that writes one file per type needs a reference for every type in its model.
  schemaReferences: fixed({
    what: 'references of a schema, direct or indirect',
    unit: 'count',
    value: 10_000,
    exceeded: 'error 42201',
  }),
  // Eight schemas of the largest size that Confluent's registry stores by default.
  expandedSchemaLength: fixed({
    what: "total length of a schema's references, and length of a schema with fully qualified names",
    unit: 'characters',
    value: maxExpandedLength,
    exceeded: 'error 42201',
  }),
  // Five times the depth to which Protobuf's libraries parse messages.
  schemaDepth: fixed({
    what: 'nesting of a schema, of a pattern, or of data with a schema',
    unit: 'levels',
    value: 500,
    exceeded: "error 42201 or 42203. Protobuf messages may have 100 levels, as in Protobuf's libraries",
  }),
  // Ordinary schemas and data take less than one step for each character, so only exponential expansion reaches this.
  schemaSteps: fixed({
    what: 'steps to parse or compare schemas, or to validate data',
    unit: 'count',
    value: 500_000,
    exceeded:
      'error 42201 or 42203. Each character of input allows one more step. Two schemas that cannot be compared count as ' +
      'incompatible, unless only their documentation differs',
  }),
  // Real names are much shorter: code generators turn each part of a type's name into a file or directory name, which file
  // systems limit to 255 characters.
  schemaNameLength: fixed({
    what: 'length of the full name of an Avro or Protobuf type',
    unit: 'characters',
    value: 1_000,
    exceeded: 'error 42201. The same applies beyond 64 parts',
  }),
  // A pattern that lists 1,000 alternatives of nine characters fits.
  schemaPatternLength: fixed({
    what: 'length of a JSON Schema pattern',
    unit: 'characters',
    value: 10_000,
    exceeded: 'error 42203 for the values that it applies to. With its repetitions written out, it may be 15 times as long',
  }),
  // Allows more than one value per byte in a record of Kafka's default maximum size.
  recordValues: fixed({
    what: 'values in an Avro record or in the packed lists of a Protobuf record',
    unit: 'count',
    value: 1_300_000,
    exceeded: 'error 42203. The same applies beyond 6 MiB of JSON, and to a few bytes that expand to megabytes',
  }),
  // The default of Jackson, with which Java clients read JSON.
  numberDigits: fixed({
    what: 'digits of a number in a schema or in its data',
    unit: 'count',
    value: 1_000,
    exceeded: 'error 42201 or 42203. An exponent may have 15 digits',
  }),
  // Far above real use, because a schema context usually represents a team or an environment.
  schemaContexts: fixed({
    what: 'schema contexts that users without `ALTER_CONFIGS` on the cluster can create',
    unit: 'count',
    value: 10_000,
    exceeded: 'error 42205. The same applies to a name of more than 255 characters',
  }),
};
