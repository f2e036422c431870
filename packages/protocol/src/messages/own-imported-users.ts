/**
 * ImportUsers: imports SCRAM users with the keys that another cluster stored for them. AlterUserScramCredentials cannot do
 * this, because it needs the salted password, which cannot be derived from the keys. This is a Jackdaw-specific API, with a key
 * far above Kafka's.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, bytes, int16, int32, int8, message, nullable, string } from '../schema.ts';

const key = 20_006;

/**
 * The import result for a user. `same` means that it already exists with these keys, and `kept` that it exists with other keys
 * and was left unchanged.
 */
export const userImportOutcomes = { refused: 0, created: 1, replaced: 2, same: 3, kept: 4 } as const;

export const importUsersRequest = message(
  { name: 'ImportUsersRequest', key, versions: [0, 0], flexibleFrom: 0 },
  {
    users: array({
      name: string,
      /** One entry per mechanism, with the fields of a UserScramCredentialRecord. */
      credentials: array({
        mechanism: int8,
        salt: bytes,
        storedKey: bytes,
        serverKey: bytes,
        iterations: int32,
      }),
    }),
    /** Whether to overwrite the credentials of existing users. */
    replaces: boolean,
    validateOnly: boolean,
  },
);
export type ImportUsersRequest = Body<typeof importUsersRequest>;

export const importUsersResponse = message(
  { name: 'ImportUsersResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    /** The top-level error code. If it is an error, `results` is empty. */
    errorCode: int16,
    errorMessage: nullable(string),
    /** One result per user, in request order. */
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
