/**
 * Metadata records for ACLs, SCRAM users, delegation tokens and quotas.
 */

import type { RecordOf } from '../records.ts';

/** The values needed to verify a password. The password itself is never stored (RFC 5802). */
export interface ScramCredential {
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  readonly iterations: number;
}

export type UserScramCredentialRecord = RecordOf<'userScramCredential'>;
export type RemoveUserScramCredentialRecord = RecordOf<'removeUserScramCredential'>;

/** A token without its HMAC, which is derived from the id. Principals look like `User:alice`; timestamps are wall-clock ms. */
export interface DelegationToken {
  readonly owner: string;
  readonly requester: string;
  readonly renewers: readonly string[];
  readonly issueTimestamp: number;
  readonly maxTimestamp: number;
  readonly expirationTimestamp: number;
  readonly tokenId: string;
}

export type DelegationTokenRecord = RecordOf<'delegationToken'>;

/** One component of a quota entity: `user`, `client-id` or `ip`, and a name. A null name means the type's default. */
export interface QuotaEntityPart {
  readonly entityType: string;
  readonly entityName: string | null;
}

export type ClientQuotaRecord = RecordOf<'clientQuota'>;

export type AccessRecord = RecordOf<
  | 'accessControlEntry'
  | 'removeAccessControlEntry'
  | 'userScramCredential'
  | 'removeUserScramCredential'
  | 'delegationToken'
  | 'removeDelegationToken'
  | 'clientQuota'
>;

/** Maps SASL mechanism names to Kafka's SCRAM mechanism codes. */
export const scramMechanisms = { 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 2 } as const;

export type ScramMechanism = keyof typeof scramMechanisms;
