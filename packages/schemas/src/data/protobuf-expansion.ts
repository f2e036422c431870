/**
 * Bounds the JSON of a Protobuf message by its encoded size, so that an ordinary record need not be decoded again to prove that
 * it can be read.
 */
import protobuf from 'protobufjs';
import { maxDecodedLength } from './data-limits.ts';

/** The most characters that one byte adds apart from names: a number, an escape or a timestamp, and punctuation. */
const maxValueLength = 48;
/** The deepest message nesting for which a size bound is computed. It is well below the 100 levels that the decoder allows. */
const maxDepth = 40;
/** The JSON of these well-known types does not follow from their fields. */
const irregularTypes = /^\.google\.protobuf\.(Any|FieldMask|Struct|Value|ListValue)$/;

interface Expansion {
  /** The most characters of JSON for each encoded byte, including the defaults of nested messages. */
  readonly lengthPerByte: number;
  readonly depth: number;
}

const unbounded: Expansion = { lengthPerByte: Infinity, depth: Infinity };

/**
 * Returns the size up to which every encoded message of this type can be read back, or -1 if its size proves nothing.
 * `defaultsLengthOf` returns the most characters that defaults add to one message.
 */
export function alwaysReadableBytesOf(root: protobuf.Type, defaultsLengthOf: (type: protobuf.Type) => number): number {
  const known = new Map<protobuf.Type, Expansion & { readonly defaultsLength: number }>();
  const expansionOf = (type: protobuf.Type, level: number): Expansion & { readonly defaultsLength: number } => {
    const cached = known.get(type);
    if (cached !== undefined) return cached;
    const defaultsLength = defaultsLengthOf(type);
    // Cache the type as unbounded before visiting its fields. A recursive type then finds this entry, which ends the recursion.
    known.set(type, { ...unbounded, defaultsLength });
    if (irregularTypes.test(type.fullName) || level > maxDepth) return { ...unbounded, defaultsLength };
    const expansion = { lengthPerByte: maxValueLength, depth: 1, defaultsLength };
    for (const { name, jsonName, resolvedType } of type.fieldsArray) {
      let length = maxValueLength + JSON.stringify(jsonName ?? name).length + name.length;
      if (resolvedType instanceof protobuf.Enum) length += longestNameOf(resolvedType);
      else if (resolvedType instanceof protobuf.Type) {
        const inner = expansionOf(resolvedType, level + 1);
        length = Math.max(length + inner.defaultsLength, inner.lengthPerByte);
        expansion.depth = Math.max(expansion.depth, inner.depth + 1);
      }
      expansion.lengthPerByte = Math.max(expansion.lengthPerByte, length);
    }
    known.set(type, expansion);
    return expansion;
  };
  const { lengthPerByte, depth, defaultsLength } = expansionOf(root, 1);
  return depth > maxDepth ? -1 : Math.floor((maxDecodedLength - defaultsLength) / lengthPerByte);
}

const longestNames = new WeakMap<protobuf.Enum, number>();

/** The result is cached, because thousands of fields can share a large enum. */
function longestNameOf(type: protobuf.Enum): number {
  const longest = longestNames.get(type) ?? Object.keys(type.values).reduce((most, name) => Math.max(most, name.length), 0);
  longestNames.set(type, longest);
  return longest;
}
