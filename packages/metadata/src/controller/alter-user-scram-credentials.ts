/**
 * AlterUserScramCredentials (51): sets and deletes SCRAM credentials (KIP-554).
 *
 * The client sends a salted password, and only the keys derived from it are stored. Each user may be altered once per request
 * (`ScramControlManager`). Unlike in Kafka, a user's delegation tokens are removed together with its last credential.
 * So are those of an identity provider's user whose name is given to a new user with a password.
 */

import { pushAll } from '@jackdaw/base';
import type { AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponseDraft } from '@jackdaw/protocol';
import { scramMechanisms, type AccessRecord } from '../access/access-records.ts';
import { firstUsersEndRecord } from '../access/first-users.ts';
import type { MetadataImage } from '../image.ts';
import type { MetadataRecord } from '../records.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Request = AlterUserScramCredentialsRequest;
type Response = AlterUserScramCredentialsResponseDraft;

/** Kafka's limits. Fewer iterations make brute force too cheap (RFC 5802), and more cost brokers too much CPU. */
export const scramIterations = { min: 4_096, max: 16_384 } as const;

const mechanisms: ReadonlySet<number> = new Set(Object.values(scramMechanisms));

export function alterUserScramCredentials(
  image: MetadataImage,
  request: Request,
  context: ControllerContext,
): OperationResult<Response> {
  const outcomes = new Map<string, AccessRecord | ApiError>();
  const alter = (name: string, outcome: () => AccessRecord | ApiError): void => {
    const before = outcomes.get(name);
    if (before === undefined) outcomes.set(name, outcome());
    else if (!('errorCode' in before)) {
      outcomes.set(name, apiError('DUPLICATE_RESOURCE', 'A user credential cannot be altered twice in the same request'));
    }
  };
  for (const deletion of request.deletions) alter(deletion.name, () => deletionOf(image, deletion));
  for (const upsertion of request.upsertions) {
    alter(
      upsertion.name,
      () => (request.createsUsers ? checkNewUser(image, upsertion) : null) ?? upsertionOf(upsertion, context),
    );
  }
  const records: MetadataRecord[] = [];
  const results = Array.from(outcomes, ([user, outcome]) => {
    if ('errorCode' in outcome) return { user, ...outcome };
    records.push(outcome);
    return { user, ...noError };
  });
  pushAll(records, tokenRemovals(image, records, new Set(request.providerUsers)));
  if (records.some(({ type }) => type === 'removeUserScramCredential') && hasFirstUsers(image)) {
    records.push(firstUsersEndRecord(0));
  }
  return { records, response: { throttleTimeMs: 0, results }, events: [] };
}

/** Removes the tokens of users who lose their names. That includes those requested for others, whose secrets the user knows. */
function tokenRemovals(
  { access }: MetadataImage,
  changes: readonly MetadataRecord[],
  providerUsers: ReadonlySet<string>,
): AccessRecord[] {
  const revoked = new Set<string>();
  for (const change of changes) {
    if (change.type === 'removeUserScramCredential' && access.users.get(change.name)?.size === 1)
      revoked.add(`User:${change.name}`);
    if (change.type === 'userScramCredential' && providerUsers.has(change.name) && !access.users.has(change.name))
      revoked.add(`User:${change.name}`);
  }
  if (revoked.size === 0) return [];
  return [...access.tokens.values()]
    .filter(({ owner, requester }) => revoked.has(owner) || revoked.has(requester))
    .map(({ tokenId }) => ({ type: 'removeDelegationToken', tokenId }));
}

/** Whether bootstrap users can still be imported, which could recreate a deleted user. */
function hasFirstUsers(image: MetadataImage): boolean {
  return image.firstUsersEnd !== 0;
}

export function failedAlterUserScramCredentials(error: ApiError, { deletions, upsertions }: Request): Response {
  const users = new Set([...deletions, ...upsertions].map(({ name }) => name));
  return { throttleTimeMs: 0, results: Array.from(users, (user) => ({ user, ...error })) };
}

function deletionOf(image: MetadataImage, { name, mechanism }: Request['deletions'][number]): AccessRecord | ApiError {
  const error = checkNames(name, mechanism);
  if (error !== null) return error;
  if (image.access.users.get(name)?.has(mechanism) === true) return { type: 'removeUserScramCredential', name, mechanism };
  return apiError('RESOURCE_NOT_FOUND', 'Attempt to delete a user credential that does not exist');
}

/** The salt is random, so a stored credential with the same salt means that the client is retrying its own request. */
function checkNewUser({ access }: MetadataImage, { name, mechanism, salt }: Request['upsertions'][number]): ApiError | null {
  const credentials = access.users.get(name);
  if (credentials === undefined) return null;
  const stored = credentials.get(mechanism)?.salt;
  const isRetry = stored?.length === salt.length && stored.every((byte, i) => byte === salt[i]);
  return isRetry ? null : apiError('DUPLICATE_RESOURCE', `user "${name}" already exists`);
}

function upsertionOf(upsertion: Request['upsertions'][number], { settings }: ControllerContext): AccessRecord | ApiError {
  const { name, mechanism, iterations, salt, saltedPassword } = upsertion;
  const error = checkNames(name, mechanism);
  if (error !== null) return error;
  if (iterations < scramIterations.min) return apiError('UNACCEPTABLE_CREDENTIAL', 'Too few iterations');
  if (iterations > scramIterations.max) return apiError('UNACCEPTABLE_CREDENTIAL', 'Too many iterations');
  if (settings.credentials === undefined)
    return apiError('UNSUPPORTED_SASL_MECHANISM', 'SCRAM is not available on this controller');
  const keys = settings.credentials.scramKeys(mechanism, saltedPassword);
  return { type: 'userScramCredential', name, mechanism, salt, iterations, ...keys };
}

function checkNames(name: string, mechanism: number): ApiError | null {
  if (name === '') return apiError('UNACCEPTABLE_CREDENTIAL', 'Username must not be empty');
  return mechanisms.has(mechanism) ? null : apiError('UNSUPPORTED_SASL_MECHANISM', 'Unknown SCRAM mechanism');
}
