/**
 * AlterUserScramCredentials (api key 51): sets or deletes users' SCRAM credentials. Version 0, flexible from 0.
 *
 * The client sends passwords already salted and hashed.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, bytes, int16, int32, int8, message, nullable, ownTag, string, tagged } from '../schema.ts';

export const alterUserScramCredentialsRequest = message(
  { name: 'AlterUserScramCredentialsRequest', key: 51, versions: [0, 0], flexibleFrom: 0 },
  {
    deletions: array({
      name: string,
      mechanism: int8,
    }),
    upsertions: array({
      name: string,
      mechanism: int8,
      iterations: int32,
      salt: bytes,
      saltedPassword: bytes,
    }),
    /** A Jackdaw extension: later requests will delete the other credentials of the users in `deletions`. */
    deletesWholeUsers: tagged(ownTag, boolean),
    /** Set by the broker for the controller: the names in `upsertions` that a user of an identity provider may have had. */
    providerUsers: tagged(ownTag + 1, array(string)),
    /** A Jackdaw extension: an upsertion fails with DUPLICATE_RESOURCE if its user already has a credential. */
    createsUsers: tagged(ownTag + 2, boolean),
  },
);
export type AlterUserScramCredentialsRequest = Body<typeof alterUserScramCredentialsRequest>;

export const alterUserScramCredentialsResponse = message(
  { name: 'AlterUserScramCredentialsResponse', key: 51, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    results: array({
      user: string,
      errorCode: int16,
      errorMessage: nullable(string),
    }),
  },
);
export type AlterUserScramCredentialsResponse = Body<typeof alterUserScramCredentialsResponse>;
export type AlterUserScramCredentialsResponseDraft = Draft<typeof alterUserScramCredentialsResponse>;

export const alterUserScramCredentialsApi = api({ name: 'AlterUserScramCredentials', key: 51 }, [
  alterUserScramCredentialsRequest,
  alterUserScramCredentialsResponse,
]);
