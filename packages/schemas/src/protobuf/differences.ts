/**
 * The kinds of difference between two .proto files, and whether the new file can still read old data after each. The names and
 * rules are those of Confluent's `SchemaDiff` for Protobuf.
 */
import { shortened } from '../shortened.ts';

/** Compatible differences map to `null`. Incompatible ones map to the user-facing message that follows the path. */
export const differenceKinds = {
  PACKAGE_CHANGED: 'is in a different package',
  MESSAGE_ADDED: null,
  MESSAGE_REMOVED: 'is a message that was removed',
  MESSAGE_MOVED: null,
  ENUM_ADDED: null,
  ENUM_REMOVED: null,
  ENUM_CONST_ADDED: null,
  ENUM_CONST_CHANGED: null,
  ENUM_CONST_REMOVED: null,
  FIELD_ADDED: null,
  FIELD_REMOVED: null,
  FIELD_NAME_CHANGED: null,
  FIELD_KIND_CHANGED: 'changed between a scalar, a message and a map',
  FIELD_SCALAR_KIND_CHANGED: 'has a type with a different wire encoding',
  FIELD_NAMED_TYPE_CHANGED: 'has a different message type',
  FIELD_NUMERIC_LABEL_CHANGED: 'is a numeric field whose label changed',
  FIELD_STRING_OR_BYTES_LABEL_CHANGED: null,
  REQUIRED_FIELD_ADDED: 'was added as a required field',
  REQUIRED_FIELD_REMOVED: 'was a required field and was removed',
  ONEOF_ADDED: null,
  ONEOF_REMOVED: null,
  ONEOF_FIELD_ADDED: null,
  ONEOF_FIELD_REMOVED: 'was removed from its oneof',
  ONEOF_FIELD_MOVED_TO_TOP_LEVEL: null,
  MULTIPLE_FIELDS_MOVED_TO_ONEOF: 'now contains several fields that could previously be set together',
  FIELD_MOVED_TO_EXISTING_ONEOF: 'now contains a field that could previously be set together with its other fields',
} satisfies Readonly<Record<string, string | null>>;

export type DifferenceKind = keyof typeof differenceKinds;

export interface Difference {
  readonly kind: DifferenceKind;
  /** The location of the difference: message, enum and oneof names and field or value numbers, joined by `/`. */
  readonly path: string;
}

export function isAllowed({ kind }: Difference): boolean {
  return differenceKinds[kind] === null;
}

export function describeDifference({ kind, path }: Difference): string {
  return `#/${shortened(path)} ${differenceKinds[kind] ?? 'differs'} (${kind})`;
}
