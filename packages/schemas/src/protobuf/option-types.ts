/**
 * The types of a .proto file's options. Built-in options are declared in descriptor.proto, and any file can add custom ones
 * such as `(confluent.field_meta)`. The types are needed to encode and decode the file as a FileDescriptorProto.
 */
import protobuf from 'protobufjs';
import { knownFiles } from './known-files.ts';
import type { Options, OptionValue, ProtoFile } from './proto-file.ts';

export type OptionsOf = `${'File' | 'Message' | 'Field' | 'Oneof' | 'Enum' | 'EnumValue' | 'Service' | 'Method'}Options`;

const descriptorFile = knownFiles.get('google/protobuf/descriptor.proto') ?? '';

export class OptionTypes {
  readonly #root = new protobuf.Root();

  /** `texts` are the .proto files that may declare custom options. */
  constructor(texts: readonly string[]) {
    protobuf.parse(descriptorFile, this.#root);
    for (const text of texts) if (text !== descriptorFile) protobuf.parse(text, this.#root, { keepCase: true });
    this.#root.resolveAll();
  }

  encode(file: ProtoFile): Uint8Array {
    const type = this.#type('FileDescriptorProto');
    return type.encode(type.fromObject(file)).finish();
  }

  decode(bytes: Uint8Array): ProtoFile {
    const type = this.#type('FileDescriptorProto');
    return type.toObject(type.decode(bytes), { enums: String, longs: Number, arrays: true }) as unknown as ProtoFile;
  }

  /**
   * Converts options from their source form to descriptor field names and typed values. Undeclared options are left unchanged.
   */
  typed(kind: OptionsOf, options: Options, fullName: (name: string) => string | undefined): Options {
    const type = this.#type(kind);
    const entries = Object.entries(options).map(([name, value]): [string, OptionValue] => {
      const custom = /^\((.*)\)$/.exec(name)?.[1];
      const key = custom === undefined ? protobuf.util.camelCase(name) : `.${fullName(custom) ?? ''}`;
      const field = fieldOf(type, key);
      return field === undefined ? [name, value] : [key, typedValue(field, value)];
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

export function fieldOf(type: protobuf.Type, name: string): protobuf.Field | undefined {
  return Object.hasOwn(type.fields, name) ? type.fields[name] : undefined;
}

/**
 * Converts a value to its field's shape. In source text, a one-element list looks like a single value, and a map like a list of
 * entries.
 */
function typedValue(field: protobuf.Field, value: OptionValue): OptionValue {
  const list = Array.isArray(value) ? (value as readonly OptionValue[]) : [value];
  if (field instanceof protobuf.MapField) {
    return Object.fromEntries(list.map((entry) => [String(inner(entry, 'key') as string), inner(entry, 'value') ?? '']));
  }
  if (field.repeated) return list.map((element) => typedElement(field, element));
  return typedElement(field, value);
}

function typedElement(field: protobuf.Field, value: OptionValue): OptionValue {
  const { resolvedType } = field.resolve();
  if (!(resolvedType instanceof protobuf.Type) || typeof value !== 'object') return value;
  const entries = Object.entries(value as Options).map(([name, element]): [string, OptionValue] => {
    const key = [name, protobuf.util.camelCase(name), name.replace(/^\[(.*)\]$/, '.$1')].find((one) =>
      fieldOf(resolvedType, one),
    );
    const found = key === undefined ? undefined : fieldOf(resolvedType, key);
    return key === undefined || found === undefined ? [name, element] : [key, typedValue(found, element)];
  });
  return Object.fromEntries(entries);
}

function inner(value: OptionValue, name: string): OptionValue | undefined {
  return typeof value === 'object' && Object.hasOwn(value, name) ? (value as Options)[name] : undefined;
}
