/**
 * The per-format conversion of a record's payload, which follows the schema id.
 */
export interface DataForm {
  /** Null if the schema has no name. */
  recordName(): string | null;
  /** Throws an InvalidDataError if the value does not match the schema. */
  encode(json: unknown): Uint8Array;
  /** Throws only InvalidDataError for invalid bytes, however malformed they are. */
  decode(bytes: Uint8Array): unknown;
  /** True if bytes that `encode` has returned are certain to decode within the limits. False if that is unknown. */
  isSurelyReadable?(bytes: Uint8Array): boolean;
  /** Like `decode`, for a format that fills in defaults. It leaves them out, and returns an upper bound of their JSON length. */
  decodeSparse?(bytes: Uint8Array): { readonly json: unknown; readonly maxDefaultsLength: number };
}
