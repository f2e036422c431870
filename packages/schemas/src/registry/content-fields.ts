/**
 * The fields that make up a schema's content, and from which its GUID is computed.
 */

export type JsonObject = Readonly<Record<string, unknown>>;

export interface SchemaReference {
  /** The name by which the schema's text refers to it. */
  readonly name: string;
  readonly subject: string;
  readonly version: number;
}

export interface ContentFields {
  /** Normally a {@link SchemaType}, but a topic written by another registry may contain other types. */
  readonly type: string;
  readonly text: string;
  readonly references: readonly SchemaReference[];
  /** Tags and properties for clients. Null if absent. */
  readonly metadata: JsonObject | null;
  readonly ruleSet: JsonObject | null;
  /**
   * The GUID in base64. Confluent's registry stores it when it encrypts sensitive metadata, because it cannot be computed from
   * the encrypted values.
   */
  readonly md5?: string | undefined;
}
