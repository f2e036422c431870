/**
 * The error for malformed record data.
 *
 * Reading bytes from a disk or a peer either succeeds or throws `CorruptRecordError`, and never throws a RangeError or returns
 * a wrong value. `reason` selects the error code for a produce response.
 */

/**
 * `corrupt` maps to CORRUPT_MESSAGE (damaged bytes), and `invalid` to INVALID_RECORD (inconsistent counts or sizes from the
 * sender).
 */
export type CorruptReason = 'corrupt' | 'invalid';

export class CorruptRecordError extends Error {
  override readonly name = 'CorruptRecordError';
  readonly reason: CorruptReason;

  constructor(reason: CorruptReason, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Throws for record data whose structure is inconsistent. */
export function invalidRecord(message: string): never {
  throw new CorruptRecordError('invalid', message);
}

/** Throws for bytes that do not form a valid batch. */
export function corruptRecord(message: string): never {
  throw new CorruptRecordError('corrupt', message);
}
