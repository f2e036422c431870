/**
 * Reorders a .proto file as Confluent's registry does when it prints one. A migrated schema is stored in that order, and the
 * order of its source is lost.
 */
import { fieldDeclaredTypes } from './nested-order.ts';
import type { ProtoEnum, ProtoFile, ProtoMessage } from './proto-file.ts';
import { sortFile } from './sort-file.ts';

/** Moves the types that maps and groups declare ahead of the other nested messages. */
export function inConfluentOrder(file: ProtoFile): ProtoFile {
  return { ...file, messageType: file.messageType.map(withFieldsFirst) };
}

/**
 * Reorders a file as Confluent's registry does with `normalize=true`, which also sorts it. Unlike {@link sortFile}, this can
 * change an enum's default and the order of its aliases.
 */
export function inConfluentNormalOrder(file: ProtoFile): ProtoFile {
  const sorted = sortFile(file);
  return { ...sorted, messageType: sorted.messageType.map(normalMessage), enumType: sorted.enumType.map(normalEnum) };
}

function withFieldsFirst(message: ProtoMessage): ProtoMessage {
  return { ...message, nestedType: printedTypes(message).map(withFieldsFirst) };
}

function normalMessage(message: ProtoMessage): ProtoMessage {
  return { ...message, nestedType: printedTypes(message).map(normalMessage), enumType: message.enumType.map(normalEnum) };
}

function printedTypes(message: ProtoMessage): readonly ProtoMessage[] {
  const { entries, groups } = fieldDeclaredTypes(message);
  return [...new Set([...entries, ...groups, ...message.nestedType])];
}

function normalEnum(one: ProtoEnum): ProtoEnum {
  return { ...one, value: one.value.toSorted((a, b) => a.number - b.number || (a.name < b.name ? -1 : 1)) };
}
