/**
 * Converts a message from Protobuf's standard JSON mapping to the binary encoding. A value that its field cannot hold is an
 * error. The only rounding is that of a decimal to the nearest `float` or `double`.
 */
import protobuf from 'protobufjs';
import { numberOf } from './exact-json.ts';
import { hasLoneSurrogate } from './exact-text.ts';
import {
  doubleOf,
  floatOf,
  integerOf,
  isInteger,
  isJsonNumber,
  isJsonObject,
  nonFiniteOf,
  type JsonNumber,
} from './json-number.ts';
import {
  invalidValue,
  isUndeclaredInClosedEnum,
  messageInfoOf,
  missingField,
  typeOfUrl,
  WireType,
  type FieldInfo,
  type MessageInfo,
  type MessageTypes,
  type ValueType,
} from './protobuf-fields.ts';
import { anyName, hasSpecialJson, wellKnownTypes } from './protobuf-well-known.ts';

/** A checked value, ready to be written. Integers beyond 2^53 are decimal strings. */
type Scalar = number | string | boolean | Uint8Array;

/** Throws an InvalidDataError that names the invalid field. */
export function encodeProtobuf(type: protobuf.Type, json: unknown, types: MessageTypes): Uint8Array {
  return new Encoder(types).encode(type, json, 0);
}

class Encoder {
  readonly #types: MessageTypes;
  readonly #out = protobuf.Writer.create();

  constructor(types: MessageTypes) {
    this.#types = types;
  }

  encode(type: protobuf.Type, json: unknown, depth: number): Uint8Array {
    this.#message(type, json, depth);
    return this.#out.finish();
  }

  #message(type: protobuf.Type, json: unknown, depth: number): void {
    const message = messageInfoOf(type, depth);
    const fields = wellKnownTypes.get(message.name)?.toFields(json, type) ?? json;
    if (!isJsonObject(fields)) throw invalidValue(type, 'expected object', json);
    if (message.name === anyName) return this.#any(type, fields, depth);
    for (const [info, value] of setFields(type, message, fields)) this.#field(info, value, depth);
  }

  #any(type: protobuf.Type, json: Readonly<Record<string, unknown>>, depth: number): void {
    if (Object.keys(json).length === 0) return;
    const { '@type': url, ...fields } = json;
    const inner = typeOfUrl(this.#types, url, type);
    const isSpecial = hasSpecialJson(inner);
    if (isSpecial && Object.keys(fields).join() !== 'value') throw invalidValue(type, 'expected only "@type" and "value"', json);
    const bytes = new Encoder(this.#types).encode(inner, isSpecial ? fields['value'] : fields, depth + 1);
    const text = String(url);
    if (hasLoneSurrogate(text)) throw invalidValue(type, 'unpaired surrogate', url);
    // Protobuf's libraries find the type's name after the last slash, and require one.
    if (!text.includes('/')) throw invalidValue(type, '"@type" needs a prefix, such as type.googleapis.com/', url);
    this.#tag(1, WireType.lengthDelimited).string(text);
    if (bytes.length > 0) this.#tag(2, WireType.lengthDelimited).bytes(bytes);
  }

  #field(info: FieldInfo, value: unknown, depth: number): void {
    const { field, key } = info;
    if (key !== null) return this.#map(info, key, value, depth);
    if (field.repeated) return this.#list(info, value, depth);
    if (info.kind === 'message' || field.hasPresence) return this.#value(field.id, info, value, depth);
    const scalar = scalarOf(info, value);
    if (!isDefault(scalar)) writeScalar(this.#tag(field.id, info.wireType), info.kind, scalar);
  }

  #list(info: FieldInfo, items: unknown, depth: number): void {
    const { field } = info;
    if (!Array.isArray(items)) throw invalidValue(field, 'expected array', items);
    if (!info.isPackable || !field.packed) {
      for (const item of items) this.#value(field.id, info, item, depth);
    } else if (items.length > 0) {
      this.#tag(field.id, WireType.lengthDelimited).fork();
      for (const item of items) writeScalar(this.#out, info.kind, scalarOf(info, item));
      this.#out.ldelim();
    }
  }

  #map(info: FieldInfo, key: ValueType, entries: unknown, depth: number): void {
    const { field } = info;
    if (!isJsonObject(entries)) throw invalidValue(field, 'expected object for map', entries);
    const seen = new Set<Scalar>();
    for (const [name, value] of Object.entries(entries)) {
      const isBoolean = key.kind === 'bool' && (name === 'true' || name === 'false');
      const scalar = scalarOf(key, isBoolean ? name === 'true' : name);
      if (seen.has(scalar)) throw invalidValue(field, 'duplicate map key', name);
      seen.add(scalar);
      this.#tag(field.id, WireType.lengthDelimited).fork();
      writeScalar(this.#tag(1, key.wireType), key.kind, scalar);
      this.#value(2, info, value, depth);
      this.#out.ldelim();
    }
  }

  #value(number: number, info: FieldInfo, value: unknown, depth: number): void {
    const { resolvedType } = info.field;
    const out = this.#tag(number, info.wireType);
    if (!(resolvedType instanceof protobuf.Type)) return writeScalar(out, info.kind, scalarOf(info, value));
    const isGroup = info.wireType === WireType.startGroup;
    if (!isGroup) out.fork();
    this.#message(resolvedType, value, depth + 1);
    if (isGroup) this.#tag(number, WireType.endGroup);
    else out.ldelim();
  }

  #tag(number: number, wireType: number): protobuf.Writer {
    return this.#out.uint32(number * 8 + wireType);
  }
}

