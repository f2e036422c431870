/** Deleting a topic's records, and electing preferred leaders. */

export interface TrimRequest {
  /** The topic's name, repeated as confirmation. */
  readonly name: string;
  /** `end`, an offset, or `@` followed by a time. */
  readonly before: string;
  /** Defaults to all partitions. */
  readonly partitions?: readonly number[];
}

export interface TrimmedPartition {
  readonly partition: number;
  readonly startOffset: number;
  readonly newStartOffset: number;
}

export interface ElectionResult {
  /** The partitions whose leader changed, such as `orders-0`. */
  readonly elected: readonly string[];
  readonly failed: readonly { readonly name: string; readonly code: string; readonly message: string }[];
}
