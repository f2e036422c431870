/**
 * Prints a .proto file in the same format as Confluent's registry, so that normalized schemas in a migrated `_schemas` topic
 * still match on lookup. Unlike that registry, it keeps the index of every nested message.
 */
import { declaredTypes, lateMembers } from './nested-order.ts';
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
  const scope = file.package ? `.${file.package}` : '';
  const declared = declaredTypes(file.extension, file.messageType, scope);
  const print = { types, scope, declared, isEdition: file.edition !== undefined };
  const members = lateMembers([], file.messageType, declared);
  const sections = [
    [
      ...(file.syntax === undefined || file.syntax === '' ? [] : [version]),
      ...(file.package ? [`package ${file.package};`] : []),
    ],
    inOrder.map(({ kind, name }) => `import ${kind}"${name}";`),
    optionLines(printOptions('FileOptions', file.options, types)),
    [...members.map((one) => printMember(one, print)), ...file.enumType.map((one) => printEnum(one, print))],
    printExtensions(
      file.extension.filter((one) => !declared.has(one)),
      print,
    ),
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
  readonly isEdition: boolean;
  /** The full name of the enclosing message or package, with a leading dot. */
  readonly scope: string;
  /** The types that the maps and groups of this scope declare. */
  readonly declared: ReadonlyMap<ProtoField, ProtoMessage>;
}

function optionLines(options: readonly PrintedOption[]): readonly string[] {
  return options.map(({ text }) => `option ${text};`);
}

/** Prints a braced block, with a blank line between its non-empty sections. */
function block(head: string, sections: readonly (readonly string[])[]): string {
  const body = sections.filter((lines) => lines.length > 0).map((lines) => indented(lines.join('\n')));
  return body.length === 0 ? `${head} {}` : `${head} {\n${body.join('\n\n')}\n}`;
}

function printMember(member: ProtoField | ProtoMessage, print: Printing): string {
  if (!('number' in member)) return block(`message ${member.name}`, sectionsOf(member, print));
  return member.extendee === undefined ? printField(member, print) : printExtensions([member], print).join('');
}

function sectionsOf(message: ProtoMessage, outer: Printing): readonly (readonly string[])[] {
  const scope = `${outer.scope}.${message.name}`;
  const declared = declaredTypes([...message.field, ...message.extension], message.nestedType, scope);
  const print = { ...outer, scope, declared };
  const late = new Set(lateMembers(message.field, message.nestedType, declared));
  const isInOneof = ({ oneofIndex, proto3Optional }: ProtoField): boolean => oneofIndex !== undefined && proto3Optional !== true;
  const members = Map.groupBy(message.field.filter(isInOneof), ({ oneofIndex }) => oneofIndex);
  const oneofs = message.oneofDecl.map((oneof, i) => ({ ...oneof, fields: members.get(i) ?? [] }));
  return [
    [...message.reservedRange.map((range) => `reserved ${printRange(range, 1)};`), ...reservedNames(message, print)],
    optionLines(printOptions('MessageOptions', message.options, print.types)),
    message.field.filter((one) => !late.has(one) && !isInOneof(one)).map((one) => printField(one, print)),
    oneofs
      .filter(({ fields }) => fields.length > 0)
      .map(({ name, options, fields }) =>
        block(`oneof ${name}`, [
          [...optionLines(printOptions('OneofOptions', options, print.types)), ...fields.map((one) => printField(one, print))],
        ]),
      ),
    message.extensionRange.map((range) => `extensions ${printRange(range, 1)};`),
    printExtensions(
      message.extension.filter((one) => !late.has(one)),
      print,
    ),
    [...Array.from(late, (one) => printMember(one, print)), ...message.enumType.map((one) => printEnum(one, print))],
  ];
}

/** Reserved names are identifiers in editions, and strings in proto2 and proto3. */
function reservedNames({ reservedName }: ProtoMessage | ProtoEnum, { isEdition }: Printing): readonly string[] {
  return reservedName.map((name) => (isEdition ? `reserved ${name};` : `reserved "${name}";`));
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
  const nested = print.declared.get(field);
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

function printExtensions(extensions: readonly ProtoField[], print: Printing): readonly string[] {
  const extended = [...Map.groupBy(extensions, ({ extendee }) => extendee)];
  return extended.map(([extendee, fields]) => block(`extend ${extendee}`, [fields.map((one) => printField(one, print))]));
}

function printEnum(one: ProtoEnum, print: Printing): string {
  const { types } = print;
  const values = one.value.map(({ name, number, options }) => {
    const list = printOptions('EnumValueOptions', options, types).map(({ text }) => text);
    return `${name} = ${number}${list.length === 0 ? '' : ` [${list.join(', ')}]`};`;
  });
  const reserved = [...one.reservedRange.map((range) => `reserved ${printRange(range, 0)};`), ...reservedNames(one, print)];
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
