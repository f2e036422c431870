/**
 * One version of a subject, and how versions are looked up.
 */
import type { SchemaContent } from './contents.ts';

export interface SchemaVersion {
  readonly subject: string;
  readonly version: number;
  /** The schema id, which is unique within a context. */
  readonly id: number;
  readonly content: SchemaContent;
  /** True if soft-deleted. Consumers can still fetch the schema by id. */
  readonly isDeleted: boolean;
}

/** The part of `RegistryState` that resolves schema references. */
export interface VersionLookup {
  version(subject: string, version: number): SchemaVersion | null;
  /** Returns the latest version that is not deleted. */
  latest(subject: string): SchemaVersion | null;
}
