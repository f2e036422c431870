/**
 * What `_schemas` says: subjects with their versions, ids by context, settings. Only `replay` changes it, in the order of the
 * topic, so that every broker comes to the same state. Decisions read it and give records.
 *
 * Made for a million versions of 100,000 schemas: a version is one small object, and a schema's text is in memory once.
 */
import { Contents, type SchemaContent } from './contents.ts';
import type { Md5 } from './guid.ts';
import { parseRecord, type ParsedRecord } from './parsed-record.ts';
import type { RegistryRecord, SchemaFields, Scope } from './records.ts';
import { SchemaParser, type Formats } from './schema-parser.ts';
import { RegistrySize } from './registry-size.ts';
import { SortedNames } from './sorted-names.ts';
import { contextPrefix, isInScope, parseSubject, referredSubject } from './subject-name.ts';

export interface SchemaVersion {
  readonly subject: string;
  readonly version: number;
  /** One for each schema of a context. */
  readonly id: number;
  readonly content: SchemaContent;
  /** Softly: consumers still find it by its id. */
  readonly isDeleted: boolean;
}

/** The properties of a `CONFIG` record without the subject. */
export type ConfigFields = Readonly<Record<string, unknown>>;

interface StoredVersion extends SchemaVersion {
  isDeleted: boolean;
}

interface ContextState {
  readonly versionsById: Map<number, StoredVersion[]>;
  readonly ids: Map<SchemaContent, number>;
  /** The highest that was ever seen: ids are not given twice. */
  maxId: number;
  /** The highest that was ever seen in the lower half of the range. */
  maxLowId: number;
}

/** Records carry the id as a signed 32-bit integer. */
export const maxSchemaId = 2 ** 31 - 1;
const firstHighId = 2 ** 30;

const nothing: readonly never[] = [];

export class RegistryState {
  readonly schemas: SchemaParser;
  readonly contents: Contents;
  readonly configs = new Map<Scope, ConfigFields>();
  readonly modes = new Map<Scope, string>();
  /** Those that have a record of their own: all but the default one. */
  readonly contexts = new Set<string>();
  /** Ascending by version. */
  readonly #subjects = new Map<string, StoredVersion[]>();
  readonly #byContext = new Map<string, ContextState>();
  /** By {@link placeOf} what they refer to. */
  readonly #referrers = new Map<string, Set<StoredVersion>>();
  /** By the key that we would write: keys in the topic that mean the same in other bytes, as other registries write them. */
  readonly #strayKeys = new Map<string, string[]>();
  readonly #subjectNames = new SortedNames(this.#subjects);
  readonly #size = new RegistrySize();

  constructor({ md5, ...formats }: Formats & { readonly md5: Md5 }) {
    this.schemas = new SchemaParser(formats, this);
    this.contents = new Contents(md5);
  }

  /** Sorted. */
  get subjects(): readonly string[] {
    return this.#subjectNames.all;
  }

  /** The length of `subjects`, without sorting them. */
  get subjectCount(): number {
    return this.#subjects.size;
  }

  /** An estimate of the memory that the state takes. */
  get sizeBytes(): number {
    return this.#size.entryBytes + this.contents.sizeBytes;
  }

  /** The same for each subject that has versions or settings. A text that subjects share counts for each of them. */
  get subjectSizes(): ReadonlyMap<string, number> {
    return this.#size.bySubject;
  }

  /** Ascending, with those that are deleted softly. */
  versions(subject: string): readonly SchemaVersion[] {
    return this.#subjects.get(subject) ?? nothing;
  }

  version(subject: string, version: number): SchemaVersion | null {
    return this.#subjects.get(subject)?.find((one) => one.version === version) ?? null;
  }

  latest(subject: string): SchemaVersion | null {
    return this.#subjects.get(subject)?.findLast(({ isDeleted }) => !isDeleted) ?? null;
  }

