/**
 * Sorts a .proto file into canonical order, so that equivalent files have the same text. Messages, enums and services keep
 * their order, because records identify their message type by index.
 */
import { withSortedMapEntries } from './nested-order.ts';
import type { ProtoEnum, ProtoField, ProtoFile, ProtoMessage, Range } from './proto-file.ts';

export function sortFile(file: ProtoFile): ProtoFile {
  const dependency = [...new Set(file.dependency)].sort();
  const places = (old: readonly number[]): readonly number[] => {
    const names = new Set(old.map((i) => file.dependency[i]));
    return [...dependency.keys()].filter((i) => names.has(dependency[i]));
  };
  return {
    ...file,
    dependency,
    publicDependency: places(file.publicDependency),
    weakDependency: places(file.weakDependency),
    messageType: file.messageType.map(sortMessage),
    enumType: file.enumType.map(sortEnum),
    extension: sortFields(file.extension),
  };
}

function sortMessage(message: ProtoMessage): ProtoMessage {
  const field = sortFields(message.field);
  // Order the oneofs by their first field.
  const old = [...new Set(field.flatMap(({ oneofIndex }) => oneofIndex ?? []))];
  const places = new Map(old.map((index, place) => [index, place]));
  return {
    ...message,
    field: field.map((one) => (one.oneofIndex === undefined ? one : { ...one, oneofIndex: places.get(one.oneofIndex) })),
    oneofDecl: old.flatMap((i) => message.oneofDecl[i] ?? []),
    nestedType: withSortedMapEntries(message).map(sortMessage),
    enumType: message.enumType.map(sortEnum),
    extension: sortFields(message.extension),
    extensionRange: sortRanges(message.extensionRange),
    reservedRange: sortRanges(message.reservedRange),
    reservedName: [...message.reservedName].sort(),
  };
}

function sortFields(fields: readonly ProtoField[]): readonly ProtoField[] {
  return [...Map.groupBy(fields, ({ extendee }) => extendee).values()].flatMap((part) =>
    part.sort((a, b) => a.number - b.number),
  );
}

function sortRanges(ranges: readonly Range[]): readonly Range[] {
  return [...ranges].sort((a, b) => a.start - b.start);
}

function sortEnum(one: ProtoEnum): ProtoEnum {
  return {
    ...one,
    // Sort the enum's values by number, but keep the first in place because it is the default. Values with the same number keep
    // their order, because the first of them is the name used in JSON.
    value: [...one.value.slice(0, 1), ...one.value.slice(1).sort((a, b) => a.number - b.number)],
    reservedRange: sortRanges(one.reservedRange),
    reservedName: [...one.reservedName].sort(),
  };
}