/** Returns the fields that the JSON sets, in the order of their numbers. */
function setFields(type: protobuf.Type, message: MessageInfo, json: object): (readonly [FieldInfo, unknown])[] {
  const set: (readonly [FieldInfo, unknown])[] = [];
  const seen = new Set<FieldInfo | protobuf.OneOf>();
  for (const [name, value] of Object.entries(json) as [string, unknown][]) {
    const info = message.byName.get(name);
    if (info === undefined) throw invalidValue(type, 'unknown field', name);
    if (seen.has(info)) throw invalidValue(type, 'duplicate field', name);
    seen.add(info);
    const { partOf, required } = info.field;
    if (value === null && !isNullAValue(info.field)) {
      if (required) throw missingField(info);
      continue;
    }
    if (partOf !== null && seen.has(partOf)) throw invalidValue(type, 'multiple values for oneof', partOf.name);
    if (partOf !== null) seen.add(partOf);
    set.push([info, value]);
  }
  const missing = message.required.find((info) => !seen.has(info));
  if (missing !== undefined) throw missingField(missing);
  return set.sort(([a], [b]) => a.field.id - b.field.id);
}

/**
 * Whether JSON null is a real value for this field, as it is for a singular `google.protobuf.Value` or `NullValue`. For all other
 * fields, null means that the field is not set.
 */
function isNullAValue({ repeated, map, resolvedType }: protobuf.Field): boolean {
  const name = resolvedType?.fullName;
  return !repeated && !map && (name === '.google.protobuf.Value' || name === '.google.protobuf.NullValue');
}

function scalarOf({ kind, field }: ValueType, value: unknown): Scalar {
  switch (kind) {
    case 'bool':
      if (typeof value !== 'boolean') throw invalidValue(field, 'expected boolean', value);
      return value;
    case 'string':
      if (typeof value !== 'string') throw invalidValue(field, 'expected string', value);
      if (hasLoneSurrogate(value)) throw invalidValue(field, 'unpaired surrogate', value);
      return value;
    case 'bytes':
      return bytesOf(field, value);
    case 'enum':
      return enumNumberOf(field, value);
    case 'float':
    case 'double': {
      const nonFinite = nonFiniteOf(value);
      if (nonFinite !== null) return nonFinite;
      const number = (kind === 'float' ? floatOf : doubleOf)(numberIn(field, value, 'invalid number'));
      if (!Number.isFinite(number)) throw invalidValue(field, `out of range for ${kind}`, value);
      return number;
    }
    default: {
      const number = numberIn(field, value, 'invalid integer');
      const integer = integerOf(number, kind.endsWith('64') ? 64 : 32, !kind.startsWith('u') && !kind.startsWith('f'));
      if (integer === null) throw invalidValue(field, isInteger(number) ? `out of range for ${kind}` : 'not an integer', value);
      return typeof integer === 'bigint' ? String(integer) : integer;
    }
  }
}

/** Reads a JSON number, or a string that contains one. Protobuf's JSON mapping allows every number to be quoted. */
function numberIn(field: protobuf.Field, value: unknown, problem: string): JsonNumber {
  if (isJsonNumber(value)) return value;
  if (typeof value === 'string' && /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(value)) return numberOf(value);
  throw invalidValue(field, problem, value);
}

function enumNumberOf(field: protobuf.Field, value: unknown): number {
  const type = field.resolvedType as protobuf.Enum;
  if (value === null && type.fullName === '.google.protobuf.NullValue') return 0;
  const named = typeof value === 'string' && Object.hasOwn(type.values, value) ? type.values[value] : undefined;
  if (named !== undefined) return named;
  const number = integerOf(numberIn(field, value, 'unknown enum value'), 32, true);
  if (typeof number !== 'number' || isUndeclaredInClosedEnum(type, number))
    throw invalidValue(field, 'unknown enum value', value);
  return number;
}

/** Accepts the standard and the URL-safe alphabet, with or without padding. */
function bytesOf(field: protobuf.Field, value: unknown): Uint8Array {
  const digits = typeof value === 'string' ? value.replace(/==?$/, '') : null;
  if (digits === null || /[^\w+/-]/.test(digits) || digits.length % 4 === 1) {
    throw invalidValue(field, 'the value is not valid base64', value);
  }
  const bytes = new Uint8Array(Math.floor((digits.length * 3) / 4));
  const standard = digits.replaceAll('-', '+').replaceAll('_', '/');
  protobuf.util.base64.decode(standard.padEnd(Math.ceil(digits.length / 4) * 4, '='), bytes, 0);
  return bytes;
}

/** Negative zero is not a default, because leaving it out would lose its sign. */
function isDefault(value: Scalar): boolean {
  return value instanceof Uint8Array ? value.length === 0 : Object.is(value, 0) || value === '' || value === false;
}

function writeScalar(out: protobuf.Writer, kind: string, value: Scalar): void {
  // The writer has a method for each scalar type, and `scalarOf` has returned what that method takes.
  out[(kind === 'enum' ? 'int32' : kind) as 'int32'](value as number);
}
