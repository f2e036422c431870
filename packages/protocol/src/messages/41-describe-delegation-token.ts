/**
 * DescribeDelegationToken (api key 41): lists delegation tokens. Versions 1-3, flexible from 2.
 *
 * A null or empty owner list selects all tokens that the caller is authorized to see. v3 adds each token's requester.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, bytes, int16, int32, int64, message, nullable, since, string } from '../schema.ts';

export const describeDelegationTokenRequest = message(
  { name: 'DescribeDelegationTokenRequest', key: 41, versions: [1, 3], flexibleFrom: 2 },
  {
    owners: nullable(
      array({
        principalType: string,
        principalName: string,
      }),
    ),
  },
);
export type DescribeDelegationTokenRequest = Body<typeof describeDelegationTokenRequest>;

export const describeDelegationTokenResponse = message(
  { name: 'DescribeDelegationTokenResponse', key: 41, versions: [1, 3], flexibleFrom: 2 },
  {
    errorCode: int16,
    tokens: array({
      principalType: string,
      principalName: string,
      tokenRequesterPrincipalType: since(3, string),
      tokenRequesterPrincipalName: since(3, string),
      issueTimestamp: int64,
      expiryTimestamp: int64,
      maxTimestamp: int64,
      tokenId: string,
      hmac: bytes,
      renewers: array({
        principalType: string,
        principalName: string,
      }),
    }),
    throttleTimeMs: int32,
  },
);
export type DescribeDelegationTokenResponse = Body<typeof describeDelegationTokenResponse>;
export type DescribeDelegationTokenResponseDraft = Draft<typeof describeDelegationTokenResponse>;

export const describeDelegationTokenApi = api({ name: 'DescribeDelegationToken', key: 41 }, [
  describeDelegationTokenRequest,
  describeDelegationTokenResponse,
]);
