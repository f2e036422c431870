/**
 * Converts a message from Protobuf's binary encoding to the standard JSON mapping, the reverse of `protobuf-encode.ts`. As the
 * mapping requires, fields that the schema does not declare are left out. A declared field with the wrong wire type is an error:
 * Protobuf's libraries skip it, but the JSON would then show a default value that was never written.
 *
 * A message is read in two passes, because a later occurrence of a field replaces or extends an earlier one. The first pass
 * collects the values of each field, and the second converts the nested messages.
 */
import protobuf from 'protobufjs';
import { errorMessageOf, limitTable, pushAll } from '@jackdaw/base';
import { exactText } from './exact-text.ts';
import { DataLimitError, InvalidDataError } from './invalid-data-error.ts';
import { doubleJson, floatJson } from './json-number.ts';
import {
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

/**
 * The maximum number of fields in a decoded record. Unset fields count too, because an empty message can have thousands of
 * defaults. Visiting one takes a tenth of a step.
 */
const maxFields = 10 * limitTable.schemaSteps.value;
/** The maximum number of default values added to a record's JSON. Further ones are omitted, which does not change the meaning. */
const maxDefaults = 100_000;
/**
 * The maximum number of packed items, of which there can be one per byte. Growing a larger array would exhaust a worker
 * thread's memory.
 */
const maxPackedItems = limitTable.recordValues.value;

export interface DecodeOptions {
  readonly types: MessageTypes;
  /** Whether to add the default values of fields without explicit presence. */
  readonly hasDefaults: boolean;
}

/** Throws only {@link InvalidDataError}. */
export function decodeProtobuf(type: protobuf.Type, bytes: Uint8Array, options: DecodeOptions): unknown {
  try {
    return new Decoder(bytes, options).message(type, [0, bytes.length], 0);
  } catch (error) {
    // The library's reader throws plain errors for malformed bytes.
    throw error instanceof InvalidDataError ? error : new InvalidDataError(errorMessageOf(error).slice(0, 300));
  }
}

/** Returns a field's default JSON value, or undefined if the field has explicit presence. */
export function defaultOf(field: protobuf.Field): unknown {
  if (field.declaringField !== null) return undefined;
  if (field.map) return {};
  if (field.repeated) return [];
  if (field.hasPresence || field.resolvedType instanceof protobuf.Type) return undefined;
  return field.resolvedType instanceof protobuf.Enum ? enumJson(field.resolvedType, 0) : zeroOf(field.type);
}

function zeroOf(kind: string): unknown {
  if (kind === 'bool') return false;
  if (kind === 'string' || kind === 'bytes') return '';
  return kind.endsWith('64') ? '0' : 0;
}

function enumJson(type: protobuf.Enum, value: number): unknown {
  return value === 0 && type.fullName === '.google.protobuf.NullValue' ? null : (type.valuesById[value] ?? value);
}

const firstNumbers = new WeakMap<protobuf.Enum, number>();

/** An enum's default is its first value. The result is cached, because every entry of a map needs it. */
function firstNumberOf(type: protobuf.Enum): number {
  const first = firstNumbers.get(type) ?? Object.values(type.values)[0] ?? 0;
  firstNumbers.set(type, first);
  return first;
}

/** The start and end positions of each part of a message, in one flat list. Protobuf merges the parts into one message. */
type Ranges = number[];

/** For a scalar field, the JSON of each occurrence. For a message or map field, the {@link Ranges} of its occurrences. */
type Occurrences = Map<FieldInfo, unknown[]>;

class Decoder {
  readonly #in: protobuf.Reader;
  readonly #options: DecodeOptions;
  #fields = 0;
  #defaults = 0;
  #packedItems = 0;

  constructor(bytes: Uint8Array, options: DecodeOptions) {
    this.#in = new protobuf.Reader(bytes);
    this.#options = options;
  }

  message(type: protobuf.Type, ranges: Ranges, depth: number): unknown {
    const message = messageInfoOf(type, depth);
    this.#fields += message.fields.length;
    if (this.#fields > maxFields) throw new DataLimitError(`the message has more than ${maxFields} fields`);
    if (message.name === anyName) return this.#any(type, ranges, depth);
    const found = this.#collect(message, ranges, depth);
    const missing = message.required.find((info) => !found.has(info));
    if (missing !== undefined) throw missingField(missing);
    const entries = [...found]
      .sort(([a], [b]) => a.position - b.position)
      .map(([info, values]): [string, unknown] => [info.jsonName, this.#field(info, values, depth)]);
    const wellKnown = wellKnownTypes.get(message.name);
    if (wellKnown !== undefined || (this.#options.hasDefaults && this.#defaults < maxDefaults)) {
      for (const info of message.fields) {
        const value = found.has(info) ? undefined : defaultOf(info.field);
        if (value !== undefined && (wellKnown !== undefined || this.#defaults++ < maxDefaults))
          entries.push([info.jsonName, value]);
      }
    }
    const fields = Object.fromEntries(entries);
    return wellKnown === undefined ? fields : wellKnown.fromFields(fields, type);
  }

  #any(type: protobuf.Type, ranges: Ranges, depth: number): unknown {
    let url = '';
    let value: Ranges = [];
    this.#scan(ranges, depth, (number, wireType) => {
      if (number > 2) return false;
      if (wireType !== WireType.lengthDelimited) throw wrongWireType(type, wireType);
      if (number === 1) url = exactText(this.#in.bytes());
      else value = this.#range();
      return true;
    });
    if (url === '' && value[0] === value[1]) return {};
    const inner = typeOfUrl(this.#options.types, url, type);
    const json = this.message(inner, value, depth + 1);
    return hasSpecialJson(inner) ? { '@type': url, value: json } : { '@type': url, ...(json as object) };
  }

  /**
   * Iterates over the fields in the byte ranges, and calls `read` after each field's tag. `read` returns false for an unknown
   * field, which is then skipped.
   */
  #scan(ranges: Ranges, depth: number, read: (number: number, wireType: number) => boolean): void {
    const reader = this.#in;
    for (let at = 0; at < ranges.length; at += 2) {
      reader.pos = ranges[at] as number;
      reader.len = ranges[at + 1] as number;
      while (reader.pos < reader.len) {
        const tag = reader.tag();
        if (tag < 8) throw new InvalidDataError('a field has the number 0');
        if (!read(tag >>> 3, tag & 7)) reader.skipType(tag & 7, depth, tag >>> 3);
      }
      if (reader.pos > reader.len) throw truncated();
    }
  }

  #collect(message: MessageInfo, ranges: Ranges, depth: number): Occurrences {
    const found: Occurrences = new Map();
    let oneofs: Map<protobuf.OneOf, FieldInfo> | undefined;
    const add = (info: FieldInfo, value: unknown): void => {
      if (value === undefined) return;
      const values = found.get(info);
      if (values === undefined) found.set(info, [value]);
      else values.push(value);
      const { partOf } = info.field;
      if (partOf === null) return;
      const previous = (oneofs ??= new Map<protobuf.OneOf, FieldInfo>()).get(partOf);
      if (previous !== undefined && previous !== info) found.delete(previous);
      oneofs.set(partOf, info);
    };
    this.#scan(ranges, depth, (number, wireType) => {
      const info = message.byNumber.get(number);
      if (info === undefined) return false;
      if (info.isPackable && wireType === WireType.lengthDelimited) this.#packed(() => add(info, this.#scalar(info)));
      else if (wireType !== (info.key === null ? info.wireType : WireType.lengthDelimited))
        throw wrongWireType(info.field, wireType);
      else if (info.key === null && info.kind !== 'message') add(info, this.#scalar(info));
      else
        for (const position of wireType === WireType.startGroup ? this.#group(number, depth) : this.#range()) add(info, position);
      return true;
    });
    return found;
  }

  #packed(readItem: () => void): void {
    const reader = this.#in;
    const { len } = reader;
    [reader.pos, reader.len] = this.#range();
    while (reader.pos < reader.len) {
      if (++this.#packedItems > maxPackedItems) {
        throw new DataLimitError(`the message's lists have more than ${maxPackedItems} numbers`);
      }
      readItem();
    }
    if (reader.pos > reader.len) throw truncated();
    reader.len = len;
  }

  /** Skips a length-delimited value, and returns the range of its content. */
  #range(): [start: number, end: number] {
    const reader = this.#in;
    const length = reader.size();
    if (length > reader.len - reader.pos) throw truncated();
    reader.pos += length;
    return [reader.pos - length, reader.pos];
  }

  /** Skips a group, and returns the range of its content. */
  #group(number: number, depth: number): Ranges {
    const reader = this.#in;
    const start = reader.pos;
    for (;;) {
      const end = reader.pos;
      const tag = reader.tag();
      if (tag === number * 8 + WireType.endGroup) return [start, end];
      reader.skipType(tag & 7, depth + 1, tag >>> 3);
    }
  }

  #field(info: FieldInfo, values: unknown[], depth: number): unknown {
    const { key, field } = info;
    const { resolvedType: type } = field;
    const ranges = values as Ranges;
    if (key !== null) return Object.fromEntries(eachRange(ranges, (range) => this.#entry(info, key, range, depth)).flat());
    if (!(type instanceof protobuf.Type)) return field.repeated ? values : values.at(-1);
    return field.repeated
      ? eachRange(ranges, (range) => this.message(type, range, depth + 1))
      : this.message(type, ranges, depth + 1);
  }

  /**
   * Decodes one map entry, and returns it as a one-element list. Returns an empty list if the entry's value is a number that its
   * closed enum does not declare.
   */
  #entry(info: FieldInfo, keyType: ValueType, range: Ranges, depth: number): [string, unknown][] {
    const { resolvedType: type } = info.field;
    let key = zeroOf(keyType.kind);
    let value = type instanceof protobuf.Enum ? enumJson(type, firstNumberOf(type)) : zeroOf(info.kind);
    const parts: Ranges = [];
    this.#scan(range, depth, (number, wireType) => {
      if (number > 2) return false;
      if (wireType !== (number === 1 ? keyType : info).wireType) throw wrongWireType(info.field, wireType);
      if (number === 1) key = this.#scalar(keyType);
      else if (type instanceof protobuf.Type) pushAll(parts, this.#range());
      else value = this.#scalar(info);
      return true;
    });
    if (type instanceof protobuf.Type) value = this.message(type, parts, depth + 1);
    return value === undefined ? [] : [[String(key), value]];
  }

  /** Returns undefined for a number that a closed enum does not declare, which Protobuf treats as an unknown field. */
  #scalar({ kind, field }: ValueType): unknown {
    const reader = this.#in;
    switch (kind) {
      case 'string':
        try {
          return exactText(reader.bytes());
        } catch (error) {
          throw new InvalidDataError(`${field.fullName.slice(1)}: ${errorMessageOf(error)}`);
        }
      case 'bytes': {
        const bytes = reader.bytes();
        return protobuf.util.base64.encode(bytes, 0, bytes.length);
      }
      case 'float':
        return floatJson(reader.float());
      case 'double':
        return doubleJson(reader.double());
      case 'enum': {
        const type = field.resolvedType as protobuf.Enum;
        const number = reader.int32();
        return isUndeclaredInClosedEnum(type, number) ? undefined : enumJson(type, number);
      }
      default: {
        // The reader has a method for each scalar type. Those for 64 bits return an object that prints as the exact integer.
        const value = reader[kind as 'int32']();
        return kind.endsWith('64') ? String(value) : value;
      }
    }
  }
}

function eachRange<T>(ranges: Ranges, convert: (range: Ranges) => T): T[] {
  return Array.from({ length: ranges.length / 2 }, (_, index) => convert(ranges.slice(2 * index, 2 * index + 2)));
}

function wrongWireType({ fullName }: protobuf.ReflectionObject, wireType: number): InvalidDataError {
  return new InvalidDataError(`${fullName.slice(1)}: wire type ${wireType} does not match the declared type`);
}

function truncated(): InvalidDataError {
  return new InvalidDataError('the data is truncated');
}
