/**
 * Stateless validation of ConsumerGroupHeartbeat requests.
 */
import type { ValidationError } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { type GroupError, groupError } from '../group-error.ts';
import { maxMemberIdLength } from '../limits.ts';
import type { ConsumerGroupHeartbeatRequest } from '../messages.ts';
import { joinEpoch, leaveEpoch, staticLeaveEpoch } from '../modern/heartbeat.ts';

/** The first version in which clients generate their own member ids (KIP-1082). */
const ownMemberIdVersion = 1;

/** Returns the request's validation error, or null if it is valid. */
export function validateHeartbeatRequest(
  request: ConsumerGroupHeartbeatRequest,
  options: { readonly apiVersion: number; readonly assignors: readonly string[] },
): GroupError | null {
  const message = validateFields(request, options.apiVersion);
  if (message !== null) return groupError(ErrorCode.INVALID_REQUEST, message);
  const { serverAssignor } = request;
  if (serverAssignor === null || options.assignors.includes(serverAssignor)) return null;
  const known = options.assignors.join(', ');
  return groupError(
    ErrorCode.UNSUPPORTED_ASSIGNOR,
    `Assignor ${serverAssignor} is not supported. Supported assignors: ${known}.`,
  );
}

function validateFields(request: ConsumerGroupHeartbeatRequest, apiVersion: number): ValidationError | null {
  const { groupId, memberId, memberEpoch, instanceId, rackId } = request;
  const needsMemberId = apiVersion >= ownMemberIdVersion || memberEpoch > 0 || memberEpoch === leaveEpoch;
  if (needsMemberId && memberId === '') return 'The member id is empty.';
  if (groupId === '') return 'The group id is empty.';
  if (instanceId === '') return 'The instance id must not be empty. A dynamic member must send null.';
  if (rackId === '') return 'The rack id must not be empty. A member without a rack must send null.';
  for (const [name, id] of [
    ['member', memberId],
    ['group', groupId],
  ] as const) {
    if (id.length > maxMemberIdLength) return `The ${name} id has ${id.length} characters; the limit is ${maxMemberIdLength}.`;
  }
  if (memberEpoch === joinEpoch) return validateJoinFields(request);
  if (memberEpoch === staticLeaveEpoch && instanceId === null) return 'A temporary leave requires an instance id.';
  if (memberEpoch < staticLeaveEpoch) return `Invalid member epoch ${memberEpoch}; the minimum is ${staticLeaveEpoch}.`;
  return null;
}

/** Checks that a joining member has set all required fields. */
function validateJoinFields(request: ConsumerGroupHeartbeatRequest): ValidationError | null {
  const { rebalanceTimeoutMs, topicPartitions, subscribedTopicNames, subscribedTopicRegex } = request;
  if (rebalanceTimeoutMs === -1) return 'A joining member must provide a rebalance timeout.';
  if (topicPartitions === null || topicPartitions.length > 0)
    return 'A joining member must send an empty list of owned partitions.';
  if (subscribedTopicNames === null && subscribedTopicRegex === null) {
    return 'A joining member must provide topic names or a regular expression; either may be empty.';
  }
  return null;
}