  hasSubjects(scope: Scope, { withDeleted }: { readonly withDeleted: boolean }): boolean {
    const isThere = (subject: string): boolean => this.versions(subject).some(({ isDeleted }) => withDeleted || !isDeleted);
    if (scope !== null && parseSubject(scope).name !== '') return isThere(scope);
    return this.subjects.some((subject) => isInScope(subject, scope) && isThere(subject));
  }

  /** Everything that has the id in a context, with what is deleted softly. */
  withId(context: string, id: number): readonly SchemaVersion[] {
    return this.#byContext.get(context)?.versionsById.get(id) ?? nothing;
  }

  /** Null: the context does not have the schema. */
  idOf(context: string, content: SchemaContent): number | null {
    return this.#byContext.get(context)?.ids.get(content) ?? null;
  }

  /** 0: none was given. */
  maxId(context: string): number {
    return this.#byContext.get(context)?.maxId ?? 0;
  }

  /**
   * The id for a new schema; null: none is left. After an import has taken the highest id, this continues behind the ids in the
   * lower half of the range.
   */
  nextId(context: string): number | null {
    const state = this.#byContext.get(context);
    if (state === undefined) return 1;
    if (state.maxId < maxSchemaId) return state.maxId + 1;
    let id = state.maxLowId + 1;
    while (state.versionsById.has(id)) id++;
    return id <= maxSchemaId ? id : null;
  }

  referrersOf(subject: string, version: number): readonly SchemaVersion[] {
    return [...(this.#referrers.get(placeOf(subject, version)) ?? nothing)];
  }

  /** What `record` needs before it, so that no other spelling of its key outlives it. */
  withStrayKeys(record: RegistryRecord): RegistryRecord[] {
    return [...Array.from(this.#strayKeys.get(record.key) ?? nothing, (key) => ({ key, value: null })), record];
  }

  /** False: the record was not understood, or contradicts an earlier one, and changes nothing. */
  replay(record: RegistryRecord): boolean {
    const parsed = parseRecord(record);
    if (parsed === null) return false;
    this.#noteStrayKey(record, parsed.key);
    try {
      return this.#apply(parsed);
    } catch (error) {
      // Rules that are nested so deep that they cannot be compared: nothing was changed yet.
      if (error instanceof RangeError) return false;
      throw error;
    }
  }

  #apply(record: ParsedRecord): boolean {
    switch (record.type) {
      case 'SCHEMA':
        if (record.fields !== null) return this.#put(record.fields);
        this.#remove(record.subject, ({ version }) => version === record.version);
        return true;
      case 'CONFIG':
        return this.#setOrDelete(this.configs, record.scope, record.config);
      case 'MODE':
        return this.#setOrDelete(this.modes, record.scope, record.mode);
      case 'CONTEXT':
        if (record.isThere) this.contexts.add(record.context);
        else this.contexts.delete(record.context);
        return true;
      case 'DELETE_SUBJECT':
        for (const version of this.#subjects.get(record.subject) ?? nothing) {
          if (version.version <= record.version) version.isDeleted = true;
        }
        return true;
      case 'CLEAR_SUBJECT':
        for (const subject of this.subjects.filter((one) => isInScope(one, record.scope))) {
          this.#remove(subject, ({ isDeleted }) => isDeleted);
        }
        return true;
      case 'NOOP':
        return true;
    }
  }

  #setOrDelete<Value>(settings: Map<Scope, Value>, scope: Scope, value: Value | null): boolean {
    if (settings.has(scope) !== (value !== null)) this.#size.onSetting(scope ?? '', value === null ? -1 : 1);
    if (value === null) settings.delete(scope);
    else settings.set(scope, value);
    return true;
  }

  #put({ subject, version, id, schemaType, schema, references, metadata, ruleSet, deleted }: SchemaFields): boolean {
    const context = this.#contextOf(subject);
    let sameId = context.versionsById.get(id);
    // All with this id have one text: whoever lost its leadership may have given an id again, and the first schema keeps it.
    const probable = sameId?.[0]?.content ?? null;
    if (probable !== null && probable.text !== schema) return false;
    const content = this.contents.take({ type: schemaType, text: schema, references, metadata, ruleSet }, probable);
    this.#size.onVersion(subject, content, 1);
    let versions = this.#subjects.get(subject);
    const isReplaced = (versions?.at(-1)?.version ?? 0) >= version;
    if (isReplaced) {
      this.#remove(subject, (one) => one.version === version);
      versions = this.#subjects.get(subject);
      sameId = context.versionsById.get(id);
    }
    const stored = { subject: versions?.[0]?.subject ?? subject, version, id, content, isDeleted: deleted };
    if (versions === undefined) {
      this.#subjects.set(subject, [stored]);
      this.#subjectNames.onAdded(subject);
    } else if (isReplaced) versions.splice(versions.findLastIndex((one) => one.version < version) + 1, 0, stored);
    else versions.push(stored);
    if (sameId === undefined) context.versionsById.set(id, [stored]);
    else sameId.push(stored);
    context.ids.set(content, id);
    context.maxId = Math.max(context.maxId, id);
    if (id < firstHighId) context.maxLowId = Math.max(context.maxLowId, id);
    for (const reference of content.references) this.#referrersOf(stored, reference).add(stored);
    return true;
  }

  #remove(subject: string, isMeant: (version: SchemaVersion) => boolean): void {
    const versions = this.#subjects.get(subject);
    const removed = versions?.filter(isMeant) ?? nothing;
    if (versions === undefined || removed.length === 0) return;
    const context = this.#contextOf(subject);
    for (const version of removed) {
      versions.splice(versions.indexOf(version), 1);
      this.#removeId(context, version);
      for (const reference of version.content.references) {
        const referrers = this.#referrersOf(version, reference);
        referrers.delete(version);
        if (referrers.size === 0) this.#referrers.delete(placeOf(referredSubject(subject, reference.subject), reference.version));
      }
      this.#size.onVersion(subject, version.content, -1);
      this.contents.release(version.content);
      this.schemas.forget(version);
    }
    if (versions.length > 0) return;
    this.#subjects.delete(subject);
    this.#subjectNames.onDeleted(subject);
  }

