/**
 * ImportUsers: SCRAM users of another cluster, with the keys that it has stored for them. AlterUserScramCredentials cannot take
 * these: it wants the salted password, which does not follow from them. Jackdaw's own; the key lies far above Kafka's.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, bytes, int16, int32, int8, message, nullable, string } from '../schema.ts';

const key = 20_006;

/** What becomes of a user. `same`: it is here with these keys. `kept`: it is here with others, and stays so. */
export const userImportOutcomes = { refused: 0, created: 1, replaced: 2, same: 3, kept: 4 } as const;

export const importUsersRequest = message(
  { name: 'ImportUsersRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    users: array({
      name: string,
      /** One for each mechanism, with the fields of UserScramCredentialRecord. */
      credentials: array({
        mechanism: int8,
        salt: bytes,
        storedKey: bytes,
        serverKey: bytes,
        iterations: int32,
      }),
    }),
    /** Users that exist lose their passwords, and get these. */
    replaces: boolean,
    validateOnly: boolean,
  },
);
export type ImportUsersRequest = Body<typeof importUsersRequest>;
export type ImportUsersRequestDraft = Draft<typeof importUsersRequest>;

export const importUsersResponse = message(
  { name: 'ImportUsersResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    /** Of the whole request, which then has no results. */
    errorCode: int16,
    errorMessage: nullable(string),
    /** In the order of the request. */
    results: array({
      name: string,
      outcome: int8,
      errorCode: int16,
      errorMessage: nullable(string),
    }),
  },
);
export type ImportUsersResponse = Body<typeof importUsersResponse>;
export type ImportUsersResponseDraft = Draft<typeof importUsersResponse>;

export const importUsersApi = api({ name: 'ImportUsers', key }, [importUsersRequest, importUsersResponse]);
