/**
 * RegisterFirstUsers (Jackdaw-specific): imports the bootstrap users from a broker's configuration.
 *
 * Existing users are left unchanged, so the operation is idempotent.
 */

import type { RegisterFirstUsersRequest, RegisterFirstUsersResponseDraft } from '@jackdaw/protocol';
import type { UserScramCredentialRecord } from '../access/access-records.ts';
import { firstUsersEndRecord, canImportUsers } from '../access/first-users.ts';
import type { MetadataImage } from '../image.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Result = OperationResult<RegisterFirstUsersResponseDraft>;

export function registerFirstUsers(
  image: MetadataImage,
  { brokerId, brokerEpoch, users }: RegisterFirstUsersRequest,
  { nextIndex }: ControllerContext,
): Result {
  if (image.brokers.get(brokerId)?.brokerEpoch !== brokerEpoch) return unchanged(apiError('STALE_BROKER_EPOCH'));
  if (!canImportUsers(image, brokerEpoch)) return unchanged(noError);
  const { users: known } = image.access;
  const records = users
    .filter(({ name }) => !known.has(name))
    .map((user): UserScramCredentialRecord => ({ type: 'userScramCredential', ...user }));
  const end = image.firstUsersEnd === null ? [firstUsersEndRecord(nextIndex)] : [];
  return { records: [...records, ...end], response: noError, events: [] };
}

export function failedRegisterFirstUsers(error: ApiError): RegisterFirstUsersResponseDraft {
  return error;
}

function unchanged(response: ApiError): Result {
  return { records: [], response, events: [] };
}
