/**
 * ImportUsers (Jackdaw-specific): imports SCRAM users from another cluster, using their stored keys.
 *
 * Each user is imported atomically. Replacing a user also deletes the mechanisms that the request omits, so that the old
 * password stops working. The operation is idempotent.
 */

import { userImportOutcomes, type ImportUsersRequest, type ImportUsersResponseDraft } from '@jackdaw/protocol';
import { scramMechanisms, type AccessRecord } from '../access/access-records.ts';
import type { MetadataImage } from '../image.ts';
import { scramIterations } from './alter-user-scram-credentials.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { OperationResult } from './operation.ts';

type User = ImportUsersRequest['users'][number];
type Credential = User['credentials'][number];

/** The limit per request, so that the records fit in one Raft entry. */
const maxUsers = 1_000;
/** A generous limit: Kafka's tools generate salts of about 26 bytes. */
const maxSaltBytes = 256;
/** The key length for each mechanism, which is the digest size of its hash. */
const keyBytes: ReadonlyMap<number, number> = new Map([
  [scramMechanisms['SCRAM-SHA-256'], 32],
  [scramMechanisms['SCRAM-SHA-512'], 64],
]);

export function importUsers(image: MetadataImage, request: ImportUsersRequest): OperationResult<ImportUsersResponseDraft> {
  const error = validateRequest(request);
  if (error !== null) return { records: [], response: failedImportUsers(error), events: [] };
  const records: AccessRecord[] = [];
  const results = request.users.map((user) => {
    const { name, credentials } = user;
    const problem = validateUser(user);
    if (problem !== null) return { name, outcome: userImportOutcomes.refused, ...problem };
    const outcome = outcomeOf(image, user, request.replaces);
    if (outcome === 'created' || outcome === 'replaced') {
      for (const credential of credentials) records.push({ type: 'userScramCredential', name, ...credential });
      for (const mechanism of image.access.users.get(name)?.keys() ?? []) {
        if (credentials.some((one) => one.mechanism === mechanism)) continue;
        records.push({ type: 'removeUserScramCredential', name, mechanism });
      }
    }
    return { name, outcome: userImportOutcomes[outcome], ...noError };
  });
  return { records: request.validateOnly ? [] : records, response: { throttleTimeMs: 0, ...noError, results }, events: [] };
}

export function failedImportUsers(error: ApiError): ImportUsersResponseDraft {
  return { throttleTimeMs: 0, ...error, results: [] };
}

/** Whether the user exists with exactly these credentials. */
export function hasImportedUser({ access }: MetadataImage, { name, credentials }: User): boolean {
  const known = access.users.get(name);
  if (known?.size !== credentials.length) return false;
  return credentials.every((given) => {
    const existing = known.get(given.mechanism);
    if (existing?.iterations !== given.iterations) return false;
    return (['salt', 'storedKey', 'serverKey'] as const).every((field) => isSame(existing[field], given[field]));
  });
}

function outcomeOf(image: MetadataImage, user: User, replaces: boolean): keyof typeof userImportOutcomes {
  if (!image.access.users.has(user.name)) return 'created';
  if (hasImportedUser(image, user)) return 'same';
  return replaces ? 'replaced' : 'kept';
}

function validateRequest({ users }: ImportUsersRequest): ApiError | null {
  if (users.length > maxUsers) {
    return apiError('INVALID_REQUEST', `The request has ${users.length} users; the limit is ${maxUsers}. Send them in parts.`);
  }
  const isUnique = new Set(users.map(({ name }) => name)).size === users.length;
  return isUnique ? null : apiError('DUPLICATE_RESOURCE', 'The request names a user twice.');
}

function validateUser({ name, credentials }: User): ApiError | null {
  if (name === '') return unacceptable('the name is empty');
  if (credentials.length === 0) return unacceptable('the user has no credential');
  if (new Set(credentials.map(({ mechanism }) => mechanism)).size < credentials.length) {
    return unacceptable('the user has two credentials for one mechanism');
  }
  return credentials.map(validateCredential).find((problem) => problem !== null) ?? null;
}

function validateCredential({ mechanism, salt, storedKey, serverKey, iterations }: Credential): ApiError | null {
  const expectedBytes = keyBytes.get(mechanism);
  if (expectedBytes === undefined) {
    return apiError('UNSUPPORTED_SASL_MECHANISM', `mechanism ${mechanism} is neither 1 (SCRAM-SHA-256) nor 2 (SCRAM-SHA-512)`);
  }
  const { min, max } = scramIterations;
  if (iterations < min || iterations > max)
    return unacceptable(`the iteration count is ${iterations}, but must be between ${min} and ${max}`);
  if (salt.length === 0 || salt.length > maxSaltBytes) {
    return unacceptable(`the salt is ${salt.length} bytes long, but must be between 1 and ${maxSaltBytes}`);
  }
  const wrong = [storedKey, serverKey].find(({ length }) => length !== expectedBytes);
  return wrong === undefined
    ? null
    : unacceptable(`a key is ${wrong.length} bytes long, but its mechanism requires ${expectedBytes}`);
}

function unacceptable(text: string): ApiError {
  return apiError('UNACCEPTABLE_CREDENTIAL', text);
}

function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
