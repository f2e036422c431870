/** The error for a copy that cannot start, or cannot continue without losing or changing records. */

export type CopyErrorCode =
  | 'SAME_TOPIC'
  | 'MISSING_ACLS'
  | 'TARGET_NOT_EMPTY'
  | 'TARGET_DELIVERS'
  | 'TOO_FEW_PARTITIONS'
  /** One of the target's configs would reject, change or delete the records. */
  | 'TARGET_CONFIG'
  /** A key's schema id differs in the target's registry, so the key would be in the wrong partition of a compacted topic. */
  | 'KEYS_MISPLACED'
  | 'TOPIC_REPLACED'
  | 'TAKEN_OVER';

export class CopyError extends Error {
  override readonly name = 'CopyError';
  readonly code: CopyErrorCode;
  /** For `TARGET_CONFIG`, the `key=value` with which the target would keep the records. */
  readonly neededConfig: string | undefined;

  constructor(code: CopyErrorCode, message: string, neededConfig?: string) {
    super(message);
    this.code = code;
    this.neededConfig = neededConfig;
  }
}
