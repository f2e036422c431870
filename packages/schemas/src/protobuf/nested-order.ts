/**
 * Orders a message's members without changing the index of any nested message, by which records identify their type. Map fields
 * and groups declare nested types too, so their positions matter.
 */
import { isMapEntry, type ProtoField, type ProtoMessage } from './proto-file.ts';

/** Returns the nested types with the map entries ordered by field number. Entries only trade places with each other. */
export function withSortedMapEntries({ field, nestedType }: ProtoMessage): readonly ProtoMessage[] {
  const numbers = new Map(field.map(({ typeName, number }) => [lastPart(typeName), number]));
  const entries = nestedType.filter(isMapEntry).sort((a, b) => (numbers.get(b.name) ?? 0) - (numbers.get(a.name) ?? 0));
  return nestedType.map((one) => (isMapEntry(one) ? (entries.pop() ?? one) : one));
}

/** Returns the nested types that a message's maps and groups declare. The groups are in the order of their fields. */
export function fieldDeclaredTypes({
  field,
  nestedType,
}: ProtoMessage): Readonly<Record<'entries' | 'groups', readonly ProtoMessage[]>> {
  const byName = new Map(nestedType.map((one) => [one.name, one]));
  const groups = field.flatMap(({ type, typeName }) => (type === 'TYPE_GROUP' ? (byName.get(lastPart(typeName)) ?? []) : []));
  return { entries: nestedType.filter(isMapEntry), groups };
}

/** Maps each map field and group to the type that it declares. `scope` is the full name of their parent, with a leading dot. */
export function declaredTypes(
  fields: readonly ProtoField[],
  messages: readonly ProtoMessage[],
  scope: string,
): ReadonlyMap<ProtoField, ProtoMessage> {
  const byName = new Map(messages.map((message) => [message.name, message]));
  const declared = new Map<ProtoField, ProtoMessage>();
  for (const field of fields) {
    const type = byName.get(lastPart(field.typeName));
    if (type === undefined || field.typeName !== `${scope}.${type.name}`) continue;
    if (field.type === 'TYPE_GROUP' || isMapEntry(type)) declared.set(field, type);
  }
  return declared;
}

/**
 * Returns the nested messages, map fields and groups that must be printed after the ordinary fields, in an order that preserves
 * each nested type's index. Maps and groups at the start of that order are omitted if printing them among `fields` already gives
 * them the right index.
 */
export function lateMembers(
  fields: readonly ProtoField[],
  messages: readonly ProtoMessage[],
  declared: ReadonlyMap<ProtoField, ProtoMessage>,
): readonly (ProtoField | ProtoMessage)[] {
  const fieldOf = new Map(Array.from(declared, ([field, type]) => [type, field]));
  const members = messages.map((one) => fieldOf.get(one) ?? one);
  let early = 0;
  for (const field of fields) if (field === members[early]) early++;
  return members.slice(early);
}

export function lastPart(name = ''): string {
  return name.slice(name.lastIndexOf('.') + 1);
}
