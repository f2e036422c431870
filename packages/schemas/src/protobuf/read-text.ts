/**
 * Parses .proto source text. Type names and options are left as written, and `resolve-file.ts` resolves them once all imports
 * are available.
 */
import protobuf from 'protobufjs';
import { errorMessageOf } from '@jackdaw/base';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { readSourceOrder, type SourceOrder } from './source-order.ts';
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

/** The maximum schema length. It exceeds what a `_schemas` record can hold with the default topic limits. */
const maxTextLength = 2 ** 20;

export function readText(text: string): ProtoFile {
  if (text.length > maxTextLength) throw new InvalidSchemaError(`the schema has more than ${maxTextLength} characters`);
  try {
    const { nested, ...head } = readSourceOrder(text);
    const root = new protobuf.Root();
    const { package: name } = protobuf.parse(text, root, { keepCase: true });
    const space = name === undefined ? root : root.lookup(name);
    if (!(space instanceof protobuf.Namespace)) throw new InvalidSchemaError(`the schema has an invalid package name ${name}`);
    return { ...head, package: name, ...declarations(space, { nested, within: '' }), options: optionsOf(space) };
  } catch (error) {
    if (error instanceof InvalidSchemaError) throw error;
    throw new InvalidSchemaError(`the schema is not valid: ${errorMessageOf(error)}`);
  }
}

type Declarations = Pick<ProtoFile, 'messageType' | 'enumType' | 'service' | 'extension'>;

interface ParseScope extends Pick<SourceOrder, 'nested'> {
  /** The name of the enclosing message, as a key into `nested`. */
  readonly within: string;
}

function declarations({ nestedArray }: protobuf.NamespaceBase, scope: ParseScope): Declarations {
  return {
    messageType: nestedArray.filter((object) => object instanceof protobuf.Type).map((type) => message(type, scope)),
    enumType: nestedArray.filter((object) => object instanceof protobuf.Enum).map(enumeration),
    service: nestedArray.filter((object) => object instanceof protobuf.Service).map(service),
    extension: nestedArray.flatMap(extension),
  };
}

function extension(object: protobuf.ReflectionObject): ProtoField[] {
  return object instanceof protobuf.Field && object.extend !== undefined ? [{ ...field(object), extendee: object.extend }] : [];
}

function message(type: protobuf.Type, { nested, within }: ParseScope): ProtoMessage {
  const scope = { nested, within: `${within}.${type.name}` };
  const { messageType, enumType, extension: extensions } = declarations(type, scope);
  // Each proto3 `optional` field has a synthetic oneof. As in protoc, those come after the real ones.
  const isReal = ({ fieldsArray }: protobuf.OneOf): boolean => fieldsArray.every((one) => !isProto3Optional(one));
  const oneofs = [...type.oneofsArray.filter(isReal), ...type.oneofsArray.filter((oneof) => !isReal(oneof))];
  // Skip fields added by an extension in the same file, which are listed with that extension.
  const fields = type.fieldsArray.filter((one) => one.declaringField === null);
  const groups = new Set(type.nestedArray.filter((one) => (one as { group?: boolean }).group).map(({ name }) => name));
  const maps = fields.filter((one) => one instanceof protobuf.MapField);
  const reserved: readonly (string | number[])[] = type.reserved ?? [];
  return {
    name: type.name,
    field: fields.map((one) => ({
      ...field(one),
      ...(groups.has(one.type) ? { type: 'TYPE_GROUP' } : {}),
      oneofIndex: one.partOf === null ? undefined : oneofs.indexOf(one.partOf),
    })),
    oneofDecl: oneofs.map((oneof) => ({ name: oneof.name, options: optionsOf(oneof) })),
    nestedType: inOrder([...messageType, ...maps.map(mapEntry)], nested.get(scope.within) ?? []),
    enumType,
    extension: extensions,
    extensionRange: ranges(type.extensions ?? [], 1),
    reservedRange: ranges(reserved, 1),
    reservedName: reserved.filter((one) => typeof one === 'string'),
    options: optionsOf(type),
  };
}

