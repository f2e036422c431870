/**
 * Encodes and decodes Protobuf payloads: the message type's index path in the file, followed by the message. The JSON uses
 * Protobuf's standard mapping and includes default values, as Confluent's console consumer does.
 */
import protobuf from 'protobufjs';
import protojson from 'protobufjs/ext/protojson.js';
import { errorMessageOf } from '@jackdaw/base';
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { importedFiles } from '../protobuf/imported-files.ts';
import { joined } from '../protobuf/names.ts';
import type { ProtoMessage } from '../protobuf/proto-file.ts';
import { storedProtobufFormat } from '../protobuf/protobuf-format.ts';
import { readText } from '../protobuf/read-text.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import type { DataForm } from './data-form.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { alwaysReadableBytesOf } from './protobuf-expansion.ts';
import { mayBePacked, packedItemsIn } from './protobuf-packed.ts';

/** The maximum nesting depth of message types in an index path. */
const maxNesting = 32;
/**
 * The maximum number of fields in a decoded record. Unset fields count too, because an empty message can have thousands of
 * defaults.
 */
const maxFields = 5_000_000;
/** The maximum number of default values added to a record's JSON. Further ones are omitted, which does not change the meaning. */
const maxDefaults = 100_000;
const maxQuickFields = 50_000;
/**
 * The maximum number of packed items, of which there can be one per byte. Growing a larger array would exhaust a worker
 * thread's memory.
 */
const maxPackedItems = 1_300_000;

export function protobufData(text: string, imports: Imports, effort: Effort): DataForm {
  const messages = new Messages(text, imports);
  // The library initializes every field of every message, so the work is estimated before it begins.
  const expectAffordable = (messageCount: number): void => {
    if (effort === 'quick' && messageCount * messages.mostFields > maxQuickFields) throw new NotQuickError();
  };
  const decoded = (bytes: Uint8Array): { readonly type: protobuf.Type; readonly json: unknown } => {
    // A nested message takes at least two bytes.
    expectAffordable(1 + bytes.length / 2);
    const reader = new ByteReader(bytes);
    const type = messages.at(readPath(reader));
    return asInvalidData(() => {
      const data = reader.rest();
      if (messages.hasPackedFields && data.length > maxPackedItems && packedItemsIn(type, data) > maxPackedItems) {
        throw new InvalidDataError(`the message's lists have more than ${maxPackedItems} numbers`);
      }
      const message = type.decode(data);
      if (fieldsIn(type, message) > maxFields) throw new InvalidDataError(`the message has more than ${maxFields} fields`);
      return { type, json: protojson.toJson(type, message) as unknown };
    });
  };
  // Records are always written as the file's first message type.
  const writtenPath = [0];
  const prefix = pathBytes(writtenPath);
  let writtenType: protobuf.Type | undefined;
  let alwaysReadableBytes: number | undefined;
  return {
    encode(json) {
      if (effort === 'quick') expectAffordable(objectsIn(json));
      const type = (writtenType ??= messages.at(writtenPath));
      return asInvalidData(() => {
        const message = messageOf(type, hasBigint(json) ? withoutBigints(json) : json);
        return joinedBytes(prefix, type.encode(message).finish());
      });
    },
    isSurelyReadable(bytes) {
      alwaysReadableBytes ??= alwaysReadableBytesOf(messages.at(writtenPath), defaultsLengthOf);
      return bytes.length <= alwaysReadableBytes;
    },
    decode(bytes) {
      const { type, json } = decoded(bytes);
      return asInvalidData(() => new Defaults().added(type, json));
    },
    decodeSparse(bytes) {
      const { json } = decoded(bytes);
      return { json, maxDefaultsLength: objectsIn(json) * messages.mostDefaultsLength };
    },
  };
}

/** Looks up a file's message types by index path. */
class Messages {
  /** The number of fields in the largest message type. */
  readonly mostFields: number;
  /** The most characters that defaults add to the JSON of one message. */
  readonly mostDefaultsLength: number;
  readonly hasPackedFields: boolean;
  readonly #root = new protobuf.Root();
  readonly #space: string;
  readonly #messages: readonly ProtoMessage[];

