/**
 * Finds the differences between two .proto files, like Confluent's registry. Fields are matched by number. Imported messages
 * are compared only where a field uses them, and each pair only once, so the work is bounded by the size of the files.
 */
import { NumberMap, NumberSet } from '@jackdaw/base';
import { compareFields } from './compare-fields.ts';
import type { NamedFile, MessagePair, Comparison } from './comparison.ts';
import type { Difference } from './differences.ts';
import { isMapEntry, type ProtoEnum, type ProtoField, type ProtoFile, type ProtoMessage } from './proto-file.ts';

export function compareFiles(original: NamedFile, update: NamedFile): readonly Difference[] {
  const comparison: Comparison = { original, update, found: [], imported: new Map() };
  if ((original.file.package ?? '') !== (update.file.package ?? '')) comparison.found.push({ kind: 'PACKAGE_CHANGED', path: '' });
  compareTypes(comparison, '', { original: typesOf(original.file), update: typesOf(update.file) });
  // Comparing two messages can add more imported pairs to the map, and this loop visits those too.
  for (const pair of comparison.imported.values()) compareMessages(comparison, pair.path, pair);
  return comparison.found;
}

interface Types {
  readonly messages: readonly ProtoMessage[];
  readonly enums: readonly ProtoEnum[];
}

function typesOf(within: ProtoFile | ProtoMessage): Types {
  const messages = 'messageType' in within ? within.messageType : within.nestedType;
  return { messages: messages.filter((one) => !isMapEntry(one)), enums: within.enumType };
}

function compareTypes(comparison: Comparison, within: string, { original, update }: { original: Types; update: Types }): void {
  const { found } = comparison;
  const messages = new Map(update.messages.map((message, fieldPath) => [message.name, { message, place: fieldPath }]));
  for (const [fieldPath, message] of original.messages.entries()) {
    const path = `${within}${message.name}`;
    const newer = messages.get(message.name);
    messages.delete(message.name);
    if (newer === undefined) found.push({ kind: 'MESSAGE_REMOVED', path });
    else compareMessages(comparison, path, { original: message, update: newer.message });
    if (newer !== undefined && newer.place !== fieldPath) found.push({ kind: 'MESSAGE_MOVED', path });
  }
  for (const name of messages.keys()) found.push({ kind: 'MESSAGE_ADDED', path: `${within}${name}` });
  const enums = new Map(update.enums.map((one) => [one.name, one]));
  for (const one of original.enums) {
    const path = `${within}${one.name}`;
    const newer = enums.get(one.name);
    enums.delete(one.name);
    if (newer === undefined) found.push({ kind: 'ENUM_REMOVED', path });
    else for (const difference of compareEnums(path, one, newer)) found.push(difference);
  }
  for (const name of enums.keys()) found.push({ kind: 'ENUM_ADDED', path: `${within}${name}` });
}

function compareEnums(path: string, original: ProtoEnum, update: ProtoEnum): readonly Difference[] {
  const namesOf = ({ value }: ProtoEnum): NumberMap<string> => new NumberMap(value.map(({ name, number }) => [number, name]));
  const [old, now] = [namesOf(original), namesOf(update)];
  const numbers = new NumberSet([...old.keys(), ...now.keys()]);
  return [...numbers].flatMap((number): Difference[] => {
    const [before, after] = [old.get(number), now.get(number)];
    if (before === after) return [];
    const change = after === undefined ? 'REMOVED' : before === undefined ? 'ADDED' : 'CHANGED';
    return [{ kind: `ENUM_CONST_${change}`, path: `${path}/${number}` }];
  });
}

