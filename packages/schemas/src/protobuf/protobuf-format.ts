/**
 * The Protobuf format: parses a .proto file, resolves its types, and checks whether it can read another version's data. This is
 * the folder's entry point.
 */
import protobuf from 'protobufjs';
import { errorMessageOf, limitTable } from '@jackdaw/base';
import type { Imports, ParsedSchema, SchemaFormat } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import { compareFiles } from './compare-files.ts';
import type { NamedFile } from './comparison.ts';
import { inConfluentNormalOrder, inConfluentOrder } from './confluent-order.ts';
import { describeDifference, isAllowed } from './differences.ts';
import { identityForm } from './identity-form.ts';
import { importedFiles, visibilityIn, type ImportedFile } from './imported-files.ts';
import { hasProtoName } from './literals.ts';
import { joined, namesIn } from './names.ts';
import { OptionTypes } from './option-types.ts';
import { isMapEntry, type ProtoMessage, type ProtoFile } from './proto-file.ts';
import { printFile } from './print-file.ts';
import { readText } from './read-text.ts';
import { resolveFile, type Resolving } from './resolve-file.ts';
import { sortFile } from './sort-file.ts';

export interface ProtobufSchema extends ParsedSchema {
  /** Returns the base64-encoded FileDescriptorProto, as served for `format=serialized`. */
  serialized(): string;
}

/** The maximum number of incompatibilities that a comparison reports. */
const maxProblems = 20;
/**
 * The file name in descriptors, as in Confluent's registry. Stored schemas have no name, but Go's Protobuf library requires
 * one.
 */
const fileName = 'default';

interface ProtobufFormat extends SchemaFormat {
  parse(text: string, imports: Imports): ProtobufSchema;
}

/** Accepts .proto source text, or a base64-encoded FileDescriptorProto as Python clients send. */
export const protobufFormat: ProtobufFormat = {
  type: 'PROTOBUF',
  parse: (text, imports) => new ParsedFile(text, imports, { isStored: false }),
};
/** The lenient variant for stored schemas, because Confluent's registry accepts files that use types without importing them. */
export const storedProtobufFormat: ProtobufFormat = {
  type: 'PROTOBUF',
  parse: (text, imports) => new ParsedFile(text, imports, { isStored: true }),
};

class ParsedFile implements ProtobufSchema {
  readonly text: string;
  readonly #named: NamedFile;
  readonly #optionTypes: OptionTypes;
  /**
   * True if the source uses the name `__proto__`, which protobufjs drops. The parsed form is then incomplete, so only the text
   * identifies the schema.
   */
  readonly #isIncomplete: boolean;

