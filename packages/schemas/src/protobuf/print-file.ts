/**
 * Prints a .proto file in the same format as Confluent's registry, so that normalized schemas in a migrated `_schemas` topic
 * still match on lookup.
 */
import { grouped } from '@jackdaw/base';
import type { OptionTypes } from './option-types.ts';
import { indented, printFieldOptions, printOptions, type PrintedOption } from './print-options.ts';
import {
  isMapEntry,
  type ProtoEnum,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  type ProtoService,
  type Range,
} from './proto-file.ts';

/** Prints a file whose type names are fully qualified. */
export function printFile(file: ProtoFile, types: OptionTypes): string {
  const imports = file.dependency.map((name, i) => ({ name, kind: kindOfImport(file, i) }));
  const inOrder = [...imports.filter(({ kind }) => kind === ''), ...imports.filter(({ kind }) => kind !== '')];
  const version =
    file.edition === undefined ? `syntax = "${file.syntax}";` : `edition = "${file.edition.replace('EDITION_', '')}";`;
  const print = { types, messages: byName(file.messageType) };
  const sections = [
    [
      ...(file.syntax === undefined || file.syntax === '' ? [] : [version]),
      ...(file.package ? [`package ${file.package};`] : []),
    ],
    inOrder.map(({ kind, name }) => `import ${kind}"${name}";`),
    optionLines(printOptions('FileOptions', file.options, types)),
    [...file.messageType.map((one) => printMessage(one, print)), ...file.enumType.map((one) => printEnum(one, types))],
    printExtensions(file.extension, print),
    file.service.map((one) => printService(one, types)),
  ];
  const [head = [], ...rest] = sections;
  return [...head, ...rest.filter((lines) => lines.length > 0).flatMap((lines) => ['', ...lines]), ''].join('\n');
}

function kindOfImport({ publicDependency, weakDependency }: ProtoFile, index: number): string {
  return publicDependency.includes(index) ? 'public ' : weakDependency.includes(index) ? 'weak ' : '';
}

interface Printing {
  readonly types: OptionTypes;
  /** The messages declared alongside the fields being printed, including map entries and group bodies. */
  readonly messages: ReadonlyMap<string, ProtoMessage>;
}

function optionLines(options: readonly PrintedOption[]): readonly string[] {
  return options.map(({ text }) => `option ${text};`);
}

/** Prints a braced block, with a blank line between its non-empty sections. */
function block(head: string, sections: readonly (readonly string[])[]): string {
  const body = sections.filter((lines) => lines.length > 0).map((lines) => indented(lines.join('\n')));
  return body.length === 0 ? `${head} {}` : `${head} {\n${body.join('\n\n')}\n}`;
}

function printMessage(message: ProtoMessage, outer: Printing): string {
  return block(`message ${message.name}`, sectionsOf(message, outer));
}

function sectionsOf(message: ProtoMessage, outer: Printing): readonly (readonly string[])[] {
  const print = { ...outer, messages: byName(message.nestedType) };
  const isInOneof = ({ oneofIndex, proto3Optional }: ProtoField): boolean => oneofIndex !== undefined && proto3Optional !== true;
  const { early, nested } = orderMembers(message, print);
  const members = grouped(message.field.filter(isInOneof), ({ oneofIndex }) => oneofIndex);
  const oneofs = message.oneofDecl.map((oneof, i) => ({ ...oneof, fields: members.get(i) ?? [] }));
  return [
    [...message.reservedRange.map((range) => `reserved ${printRange(range, 1)};`), ...reservedNames(message)],
    optionLines(printOptions('MessageOptions', message.options, print.types)),
    early.filter((one) => !isInOneof(one)).map((one) => printField(one, print)),
    oneofs
      .filter(({ fields }) => fields.length > 0)
      .map(({ name, options, fields }) =>
        block(`oneof ${name}`, [
          [...optionLines(printOptions('OneofOptions', options, print.types)), ...fields.map((one) => printField(one, print))],
        ]),
      ),
    message.extensionRange.map((range) => `extensions ${printRange(range, 1)};`),
    printExtensions(message.extension, print),
    [
      ...nested.map((one) => ('number' in one ? printField(one, print) : printMessage(one, print))),
      ...message.enumType.map((one) => printEnum(one, print.types)),
    ],
  ];
}

/**
 * Splits a message's members into those printed first and those printed with the nested types. Maps and groups implicitly
 * declare a nested type, and the order of nested types must be preserved, so such a field is printed late if its type follows a
 * nested message.
 */
