/**
 * Finds the message type that a record's index path denotes.
 *
 * Confluent's serializers disagree about the entry types that map fields declare. Python's counts them among the nested types,
 * JavaScript's skips them, and Java's does either, depending on its configuration. A path can therefore denote two types.
 */
import protobuf from 'protobufjs';
import { joined } from '../protobuf/names.ts';
import { isMapEntry, type ProtoFile } from '../protobuf/proto-file.ts';
import { InvalidDataError } from './invalid-data-error.ts';
import { messageInfoOf, WireType } from './protobuf-fields.ts';

/** Returns the full names of the types that the path can denote: none, one or two. */
export function messageNamesAt(file: ProtoFile, path: readonly number[]): readonly string[] {
  const counting = nameAt(file, path, { countsMapEntries: true });
  const skipping = path.length === 1 ? counting : nameAt(file, path, { countsMapEntries: false });
  return (counting === skipping ? [counting] : [counting, skipping]).filter((name) => name !== undefined);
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

/** Returns the only type that declares all fields of the payload. Throws an {@link InvalidDataError} if both or neither do. */
export function onlyMatchingType(types: readonly protobuf.Type[], payload: Uint8Array): protobuf.Type {
  const [match, other] = types.filter((type) => declaresAllFields(type, payload));
  if (match !== undefined && other === undefined) return match;
  const names = types.map(({ fullName }) => fullName.slice(1)).join(' or ');
  throw new InvalidDataError(
    `the record's message index can mean ${names}, because serializers disagree on whether map fields count; ` +
      'declare nested messages before map fields, or at the top level',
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
