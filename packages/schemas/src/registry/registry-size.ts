/**
 * Estimates the memory of the registry's state, in total and by subject, for the limit `schema.registry.max.bytes`.
 */
import type { JsonObject } from './content-fields.ts';
import { bytesPerJsonCharacter, type SchemaContent } from './contents.ts';

/** The estimated size of a version or setting, including its index entries. */
const entryOverheadBytes = 160;
/** The estimated size of an entry in the referrer index, where a version has one per reference. */
const referrerBytes = 40;
const subjectOverheadBytes = 200;

export class RegistrySize {
  /** The estimated size of subjects, versions and settings, excluding the shared schema contents. */
  entryBytes = 0;
  readonly bySubject = new Map<string, number>();

  /** `change` is 1 for a version that was added, and −1 for one that was removed. */
  onVersion(subject: string, content: SchemaContent, change: 1 | -1): void {
    const bytes = entryOverheadBytes + referrerBytes * content.references.length;
    this.entryBytes += change * bytes;
    this.#addToSubject(subject, change * (bytes + content.sizeBytes));
  }

  /** `setting` is a mode or a config. */
  onSetting(subject: string, setting: string | JsonObject, change: 1 | -1): void {
    const bytes = entryOverheadBytes + (typeof setting === 'string' ? 0 : variableBytesOf(setting));
    this.entryBytes += change * bytes;
    this.#addToSubject(subject, change * bytes);
  }

  #addToSubject(subject: string, bytes: number): void {
    const nameBytes = subjectOverheadBytes + 2 * subject.length;
    const before = this.bySubject.get(subject);
    if (before === undefined) this.entryBytes += nameBytes;
    const after = (before ?? nameBytes) + bytes;
    if (after > nameBytes) this.bySubject.set(subject, after);
    else {
      this.bySubject.delete(subject);
      this.entryBytes -= nameBytes;
    }
  }
}

/** Estimates the size of a config's names, metadata and rules. The entry overhead covers the other fields. */
function variableBytesOf(config: JsonObject): number {
  const values = Object.entries(config).filter(([name, value]) => name !== 'compatibilityLevel' && typeof value !== 'boolean');
  return values.reduce((sum, [, value]) => sum + bytesPerJsonCharacter * JSON.stringify(value).length, 0);
}
