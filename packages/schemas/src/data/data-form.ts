/**
 * The per-format conversion of a record's payload, which follows the schema id.
 */
import type { Effort } from './data-limits.ts';

export interface AvroOptions {
  readonly effort: Effort;
  /** True for plain JSON, and false for Avro's JSON encoding, which ignores logical types and defaults. */
  readonly isPlain: boolean;
}

/** Called for the first value of a record that violates its logical type. The text starts with the field's path. */
export type OnViolation = (violation: string) => void;

export interface DataForm {
  /** Null if the schema has no name. */
  recordName(): string | null;
  /** Throws an InvalidDataError if the value does not match the schema. */
  encode(json: unknown): Uint8Array;
  /** Throws only InvalidDataError for invalid bytes, however malformed they are. */
  decode(bytes: Uint8Array, onViolation?: OnViolation): unknown;
  /** True if bytes that `encode` has returned are certain to decode within the limits. False if that is unknown. */
  isSurelyReadable?(bytes: Uint8Array): boolean;
  /** Like `decode`, for a format that fills in defaults. It leaves them out, and returns an upper bound of their JSON length. */
  decodeSparse?(bytes: Uint8Array): { readonly json: unknown; readonly maxDefaultsLength: number };
}
