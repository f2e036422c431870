/**
 * Parses stored and submitted schemas together with their references. Keeps an LRU cache, because a busy subject's latest
 * version is compared with every new one.
 */
import { limitTable } from '@jackdaw/base';
import type { ParsedSchema, SchemaFormat } from '../format.ts';
import { InvalidSchemaError } from '../invalid-schema-error.ts';
import type { SchemaReference } from './content-fields.ts';
import { chosenReferences, competingVersions, flattenReferences } from './flatten-references.ts';
import type { FlatReferences, ReferenceGraph } from './flatten-references.ts';
import type { Md5 } from './guid.ts';
import { RegistryError, registryErrors } from './registry-error.ts';
import type { SchemaVersion, VersionLookup } from './schema-version.ts';
import { referredSubject } from './subject-name.ts';

export interface SchemaSource {
  /** The subject in whose context the references are resolved. */
  readonly subject: string;
  readonly type: string;
  readonly text: string;
  readonly references: readonly SchemaReference[];
}

type Referrer = Omit<SchemaSource, 'type'>;

export interface Formats {
  readonly formats: readonly SchemaFormat[];
  /** Lenient formats for schemas that are already stored. A type that is not listed uses its entry in `formats`. */
  readonly storedFormats?: readonly SchemaFormat[];
}

/** The cache limit, in characters of schema text. The parsed forms take several times as much memory. */
const maxCachedCharacters = 4 * 1024 * 1024;
/** The maximum number of a schema's transitive references. */
const maxImports = limitTable.schemaReferences.value;
/** The maximum total length of a schema's references. One schema can be referenced under many names, and is parsed for each. */
const maxImportedLength = limitTable.expandedSchemaLength.value;
/** The version number that means "latest". */
export const latestVersion = -1;

export class SchemaParser {
  readonly #formats: ReadonlyMap<string, SchemaFormat>;
  readonly #storedFormats: ReadonlyMap<string, SchemaFormat>;
  readonly #state: VersionLookup;
  /** The LRU cache of parsed schemas, with the most recently used last. */
  readonly #cache = new Map<SchemaVersion, ParsedSchema>();
  #cachedCharacters = 0;
  /**
   * Caches the digest that identifies each compared version's schema, whatever its spelling. Null if the version cannot be
   * parsed.
   */
  readonly #identities = new WeakMap<SchemaVersion, string | null>();
  readonly #md5: Md5;

  constructor({ formats, storedFormats = [] }: Formats, state: VersionLookup, md5: Md5) {
    this.#md5 = md5;
    this.#formats = new Map(formats.map((format) => [format.type, format]));
    this.#storedFormats = new Map([...formats, ...storedFormats].map((format) => [format.type, format]));
    this.#state = state;
  }

