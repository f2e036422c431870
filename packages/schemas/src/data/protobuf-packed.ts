/**
 * Counts the items of a message's packed lists without decoding it. Such a list can have an item for each byte, and the library
 * builds it as one array.
 */
import protobuf from 'protobufjs';

const lengthDelimited = 2;
const startGroup = 3;
const mapValueField = 2;
const maxDepth = 100;

export function mayBePacked({ repeated, type, resolvedType }: protobuf.Field): boolean {
  return repeated && type !== 'string' && type !== 'bytes' && !(resolvedType instanceof protobuf.Type);
}

/**
 * Returns an upper bound on the packed items. Groups, `Any` and very deep messages count as one item per byte. Throws if the
 * bytes are malformed.
 */
export function packedItemsIn(type: protobuf.Type, bytes: Uint8Array, depth = 0): number {
  if (depth > maxDepth || type.fullName === '.google.protobuf.Any') return bytes.length;
  return sumOverFields(bytes, (id, content) => {
    const field = type.fieldsById[id];
    if (field === undefined) return 0;
    if (mayBePacked(field)) return itemsOf(field.type, content);
    const { resolvedType } = field;
    if (!(resolvedType instanceof protobuf.Type)) return 0;
    if (!field.map) return packedItemsIn(resolvedType, content, depth + 1);
    return sumOverFields(content, (part, value) => (part === mapValueField ? packedItemsIn(resolvedType, value, depth + 1) : 0));
  });
}

/** Calls `count` for each length-delimited field. */
function sumOverFields(bytes: Uint8Array, count: (id: number, content: Uint8Array) => number): number {
  const reader = protobuf.Reader.create(bytes);
  let sum = 0;
  while (reader.pos < reader.len) {
    const tag = reader.uint32();
    const wireType = tag & 7;
    if (wireType === startGroup) return bytes.length;
    if (wireType === lengthDelimited) sum += count(tag >>> 3, reader.bytes());
    else reader.skipType(wireType);
  }
  return sum;
}

function itemsOf(type: string, content: Uint8Array): number {
  if (type === 'double' || type.endsWith('fixed64')) return content.length / 8;
  if (type === 'float' || type.endsWith('fixed32')) return content.length / 4;
  // Only the last byte of a varint is below 128.
  return content.reduce((items, byte) => items + Number(byte < 128), 0);
}