/** Sorts nested types into source order. `names` lists the nested messages and map fields in that order. */
function inOrder(messages: readonly ProtoMessage[], names: readonly string[]): readonly ProtoMessage[] {
  const indexes = new Map(names.flatMap((name, i) => [[name, i] as const, [entryName(name), i] as const]));
  return [...messages].sort((a, b) => (indexes.get(a.name) ?? 0) - (indexes.get(b.name) ?? 0));
}

function isProto3Optional({ options }: protobuf.FieldBase): boolean {
  return options?.['proto3_optional'] === true;
}

/** Converts protobufjs's inclusive ranges. `more` is 1 for message descriptors, whose range ends are exclusive. */
function ranges(list: readonly (string | number[])[], more: number): readonly Range[] {
  return list.flatMap((range) => (typeof range === 'string' ? [] : [{ start: range[0] ?? 0, end: (range[1] ?? 0) + more }]));
}

function field(one: protobuf.FieldBase): ProtoField {
  const { default: defaultValue, json_name: jsonName, ...options } = optionsOf(one) ?? {};
  const isMap = one instanceof protobuf.MapField;
  const { rule } = one as { rule?: string };
  return {
    name: one.name,
    number: one.id,
    label: isMap || rule === 'repeated' ? 'LABEL_REPEATED' : rule === 'required' ? 'LABEL_REQUIRED' : 'LABEL_OPTIONAL',
    ...typeNamed(isMap ? entryName(one.name) : one.type),
    proto3Optional: isProto3Optional(one) || undefined,
    defaultValue: defaultValue === undefined ? undefined : defaultText(defaultValue as string | number | boolean),
    jsonName: typeof jsonName === 'string' ? jsonName : undefined,
    options: Object.keys(options).length === 0 ? undefined : options,
  };
}

function defaultText(value: string | number | boolean): string {
  return Number.isNaN(value) ? 'nan' : String(value).replace('Infinity', 'inf');
}

const scalars = new Set(Object.keys(protobuf.types.basic));

function typeNamed(name: string): Pick<ProtoField, 'type' | 'typeName'> {
  return scalars.has(name) ? { type: `TYPE_${name.toUpperCase()}` } : { type: '', typeName: name };
}

/** Returns the name that protoc gives to a map field's entry message. */
function entryName(name: string): string {
  return `${name.replace(/(?:^|_)(.?)/g, (_, letter: string) => letter.toUpperCase())}Entry`;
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

function enumeration(one: protobuf.Enum): ProtoEnum {
  const reserved: readonly (string | number[])[] = one.reserved ?? [];
  return {
    name: one.name,
    value: Object.entries(one.values).map(([name, number]) => ({
      name,
      number,
      options: flatOptions(one.valuesOptions?.[name]),
    })),
    reservedRange: ranges(reserved, 0),
    reservedName: reserved.filter((range) => typeof range === 'string'),
    options: optionsOf(one),
  };
}

function service(one: protobuf.Service): ProtoService {
  return { name: one.name, method: one.methodsArray.map(method), options: optionsOf(one) };
}

function method(one: protobuf.Method): ProtoMethod {
  return {
    name: one.name,
    inputType: one.requestType,
    outputType: one.responseType,
    clientStreaming: one.requestStream === true ? true : undefined,
    serverStreaming: one.responseStream === true ? true : undefined,
    options: optionsOf(one),
  };
}

/** Returns an object's options. A repeated option's values are collected into an array. */
function optionsOf(object: protobuf.ReflectionObject): Options | undefined {
  const { parsedOptions } = object as unknown as { parsedOptions: readonly Options[] | null };
  const options = new Map<string, OptionValue>();
  for (const [name, value] of (parsedOptions ?? []).flatMap((option) => Object.entries(option))) {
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

/** Nests an enum value's options, which protobufjs returns under flat paths such as `(a.b).c`. */
function flatOptions(flat: Readonly<Record<string, unknown>> | undefined): Options | undefined {
  if (flat === undefined) return undefined;
  const options = new Map<string, OptionValue>();
  for (const [path, value] of Object.entries(flat)) {
    const [, name = path, rest = ''] = /^(\([^)]*\)|[^.]*)\.?(.*)/s.exec(path) ?? [];
    const whole = (options.get(name) ?? {}) as Record<string, unknown>;
    options.set(name, (rest === '' ? value : protobuf.util.setProperty(whole, rest, value as object)) as OptionValue);
  }
  return wellNamed(options);
}