function compareMessages(comparison: Comparison, path: string, pair: MessagePair): void {
  const [original, update] = [oneofsOf(pair.original), oneofsOf(pair.update)];
  for (const difference of compareOneofs(path, original, update)) comparison.found.push(difference);
  const gone = new Set([...original.oneofs.keys()].filter((name) => isGone(name, original, update)));
  const numbers = [...new Set([...original.byNumber.keys(), ...update.byNumber.keys()])].sort((a, b) => a - b);
  for (const number of numbers) {
    const [old, now] = [original.byNumber.get(number), update.byNumber.get(number)];
    const [oldOneof, oneof] = [original.oneofOf.get(number), update.oneofOf.get(number)];
    const fieldPath = (name: string | undefined): string =>
      name === undefined ? `${path}/${number}` : `${path}/${name}/${number}`;
    if (old !== undefined && now !== undefined) {
      if (oldOneof !== undefined && oneof === undefined) {
        comparison.found.push({ kind: 'ONEOF_FIELD_MOVED_TO_TOP_LEVEL', path: fieldPath(undefined) });
      }
      compareFields(comparison, fieldPath(oneof), { original: old, update: now });
    } else if (now !== undefined) {
      const kind = oneof !== undefined ? 'ONEOF_FIELD_ADDED' : isRequired(now) ? 'REQUIRED_FIELD_ADDED' : 'FIELD_ADDED';
      comparison.found.push({ kind, path: fieldPath(oneof) });
    } else if (oldOneof === undefined) {
      comparison.found.push({ kind: isRequired(old) ? 'REQUIRED_FIELD_REMOVED' : 'FIELD_REMOVED', path: fieldPath(undefined) });
    } else if (!gone.has(oldOneof)) {
      comparison.found.push({ kind: 'ONEOF_FIELD_REMOVED', path: fieldPath(oldOneof) });
    }
  }
  compareTypes(comparison, `${path}/`, { original: typesOf(pair.original), update: typesOf(pair.update) });
}

function isRequired(field: ProtoField | undefined): boolean {
  return field?.label === 'LABEL_REQUIRED';
}

interface Fields {
  readonly byNumber: ReadonlyMap<number, ProtoField>;
  readonly oneofOf: ReadonlyMap<number, string>;
  /** The field numbers of each explicitly declared oneof. */
  readonly oneofs: ReadonlyMap<string, readonly number[]>;
}

function oneofsOf({ field, oneofDecl }: ProtoMessage): Fields {
  const isMember = ({ oneofIndex, proto3Optional }: ProtoField): boolean => oneofIndex !== undefined && proto3Optional !== true;
  const oneofs = Map.groupBy(field.filter(isMember), ({ oneofIndex }) => oneofDecl[oneofIndex ?? 0]?.name ?? '');
  const numbers = [...oneofs].map(([name, fields]) => [name, fields.map(({ number }) => number)] as const);
  return {
    byNumber: new Map(field.map((one) => [one.number, one])),
    oneofOf: new Map(numbers.flatMap(([name, members]) => members.map((number) => [number, name]))),
    oneofs: new Map(numbers),
  };
}

/** Whether a oneof was removed together with all of its fields. That is compatible, but removing only some of them is not. */
function isGone(oneof: string, original: Fields, update: Fields): boolean {
  return !update.oneofs.has(oneof) && (original.oneofs.get(oneof) ?? []).every((number) => !update.byNumber.has(number));
}

/** Compares the oneofs. Fields that could be set together in old data must not become mutually exclusive. */
function compareOneofs(path: string, original: Fields, update: Fields): readonly Difference[] {
  const found: Difference[] = [];
  for (const [name, numbers] of update.oneofs) {
    const known = numbers.filter((number) => original.byNumber.has(number));
    const moved = known.filter((number) => !original.oneofOf.has(number));
    const groups = moved.length + new Set(known.flatMap((number) => original.oneofOf.get(number) ?? [])).size;
    if (groups > 1)
      found.push({
        kind: moved.length > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
        path: `${path}/${name}`,
      });
    if (!original.oneofs.has(name)) found.push({ kind: 'ONEOF_ADDED', path: `${path}/${name}` });
  }
  for (const name of original.oneofs.keys()) {
    if (!update.oneofs.has(name)) found.push({ kind: 'ONEOF_REMOVED', path: `${path}/${name}` });
  }
  return found;
}
