/**
 * What the Protobuf encoder and decoder need to know about a message's fields. They use protobufjs only to parse schemas and for
 * the wire format's primitives, because its own JSON mapping rounds or drops some values without an error.
 */
import protobuf from 'protobufjs';
import { DataLimitError, excerptOf, InvalidDataError } from './invalid-data-error.ts';

/** The message types that an `Any` can hold, by full name. */
export type MessageTypes = ReadonlyMap<string, protobuf.Type>;

/** The maximum nesting of messages, as in Protobuf's own libraries. */
export const maxMessageDepth = 100;

export const WireType = { varint: 0, fixed64: 1, lengthDelimited: 2, startGroup: 3, endGroup: 4, fixed32: 5 } as const;

/** A field, or the key of a map field. */
export interface ValueType {
  /** The scalar type's name, `enum` or `message`. */
  readonly kind: string;
  readonly wireType: number;
  readonly field: protobuf.Field;
}

export interface FieldInfo extends ValueType {
  readonly jsonName: string;
  /** The field's position in its message's declaration. */
  readonly position: number;
  /** Null unless the field is a map. */
  readonly key: ValueType | null;
  readonly isPackable: boolean;
}

export interface MessageInfo {
  /** The full name without a leading dot. */
  readonly name: string;
  readonly fields: readonly FieldInfo[];
  readonly required: readonly FieldInfo[];
  readonly byNumber: ReadonlyMap<number, FieldInfo>;
  /** By JSON name and by declared name. */
  readonly byName: ReadonlyMap<string, FieldInfo>;
  /** A JSON name that two fields share, which proto2 allows. Such a message has no JSON form. */
  readonly ambiguousName: string | undefined;
}

const infos = new WeakMap<protobuf.Type, MessageInfo>();

/** Throws an {@link InvalidDataError} if the type cannot be converted at this depth. */
export function messageInfoOf(type: protobuf.Type, depth: number): MessageInfo {
  if (depth > maxMessageDepth) throw new DataLimitError(`messages are nested deeper than ${maxMessageDepth} levels`);
  let info = infos.get(type);
  if (info === undefined) infos.set(type, (info = describeMessage(type)));
  if (info.ambiguousName === undefined) return info;
  throw invalidValue(type, 'two fields have the same JSON name; set json_name on one of them', info.ambiguousName);
}

function describeMessage(type: protobuf.Type): MessageInfo {
  const fields = type.fieldsArray.map(describeField);
  const byJsonName = new Map(fields.map((info) => [info.jsonName, info]));
  return {
    name: type.fullName.slice(1),
    fields,
    required: fields.filter(({ field }) => field.required),
    byNumber: new Map(fields.map((info) => [info.field.id, info])),
    byName: new Map([...fields.map((info) => [info.field.name, info] as const), ...byJsonName]),
    ambiguousName: fields.find((info) => byJsonName.get(info.jsonName) !== info)?.jsonName,
  };
}

function describeField(field: protobuf.Field, position: number): FieldInfo {
  const { resolvedType } = field;
  let kind = field.type;
  if (resolvedType !== null) kind = resolvedType instanceof protobuf.Enum ? 'enum' : 'message';
  const wireType = field.delimited && !field.map ? WireType.startGroup : wireTypeOf(kind);
  return {
    kind,
    wireType,
    field,
    jsonName: jsonNameOf(field),
    position,
    key: field instanceof protobuf.MapField ? { kind: field.keyType, wireType: wireTypeOf(field.keyType), field } : null,
    isPackable: field.repeated && wireType !== WireType.lengthDelimited && wireType !== WireType.startGroup,
  };
}

function jsonNameOf(field: protobuf.Field): string {
  const { declaringField, resolvedType } = field;
  // The field of `group SubGroup` is named `subgroup`. The library changes only the first letter.
  const isGroup =
    resolvedType instanceof protobuf.Type && (resolvedType as { group?: boolean }).group === true && field.delimited;
  if (declaringField === null) return isGroup ? protobuf.util.jsonName(field.name.toLowerCase()) : (field.jsonName ?? field.name);
  const { fullName, name } = declaringField;
  return `[${fullName.slice(1, -name.length)}${isGroup ? name.toLowerCase() : name}]`;
}

function wireTypeOf(kind: string): number {
  if (kind === 'double' || kind.endsWith('fixed64')) return WireType.fixed64;
  if (kind === 'float' || kind.endsWith('fixed32')) return WireType.fixed32;
  return kind === 'string' || kind === 'bytes' || kind === 'message' ? WireType.lengthDelimited : WireType.varint;
}

/** A closed enum, such as any proto2 enum, has no values other than the declared ones. */
export function isUndeclaredInClosedEnum(type: protobuf.Enum, value: number): boolean {
  const { _features: features } = type as { _features?: { enum_type?: string } };
  return features?.enum_type === 'CLOSED' && type.valuesById[value] === undefined;
}

/** Returns the type that the URL of an `Any` names. */
export function typeOfUrl(types: MessageTypes, url: unknown, any: protobuf.Type): protobuf.Type {
  const type = typeof url === 'string' ? types.get(url.slice(url.lastIndexOf('/') + 1)) : undefined;
  if (type === undefined) throw invalidValue(any, '"@type" must name a message of the schema or its imports', url);
  return type;
}

export function missingField({ field }: FieldInfo): InvalidDataError {
  return new InvalidDataError(`${field.fullName.slice(1)}: the required field is missing`);
}

export function invalidValue(where: protobuf.ReflectionObject, problem: string, value: unknown): InvalidDataError {
  return new InvalidDataError(`${where.fullName.slice(1)}: ${problem}: ${excerptOf(value)}`);
}
