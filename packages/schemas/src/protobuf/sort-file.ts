/**
 * Sorts a .proto file into canonical order, so that equivalent files have the same text. Messages, enums and services keep
 * their order, because records identify their message type by index.
 */
import { grouped } from '@jackdaw/base';
import { isMapEntry, type ProtoEnum, type ProtoField, type ProtoFile, type ProtoMessage, type Range } from './proto-file.ts';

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
  // Maps and groups are printed with the fields, so their nested types come first.
  const groups = new Set(
    field.filter(({ type }) => type === 'TYPE_GROUP').map(({ typeName = '' }) => typeName.slice(typeName.lastIndexOf('.') + 1)),
  );
  const isOfField = (one: ProtoMessage): boolean => isMapEntry(one) || groups.has(one.name);
  const nestedType = [...message.nestedType.filter(isOfField), ...message.nestedType.filter((one) => !isOfField(one))];
  return {
    ...message,
    field: field.map((one) => (one.oneofIndex === undefined ? one : { ...one, oneofIndex: places.get(one.oneofIndex) })),
    oneofDecl: old.flatMap((i) => message.oneofDecl[i] ?? []),
    nestedType: nestedType.map(sortMessage),
    enumType: message.enumType.map(sortEnum),
    extension: sortFields(message.extension),
    extensionRange: sortRanges(message.extensionRange),
    reservedRange: sortRanges(message.reservedRange),
    reservedName: [...message.reservedName].sort(),
  };
}

function sortFields(fields: readonly ProtoField[]): readonly ProtoField[] {
  return [...grouped(fields, ({ extendee }) => extendee).values()].flatMap((part) => part.sort((a, b) => a.number - b.number));
}

function sortRanges(ranges: readonly Range[]): readonly Range[] {
  return [...ranges].sort((a, b) => a.start - b.start);
}

function sortEnum(one: ProtoEnum): ProtoEnum {
  return {
    ...one,
    value: [...one.value].sort((a, b) => a.number - b.number || (a.name < b.name ? -1 : 1)),
    reservedRange: sortRanges(one.reservedRange),
    reservedName: [...one.reservedName].sort(),
  };
}
