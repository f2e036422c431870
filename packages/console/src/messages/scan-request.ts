/** The request and the result of a scan (`scan.ts`). They pass between the broker's main thread and its scanning thread. */
import type { AbortedTransaction, RecordSelection, SchemaName, StatusRange } from '@jackdaw/client';
import type { WholeForm } from './record-forms.ts';
import type { KnownSchemas } from './scan-schemas.ts';
import type { UnevaluatedOffsets } from './unevaluated.ts';

export interface Filters extends RecordSelection {
  /** Text to find in the key, value or headers, ignoring case. Empty disables this filter. */
  readonly contains: string;
  /** A filter expression. A record must pass all filters. */
  readonly match?: string;
}

/** A partition's offset range to scan, [from, to), and the batches fetched for it. */
export interface ScanPart {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  /** The fetch offset of `bytes`. */
  readonly offset: number;
  readonly bytes: Uint8Array;
  /** The aborted transactions whose records are skipped. If null, no records are skipped. */
  readonly aborted: readonly AbortedTransaction[] | null;
  /** With read_uncommitted, the offsets whose records are not committed. */
  readonly statuses?: readonly StatusRange[];
}

export interface ScanRequest {
  readonly topic: string;
  readonly parts: readonly ScanPart[];
  readonly terms: Filters;
  /** True to scan each range from its end to its start. */
  readonly isBackward: boolean;
  /** The output format: `message` for the console's pages, or a form that has the whole record. */
  readonly form: 'message' | WholeForm;
  /** The maximum number of records to return per partition. */
  readonly limit: number;
  /**
   * The character limit for all partitions together. Once it is reached, each further partition gets one record, up to
   * `maxExtraText` in total.
   */
  readonly maxText: number;
  /** The character limit for one record. A longer record is returned with its position and an empty text. */
  readonly maxRecordText?: number;
  /** True to keep scanning after the limit, in order to count the matches. */
  readonly isCounting?: boolean;
  /** If set, filters and CSV use the decoded JSON of records with one of these schemas. */
  readonly schemas?: KnownSchemas;
}

export interface FoundRecord {
  readonly offset: number;
  readonly timestamp: number;
  /** The record in the requested form. */
  readonly json: string;
  /** The number of the part's records that were scanned before this one. */
  readonly scannedBefore: number;
}

export interface ScannedPart {
  readonly partition: number;
  /** The matches, in reading order. */
  readonly found: readonly FoundRecord[];
  /** With `isCounting`, the total number of matches, including those in `found`. */
  readonly matched: number;
  readonly scanned: number;
  /** The range that remains to be scanned. */
  readonly from: number;
  readonly to: number;
  /**
   * Set if a backward scan could not start, because the fetched batches end before the end of the range. It is the offset at
   * which they end.
   */
  readonly missingFrom: number | null;
  /** The average stored size of the batches per offset. */
  readonly bytesPerOffset: number;
  /** The scanned records for which the expression has no result. */
  readonly unevaluated?: UnevaluatedOffsets;
  /**
   * The schemas that scanned records refer to, but that the request did not supply. Only the first part has this field, which
   * covers the whole scan.
   */
  readonly missingSchemas?: readonly SchemaName[];
}
