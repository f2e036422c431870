/**
 * Prints options in .proto syntax. An option's type determines whether a value is an enum name or a quoted string.
 */
import protobuf from 'protobufjs';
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
  const isQuoted = field.type === 'TYPE_STRING' || field.type === 'TYPE_BYTES';
  const written = isQuoted ? quoted(defaultValue ?? '') : (defaultValue ?? '');
  return [
    ...printOptions('FieldOptions', field.options, types),
    ...(defaultValue === undefined ? [] : [{ name: 'default', text: `default = ${written}` }]),
    ...(jsonName === undefined ? [] : [{ name: 'json_name', text: `json_name = ${quoted(jsonName)}` }]),
  ].sort(byName);
}

export function indented(text: string): string {
  return text
    .split('\n')
    .map((line) => `  ${line}`)
    .join('\n');
}

function printValue(field: protobuf.Field | undefined, value: OptionValue): string {
  const isMap = field instanceof protobuf.MapField;
  const entries = isMap ? Object.entries(value as Options).map(([key, inner]): OptionValue => ({ key, value: inner })) : value;
  if (!Array.isArray(entries)) return printElement(field, value);
  const list = (entries as readonly OptionValue[]).map((one) =>
    isMap ? printMessage(undefined, one as Options) : printElement(field, one),
  );
  return list.length === 1 ? (list[0] ?? '') : `[\n${indented(list.join(',\n'))}\n]`;
}

function printElement(field: protobuf.Field | undefined, value: OptionValue): string {
  const type = field?.resolve().resolvedType;
  if (typeof value === 'object') return printMessage(type instanceof protobuf.Type ? type : undefined, value as Options);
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

const escapes: Readonly<Record<string, string>> = { '\n': 'n', '\r': 'r', '\t': 't' };

function quoted(text: string): string {
  return `"${text.replace(/[\\"'\n\r\t]/g, (one) => `\\${escapes[one] ?? one}`)}"`;
}
