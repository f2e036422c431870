/**
 * Turns stored and sent texts into schemas that can be compared, with what they refer to. Keeps those that were used last: the
 * latest version of a busy subject is compared with every new one.
 */
import type { ParsedSchema, SchemaFormat } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { SchemaReference } from './contents.ts';
import { registryErrors } from './registry-error.ts';
import type { RegistryState, SchemaVersion } from './registry-state.ts';
import { referredSubject } from './subject-name.ts';

export interface SchemaSource {
  /** Whose context its references mean. */
  readonly subject: string;
  readonly type: string;
  readonly text: string;
  readonly references: readonly SchemaReference[];
}

export interface Formats {
  readonly formats: readonly SchemaFormat[];
  /** For what the topic has, where that is read with fewer rules than new schemas; a type that is not here has the same. */
  readonly storedFormats?: readonly SchemaFormat[];
}

/** Characters of the texts; what is parsed takes several times as much. */
const maxKeptCharacters = 4 * 1024 * 1024;
/** Schemas that one refers to, directly and by others. */
const maxImports = 1000;
/** Characters of those schemas together. One schema can be referred to under many names, and is parsed for each. */
const maxImportedLength = 4 * 1024 * 1024;
/** In the place of a version: the latest. */
export const latestVersion = -1;

export class SchemaParser {
  readonly #formats: ReadonlyMap<string, SchemaFormat>;
  readonly #storedFormats: ReadonlyMap<string, SchemaFormat>;
  readonly #state: Pick<RegistryState, 'version' | 'latest'>;
  /** The last used is the last. */
  readonly #kept = new Map<SchemaVersion, ParsedSchema>();
  #keptCharacters = 0;

  constructor({ formats, storedFormats = [] }: Formats, state: Pick<RegistryState, 'version' | 'latest'>) {
    this.#formats = new Map(formats.map((format) => [format.type, format]));
    this.#storedFormats = new Map([...formats, ...storedFormats].map((format) => [format.type, format]));
    this.#state = state;
  }

  get types(): readonly string[] {
    return [...this.#formats.keys()];
  }

  /**
   * Throws a {@link RegistryError} when it is no schema, or refers to what is not there. A new one keeps all rules, and does not
   * refer to what is deleted.
   */
  parse({ subject, type, text, references }: SchemaSource, { isNew }: { readonly isNew: boolean }): ParsedSchema {
    const format = (isNew ? this.#formats : this.#storedFormats).get(type);
    if (format === undefined) throw registryErrors.invalidSchema(`Invalid schema type ${type}`);
    const imports = this.importsOf(subject, references, { withDeleted: !isNew });
    try {
      return format.parse(text, imports);
    } catch (error) {
      if (!(error instanceof InvalidSchemaError)) throw error;
      throw registryErrors.invalidSchema(`Invalid schema of type ${type}, details: ${error.message}`);
    }
  }

  ofVersion(version: SchemaVersion): ParsedSchema {
    const { subject, content } = version;
    const kept = this.#kept.get(version);
    const parsed = kept ?? this.parse({ subject, ...content }, { isNew: false });
    if (kept !== undefined) this.forget(version);
    this.#kept.set(version, parsed);
    this.#keptCharacters += content.text.length;
    for (const [oldest] of this.#kept) {
      if (this.#keptCharacters <= maxKeptCharacters) break;
      this.forget(oldest);
    }
    return parsed;
  }

  /** What clients ask for who cannot read the text: Protobuf's descriptor. The text itself where a format has nothing else. */
  serialized(version: SchemaVersion): string {
    const schema: ParsedSchema & { readonly serialized?: () => string } = this.ofVersion(version);
    return schema.serialized?.() ?? version.content.text;
  }

  forget(version: SchemaVersion): void {
    if (this.#kept.delete(version)) this.#keptCharacters -= version.content.text.length;
  }

  /** With numbers in the place of "latest". */
  resolve(subject: string, references: readonly SchemaReference[]): SchemaReference[] {
    return references.map((reference) => {
      if (reference.version !== latestVersion) return reference;
      const { version } = this.#referred(subject, reference, { withDeleted: false });
      return { ...reference, version };
    });
  }

  /** The texts that a schema of `subject` refers to, directly or not, by name; each before those that need it. */
  importsOf(
    subject: string,
    references: readonly SchemaReference[],
    deletion: { readonly withDeleted: boolean } = { withDeleted: true },
  ): Map<string, string> {
    const imports = new Map<string, string>();
    const visited = new Set<string>();
    let length = 0;
    const add = (referrer: string, list: readonly SchemaReference[]): void => {
      for (const reference of list) {
        if (visited.has(reference.name)) continue;
        visited.add(reference.name);
        if (visited.size > maxImports) {
          throw registryErrors.invalidSchema(`The schema refers to more than ${maxImports} others, directly or by them`);
        }
        const referred = this.#referred(referrer, reference, deletion);
        length += referred.content.text.length;
        if (length > maxImportedLength) {
          const remedy = 'refer to fewer or smaller schemas';
          throw registryErrors.invalidSchema(`The schema's references have more than ${maxImportedLength} characters; ${remedy}`);
        }
        // What something refers to comes before it.
        add(referred.subject, referred.content.references);
        imports.set(reference.name, referred.content.text);
      }
    };
    add(subject, references);
    return imports;
  }

  #referred(referrer: string, reference: SchemaReference, { withDeleted }: { readonly withDeleted: boolean }): SchemaVersion {
    const subject = referredSubject(referrer, reference.subject);
    const isLatest = reference.version === latestVersion;
    const found = isLatest ? this.#state.latest(subject) : this.#state.version(subject, reference.version);
    if (found !== null && (withDeleted || !found.isDeleted)) return found;
    throw registryErrors.invalidSchema(`No schema reference found for subject "${subject}" and version ${reference.version}`);
  }
}
