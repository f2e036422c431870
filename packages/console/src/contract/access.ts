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

/** Creates a user. Without `isNew`, it sets an existing user's password for one mechanism. */
export interface NewUser {
  readonly name: string;
  /** `SCRAM-SHA-256` or `SCRAM-SHA-512`. The default is both with `isNew`, and otherwise `SCRAM-SHA-512`. */
  readonly mechanism?: string;
  readonly password: string;
  /** If true, the request fails with 409 `DUPLICATE_RESOURCE` if the user exists. */
  readonly isNew?: boolean;
}

export interface SavedUser extends UserRow {
  /** Present if the broker accepts none of these mechanisms, so that the user cannot log in yet. */
  readonly warning?: string;
}

export interface DeletedUser {
  readonly name: string;
  /** The number of ACLs that still name the user, and would apply to a new user of that name. Null if it is unknown. */
  readonly remainingAcls: number | null;
}

export interface QuotaRow {
  /** Maps each entity type, such as `user` or `client-id`, to a name. Null selects the default entity. */
  readonly entity: Readonly<Record<string, string | null>>;
  readonly quotas: Readonly<Record<string, number>>;
}