  get types(): readonly string[] {
    return [...this.#formats.keys()];
  }

  /**
   * Parses a schema. Throws a {@link RegistryError} if it is invalid or a reference is missing. A new schema may not
   * reference deleted versions, and is parsed strictly by default.
   */
  parse(
    { subject, type, text, references }: SchemaSource,
    { isNew, isStrict = isNew }: { readonly isNew: boolean; readonly isStrict?: boolean },
  ): ParsedSchema {
    const format = (isStrict ? this.#formats : this.#storedFormats).get(type);
    if (format === undefined) throw registryErrors.invalidSchema(`Invalid schema type ${type}`);
    const flat = chosenReferences(type, () => this.#limitedGraph({ subject, references, text: '' }, { withDeleted: !isNew }));
    const parseWith = (list: FlatReferences['references'], fallback?: FlatReferences['references']): ParsedSchema => {
      try {
        return format.parse(text, new Map(list.map((one) => [one.name, one.text])));
      } catch (error) {
        if (!(error instanceof InvalidSchemaError)) throw error;
        if (fallback !== undefined) return parseWith(fallback);
        throw registryErrors.invalidSchema(`Invalid schema of type ${type}, details: ${error.message}`);
      }
    };
    return parseWith(flat.references, isNew ? undefined : flat.fallbackReferences);
  }

  ofVersion(version: SchemaVersion): ParsedSchema {
    const { subject, content } = version;
    const cached = this.#cache.get(version);
    const parsed = cached ?? this.parse({ subject, ...content }, { isNew: false });
    if (cached !== undefined) this.forget(version);
    this.#cache.set(version, parsed);
    this.#cachedCharacters += content.text.length;
    for (const [oldest] of this.#cache) {
      if (this.#cachedCharacters <= maxCachedCharacters) break;
      this.forget(oldest);
    }
    return parsed;
  }

  /** Returns a version's text in another form, or its stored text if its format lacks that form. */
  formatted(version: SchemaVersion, form: 'serialized' | 'resolved'): string {
    return this.ofVersion(version)[form]?.() ?? version.content.text;
  }

  /** Returns a digest that is equal for all spellings of a schema. */
  identityOf(schema: ParsedSchema, form: 'identity' | 'confluentIdentity' | 'confluentNormalIdentity' = 'identity'): string {
    return this.#md5([schema[form]?.() ?? schema.text]);
  }

  /**
   * Returns a digest that is equal for all spellings of the version's schema. Returns null if the version cannot be parsed, as
   * when another registry has stored an invalid schema.
   */
  identityOfVersion(version: SchemaVersion): string | null {
    let identity = this.#identities.get(version);
    if (identity !== undefined) return identity;
    try {
      identity = this.identityOf(this.ofVersion(version));
    } catch (error) {
      if (!(error instanceof RegistryError || error instanceof InvalidSchemaError)) throw error;
      identity = null;
    }
    this.#identities.set(version, identity);
    return identity;
  }

  forget(version: SchemaVersion): void {
    if (this.#cache.delete(version)) this.#cachedCharacters -= version.content.text.length;
  }

  /** Replaces "latest" in references with the actual version numbers. */
  resolve(subject: string, references: readonly SchemaReference[]): SchemaReference[] {
    return references.map((reference) => {
      if (reference.version !== latestVersion) return reference;
      const { version } = this.#referred(subject, reference, { withDeleted: false });
      return { ...reference, version };
    });
  }

  /** Returns the texts of a schema's transitive references. */
  flatten(
    { subject, type, references }: Omit<SchemaSource, 'text'>,
    deletion: { readonly withDeleted: boolean } = { withDeleted: true },
  ): FlatReferences {
    return flattenReferences(type, () => this.#limitedGraph({ subject, references, text: '' }, deletion));
  }

  /** Whether the order of the references can decide which version of a name applies, here or in a client. */
  dependsOnOrder({ subject, type, references }: Omit<SchemaSource, 'text'>): boolean {
    if (type === 'JSON' || references.length < 2) return false;
    try {
      return competingVersions(this.#limitedGraph({ subject, references, text: '' }, { withDeleted: true })).length > 0;
    } catch (error) {
      // The schema parsed with the versions that were chosen for its references. An error here must therefore come from a
      // competing version that was not chosen, which means that the order matters.
      if (error instanceof RegistryError) return true;
      throw error;
    }
  }

  #limitedGraph(root: Referrer, deletion: { readonly withDeleted: boolean }): ReferenceGraph<Referrer, SchemaReference> {
    let count = 0;
    let length = 0;
    const resolve = (referrer: Referrer, reference: SchemaReference): Referrer => {
      if (++count > maxImports) {
        throw registryErrors.invalidSchema(`The schema has more than ${maxImports} direct or indirect references`);
      }
      const { subject, content } = this.#referred(referrer.subject, reference, deletion);
      length += content.text.length;
      if (length > maxImportedLength) {
        const remedy = 'refer to fewer or smaller schemas';
        throw registryErrors.invalidSchema(`The schema's references have more than ${maxImportedLength} characters; ${remedy}`);
      }
      return { subject, text: content.text, references: content.references };
    };
    return {
      root,
      referencesOf: ({ references }) => references,
      targetOf: (referrer, reference) => this.#referred(referrer.subject, reference, deletion),
      resolve,
    };
  }

  #referred(referrer: string, reference: SchemaReference, { withDeleted }: { readonly withDeleted: boolean }): SchemaVersion {
    const subject = referredSubject(referrer, reference.subject);
    const isLatest = reference.version === latestVersion;
    const found = isLatest ? this.#state.latest(subject) : this.#state.version(subject, reference.version);
    if (found !== null && (withDeleted || !found.isDeleted)) return found;
    throw registryErrors.invalidSchema(`No schema reference found for subject "${subject}" and version ${reference.version}`);
  }
}
