/**
 * Removes from a resolved .proto file what differs between its source text, its compiled descriptor and the text that another
 * registry prints for it. Unlike normalization, this keeps the order of imports, and of fields other than maps and groups.
 */
import { lastPart, withSortedMapEntries } from './nested-order.ts';
import { isMapEntry, type ProtoField, type ProtoFile, type ProtoMessage } from './proto-file.ts';

export function identityForm(file: ProtoFile): ProtoFile {
  return {
    ...file,
    syntax: file.syntax === 'proto2' ? undefined : file.syntax,
    messageType: file.messageType.map(plainMessage),
    extension: file.extension.map(plainField),
  };
}

function plainMessage(message: ProtoMessage): ProtoMessage {
  const nested = withSortedMapEntries(message).map(plainMessage);
  const entries = new Set(nested.filter(isMapEntry).map(({ name }) => name));
  const declaresType = ({ type, typeName }: ProtoField): boolean => type === 'TYPE_GROUP' || entries.has(lastPart(typeName));
  const fields = message.field.map(plainField);
  return {
    ...message,
    // Put map and group fields last, sorted by number. A text printed from a descriptor can have them there, so their position
    // must not affect the schema's identity.
    field: [...fields.filter((one) => !declaresType(one)), ...fields.filter(declaresType).sort((a, b) => a.number - b.number)],
    nestedType: nested,
    extension: message.extension.map(plainField),
  };
}

/** Drops a JSON name that equals the default. Some compilers write one for every field. */
function plainField(field: ProtoField): ProtoField {
  const defaultName = field.name.replace(/_+(.?)/g, (_, letter: string) => letter.toUpperCase());
  return field.jsonName === defaultName ? { ...field, jsonName: undefined } : field;
}