  #removeId({ versionsById, ids }: ContextState, version: StoredVersion): void {
    // In place: a schema such as "string" may have a hundred thousand subjects.
    const others = versionsById.get(version.id) ?? [];
    others.splice(others.indexOf(version), 1);
    if (others.length === 0) versionsById.delete(version.id);
    if (ids.get(version.content) === version.id && !others.some(({ content }) => content === version.content)) {
      ids.delete(version.content);
    }
  }

  #contextOf(subject: string): ContextState {
    const { context } = parseSubject(subject);
    let state = this.#byContext.get(context);
    if (state === undefined) {
      this.#byContext.set(context, (state = { versionsById: new Map(), ids: new Map(), maxId: 0, maxLowId: 0 }));
      // Topics of old registries have subjects in contexts that were never declared.
      if (contextPrefix(context) !== '') this.contexts.add(context);
    }
    return state;
  }

  #referrersOf({ subject }: SchemaVersion, to: { readonly subject: string; readonly version: number }): Set<StoredVersion> {
    const place = placeOf(referredSubject(subject, to.subject), to.version);
    let referrers = this.#referrers.get(place);
    if (referrers === undefined) this.#referrers.set(place, (referrers = new Set()));
    return referrers;
  }

  #noteStrayKey({ key, value }: RegistryRecord, ours: string): void {
    if (key === ours) return;
    const others = (this.#strayKeys.get(ours) ?? nothing).filter((one) => one !== key);
    const keys = value === null ? others : [...others, key];
    if (keys.length === 0) this.#strayKeys.delete(ours);
    else this.#strayKeys.set(ours, keys);
  }
}

function placeOf(subject: string, version: number): string {
  return `${version}:${subject}`;
}
