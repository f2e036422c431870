/**
 * Gives every type that a .proto file uses its full name, and its options their fields in descriptor.proto. A name that is
 * neither in the file nor in those that it imports makes the schema invalid.
 */
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { findName, joined, type Names } from './names.ts';
import type { OptionTypes, OptionsOf } from './option-types.ts';
import type { Options, ProtoEnum, ProtoField, ProtoFile, ProtoMessage, ProtoMethod } from './proto-file.ts';

export interface Resolving {
  /** Without them, options stay as they are. */
  readonly optionTypes?: OptionTypes | undefined;
  /** A registry has it: types that are not there keep the names that they have in the text. */
  readonly isStored?: boolean | undefined;
}

interface Scope extends Resolving {
  readonly names: Names;
  readonly isProto2: boolean;
  /** The full name of what is being looked at. */
  readonly name: string;
  /** Characters of the full names that the file's fields and methods have used so far. */
  readonly resolved: { length: number };
}

/** A file that is printed or serialized has all of these names in one string. */
const maxResolvedLength = 4 * 1024 * 1024;

export function resolveFile(file: ProtoFile, names: Names, resolving: Resolving): ProtoFile {
  const isProto2 = (file.syntax ?? 'proto2') === 'proto2';
  const scope = { ...resolving, names, isProto2, name: file.package ?? '', resolved: { length: 0 } };
  return {
    ...file,
    messageType: file.messageType.map((one) => resolveMessage(one, scope)),
    enumType: file.enumType.map((one) => resolveEnum(one, scope)),
    extension: file.extension.map((one) => resolveField(one, scope)),
    service: file.service.map((one) => ({
      ...one,
      method: one.method.map((method) => resolveMethod(method, { ...scope, name: joined(scope.name, one.name) })),
      options: resolveOptions('ServiceOptions', one.options, scope),
    })),
    options: resolveOptions('FileOptions', file.options, scope),
  };
}

function resolveMessage(message: ProtoMessage, outer: Scope): ProtoMessage {
  const scope = { ...outer, name: joined(outer.name, message.name) };
  return {
    ...message,
    field: message.field.map((one) => resolveField(one, scope)),
    oneofDecl: message.oneofDecl.map((one) => ({ ...one, options: resolveOptions('OneofOptions', one.options, scope) })),
    nestedType: message.nestedType.map((one) => resolveMessage(one, scope)),
    enumType: message.enumType.map((one) => resolveEnum(one, scope)),
    extension: message.extension.map((one) => resolveField(one, scope)),
    options: resolveOptions('MessageOptions', message.options, scope),
  };
}

function resolveField(field: ProtoField, scope: Scope): ProtoField {
  const options = resolveOptions('FieldOptions', field.options, scope);
  const extendee = field.extendee === undefined ? undefined : `.${typeNamed(field.extendee, field.name, scope)}`;
  const resolved = { ...field, extendee, options, writtenLabel: writtenLabel(field, scope) };
  if (field.typeName === undefined) return resolved;
  const name = typeNamed(field.typeName, field.name, scope);
  const type = scope.names.get(name)?.kind === 'enum' ? 'TYPE_ENUM' : 'TYPE_MESSAGE';
  return { ...resolved, type: field.type === 'TYPE_GROUP' ? field.type : type, typeName: `.${name}` };
}

function writtenLabel({ label, proto3Optional, oneofIndex }: ProtoField, { isProto2 }: Scope): string | undefined {
  if (proto3Optional === true) return 'optional';
  if (oneofIndex !== undefined || (label === 'LABEL_OPTIONAL' && !isProto2)) return undefined;
  return label.slice('LABEL_'.length).toLowerCase();
}

function resolveMethod(method: ProtoMethod, scope: Scope): ProtoMethod {
  return {
    ...method,
    inputType: `.${typeNamed(method.inputType, method.name, scope)}`,
    outputType: `.${typeNamed(method.outputType, method.name, scope)}`,
    options: resolveOptions('MethodOptions', method.options, scope),
  };
}

function resolveEnum(one: ProtoEnum, scope: Scope): ProtoEnum {
  return {
    ...one,
    value: one.value.map((value) => ({ ...value, options: resolveOptions('EnumValueOptions', value.options, scope) })),
    options: resolveOptions('EnumOptions', one.options, scope),
  };
}

function typeNamed(name: string, user: string, scope: Scope): string {
  const found = findName(scope.names, scope.name, name);
  scope.resolved.length += found?.length ?? 0;
  if (scope.resolved.length > maxResolvedLength) {
    throw new InvalidSchemaError(
      `the full names of the types that the schema uses have more than ${maxResolvedLength} characters`,
    );
  }
  if (found !== undefined) return found;
  if (scope.isStored === true) return name.replace(/^\./, '');
  throw new InvalidSchemaError(
    `${joined(scope.name, user)} has the type ${name}, which is neither in the schema nor among its references`,
  );
}

function resolveOptions(
  kind: OptionsOf,
  options: Options | undefined,
  { names, name: scope, optionTypes }: Scope,
): Options | undefined {
  if (options === undefined || optionTypes === undefined) return options;
  return optionTypes.typed(kind, options, (name) => findName(names, scope, name));
}
