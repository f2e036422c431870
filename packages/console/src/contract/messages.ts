/** Reading, searching, producing and resending records. */

/** Query parameters of `messages`, `tail`, `download` and `resend`. */
export interface MessageQuery {
  /** If omitted, all partitions are read. */
  readonly partition?: number;
  /**
   * `start`, `end` (the default, for the newest messages), an offset, or `@` followed by a time in epoch milliseconds or ISO
   * 8601.
   */
  readonly from?: string;
  /** The maximum number of messages: 50 by default and at most 500. `tail` has no limit. */
  readonly limit?: number;
  /** Matches messages whose key, value or headers contain this text, ignoring case. */
  readonly contains?: string;
  /** Matches messages for which this expression is true, such as `json.amount > 100 && key != "test"`. */
  readonly match?: string;
  /** The `next` value of the previous page. */
  readonly cursor?: string;
  /** The default is `read_committed`. */
  readonly isolation?: 'read_uncommitted' | 'read_committed';
}

export interface MessagePage {
  readonly messages: readonly Message[];
  /** The number of records scanned for this page, including those that the filter excluded. */
  readonly scanned: number;
  /** The cursor of the next page, or null if this is the last. */
  readonly next: string | null;
  /** The partitions that have no leader, reported on the first page only. That page and the following ones leave them out. */
  readonly offlinePartitions?: readonly number[];
  /** The offsets from which open transactions hold back the records, reported on the first page only. */
  readonly openTransactions?: readonly { readonly partition: number; readonly offset: number }[];
  readonly unevaluated?: Unevaluated;
}

/** The response of `/topics/NAME/filter` for a query that is valid, but probably not what the user meant. */
export interface FilterWarnings {
  readonly warnings: readonly string[];
}

/** The records that were left out because the expression has no result for them, for example because a field is missing. */
export interface Unevaluated {
  readonly count: number;
  readonly first: { readonly partition: number; readonly offset: number; readonly reason: string };
}

export interface Bytes {
  /** Set if the bytes are valid UTF-8. Otherwise `base64` is set. */
  readonly text?: string;
  readonly base64?: string;
  readonly size: number;
  /** Set if the bytes are truncated. `record` and `download` return them in full. */
  readonly isCut?: true;
  /** The decoded JSON, if the bytes were serialized with a schema from the cluster's registry. */
  readonly data?: {
    readonly schemaId: number;
    readonly json: string;
    /** Set if a value violates its logical type, and is therefore shown as its underlying type. */
    readonly warning?: string;
  };
  /** Why `data` is missing, although the bytes or a header seem to name a schema. */
  readonly decodeError?: string;
}

export interface Message {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /**
   * Absent for a committed record, except in a group's unread records. An `unstable` record is in an open transaction or follows
   * one.
   */
  readonly status?: 'committed' | 'aborted' | 'unstable';
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers: readonly { readonly key: string; readonly value: Bytes | null }[];
  /** The number of further headers, if `headers` has only the first 100. */
  readonly omittedHeaders?: number;
}

export interface TailProgress {
  readonly scanned: number;
  /** The number of messages skipped because they arrived too fast to display. */
  readonly skipped: number;
  readonly unevaluated?: Unevaluated;
}

export interface NewMessage {
  readonly partition?: number;
  readonly key?: NewData | null;
  readonly value: NewData | null;
  readonly headers?: readonly { readonly key: string; readonly value: string | { readonly base64: string } | null }[];
  /** True to write text as it is, even if the topic has a schema. */
  readonly isRaw?: boolean;
}

/** Text is serialized with the topic's latest schema, if it has one. `message` selects a Protobuf message. */
export type NewData = { readonly text: string; readonly message?: string } | { readonly base64: string };

export interface ProducedMessage {
  readonly partition: number;
  readonly offset: number;
  /** Set if the text was serialized with a schema. */
  readonly keySchemaId?: number;
  readonly valueSchemaId?: number;
}

/** The offsets [from, to) of a partition. */
export interface OffsetSpan {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
}

/** The URL's {@link MessageQuery} selects the records. */
export interface ResendRequest {
  /** The destination topic. */
  readonly to: string;
  /**
   * If set, only these offset ranges are read, in place of the query's `partition` and `from`. Each partition has at most one
   * range.
   */
  readonly ranges?: readonly OffsetSpan[];
  /** By default, a record's key chooses its partition. */
  readonly keepPartitions?: boolean;
  /** By default, records get the current time, so that retention does not delete them early. */
  readonly keepTimestamps?: boolean;
}

export interface ResendResult {
  /** The number of records that were sent, or would be in a dry run. */
  readonly sent: number;
  /** Every match in `ranges` that was not sent. */
  readonly problems: readonly ResendProblem[];
  /**
   * The offset ranges of the matches that this request handled. After a dry run, pass them as the request's `ranges` to send
   * exactly the previewed records.
   */
  readonly ranges: readonly OffsetSpan[];
  /** The offsets that this request did not reach. To continue, pass them as `ranges`. */
  readonly remaining: readonly OffsetSpan[];
  readonly unevaluated?: Unevaluated;
  /**
   * Set if the records keep their original timestamps, and these are so old that the destination's retention will delete them.
   */
  readonly warning?: string;
  /** Set if the source could no longer be read after some records had been sent. */
  readonly error?: string;
}

export interface ResendProblem {
  readonly partition: number;
  readonly offset: number;
  readonly reason: string;
  /** True if the destination may have the record anyway, as after a timeout. */
  readonly mayBeWritten: boolean;
}
