/**
 * The kinds of violations that the history checker reports.
 */

/** Each kind is explained in test/faults/README.md. */
export type ViolationKind =
  | 'inconsistent-offset'
  | 'duplicate'
  | 'moved'
  | 'lost-write'
  | 'unseen'
  | 'reordered'
  | 'nonmonotonic-send'
  | 'phantom-read'
  | 'aborted-read'
  | 'int-poll-skip'
  | 'int-nonmonotonic-poll'
  | 'poll-skip'
  | 'nonmonotonic-poll'
  | 'read-error'
  | 'nonmonotonic-end'
  | 'end-before-acknowledged'
  | 'lost-commit'
  | 'resurrected'
  | 'epoch-end'
  | 'double-owner'
  | 'stale-commit'
  | 'commit-went-back'
  | 'group-skip'
  | 'lost-setting'
  | 'producer-id-repeated'
  | 'unexpected-answer'
  | 'uncommitted-read'
  | 'torn-transaction'
  | 'copied-twice'
  | 'not-copied';

export interface Violation {
  readonly kind: ViolationKind;
  readonly detail: string;
}

/** The callback through which a rule reports a violation. */
export type Report = (kind: ViolationKind, detail: string) => void;
