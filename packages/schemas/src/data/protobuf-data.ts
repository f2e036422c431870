/**
 * Encodes and decodes Protobuf payloads: the message type's index path in the file, followed by the message. The JSON uses
 * Protobuf's standard mapping and includes default values, as Confluent's console consumer does.
 */
import protobuf from 'protobufjs';
import { errorMessageOf } from '@jackdaw/base';
import type { Imports } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { importedFiles } from '../protobuf/imported-files.ts';
import { hasProtoName } from '../protobuf/literals.ts';
import { joined } from '../protobuf/names.ts';
import { isMapEntry, type ProtoFile, type ProtoMessage } from '../protobuf/proto-file.ts';
import { storedProtobufFormat } from '../protobuf/protobuf-format.ts';
import { readText } from '../protobuf/read-text.ts';
import { loadFiles } from '../protobuf/reflection.ts';
import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import type { DataForm } from './data-form.ts';
import { NotQuickError, type Effort } from './data-limits.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { decodeProtobuf, defaultOf } from './protobuf-decode.ts';
import { encodeProtobuf } from './protobuf-encode.ts';
import { alwaysReadableBytesOf } from './protobuf-expansion.ts';
import { messageNamesAt, onlyMatchingType } from './protobuf-message-index.ts';

/** The maximum nesting depth of message types in an index path. */
const maxNesting = 32;
const maxQuickFields = 50_000;

export function protobufData(text: string, imports: Imports, effort: Effort, message?: string): DataForm {
  const messages = new Messages(text, imports);
  // Converting a message can take time proportional to the number of fields in its type. A `quick` codec, which runs on the event
  // loop, therefore estimates the work first and throws if it is too much.
  const expectAffordable = (messageCount: number): void => {
    if (effort === 'quick' && messageCount * messages.mostFields > maxQuickFields) throw new NotQuickError();
  };
  const decoded = (bytes: Uint8Array, hasDefaults: boolean): unknown => {
    // A nested message takes at least two bytes.
    expectAffordable(1 + bytes.length / 2);
    const reader = new ByteReader(bytes);
    const types = messages.at(readPath(reader));
    const payload = reader.rest();
    const type = types.length === 1 ? types[0] : onlyMatchingType(types, payload);
    return decodeProtobuf(type, payload, { types: messages.byName, hasDefaults });
  };
  const writtenPath = message === undefined ? [0] : messages.pathOf(message);
  const prefix = pathBytes(writtenPath);
  let writtenTypes: MessageCandidates | undefined;
  const written = (): MessageCandidates => (writtenTypes ??= messages.at(writtenPath));
  let alwaysReadableBytes: number | undefined;
  return {
    recordName: () => written()[0].fullName.slice(1),
    encode(json) {
      if (effort === 'quick') expectAffordable(objectsIn(json));
      const types = written();
      const payload = encodeProtobuf(types[0], json, messages.byName);
      // Reject a record that a reader could take for another message.
      if (types.length > 1) onlyMatchingType(types, payload);
      return joinedBytes(prefix, payload);
    },
    isSurelyReadable(bytes) {
      alwaysReadableBytes ??= alwaysReadableBytesOf(written()[0], defaultsLengthOf);
      return bytes.length <= alwaysReadableBytes;
    },
    decode: (bytes) => decoded(bytes, true),
    decodeSparse(bytes) {
      const json = decoded(bytes, false);
      return { json, maxDefaultsLength: objectsIn(json) * messages.mostDefaultsLength };
    },
  };
}

/**
 * The message types that an index path can denote, since serializers differ on whether map entry types have an index. If counting
 * map entries, as `pathOf` does, gives a valid type, that type is first.
 */
type MessageCandidates = readonly [protobuf.Type, ...protobuf.Type[]];

/** Looks up a file's message types by index path. */
class Messages {
  /** The number of fields in the largest message type. */
  readonly mostFields: number;
  /** The most characters that defaults add to the JSON of one message. */
  readonly mostDefaultsLength: number;
  /** All message types, including imported ones, by full name without a leading dot. */
  readonly byName: ReadonlyMap<string, protobuf.Type>;
  readonly #root = new protobuf.Root();
  readonly #space: string;
  readonly #file: ProtoFile;

  constructor(given: string, imports: Imports) {
    const { text } = storedProtobufFormat.parse(given, imports);
    const file = readText(text);
    this.#space = file.package ?? '';
    this.#file = file;
    try {
      const files = [{ text, file }, ...importedFiles(file.dependency, imports).filter((one) => one.text !== text)];
      if (files.some((one) => hasProtoName(one.text))) throw new Error('the name __proto__ is not supported');
      loadFiles(this.#root, files);
      const types = typesIn(this.#root);
      this.mostFields = types.reduce((most, { fieldsArray }) => Math.max(most, fieldsArray.length), 0);
      this.mostDefaultsLength = types.reduce((most, type) => Math.max(most, defaultsLengthOf(type)), 0);
      this.byName = new Map(types.map((type) => [type.fullName.slice(1), type]));
    } catch (error) {
      throw new InvalidSchemaError(`the schema cannot be used to read data: ${errorMessageOf(error)}`);
    }
  }

  /** Returns the index path of a message type of this file. The package may be left out of the name. */
  pathOf(name: string): readonly number[] {
    const paths = new Map<string, readonly number[]>();
    const addAll = (messages: readonly ProtoMessage[], parent: string, parentPath: readonly number[]): void => {
      for (const [index, message] of messages.entries()) {
        const [fullName, path] = [joined(parent, message.name), [...parentPath, index]];
        // Map entries have an index, but are not types of their own.
        if (!isMapEntry(message)) paths.set(fullName, path);
        addAll(message.nestedType, fullName, path);
      }
    };
    addAll(this.#file.messageType, this.#space, []);
    const path = paths.get(name) ?? paths.get(joined(this.#space, name));
    if (path !== undefined) return path;
    throw new InvalidSchemaError(
      `the schema has no message ${name.slice(0, 200)}; use one of ${[...paths.keys()].slice(0, 20).join(', ')}`,
    );
  }

  /** Throws an {@link InvalidDataError} if no message type has the index path. */
  at(path: readonly number[]): MessageCandidates {
    const [first, ...others] = messageNamesAt(this.#file, path).flatMap((name) => this.byName.get(name) ?? []);
    if (first === undefined) throw new InvalidDataError(`the schema has no message type with the index ${path.join('.')}`);
    return [first, ...others];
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

function defaultsLengthOf({ fieldsArray }: protobuf.Type): number {
  return fieldsArray.reduce((sum, field) => sum + JSON.stringify([field.jsonName ?? field.name, defaultOf(field)]).length, 0);
}
