/** ACLs, users and quotas. */

export interface AclRow {
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: 'allow' | 'deny';
  readonly resourceType: string;
  readonly resourceName: string;
  readonly patternType: 'literal' | 'prefixed';
}

export interface UserRow {
  readonly name: string;
  readonly mechanisms: readonly string[];
}

/** Creates a user, or changes an existing user's password. */
export interface NewUser {
  readonly name: string;
  /** `SCRAM-SHA-256` or `SCRAM-SHA-512` (the default). */
  readonly mechanism?: string;
  readonly password: string;
}

export interface QuotaRow {
  /** Maps each entity type, such as `user` or `client-id`, to a name. Null selects the default entity. */
  readonly entity: Readonly<Record<string, string | null>>;
  readonly quotas: Readonly<Record<string, number>>;
}
