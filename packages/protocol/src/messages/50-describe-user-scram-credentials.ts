/**
 * DescribeUserScramCredentials (api key 50): lists each user's SCRAM mechanisms. Version 0, flexible from 0.
 *
 * The credentials themselves are never returned. A null or empty user list selects all users.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int8, message, nullable, string } from '../schema.ts';

export const describeUserScramCredentialsRequest = message(
  { name: 'DescribeUserScramCredentialsRequest', key: 50, versions: [0, 0], flexibleFrom: 0 },
  {
    users: nullable(
      array({
        name: string,
      }),
    ),
  },
);
export type DescribeUserScramCredentialsRequest = Body<typeof describeUserScramCredentialsRequest>;

export const describeUserScramCredentialsResponse = message(
  { name: 'DescribeUserScramCredentialsResponse', key: 50, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    results: array({
      user: string,
      errorCode: int16,
      errorMessage: nullable(string),
      credentialInfos: array({
        mechanism: int8,
        iterations: int32,
      }),
    }),
  },
);
export type DescribeUserScramCredentialsResponse = Body<typeof describeUserScramCredentialsResponse>;
export type DescribeUserScramCredentialsResponseDraft = Draft<typeof describeUserScramCredentialsResponse>;

export const describeUserScramCredentialsApi = api({ name: 'DescribeUserScramCredentials', key: 50 }, [
  describeUserScramCredentialsRequest,
  describeUserScramCredentialsResponse,
]);
