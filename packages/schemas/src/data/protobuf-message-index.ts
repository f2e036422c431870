/**
 * Finds the message type that a record's index path denotes.
 *
 * Confluent's serializers disagree about the entry types that map fields declare. Python's counts them among the nested types,
 * JavaScript's skips them, and Java's does either, depending on its configuration. Confluent's registry also
 * stores maps and groups ahead of the nested messages, wherever the source has them. A path can therefore denote several types.
 */
import protobuf from 'protobufjs';
import { joined } from '../protobuf/names.ts';
import { fieldDeclaredTypes } from '../protobuf/nested-order.ts';
import { isMapEntry, type ProtoFile, type ProtoMessage } from '../protobuf/proto-file.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { messageInfoOf, WireType } from './protobuf-fields.ts';

const maxShownTypes = 10;

/**
 * Returns the full names of the message types that an index path can denote. The type found by counting map entries in their
 * stored positions comes first.
 */
export function messageNamesAt(file: ProtoFile, path: readonly number[]): readonly string[] {
  const counting = nameAt(file, path, { countsMapEntries: true });
  const names =
    path.length === 1 ? [counting] : [counting, nameAt(file, path, { countsMapEntries: false }), ...namesInAnySource(file, path)];
  return [...new Set(names)].filter((name) => name !== undefined);
}

/**
 * Returns the types that the index path could denote in the original source of this file. Confluent's registry reorders nested
 * types when it stores a file, so every source order that it would turn into this file is considered.
 */
function namesInAnySource(file: ProtoFile, [first = 0, ...rest]: readonly number[]): readonly string[] {
  let found = file.messageType
    .slice(first, first + 1)
    .map((message) => ({ message, name: joined(file.package ?? '', message.name) }));
  for (const index of rest) {
    found = found.flatMap((parent) =>
      nestedInAnySource(parent.message, index).map((message) => ({ message, name: joined(parent.name, message.name) })),
    );
  }
  return first < 0 ? [] : found.map(({ name }) => name);
}

function nestedInAnySource(parent: ProtoMessage, index: number): readonly ProtoMessage[] {
  const { nestedType } = parent;
  const atIndex = nestedType[index];
  if (atIndex === undefined) return [];
  const { entries, groups } = fieldDeclaredTypes(parent);
  const declared = new Set([...entries, ...groups]);
  const mayBeReordered = nestedType.slice(0, declared.size).every((one) => declared.has(one));
  if (!mayBeReordered || declared.size === nestedType.length) return isMapEntry(atIndex) ? [] : [atIndex];
  // In the original source, any number of the maps and groups may have preceded a nested message and raised its index. Return
  // every type that could have had this index.
  return [...groups, ...nestedType.slice(Math.max(index, declared.size), index + declared.size + 1)];
}

function nameAt(
  file: ProtoFile,
  path: readonly number[],
  { countsMapEntries }: { readonly countsMapEntries: boolean },
): string | undefined {
  let name = file.package ?? '';
  let messages = file.messageType;
  for (const index of path) {
    const message = (countsMapEntries ? messages : messages.filter((one) => !isMapEntry(one)))[index];
    if (message === undefined || isMapEntry(message)) return undefined;
    name = joined(name, message.name);
    messages = message.nestedType;
  }
  return name;
}

/** Returns the only type that declares all fields of the payload. Throws an {@link InvalidDataError} if several or none do. */
export function onlyMatchingType(types: readonly protobuf.Type[], payload: Uint8Array): protobuf.Type {
  const [match, other] = types.filter((type) => declaresAllFields(type, payload));
  if (match !== undefined && other === undefined) return match;
  const names = types
    .slice(0, maxShownTypes)
    .map(({ fullName }) => fullName.slice(1))
    .join(' or ');
  throw new InvalidDataError(
    `the record's message index can mean ${names}, and its fields do not tell which. The stored schema has maps or groups ` +
      "before these messages, as Confluent's registry prints every file, and serializers count them differently. " +
      'Read existing records as bytes. For new ones, register a source that declares nested messages first, and set "version" ' +
      "to the subject's next version so that it is stored in that order",
  );
}

function declaresAllFields(type: protobuf.Type, payload: Uint8Array): boolean {
  const { byNumber } = messageInfoOf(type, 0);
  const reader = new protobuf.Reader(payload);
  try {
    while (reader.pos < reader.len) {
      const tag = reader.tag();
      const info = byNumber.get(tag >>> 3);
      if (info === undefined) return false;
      const isDelimited = (tag & 7) === WireType.lengthDelimited;
      const hasWireType = info.key === null ? (tag & 7) === info.wireType || (isDelimited && info.isPackable) : isDelimited;
      if (!hasWireType) return false;
      reader.skipType(tag & 7, 0, tag >>> 3);
    }
    return true;
  } catch {
    throw new InvalidDataError('the data is truncated or malformed');
  }
}
