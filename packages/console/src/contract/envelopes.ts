/** Errors and paged lists. */

export interface ApiProblem {
  readonly error: {
    /** A Kafka error name (`TOPIC_ALREADY_EXISTS`), or `LOGIN_REQUIRED`, `NOT_FOUND`, `BAD_REQUEST` or `READ_ONLY`. */
    readonly code: string;
    /** A human-readable message that includes the value, the limit and the remedy. */
    readonly message: string;
  };
}

export interface Page<Row> {
  /** The number of rows that match `search`, across all pages. */
  readonly total: number;
  readonly items: readonly Row[];
}