function orderMembers(
  { field, nestedType }: ProtoMessage,
  { messages }: Printing,
): { readonly early: readonly ProtoField[]; readonly nested: readonly (ProtoField | ProtoMessage)[] } {
  const nestedOf = ({ typeName }: ProtoField): ProtoMessage | undefined => messages.get(lastPart(typeName));
  const bringing = field.filter((one) => one.type === 'TYPE_GROUP' || isMapEntry(nestedOf(one)));
  const fieldOf = new Map(bringing.map((one) => [nestedOf(one), one]));
  const firstMessage = nestedType.findIndex((one) => !fieldOf.has(one));
  const nested = firstMessage < 0 ? [] : nestedType.slice(firstMessage).map((one) => fieldOf.get(one) ?? one);
  const late = new Set<ProtoField | ProtoMessage>(nested);
  return { early: field.filter((one) => !late.has(one)), nested };
}

function reservedNames({ reservedName }: { readonly reservedName: readonly string[] }): readonly string[] {
  return reservedName.map((name) => `reserved "${name}";`);
}

const maxFieldNumber = 2 ** 29 - 1;
const maxEnumNumber = 2 ** 31 - 1;

/** Prints a range. `after` is 1 if its end is exclusive, and 0 if it is inclusive. */
function printRange({ start, end }: Range, after: 0 | 1): string {
  const last = end - after;
  if (last === start) return String(start);
  return `${start} to ${last === (after === 1 ? maxFieldNumber : maxEnumNumber) ? 'max' : last}`;
}

function printField(field: ProtoField, print: Printing): string {
  const nested = print.messages.get(lastPart(field.typeName));
  const entry = isMapEntry(nested) ? nested : undefined;
  const label = field.writtenLabel === undefined || entry !== undefined ? '' : `${field.writtenLabel} `;
  if (field.type === 'TYPE_GROUP') {
    return block(`${label}group ${nested?.name} = ${field.number}`, nested === undefined ? [] : sectionsOf(nested, print));
  }
  const [key, value] = entry?.field ?? [];
  const type = key === undefined || value === undefined ? typeOf(field) : `map<${typeOf(key)}, ${typeOf(value)}>`;
  const options = printFieldOptions(field, print.types).map(({ text }) => text);
  const list = options.length > 1 ? `\n${indented(options.join(',\n'))}\n` : options.join('');
  return `${label}${type} ${field.name} = ${field.number}${list === '' ? '' : ` [${list}]`};`;
}

function typeOf({ type, typeName }: ProtoField): string {
  return typeName ?? type.slice('TYPE_'.length).toLowerCase();
}

function lastPart(name = ''): string {
  return name.slice(name.lastIndexOf('.') + 1);
}

function byName(messages: readonly ProtoMessage[]): ReadonlyMap<string, ProtoMessage> {
  return new Map(messages.map((message) => [message.name, message]));
}

function printExtensions(extensions: readonly ProtoField[], print: Printing): readonly string[] {
  const extended = [...grouped(extensions, ({ extendee }) => extendee)];
  return extended.map(([extendee, fields]) => block(`extend ${extendee}`, [fields.map((one) => printField(one, print))]));
}

function printEnum(one: ProtoEnum, types: OptionTypes): string {
  const values = one.value.map(({ name, number, options }) => {
    const list = printOptions('EnumValueOptions', options, types).map(({ text }) => text);
    return `${name} = ${number}${list.length === 0 ? '' : ` [${list.join(', ')}]`};`;
  });
  const reserved = [...one.reservedRange.map((range) => `reserved ${printRange(range, 0)};`), ...reservedNames(one)];
  return block(`enum ${one.name}`, [[...reserved, ...optionLines(printOptions('EnumOptions', one.options, types)), ...values]]);
}

function printService({ name, method, options }: ProtoService, types: OptionTypes): string {
  const methods = method.map((one) => {
    const [input, output] = [one.clientStreaming ? 'stream ' : '', one.serverStreaming ? 'stream ' : ''];
    const lines = optionLines(printOptions('MethodOptions', one.options, types));
    const body = lines.length === 0 ? '' : ` {\n${indented(lines.join('\n'))}\n}`;
    return `rpc ${one.name} (${input}${one.inputType}) returns (${output}${one.outputType})${body};`;
  });
  return block(`service ${name}`, [optionLines(printOptions('ServiceOptions', options, types)), methods]);
}
