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

/** Changes an existing user's password for all of the user's mechanisms. */
export interface PasswordChange {
  readonly name: string;
  readonly password: string;
}

/** Creates a user, or sets an existing user's password for one mechanism. */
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