  constructor(text: string, imports: Imports, { isStored }: { readonly isStored: boolean }) {
    const bytes = descriptorIn(text);
    this.text = bytes === undefined ? text : textOf(bytes, imports);
    const file = readText(this.text);
    this.#isIncomplete = hasProtoName(this.text);
    if (this.#isIncomplete && !isStored) throw new InvalidSchemaError('the name __proto__ is not supported; choose another name');
    const imported = importedFiles(file.dependency, imports);
    this.#optionTypes = optionTypesOf({ file, text: this.text }, imported, { isStored });
    this.#named = nameAll(file, imported, { optionTypes: this.#optionTypes, isStored });
    checkOptions(this.#named.file, this.#optionTypes);
  }

  identity(): string {
    return this.#identityOf(this.#named.file);
  }

  confluentIdentity(): string {
    return this.#identityOf(inConfluentOrder(this.#named.file));
  }

  confluentNormalIdentity(): string {
    return this.#identityOf(inConfluentNormalOrder(this.#named.file));
  }

  recordNames(): string {
    const { file } = this.#named;
    return JSON.stringify(messageNames(file.package ?? '', file.messageType));
  }

  normalized(): string {
    return this.#isIncomplete ? this.text : printFile(sortFile(this.#named.file), this.#optionTypes);
  }

  serialized(): string {
    const file = { ...this.#named.file, name: fileName };
    const bytes = this.#optionTypes.encode(file);
    return protobuf.util.base64.encode(bytes, 0, bytes.length);
  }

  problemsReading(writer: ParsedSchema): readonly string[] {
    if (!(writer instanceof ParsedFile)) return ['the previous schema is not a Protobuf schema'];
    return compareFiles(writer.#named, this.#named)
      .filter((found) => !isAllowed(found))
      .slice(0, maxProblems)
      .map(describeDifference);
  }

  #identityOf(file: ProtoFile): string {
    return this.#isIncomplete ? this.text : printFile(identityForm(file), this.#optionTypes);
  }
}

/** Decodes the text if it is base64, which no .proto source can be. Returns undefined otherwise. */
function descriptorIn(text: string): Uint8Array | undefined {
  const trimmed = text.trim();
  if (trimmed === '' || !/^[A-Za-z\d+/]+={0,2}$/.test(trimmed)) return undefined;
  try {
    const bytes = new Uint8Array(protobuf.util.base64.length(trimmed));
    protobuf.util.base64.decode(trimmed, bytes, 0);
    return bytes;
  } catch {
    // The length or the padding is wrong for base64, so the text parser reports the error.
    return undefined;
  }
}

/** Throws if an option's value does not match its type, by trying to encode the descriptor. */
function checkOptions(file: ProtoFile, types: OptionTypes): void {
  try {
    types.encode(file);
  } catch (error) {
    throw new InvalidSchemaError(`the schema has an invalid option: ${errorMessageOf(error)}`);
  }
}

/**
 * Converts a descriptor to source text. This takes two passes, because options declared in the file itself can be decoded only
 * once its text is available.
 */
function textOf(descriptor: Uint8Array, imports: Imports): string {
  const plain = decode(builtInOptions(), descriptor);
  const imported = importedFiles(plain.dependency, imports);
  const text = printFile(nameAll(plain, imported, {}).file, builtInOptions());
  const optionTypes = optionTypesOf({ file: readText(text), text }, imported, {});
  // Options decoded from a descriptor already have typed values, so `nameAll` is not given the option types.
  return printFile(nameAll(decode(optionTypes, descriptor), imported, {}).file, optionTypes);
}

function decode(types: OptionTypes, bytes: Uint8Array): ProtoFile {
  try {
    return types.decode(bytes);
  } catch {
    throw new InvalidSchemaError('the schema is neither the text of a .proto file nor a FileDescriptorProto in base64');
  }
}

function nameAll(file: ProtoFile, imported: readonly ImportedFile[], resolving: Resolving): NamedFile {
  const others = imported.map((one) => one.file);
  const names = namesIn(file, others);
  const visibleFrom = visibilityIn(imported);
  const resolved = resolveFile(file, { names, visible: visibleFrom(file) }, resolving);
  return {
    file: resolved,
    names: namesIn(
      resolved,
      others.map((one) => resolveFile(one, { names, visible: visibleFrom(one) }, { isStored: resolving.isStored })),
    ),
  };
}

/** Returns the file's option types. Most files declare no custom options and share the built-in types. */
function optionTypesOf(own: ImportedFile, imported: readonly ImportedFile[], { isStored }: Resolving): OptionTypes {
  const all = [own, ...imported];
  if (!all.some(({ file }) => file.extension.length > 0 || file.messageType.some(hasExtensions))) return builtInOptions();
  try {
    return new OptionTypes(all);
  } catch (error) {
    if (isStored === true) return builtInOptions();
    throw new InvalidSchemaError(`the schema is not valid: ${errorMessageOf(error)}`);
  }
}

function hasExtensions({ extension, nestedType }: ProtoMessage): boolean {
  return extension.length > 0 || nestedType.some(hasExtensions);
}

let own: OptionTypes | undefined;
/** Returns the types of Protobuf's built-in options. */
function builtInOptions(): OptionTypes {
  return (own ??= new OptionTypes([]));
}

/**
 * Messages with a longer full name are left out of the list of record names. Every name repeats its scope, so without a limit the
 * list could be far larger than the file.
 */
const maxRecordNameLength = limitTable.schemaNameLength.value;

function messageNames(scope: string, messages: readonly ProtoMessage[]): string[] {
  return messages.flatMap((message) => {
    const name = joined(scope, message.name);
    return name.length > maxRecordNameLength || isMapEntry(message) ? [] : [name, ...messageNames(name, message.nestedType)];
  });
}
