/**
 * The types of a .proto file's options. Built-in options are declared in descriptor.proto, and any file can add custom ones
 * such as `(confluent.field_meta)`. The types are needed to encode and decode the file as a FileDescriptorProto.
 */
import protobuf from 'protobufjs';
import type { ImportedFile } from './imported-files.ts';
import { knownFiles } from './known-files.ts';
import { bytesOfText, exactInteger, textOfBytes, typedScalar } from './literals.ts';
import type { Options, OptionValue, ProtoFile } from './proto-file.ts';
import { loadFiles } from './reflection.ts';

export type OptionsOf = `${'File' | 'Message' | 'Field' | 'Oneof' | 'Enum' | 'EnumValue' | 'Service' | 'Method'}Options`;

/** Resolves an extension's name, as an option spells it, to its full name. */
type NameResolver = (name: string) => string | undefined;

const descriptorFile = knownFiles.get('google/protobuf/descriptor.proto') ?? '';

export class OptionTypes {
  readonly #root = new protobuf.Root();

  /** `files` may declare custom options. */
  constructor(files: readonly ImportedFile[]) {
    protobuf.parse(descriptorFile, this.#root);
    loadFiles(this.#root, files, ({ text }) => text === descriptorFile);
  }

  encode(file: ProtoFile): Uint8Array {
    const type = this.#type('FileDescriptorProto');
    return type.encode(type.fromObject(mapScalars(type, file, toWire))).finish();
  }

  decode(bytes: Uint8Array): ProtoFile {
    const type = this.#type('FileDescriptorProto');
    const file = type.toObject(type.decode(bytes), { enums: String, longs: String, bytes: Array, arrays: true });
    return mapScalars(type, file, fromWire) as ProtoFile;
  }

  /**
   * Converts options from their source form to descriptor field names and typed values. Undeclared options are left unchanged.
   */
  typed(kind: OptionsOf, options: Options, fullName: NameResolver): Options {
    const type = this.#type(kind);
    const entries = Object.entries(options).map(([name, value]): [string, OptionValue] => {
      const custom = /^\((.*)\)$/.exec(name)?.[1];
      const key = custom === undefined ? protobuf.util.camelCase(name) : `.${fullName(custom) ?? ''}`;
      const field = fieldOf(type, key);
      return field === undefined ? [name, value] : [key, typedValue(field, value, fullName)];
    });
    return Object.fromEntries(entries);
  }

  /** Returns the field that declares an option, or undefined if the option is undeclared. */
  field(kind: OptionsOf, name: string): protobuf.Field | undefined {
    return fieldOf(this.#type(kind), name);
  }

  #type(name: string): protobuf.Type {
    return this.#root.lookupType(`google.protobuf.${name}`);
  }
}

/** Returns a copy of a message in which `convert` has replaced each scalar, at any depth. */
function mapScalars(type: protobuf.Type, message: object, convert: (type: string, value: unknown) => unknown): object {
  const entries = Object.entries(message).map(([name, value]: [string, unknown]): [string, unknown] => {
    const field = fieldOf(type, name);
    if (field === undefined || value === undefined) return [name, value];
    const { resolvedType } = field;
    const element = (one: unknown): unknown => {
      if (!(resolvedType instanceof protobuf.Type)) return convert(field.type, one);
      return typeof one === 'object' && one !== null ? mapScalars(resolvedType, one, convert) : one;
    };
    if (field.map) return [name, Object.fromEntries(Object.entries(value as object).map(([key, one]) => [key, element(one)]))];
    return [name, field.repeated && Array.isArray(value) ? value.map(element) : element(value)];
  });
  return Object.fromEntries(entries);
}

function toWire(type: string, value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  return type === 'bytes' && typeof value === 'string' ? bytesOfText(value) : value;
}

function fromWire(type: string, value: unknown): unknown {
  if (type === 'bytes') return textOfBytes(value as readonly number[]);
  return /^(?:[su]?int|s?fixed)64$/.test(type) ? exactInteger(BigInt(value as string)) : typedScalar(type, value as OptionValue);
}

export function fieldOf(type: protobuf.Type, name: string): protobuf.Field | undefined {
  return Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
}

/**
 * Converts a value to its field's shape. In source text, a one-element list looks like a single value, and a map like a list of
 * entries.
 */
function typedValue(field: protobuf.Field, value: OptionValue, fullName: NameResolver): OptionValue {
  const list = Array.isArray(value) ? (value as readonly OptionValue[]) : [value];
  if (field instanceof protobuf.MapField) {
    const entries = list.map((entry): [string, OptionValue] => {
      const key = typedScalar(field.keyType, inner(entry, 'key') ?? scalarZero(field.keyType)) as
        | string
        | number
        | bigint
        | boolean;
      return [String(key), typedElement(field, inner(entry, 'value') ?? zeroOf(field), fullName)];
    });
    return Object.fromEntries(entries);
  }
  if (field.repeated) return list.map((element) => typedElement(field, element, fullName));
  return typedElement(field, value, fullName);
}

function typedElement(field: protobuf.FieldBase, value: OptionValue, fullName: NameResolver): OptionValue {
  field.resolve();
  const { resolvedType } = field;
  if (resolvedType instanceof protobuf.Enum && typeof value === 'number') return resolvedType.valuesById[value] ?? value;
  if (!(resolvedType instanceof protobuf.Type) || typeof value !== 'object') return typedScalar(field.type, value);
  const entries = Object.entries(value as Options).map(([name, element]): [string, OptionValue] => {
    const extension = /^\[(.*)\]$/.exec(name)?.[1];
    const keys =
      extension === undefined ? [name, protobuf.util.camelCase(name)] : [`.${extension}`, `.${fullName(extension) ?? ''}`];
    const key = keys.find((one) => fieldOf(resolvedType, one));
    const found = key === undefined ? undefined : fieldOf(resolvedType, key);
    return key === undefined || found === undefined ? [name, element] : [key, typedValue(found, element, fullName)];
  });
  return Object.fromEntries(entries.filter(([key, one]) => !isImplicitZero(fieldOf(resolvedType, key), one)));
}

/** A field without presence, as in proto3, is not serialized with its zero value, so a compiled descriptor lacks it. */
function isImplicitZero(field: protobuf.Field | undefined, value: OptionValue): boolean {
  return field !== undefined && !field.hasPresence && !field.repeated && !field.map && Object.is(value, zeroOf(field));
}

function zeroOf({ type, resolvedType }: protobuf.FieldBase): OptionValue {
  if (resolvedType instanceof protobuf.Enum) return Object.keys(resolvedType.values)[0] ?? 0;
  return resolvedType === null ? scalarZero(type) : {};
}

function scalarZero(type: string): OptionValue {
  if (type === 'string' || type === 'bytes') return '';
  return type === 'bool' ? false : 0;
}

function inner(value: OptionValue, name: string): OptionValue | undefined {
  return typeof value === 'object' && Object.hasOwn(value, name) ? (value as Options)[name] : undefined;
}
