/**
 * The in-memory state of `_schemas`: subjects and their versions, ids per context, and settings. Only `replay` modifies it, in
 * topic order, so every broker reaches the same state. Write operations read it and return records.
 *
 * It is designed for a million versions of 100,000 schemas: each version is one small object, and each schema text is stored
 * once.
 */
import { NumberMap } from '@jackdaw/base';
import { Contents, type SchemaContent } from './contents.ts';
import type { Md5 } from './guid.ts';
import { parseRecord, type ParsedRecord } from './parsed-record.ts';
import type { RegistryRecord, SchemaFields, Scope } from './records.ts';
import { SchemaParser, type Formats } from './schema-parser.ts';
import { RegistrySize } from './registry-size.ts';
import type { SchemaVersion } from './schema-version.ts';
import { SortedNames } from './sorted-names.ts';
import { contextPrefix, isInScope, parseSubject, referredSubject } from './subject-name.ts';

/** The properties of a `CONFIG` record, excluding the subject. */
export type ConfigFields = Readonly<Record<string, unknown>>;

interface StoredVersion extends SchemaVersion {
  isDeleted: boolean;
}

interface ContextState {
  readonly versionsById: NumberMap<StoredVersion[]>;
  readonly ids: Map<SchemaContent, number>;
  /** The highest id ever seen, so that ids are never reused. */
  maxId: number;
  /** The highest id ever seen in the lower half of the id range. */
  maxLowId: number;
  /**
   * How many records were missing from the topic (lost or compacted) when this context's highest id was replayed. `nextId` skips
   * one id for each record that is missing after that point.
   */
  missingAtMaxId: number;
}

interface RegistryStateOptions extends Formats {
  readonly md5: Md5;
  /** Returns the lowest id that a new schema may get. An import may use lower ones. */
  readonly firstId?: () => number;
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
  readonly #contexts = new Set<string>();
  readonly #contextNames = new SortedNames(this.#contexts);
  /** Each subject's versions, in ascending order. */
  readonly #subjects = new Map<string, StoredVersion[]>();
  readonly #byContext = new Map<string, ContextState>();
  /** The versions that reference a given version, keyed by the referenced version and subject. */
  readonly #referrers = new Map<string, Set<StoredVersion>>();
  /** Maps a canonical key to equivalent keys with different bytes that other registries have written to the topic. */
  readonly #strayKeys = new Map<string, string[]>();
  readonly #subjectNames = new SortedNames(this.#subjects);
  readonly #size = new RegistrySize();
  readonly #firstId: () => number;
  #missingRecords = 0;

  constructor({ md5, firstId = () => 1, ...formats }: RegistryStateOptions) {
    this.#firstId = firstId;
    this.schemas = new SchemaParser(formats, this, md5);
    this.contents = new Contents(md5);
  }

  /** The names of all contexts except the default one. */
  get contexts(): ReadonlySet<string> {
    return this.#contexts;
  }

  /**
   * The contexts sorted by name, which is the order in which lookups search them. The order of their records in the topic is not
   * used, because compaction can change it.
   */
  get sortedContexts(): readonly string[] {
    return this.#contextNames.all;
  }

  /** The subject names, sorted. */
  get subjects(): readonly string[] {
    return this.#subjectNames.all;
  }

  /** The number of subjects. Unlike `subjects.length`, this needs no sorting. */
  get subjectCount(): number {
    return this.#subjects.size;
  }

  /** The estimated memory usage of the state. */
  get sizeBytes(): number {
    return this.#size.entryBytes + this.contents.sizeBytes;
  }

  /**
   * The estimated memory usage of each subject that has versions or settings. A shared schema counts toward every subject that
   * uses it.
   */
  get subjectSizes(): ReadonlyMap<string, number> {
    return this.#size.bySubject;
  }

  /** Returns the subject's versions in ascending order, including soft-deleted ones. */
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

  /** Returns all versions with this schema id in a context, including soft-deleted ones. */
  withId(context: string, id: number): readonly SchemaVersion[] {
    return this.#byContext.get(context)?.versionsById.get(id) ?? nothing;
  }

  /** Returns the schema's id in a context, or null if it is not registered there. */
  idOf(context: string, content: SchemaContent): number | null {
    return this.#byContext.get(context)?.ids.get(content) ?? null;
  }

  /** Returns the highest id ever assigned in a context, or 0 if there is none. */
  maxId(context: string): number {
    return this.#byContext.get(context)?.maxId ?? 0;
  }

