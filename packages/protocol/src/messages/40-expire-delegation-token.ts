/**
 * ExpireDelegationToken (api key 40): expires a delegation token. Versions 1-2, flexible from 2.
 *
 * A negative period expires it immediately.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { bytes, int16, int32, int64, message } from '../schema.ts';

export const expireDelegationTokenRequest = message(
  { name: 'ExpireDelegationTokenRequest', key: 40, versions: [1, 2], flexibleFrom: 2 },
  {
    hmac: bytes,
    expiryTimePeriodMs: int64,
  },
);
export type ExpireDelegationTokenRequest = Body<typeof expireDelegationTokenRequest>;

export const expireDelegationTokenResponse = message(
  { name: 'ExpireDelegationTokenResponse', key: 40, versions: [1, 2], flexibleFrom: 2 },
  {
    errorCode: int16,
    expiryTimestampMs: int64,
    throttleTimeMs: int32,
  },
);
export type ExpireDelegationTokenResponse = Body<typeof expireDelegationTokenResponse>;
export type ExpireDelegationTokenResponseDraft = Draft<typeof expireDelegationTokenResponse>;

export const expireDelegationTokenApi = api({ name: 'ExpireDelegationToken', key: 40 }, [
  expireDelegationTokenRequest,
  expireDelegationTokenResponse,
]);
