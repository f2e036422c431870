/**
 * The kinds of difference between two .proto files, and whether the new file can still read old data after each. The names and
 * rules are those of Confluent's `SchemaDiff` for Protobuf.
 */
import { shortened } from '../shortened.ts';

/** Compatible differences map to `null`. Incompatible ones map to the user-facing message that follows the path. */
export const differenceKinds = {
  PACKAGE_CHANGED: 'is in another package',
  MESSAGE_ADDED: null,
  MESSAGE_REMOVED: 'is a message that is gone',
  MESSAGE_MOVED: null,
  ENUM_ADDED: null,
  ENUM_REMOVED: null,
  ENUM_CONST_ADDED: null,
  ENUM_CONST_CHANGED: null,
  ENUM_CONST_REMOVED: null,
  FIELD_ADDED: null,
  FIELD_REMOVED: null,
  FIELD_NAME_CHANGED: null,
  FIELD_KIND_CHANGED: 'was a single value, a message or a map, and is another of them',
  FIELD_SCALAR_KIND_CHANGED: 'has a type that is written in another way',
  FIELD_NAMED_TYPE_CHANGED: 'has another message as its type',
  FIELD_NUMERIC_LABEL_CHANGED: 'is a number with another label',
  FIELD_STRING_OR_BYTES_LABEL_CHANGED: null,
  REQUIRED_FIELD_ADDED: 'is new and required',
  REQUIRED_FIELD_REMOVED: 'was required and is gone',
  ONEOF_ADDED: null,
  ONEOF_REMOVED: null,
  ONEOF_FIELD_ADDED: null,
  ONEOF_FIELD_REMOVED: 'is gone from its oneof',
  ONEOF_FIELD_MOVED_TO_TOP_LEVEL: null,
  MULTIPLE_FIELDS_MOVED_TO_ONEOF: 'has several fields that could be there together',
  FIELD_MOVED_TO_EXISTING_ONEOF: 'has a field that could be there beside the others',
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
