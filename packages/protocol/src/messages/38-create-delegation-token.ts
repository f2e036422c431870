/**
 * CreateDelegationToken (api key 38): creates a time-limited token for acting as a user. Versions 1-3, flexible from 2.
 *
 * v3 lets a principal request a token for a different owner.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, bytes, int16, int32, int64, message, nullable, since, string } from '../schema.ts';

export const createDelegationTokenRequest = message(
  { name: 'CreateDelegationTokenRequest', key: 38, versions: [1, 3], flexibleFrom: 2 },
  {
    ownerPrincipalType: since(3, nullable(string)),
    ownerPrincipalName: since(3, nullable(string)),
    renewers: array({
      principalType: string,
      principalName: string,
    }),
    maxLifetimeMs: int64,
  },
);
export type CreateDelegationTokenRequest = Body<typeof createDelegationTokenRequest>;

export const createDelegationTokenResponse = message(
  { name: 'CreateDelegationTokenResponse', key: 38, versions: [1, 3], flexibleFrom: 2 },
  {
    errorCode: int16,
    principalType: string,
    principalName: string,
    tokenRequesterPrincipalType: since(3, string),
    tokenRequesterPrincipalName: since(3, string),
    issueTimestampMs: int64,
    expiryTimestampMs: int64,
    maxTimestampMs: int64,
    tokenId: string,
    hmac: bytes,
    throttleTimeMs: int32,
  },
);
export type CreateDelegationTokenResponse = Body<typeof createDelegationTokenResponse>;
export type CreateDelegationTokenResponseDraft = Draft<typeof createDelegationTokenResponse>;

export const createDelegationTokenApi = api({ name: 'CreateDelegationToken', key: 38 }, [
  createDelegationTokenRequest,
  createDelegationTokenResponse,
]);
