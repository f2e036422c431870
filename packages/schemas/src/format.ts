/**
 * The interface between the schema registry and its formats: Avro, JSON Schema and Protobuf.
 *
 * Each format has its own folder, and is exported from `index.ts`.
 */
export type SchemaType = 'AVRO' | 'JSON' | 'PROTOBUF';

/** The texts of a schema's references, keyed by the names that the schema uses for them. See also `scoped-names.ts`. */
export type Imports = ReadonlyMap<string, string>;

/** A version that a schema references, directly or indirectly. */
export interface ReferencedVersion {
  readonly subject: string;
  readonly version: number;
  readonly text: string;
}

export interface SchemaFormat {
  readonly type: SchemaType;
  /** Parses a schema. Throws {@link InvalidSchemaError} with a user-facing message. */
  parse(text: string, imports: Imports): ParsedSchema;
}

/** LENIENT allows more changes to the properties of a JSON Schema. The other formats ignore the policy. */
export type CompatibilityPolicy = 'STRICT' | 'LENIENT';

export interface ParsedSchema {
  /** The text that the registry stores and returns. */
  readonly text: string;
  /** Returns a text that is equal for all spellings of the schema. If the method is absent, `text` is such a text. */
  identity?(): string;
  /** Protobuf only. Returns the identity of the reordered text that Confluent's registry would store for this schema. */
  confluentIdentity?(): string;
  /** Protobuf only. Like `confluentIdentity`, for a registration with `normalize=true`. */
  confluentNormalIdentity?(): string;
  /** Protobuf only. Returns the base64-encoded FileDescriptorProto, for clients that cannot parse source text. */
  serialized?(): string;
  /** Avro only. Returns the text with the referenced types inlined. */
  resolved?(): string;
  /** Returns the names that the record name strategies can use in a subject, as a JSON array. */
  recordNames?(): string;
  /** Returns the canonical text that `normalize=true` stores. Equivalent schemas have the same one. */
  normalized(): string;
  /**
   * Returns the reasons why this schema cannot read data written with `writer`, or none if it can. A comparison that exceeds
   * its step budget also returns a reason.
   */
  problemsReading(writer: ParsedSchema, policy?: CompatibilityPolicy): readonly string[];
}
