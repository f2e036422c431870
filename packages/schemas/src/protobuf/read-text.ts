/**
 * Parses .proto source text. Type names and options are left as written, and `resolve-file.ts` resolves them once all imports
 * are available.
 */
import protobuf from 'protobufjs';
import { errorMessageOf } from '@jackdaw/base';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { escapeBytes, MaskedSource, printNumber, typedScalar } from './literals.ts';
import { parseSource } from './parse-source.ts';
import { entryName, readSourceOrder, type SourceOrder } from './source-order.ts';
import type {
  Options,
  OptionValue,
  ProtoEnum,
  ProtoField,
  ProtoFile,
  ProtoMessage,
  ProtoMethod,
  ProtoService,
  Range,
} from './proto-file.ts';

export function readText(text: string): ProtoFile {
  try {
    const source = new MaskedSource(text);
    const { nested, ...head } = readSourceOrder(source.text);
    const root = new protobuf.Root();
    const { package: name } = parseSource(source.text, root);
    const space = name === undefined ? root : root.lookup(name);
    if (!(space instanceof protobuf.Namespace)) throw new InvalidSchemaError(`the schema has an invalid package name ${name}`);
    return { ...head, package: name, ...declarations(space, { nested, source, within: '' }), options: optionsOf(space, source) };
  } catch (error) {
    if (error instanceof InvalidSchemaError) throw error;
    throw new InvalidSchemaError(`the schema is not valid: ${errorMessageOf(error)}`);
  }
}

type Declarations = Pick<ProtoFile, 'messageType' | 'enumType' | 'service' | 'extension'>;

interface ParseScope extends Pick<SourceOrder, 'nested'> {
  /** The name of the enclosing message, as a key into `nested`. */
  readonly within: string;
  readonly source: MaskedSource;
}

function declarations({ nestedArray }: protobuf.NamespaceBase, scope: ParseScope): Declarations {
  return {
    messageType: nestedArray.filter((object) => object instanceof protobuf.Type).map((type) => message(type, scope)),
    enumType: nestedArray.filter((object) => object instanceof protobuf.Enum).map((one) => enumeration(one, scope.source)),
    service: nestedArray.filter((object) => object instanceof protobuf.Service).map((one) => service(one, scope.source)),
    extension: nestedArray.flatMap((one) => extension(one, scope.source)),
  };
}

function extension(object: protobuf.ReflectionObject, source: MaskedSource): ProtoField[] {
  return object instanceof protobuf.Field && object.extend !== undefined
    ? [{ ...field(object, source), extendee: object.extend }]
    : [];
}

function message(type: protobuf.Type, { nested, source, within }: ParseScope): ProtoMessage {
  const scope = { nested, source, within: `${within}.${type.name}` };
  const { messageType, enumType, extension: extensions } = declarations(type, scope);
  // Each proto3 `optional` field has a synthetic oneof. As in protoc, those come after the real ones.
  const isReal = ({ fieldsArray }: protobuf.OneOf): boolean => fieldsArray.every((one) => !isProto3Optional(one));
  const oneofs = [...type.oneofsArray.filter(isReal), ...type.oneofsArray.filter((oneof) => !isReal(oneof))];
  // Skip fields added by an extension in the same file, which are listed with that extension.
  const fields = type.fieldsArray.filter((one) => one.declaringField === null);
  const maps = fields.filter((one) => one instanceof protobuf.MapField);
  const reserved: readonly (string | number[])[] = type.reserved ?? [];
  return {
    name: type.name,
    field: fields.map((one) => ({
      ...field(one, source),
      oneofIndex: one.partOf === null ? undefined : oneofs.indexOf(one.partOf),
    })),
    oneofDecl: oneofs.map((oneof) => ({ name: oneof.name, options: optionsOf(oneof, source) })),
    nestedType: inOrder([...messageType, ...maps.map(mapEntry)], nested.get(scope.within) ?? []),
    enumType,
    extension: extensions,
    extensionRange: ranges(type.extensions ?? [], 1),
    reservedRange: ranges(reserved, 1),
    reservedName: reserved.filter((one) => typeof one === 'string'),
    options: optionsOf(type, source),
  };
}

/** Sorts nested types into source order. `names` lists them in that order. */
function inOrder(messages: readonly ProtoMessage[], names: readonly string[]): readonly ProtoMessage[] {
  const indexes = new Map(names.map((name, i) => [name, i]));
  return [...messages].sort((a, b) => (indexes.get(a.name) ?? 0) - (indexes.get(b.name) ?? 0));
}

function isProto3Optional({ options }: protobuf.FieldBase): boolean {
  return options?.['proto3_optional'] === true;
}

/** Converts protobufjs's inclusive ranges. `more` is 1 for message descriptors, whose range ends are exclusive. */
function ranges(list: readonly (string | number[])[], more: number): readonly Range[] {
  return list.flatMap((range) => (typeof range === 'string' ? [] : [{ start: range[0] ?? 0, end: (range[1] ?? 0) + more }]));
}

/** Whether the field was declared as a group. Another field may use the group's type as an ordinary message. */
function isGroup({ parent, name, type }: protobuf.FieldBase): boolean {
  return name === protobuf.util.lcFirst(type) && (parent?.get(type) as { group?: boolean } | null)?.group === true;
}

