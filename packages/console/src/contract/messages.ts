/** Reading, searching and producing records. */

/** Query parameters of `messages`, `tail` and `download`. */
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
  /** Matches messages whose JSON value has the given value at a path, such as `order.country=DE`. */
  readonly where?: string;
  /** The `next` value of the previous page. */
  readonly cursor?: string;
  readonly isolation?: 'read_uncommitted' | 'read_committed';
}

export interface MessagePage {
  readonly messages: readonly Message[];
  /** The number of records scanned for this page, including those that the filter excluded. */
  readonly scanned: number;
  /** The cursor of the next page, or null if this is the last. */
  readonly next: string | null;
  /** Set on the first page if partitions have no leader. This page and the following ones leave them out. */
  readonly offlinePartitions?: readonly number[];
}

export interface Bytes {
  /** Set if the bytes are valid UTF-8. Otherwise `base64` is set. */
  readonly text?: string;
  readonly base64?: string;
  readonly size: number;
  /** Set if the bytes are truncated. `download` returns them in full. */
  readonly isCut?: true;
  /** The decoded JSON, if the bytes were serialized with a schema from the cluster's registry. */
  readonly data?: { readonly schemaId: number; readonly json: string };
  /** Why `data` is missing, although the bytes or a header seem to name a schema. */
  readonly decodeError?: string;
}

export interface Message {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Bytes | null;
  readonly value: Bytes | null;
  readonly headers: readonly { readonly key: string; readonly value: Bytes | null }[];
}

export interface TailProgress {
  readonly scanned: number;
  /** The number of messages skipped because they arrived too fast to display. */
  readonly skipped: number;
}

export interface NewMessage {
  readonly partition?: number;
  readonly key?: NewData | null;
  readonly value: NewData | null;
  readonly headers?: readonly { readonly key: string; readonly value: string }[];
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
