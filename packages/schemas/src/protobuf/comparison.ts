/**
 * The state of a comparison between two Protobuf files, shared by compare-files.ts and compare-fields.ts.
 */
import type { Difference } from './differences.ts';
import type { Names } from './names.ts';
import type { ProtoFile, ProtoMessage } from './proto-file.ts';

/** A file with fully qualified type names, and the declarations that those names refer to. */
export interface NamedFile {
  readonly file: ProtoFile;
  readonly names: Names;
}

export interface MessagePair {
  readonly original: ProtoMessage;
  readonly update: ProtoMessage;
}

export interface Comparison {
  readonly original: NamedFile;
  readonly update: NamedFile;
  readonly found: Difference[];
  /** The pairs of imported messages that have been or will be compared, keyed by both type names. */
  readonly imported: Map<string, MessagePair & { readonly path: string }>;
}
