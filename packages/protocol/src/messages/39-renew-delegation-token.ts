/**
 * RenewDelegationToken (api key 39): extends a delegation token's expiry time. Versions 1-2, flexible from 2.
 *
 * The token is identified by its HMAC.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { bytes, int16, int32, int64, message } from '../schema.ts';

export const renewDelegationTokenRequest = message(
  { name: 'RenewDelegationTokenRequest', key: 39, versions: [1, 2], flexibleFrom: 2 },
  {
    hmac: bytes,
    renewPeriodMs: int64,
  },
);
export type RenewDelegationTokenRequest = Body<typeof renewDelegationTokenRequest>;

export const renewDelegationTokenResponse = message(
  { name: 'RenewDelegationTokenResponse', key: 39, versions: [1, 2], flexibleFrom: 2 },
  {
    errorCode: int16,
    expiryTimestampMs: int64,
    throttleTimeMs: int32,
  },
);
export type RenewDelegationTokenResponse = Body<typeof renewDelegationTokenResponse>;
export type RenewDelegationTokenResponseDraft = Draft<typeof renewDelegationTokenResponse>;

export const renewDelegationTokenApi = api({ name: 'RenewDelegationToken', key: 39 }, [
  renewDelegationTokenRequest,
  renewDelegationTokenResponse,
]);
