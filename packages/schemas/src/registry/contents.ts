/**
 * Interns the registry's distinct schemas, so that a text shared by many subjects and versions is held in memory once.
 */
import { NumberMap } from '@jackdaw/base';
import type { JsonObject, SchemaReference, ContentFields } from './content-fields.ts';
import { fingerprintOf } from './fingerprint.ts';
import { guidOf, type Md5 } from './guid.ts';

/** An interned schema. Two registered schemas are equal only if they are the same object. */
export interface SchemaContent extends ContentFields {
  /** A content hash, which is the same in every registry. */
  readonly guid: string;
  /** Equal for different spellings of one schema. */
  readonly fingerprint: number;
  /** The estimated memory usage. */
  readonly sizeBytes: number;
}

interface Counted extends SchemaContent {
  uses: number;
}

const contentOverheadBytes = 300;
const referenceOverheadBytes = 200;
/** The estimated memory, in bytes, for each character of JSON that is held in parsed form, such as metadata and rules. */
export const bytesPerJsonCharacter = 16;

export class Contents {
  /** The estimated memory usage of all schemas. */
  sizeBytes = 0;
  readonly #md5: Md5;
  /** Schemas by text. One text has several entries if their references or rules differ. */
  readonly #byText = new Map<string, Counted[]>();
  /** Oldest first. A GUID does not cover the schema's type or the phase of a rule, so different schemas can share one. */
  readonly #byGuid = new Map<string, Counted[]>();
  #count = 0;
  readonly #byFingerprint = new NumberMap<Counted[]>();

  constructor(md5: Md5) {
    this.#md5 = md5;
  }

  get size(): number {
    return this.#count;
  }

  /** Returns the registered schema that equals `fields`, or null if there is none. */
  find(fields: ContentFields): SchemaContent | null {
    return this.#byText.get(fields.text)?.find((content) => isSame(content, fields)) ?? null;
  }

  /** Returns the schemas with this GUID, oldest first. */
  withGuid(guid: string): readonly SchemaContent[] {
    return this.#byGuid.get(guid) ?? [];
  }

  /** Returns the schemas with this fingerprint, oldest first. */
  withFingerprint(fingerprint: number): readonly SchemaContent[] {
    return this.#byFingerprint.get(fingerprint) ?? [];
  }

  /** Computes the content that `fields` would have if registered, without interning it. */
  describe(fields: ContentFields): SchemaContent {
    const { type, text, references, metadata, ruleSet } = fields;
    return {
      type,
      text,
      references,
      metadata,
      ruleSet,
      guid: guidOf(fields, this.#md5),
      fingerprint: fingerprintOf(fields),
      sizeBytes: sizeOf(fields),
    };
  }

  /**
   * Interns a schema and increments its reference count; pair with `release`. `probable` is a candidate with the same text,
   * which saves a slow lookup of a long text.
   */
  acquire(fields: ContentFields, probable: SchemaContent | null): SchemaContent {
    if (probable !== null && isSame(probable, fields)) {
      (probable as Counted).uses++;
      return probable;
    }
    const { type, text, references, metadata, ruleSet } = fields;
    const same = this.#byText.get(text);
    let content = same?.find((one) => isSame(one, fields));
    if (content === undefined) {
      // Avoid a spread copy and a push onto an empty array, both of which would use more memory per schema.
      content = {
        type,
        text,
        references,
        metadata,
        ruleSet,
        guid: guidOf(fields, this.#md5),
        fingerprint: fingerprintOf(fields),
        sizeBytes: sizeOf(fields),
        uses: 0,
      };
      if (fields.md5 !== undefined) content = { ...content, md5: fields.md5 };
      this.sizeBytes += content.sizeBytes;
      if (same === undefined) this.#byText.set(text, [content]);
      else same.push(content);
      this.#count++;
      const sharing = this.#byGuid.get(content.guid);
      if (sharing === undefined) this.#byGuid.set(content.guid, [content]);
      else sharing.push(content);
      const similar = this.#byFingerprint.get(content.fingerprint);
      if (similar === undefined) this.#byFingerprint.set(content.fingerprint, [content]);
      else similar.push(content);
    }
    content.uses++;
    return content;
  }

  release(content: SchemaContent): void {
    const same = this.#byText.get(content.text) ?? [];
    const counted = same.find((one) => one === content);
    if (counted === undefined || --counted.uses > 0) return;
    same.splice(same.indexOf(counted), 1);
    this.sizeBytes -= counted.sizeBytes;
    if (same.length === 0) this.#byText.delete(content.text);
    const similar = this.#byFingerprint.get(counted.fingerprint) ?? [];
    similar.splice(similar.lastIndexOf(counted), 1);
    if (similar.length === 0) this.#byFingerprint.delete(counted.fingerprint);
    const sharing = this.#byGuid.get(counted.guid) ?? [];
    sharing.splice(sharing.indexOf(counted), 1);
    if (sharing.length === 0) this.#byGuid.delete(counted.guid);
    this.#count--;
  }
}

function sizeOf({ text, references, metadata, ruleSet }: ContentFields): number {
  let bytes = contentOverheadBytes + 2 * text.length;
  for (const { name, subject } of references) bytes += referenceOverheadBytes + 2 * (name.length + subject.length);
  if (metadata !== null || ruleSet !== null) bytes += bytesPerJsonCharacter * JSON.stringify([metadata, ruleSet]).length;
  return bytes;
}

function isSame(a: ContentFields, b: ContentFields): boolean {
  return (
    a.type === b.type &&
    (a.references === b.references || areSameReferences(a.references, b.references)) &&
    areSameObjects(a.metadata, b.metadata) &&
    areSameObjects(a.ruleSet, b.ruleSet)
  );
}

function areSameObjects(a: JsonObject | null, b: JsonObject | null): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}

function areSameReferences(a: readonly SchemaReference[], b: readonly SchemaReference[]): boolean {
  const isSameAt = ({ name, subject, version }: SchemaReference, i: number): boolean =>
    name === b[i]?.name && subject === b[i].subject && version === b[i].version;
  return a.length === b.length && a.every(isSameAt);
}
