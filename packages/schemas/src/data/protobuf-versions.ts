/**
 * Checks that the competing versions of a .proto file's imports agree on what a value means. Field numbers make most differences
 * harmless, but an `int64` that is read as an `int32` is truncated, and a renumbered enum value is read as another one.
 */
import type { ReferencedVersion } from '../format.ts';
import { readImport } from '../protobuf/imported-files.ts';
import { joined } from '../protobuf/names.ts';
import type { ProtoEnum, ProtoMessage } from '../protobuf/proto-file.ts';
import { expectSameEncodings, type Definition } from './competing-definitions.ts';

/** Throws an InvalidSchemaError if `versions` disagree on a field's scalar type or an enum value's number. */
export function expectOneProtobufEncoding(versions: readonly ReferencedVersion[]): void {
  expectSameEncodings(versions, ({ subject, text }) => {
    const file = readImport(subject, text);
    return definitionsIn(file.package ?? '', file.messageType, file.enumType);
  });
}

function* definitionsIn(scope: string, messages: readonly ProtoMessage[], enums: readonly ProtoEnum[]): Generator<Definition> {
  for (const { name: enumName, value } of enums) {
    for (const { name, number } of value) {
      yield { label: `the enum value ${joined(scope, enumName)}.${name}`, encoding: String(number) };
    }
  }
  for (const message of messages) {
    const name = joined(scope, message.name);
    for (const { number, type, typeName } of message.field) {
      yield { label: `field ${number} of ${name}`, encoding: typeName === undefined ? type : 'a message or an enum' };
    }
    yield* definitionsIn(name, message.nestedType, message.enumType);
  }
}