  /**
   * Returns the id for a new schema, or null if none is left. If an import has taken the maximum id, allocation continues after
   * the highest id in the lower half of the range.
   *
   * One id is skipped for each record that is missing after the context's highest id. That record may have issued the id, and
   * consumers would decode its data with the wrong schema.
   */
  nextId(context: string): number | null {
    const state = this.#byContext.get(context);
    const skipped = this.#missingRecords - (state?.missingAtMaxId ?? 0);
    const idAfter = (highestId: number): number => Math.max(highestId + skipped + 1, this.#firstId() + skipped);
    const next = idAfter(state?.maxId ?? 0);
    if (next <= maxSchemaId) return next;
    if (state === undefined) return null;
    let id = idAfter(state.maxLowId);
    while (state.versionsById.has(id)) id++;
    return id <= maxSchemaId ? id : null;
  }

  referrersOf(subject: string, version: number): readonly SchemaVersion[] {
    return [...(this.#referrers.get(versionKey(subject, version)) ?? nothing)];
  }

  /** Returns the record, preceded by tombstones for all other spellings of its key so that none of them survives compaction. */
  withStrayKeys(record: RegistryRecord): RegistryRecord[] {
    return [...Array.from(this.#strayKeys.get(record.key) ?? nothing, (key) => ({ key, value: null })), record];
  }

  /** Applies a record. Returns false, and ignores the record, if it is not understood or conflicts with an earlier one. */
  replay(record: RegistryRecord): boolean {
    const parsed = parseRecord(record);
    if (parsed === null) return false;
    this.#trackStrayKey(record, parsed.key);
    try {
      return this.#apply(parsed);
    } catch (error) {
      // Deeply nested rules overflowed the stack while being compared. The state has not been modified at that point.
      if (error instanceof RangeError) return false;
      throw error;
    }
  }

  /** Notes offsets whose records are gone. The log does not show whether they were lost or compacted. */
  replayGap(missingRecords: number): void {
    this.#missingRecords += missingRecords;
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
        if (record.isThere) this.#addContext(record.context);
        else if (this.#contexts.delete(record.context)) this.#contextNames.onDeleted(record.context);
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

  #setOrDelete<Value extends string | ConfigFields>(settings: Map<Scope, Value>, scope: Scope, value: Value | null): boolean {
    const old = settings.get(scope);
    if (value !== null) this.#size.onSetting(scope ?? '', value, 1);
    if (old !== undefined) this.#size.onSetting(scope ?? '', old, -1);
    if (value === null) settings.delete(scope);
    else settings.set(scope, value);
    return true;
  }

  #put({ subject, version, id, md5, schemaType, schema, references, metadata, ruleSet, deleted }: SchemaFields): boolean {
    const context = this.#contextOf(subject);
    let sameId = context.versionsById.get(id);
    // Ignore a record that gives an existing id a different schema text. A deposed leader may have assigned the id a second time,
    // and the first schema keeps it.
    const probable = sameId?.[0]?.content ?? null;
    if (probable !== null && probable.text !== schema) return false;
    const content = this.contents.acquire({ type: schemaType, text: schema, references, metadata, ruleSet, md5 }, probable);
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
    // For a new highest id, remember how many records were missing so far; `nextId` skips one id for each later one. A
    // soft-deleted version does not count: the delete rewrote its record, so a missing record before it may have issued a higher
    // id.
    const isHighest = id > (context.maxId < maxSchemaId ? context.maxId : context.maxLowId);
    if (isHighest && !deleted) context.missingAtMaxId = this.#missingRecords;
    context.maxId = Math.max(context.maxId, id);
    if (id < firstHighId) context.maxLowId = Math.max(context.maxLowId, id);
    for (const reference of content.references) this.#referrersOf(stored, reference).add(stored);
    return true;
  }

  #remove(subject: string, shouldRemove: (version: SchemaVersion) => boolean): void {
    const versions = this.#subjects.get(subject);
    const removed = versions?.filter(shouldRemove) ?? nothing;
    if (versions === undefined || removed.length === 0) return;
    const context = this.#contextOf(subject);
    for (const version of removed) {
      versions.splice(versions.indexOf(version), 1);
      this.#removeId(context, version);
      for (const reference of version.content.references) {
        const referrers = this.#referrersOf(version, reference);
        referrers.delete(version);
        if (referrers.size === 0)
          this.#referrers.delete(versionKey(referredSubject(subject, reference.subject), reference.version));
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
    // Modify the array in place, because a schema such as "string" may be used by a hundred thousand subjects.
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
      this.#byContext.set(
        context,
        (state = { versionsById: new NumberMap(), ids: new Map(), maxId: 0, maxLowId: 0, missingAtMaxId: 0 }),
      );
      // Topics from old registries can have subjects in contexts that have no CONTEXT record.
      if (contextPrefix(context) !== '') this.#addContext(context);
    }
    return state;
  }

  #addContext(context: string): void {
    if (this.#contexts.has(context)) return;
    this.#contexts.add(context);
    this.#contextNames.onAdded(context);
  }

  #referrersOf({ subject }: SchemaVersion, to: { readonly subject: string; readonly version: number }): Set<StoredVersion> {
    const key = versionKey(referredSubject(subject, to.subject), to.version);
    let referrers = this.#referrers.get(key);
    if (referrers === undefined) this.#referrers.set(key, (referrers = new Set()));
    return referrers;
  }

  #trackStrayKey({ key, value }: RegistryRecord, ours: string): void {
    if (key === ours) return;
    const others = (this.#strayKeys.get(ours) ?? nothing).filter((one) => one !== key);
    const keys = value === null ? others : [...others, key];
    if (keys.length === 0) this.#strayKeys.delete(ours);
    else this.#strayKeys.set(ours, keys);
  }
}

function versionKey(subject: string, version: number): string {
  return `${version}:${subject}`;
}