  constructor(given: string, imports: Imports) {
    const { text } = storedProtobufFormat.parse(given, imports);
    const file = readText(text);
    this.#space = file.package ?? '';
    this.#messages = file.messageType;
    try {
      const texts = new Set([text, ...importedFiles(file.dependency, imports).map((one) => one.text)]);
      for (const one of texts) protobuf.parse(one, this.#root, { keepCase: true });
      this.#root.resolveAll();
      const types = typesIn(this.#root);
      this.mostFields = types.reduce((most, { fieldsArray }) => Math.max(most, fieldsArray.length), 0);
      this.mostDefaultsLength = types.reduce((most, type) => Math.max(most, defaultsLengthOf(type)), 0);
      this.hasPackedFields = types.some(({ fieldsArray }) => fieldsArray.some(mayBePacked));
    } catch (error) {
      throw new InvalidSchemaError(`the schema cannot be used to read data: ${errorMessageOf(error)}`);
    }
  }

  /** Returns the message type at the index path. Throws an {@link InvalidDataError} if there is none. */
  at(path: readonly number[]): protobuf.Type {
    let name = this.#space;
    let messages = this.#messages;
    for (const index of path) {
      const message = messages[index];
      if (message === undefined) throw new InvalidDataError(`the schema has no message type with the index ${path.join('.')}`);
      name = joined(name, message.name);
      messages = message.nestedType;
    }
    const found = this.#root.lookup(name, [protobuf.Type]);
    if (found instanceof protobuf.Type) return found;
    throw new InvalidDataError(`the record's type ${name} is a map entry, not a message`);
  }
}

function typesIn(namespace: protobuf.NamespaceBase): protobuf.Type[] {
  const inner = namespace.nestedArray.filter((one) => one instanceof protobuf.Namespace).flatMap(typesIn);
  return namespace instanceof protobuf.Type ? [namespace, ...inner] : inner;
}

function objectsIn(json: unknown): number {
  if (typeof json !== 'object' || json === null) return 0;
  return Object.values(json).reduce((sum: number, value) => sum + objectsIn(value), 1);
}

/** Encodes an index path. The common case, the file's first message type, is a single zero byte. */
function pathBytes(path: readonly number[]): Uint8Array {
  const writer = new ByteWriter();
  const isFirst = path.length === 1 && path[0] === 0;
  if (!isFirst) writer.long(path.length);
  for (const index of path) writer.long(index);
  return writer.written();
}

function readPath(reader: ByteReader): readonly number[] {
  const length = reader.long();
  if (length === 0) return [0];
  if (length < 0 || length > maxNesting) throw new InvalidDataError(`the message index has an invalid length ${length}`);
  return Array.from({ length: Number(length) }, () => Number(reader.long()));
}

function joinedBytes(first: Uint8Array, second: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(first.length + second.length);
  bytes.set(first);
  bytes.set(second, first.length);
  return bytes;
}

/** Runs `work` and converts any protobufjs error, whose message names the field, into an InvalidDataError. */
function asInvalidData<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new InvalidDataError(errorMessageOf(error).replace(/^\./, '').slice(0, 300));
  }
}

function messageOf(type: protobuf.Type, json: unknown): protobuf.Message<object> {
  try {
    return protojson.fromJson(type, json);
  } catch (error) {
    if (!(error instanceof Error) || error.message !== noBase64 || typeof json !== 'object' || json === null) throw error;
    // The library's error does not name the field, so find it by converting each field separately.
    for (const [name, value] of Object.entries<unknown>({ ...json })) {
      try {
        protojson.fromJson(type, { [name]: value });
      } catch {
        throw new InvalidDataError(`${type.fullName}.${name}: the value is not valid base64`);
      }
    }
    throw error;
  }
}

/** The protobufjs error message for invalid base64. */
const noBase64 = 'invalid encoding';

function fieldsIn(type: protobuf.Type, message: object): number {
  let count = type.fieldsArray.length;
  for (const [name, value] of Object.entries(message) as [string, unknown][]) {
    const field = Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
    if (!(field?.resolvedType instanceof protobuf.Type) || typeof value !== 'object' || value === null) continue;
    const messages: readonly object[] = field.repeated || field.map ? Object.values(value) : [value];
    for (const inner of messages) count += fieldsIn(field.resolvedType, inner);
  }
  return count;
}

function hasBigint(json: unknown): boolean {
  return typeof json === 'object' && json !== null ? Object.values(json).some(hasBigint) : typeof json === 'bigint';
}

/** Converts bigints to strings, which Protobuf's JSON mapping accepts for integers. */
function withoutBigints(json: unknown): unknown {
  if (typeof json === 'bigint') return String(json);
  if (Array.isArray(json)) return json.map(withoutBigints);
  if (typeof json !== 'object' || json === null) return json;
  return Object.fromEntries(Object.entries(json).map(([name, value]) => [name, withoutBigints(value)]));
}

class Defaults {
  #left = maxDefaults;

  /** Returns the JSON of a message with default values added for its unset fields. */
  added(type: protobuf.Type, json: unknown): unknown {
    // Well-known types have special JSON mappings.
    if (type.fullName.startsWith('.google.protobuf.') || typeof json !== 'object' || json === null) return json;
    const given = new Map(Object.entries(json));
    const fields = type.fieldsArray.flatMap((field): [string, unknown][] => {
      const name = field.jsonName ?? field.name;
      if (given.has(name)) return [[name, this.#within(field, given.get(name))]];
      const value = defaultOf(field);
      return value === undefined || --this.#left < 0 ? [] : [[name, value]];
    });
    return { ...json, ...Object.fromEntries(fields) };
  }

  #within({ resolvedType, repeated, map }: protobuf.Field, value: unknown): unknown {
    if (!(resolvedType instanceof protobuf.Type)) return value;
    if (repeated && Array.isArray(value)) return value.map((item) => this.added(resolvedType, item));
    if (!map || typeof value !== 'object' || value === null) return this.added(resolvedType, value);
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, this.added(resolvedType, item)]));
  }
}

function defaultsLengthOf({ fieldsArray }: protobuf.Type): number {
  return fieldsArray.reduce((sum, field) => sum + JSON.stringify([field.jsonName ?? field.name, defaultOf(field)]).length, 0);
}

/** Returns a field's default JSON value, or undefined if the field has explicit presence. */
function defaultOf(field: protobuf.Field): unknown {
  if (field.map) return {};
  if (field.repeated) return [];
  if (field.hasPresence || field.resolvedType instanceof protobuf.Type) return undefined;
  if (field.resolvedType instanceof protobuf.Enum) return field.resolvedType.valuesById[0] ?? 0;
  if (field.type === 'bool') return false;
  if (field.type === 'string' || field.type === 'bytes') return '';
  return field.type.endsWith('64') ? '0' : 0;
}
