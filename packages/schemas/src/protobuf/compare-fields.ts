/**
 * Finds the differences between two versions of a field. Its type may change only to a wire-compatible one:
 * https://protobuf.dev/programming-guides/proto3/#updating
 */
import type { Comparison, NamedFile } from './comparison.ts';
import type { DifferenceKind } from './differences.ts';
import { isMapEntry, type ProtoField } from './proto-file.ts';

interface Pair {
  readonly original: ProtoField;
  readonly update: ProtoField;
}

export function compareFields(comparison: Comparison, path: string, { original, update }: Pair): void {
  if (original.name !== update.name) comparison.found.push({ kind: 'FIELD_NAME_CHANGED', path });
  // Like Confluent's registry, compare labels only if both fields have an explicit one.
  const [old, now] = [original.writtenLabel, update.writtenLabel];
  const kinds = compareTypes(comparison, { original, update }, old !== undefined && now !== undefined && old !== now);
  for (const kind of kinds) comparison.found.push({ kind, path });
}

function compareTypes(comparison: Comparison, pair: Pair, isLabelChanged: boolean): readonly DifferenceKind[] {
  const [old, now] = [shapeOf(pair.original, comparison.original), shapeOf(pair.update, comparison.update)];
  if (old.kind === 'map' && now.kind === 'map') {
    return old.parts.flatMap((original, i) => {
      const update = now.parts[i];
      return update === undefined ? [] : compareTypes(comparison, { original, update }, false);
    });
  }
  if (old.kind === 'message' && now.kind === 'message') return compareMessageTypes(comparison, pair);
  if (old.kind !== 'scalar' || now.kind !== 'scalar') return ['FIELD_KIND_CHANGED'];
  if (old.group !== now.group) return ['FIELD_SCALAR_KIND_CHANGED'];
  if (!isLabelChanged) return [];
  return [old.group === 'text' ? 'FIELD_STRING_OR_BYTES_LABEL_CHANGED' : 'FIELD_NUMERIC_LABEL_CHANGED'];
}

type Shape =
  | { readonly kind: 'scalar'; readonly group: string }
  | { readonly kind: 'message' }
  | { readonly kind: 'map'; readonly parts: readonly ProtoField[] };

function shapeOf(field: ProtoField, { names }: NamedFile): Shape {
  if (field.type !== 'TYPE_MESSAGE' && field.type !== 'TYPE_GROUP')
    return { kind: 'scalar', group: groups[field.type] ?? field.type };
  const declared = names.get((field.typeName ?? '').slice(1));
  const isMap = declared?.kind === 'message' && isMapEntry(declared.message);
  return isMap ? { kind: 'map', parts: declared.message.field } : { kind: 'message' };
}

/** Groups of wire-compatible scalar types. An unlisted type is compatible only with itself. */
const groups: Readonly<Record<string, string>> = {
  TYPE_INT32: 'number',
  TYPE_INT64: 'number',
  TYPE_UINT32: 'number',
  TYPE_UINT64: 'number',
  TYPE_BOOL: 'number',
  TYPE_ENUM: 'number',
  TYPE_SINT32: 'signed',
  TYPE_SINT64: 'signed',
  TYPE_STRING: 'text',
  TYPE_BYTES: 'text',
  TYPE_FIXED32: 'four bytes',
  TYPE_SFIXED32: 'four bytes',
  TYPE_FIXED64: 'eight bytes',
  TYPE_SFIXED64: 'eight bytes',
};

/**
 * Compares two message-typed fields by type name, ignoring the package. If either type is imported, queues the pair for a
 * comparison of their fields. Types declared in the old and new files need no queueing, because the file comparison covers them.
 */
function compareMessageTypes({ original, update, imported }: Comparison, pair: Pair): readonly DifferenceKind[] {
  const old = original.names.get((pair.original.typeName ?? '').slice(1));
  const now = update.names.get((pair.update.typeName ?? '').slice(1));
  if (old === undefined && now === undefined && pair.original.typeName === pair.update.typeName) return [];
  if (old?.kind !== 'message' || now?.kind !== 'message' || old.localName !== now.localName) return ['FIELD_NAMED_TYPE_CHANGED'];
  const key = `${pair.original.typeName} ${pair.update.typeName}`;
  if ((old.isImported || now.isImported) && !imported.has(key)) {
    imported.set(key, { path: now.localName.replaceAll('.', '/'), original: old.message, update: now.message });
  }
  return [];
}