function field(one: protobuf.FieldBase, source: MaskedSource): ProtoField {
  const { default: defaultValue, json_name: jsonName, ...options } = optionsOf(one, source) ?? {};
  const isMap = one instanceof protobuf.MapField;
  const { rule } = one as { rule?: string };
  return {
    name: one.name,
    number: one.id,
    label: isMap || rule === 'repeated' ? 'LABEL_REPEATED' : rule === 'required' ? 'LABEL_REQUIRED' : 'LABEL_OPTIONAL',
    ...typeNamed(isMap ? entryName(one.name) : one.type),
    ...(isGroup(one) && { type: 'TYPE_GROUP', name: one.name.toLowerCase() }),
    proto3Optional: isProto3Optional(one) || undefined,
    defaultValue: defaultValue === undefined ? undefined : defaultText(one.type, defaultValue),
    jsonName: typeof jsonName === 'string' ? jsonName : undefined,
    options: Object.keys(options).length === 0 ? undefined : options,
  };
}

/** Returns a default as descriptors store it. Equal values have the same text. */
function defaultText(type: string, written: OptionValue): string {
  const value = typedScalar(type, written);
  if (typeof value === 'object') throw new InvalidSchemaError('the schema has a default that is not a single value');
  if (typeof value === 'number') return printNumber(value);
  return type === 'bytes' ? escapeBytes(String(value)) : String(value);
}

const scalars = new Set(Object.keys(protobuf.types.basic));

function typeNamed(name: string): Pick<ProtoField, 'type' | 'typeName'> {
  return scalars.has(name) ? { type: `TYPE_${name.toUpperCase()}` } : { type: '', typeName: name };
}

function mapEntry(map: protobuf.MapField): ProtoMessage {
  const part = (name: string, number: number, type: string): ProtoField => ({
    name,
    number,
    label: 'LABEL_OPTIONAL',
    ...typeNamed(type),
  });
  return {
    name: entryName(map.name),
    field: [part('key', 1, map.keyType), part('value', 2, map.type)],
    oneofDecl: [],
    nestedType: [],
    enumType: [],
    extension: [],
    extensionRange: [],
    reservedRange: [],
    reservedName: [],
    options: { mapEntry: true },
  };
}

function enumeration(one: protobuf.Enum, source: MaskedSource): ProtoEnum {
  const reserved: readonly (string | number[])[] = one.reserved ?? [];
  return {
    name: one.name,
    value: Object.entries(one.values).map(([name, number]) => ({
      name,
      number,
      options: flatOptions(one.valuesOptions?.[name], source),
    })),
    reservedRange: ranges(reserved, 0),
    reservedName: reserved.filter((range) => typeof range === 'string'),
    options: optionsOf(one, source),
  };
}

function service(one: protobuf.Service, source: MaskedSource): ProtoService {
  return { name: one.name, method: one.methodsArray.map((each) => method(each, source)), options: optionsOf(one, source) };
}

function method(one: protobuf.Method, source: MaskedSource): ProtoMethod {
  return {
    name: one.name,
    inputType: one.requestType,
    outputType: one.responseType,
    clientStreaming: one.requestStream === true ? true : undefined,
    serverStreaming: one.responseStream === true ? true : undefined,
    options: optionsOf(one, source),
  };
}

/** Returns an object's options. A repeated option's values are collected into an array. */
function optionsOf(object: protobuf.ReflectionObject, source: MaskedSource): Options | undefined {
  const { parsedOptions } = object as unknown as { parsedOptions: readonly Options[] | null };
  const options = new Map<string, OptionValue>();
  for (const [name, value] of (parsedOptions ?? []).flatMap((option) => Object.entries(source.restore(option) as Options))) {
    const before = options.get(name);
    options.set(name, before === undefined ? value : [before, value].flat());
  }
  return options.size === 0 ? undefined : wellNamed(options);
}

const optionName = /^(?:[\w.]+|\([\w.]+\))$/;
const innerName = /^(?:\w+|\[[\w./]+\])$/;

/** Validates option names, because protobufjs accepts empty and malformed ones. */
function wellNamed(options: ReadonlyMap<string, OptionValue>, pattern = optionName): Options {
  for (const [name, value] of options) {
    if (!pattern.test(name)) throw new InvalidSchemaError(`the schema has an option with the unsupported name ${name}`);
    const inner = Array.isArray(value) ? (value as readonly OptionValue[]) : [value];
    for (const one of inner) if (typeof one === 'object') wellNamed(new Map(Object.entries(one)), innerName);
  }
  return Object.fromEntries(options);
}

/** Nests an enum value's options, which protobufjs returns under flat paths such as `(a.b).c.[d.e]`. */
function flatOptions(flat: Readonly<Record<string, unknown>> | undefined, source: MaskedSource): Options | undefined {
  if (flat === undefined) return undefined;
  const options: Record<string, unknown> = {};
  for (const [path, value] of Object.entries(flat)) {
    const names = path.match(/\([^()]*\)|\[[^[\]]*\]|[^.]+/g) ?? [];
    let message = options;
    for (const name of names.slice(0, -1)) {
      if (!Object.hasOwn(message, name)) message[name] = {};
      if (typeof message[name] !== 'object') throw new InvalidSchemaError(`the schema sets the option ${name} twice`);
      message = message[name] as Record<string, unknown>;
    }
    message[names.at(-1) ?? path] = value;
  }
  return wellNamed(new Map(Object.entries(source.restore(options as Options))));
}
