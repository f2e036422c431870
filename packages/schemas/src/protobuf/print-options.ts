/**
 * Prints options in .proto syntax. An option's type determines whether a value is an enum name or a quoted string.
 */
import protobuf from 'protobufjs';
import { printNumber, quoted, unescapeBytes } from './literals.ts';
import { fieldOf, type OptionsOf, type OptionTypes } from './option-types.ts';
import type { Options, OptionValue, ProtoField } from './proto-file.ts';

/** An option's name without parentheses, which is used for sorting, and its source text. */
export interface PrintedOption {
  readonly name: string;
  readonly text: string;
}

export function printOptions(kind: OptionsOf, options: Options | undefined, types: OptionTypes): readonly PrintedOption[] {
  const printed = Object.entries(options ?? {}).flatMap(([key, value]) => {
    const field = types.field(kind, key);
    const name = field === undefined ? key.replace(/^\((.*)\)$/, '$1') : (field.protoName ?? field.name).replace(/^\./, '');
    const written = key === name || (field !== undefined && !key.startsWith('.')) ? name : `(${name})`;
    // A repeated option is printed once per value.
    const values = Array.isArray(value) ? (value as readonly OptionValue[]) : [value];
    return values.map((one) => ({ name, text: `${written} = ${printElement(field, one)}` }));
  });
  return printed.sort(byName);
}

function byName({ name: a }: PrintedOption, { name: b }: PrintedOption): number {
  return a < b ? -1 : Number(a > b);
}

/** Prints a field's options, including `default` and `json_name`, which descriptors store separately. */
export function printFieldOptions(field: ProtoField, types: OptionTypes): readonly PrintedOption[] {
  const { defaultValue, jsonName } = field;
  return [
    ...printOptions('FieldOptions', field.options, types),
    ...(defaultValue === undefined ? [] : [{ name: 'default', text: `default = ${printDefault(field.type, defaultValue)}` }]),
    ...(jsonName === undefined ? [] : [{ name: 'json_name', text: `json_name = ${quoted(jsonName)}` }]),
  ].sort(byName);
}

function printDefault(type: string, text: string): string {
  if (type === 'TYPE_BYTES') return quoted(unescapeBytes(text));
  return type === 'TYPE_STRING' ? quoted(text) : text;
}

export function indented(text: string): string {
  return text
    .split('\n')
    .map((line) => `  ${line}`)
    .join('\n');
}

function printValue(field: protobuf.Field | undefined, value: OptionValue): string {
  const isMap = field instanceof protobuf.MapField;
  if (!isMap && !Array.isArray(value)) return printElement(field, value);
  const list = isMap
    ? Object.entries(value as Options)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .map(([key, inner]) => printMapEntry(field, key, inner))
    : (value as readonly OptionValue[]).map((one) => printElement(field, one));
  return list.length === 1 ? (list[0] ?? '') : `[\n${indented(list.join(',\n'))}\n]`;
}

function printMapEntry(field: protobuf.MapField, key: string, value: OptionValue): string {
  const printedValue = printElement(field as protobuf.FieldBase as protobuf.Field, value);
  return `{\n${indented(`key: ${field.keyType === 'string' ? quoted(key) : key},\nvalue: ${printedValue}`)}\n}`;
}

function printElement(field: protobuf.Field | undefined, value: OptionValue): string {
  const type = field?.resolve().resolvedType;
  if (typeof value === 'object') return printMessage(type instanceof protobuf.Type ? type : undefined, value as Options);
  if (typeof value === 'number') return printNumber(value);
  if (typeof value !== 'string' || type instanceof protobuf.Enum) return String(value);
  // Without type information, treat an upper-case identifier as an enum value.
  return field === undefined && /^[A-Z][A-Z\d_]*$/.test(value) ? value : quoted(value);
}

/** Prints a message-valued option with its fields sorted by name. Empty lists are omitted. */
function printMessage(type: protobuf.Type | undefined, message: Options): string {
  const lines = Object.entries(message)
    .filter(([, value]) => !Array.isArray(value) || value.length > 0)
    .map(([key, value]): readonly [string, string] => {
      const field = type === undefined ? undefined : fieldOf(type, key);
      const name = key.startsWith('.') ? `[${key.slice(1)}]` : (field?.protoName ?? key);
      return [name, `${name}: ${printValue(field, value)}`];
    })
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return `{\n${indented(lines.map(([, line]) => line).join(',\n'))}\n}`;
}
