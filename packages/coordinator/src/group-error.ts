/**
 * The error of a rejected request to a consumer, share or streams group.
 */
import { ErrorCode } from '@jackdaw/protocol';

/** The error code and message for a rejected request. */
export interface GroupError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

export function groupError(errorCode: ErrorCode, errorMessage: string): GroupError {
  return { errorCode, errorMessage };
}

export function groupNotFound(groupId: string): GroupError {
  return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} not found.`);
}

export function wrongGroupType(groupId: string, expectedType: string): GroupError {
  return groupError(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a ${expectedType} group.`);
}
