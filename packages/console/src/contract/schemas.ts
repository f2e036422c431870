/** Subjects and schemas. */

/** A subject of the schema registry, with its latest version. */
export interface SubjectRow {
  readonly name: string;
  readonly version: number;
  /** The schema id. */
  readonly id: number;
  /** `AVRO`, `JSON` or `PROTOBUF`. */
  readonly type: string;
}

export interface SubjectDetail {
  readonly name: string;
  /** The compatibility level, such as `BACKWARD` or `FULL_TRANSITIVE`. */
  readonly compatibility: string;
  readonly total: number;
  /** The latest 100 versions, newest first. */
  readonly versions: readonly {
    readonly version: number;
    readonly id: number;
    readonly type: string;
    readonly text: string;
    readonly references: readonly { readonly name: string; readonly subject: string; readonly version: number }[];
  }[];
}

export interface NewSchema {
  readonly text: string;
  /** Defaults to `AVRO`. */
  readonly type?: string;
  readonly references?: SubjectDetail['versions'][number]['references'];
}

export interface SchemaCheck {
  readonly isCompatible: boolean;
  readonly problems: readonly string[];
}

export interface RegisteredVersion {
  /** The schema id. */
  readonly id: number;
  /** Null if it could not be looked up. */
  readonly version: number | null;
  /** False if the subject already had this schema, as `version`. */
  readonly isNew: boolean;
}
