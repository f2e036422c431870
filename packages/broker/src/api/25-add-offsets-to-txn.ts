/**
 * AddOffsetsToTxn v0–4: adds the group's `__consumer_offsets` partition to a transaction.
 */
import { apis, ErrorCode, isError } from '@jackdaw/protocol';
import type { AddOffsetsToTxnResponseDraft } from '@jackdaw/protocol';
import { offsetsTopic } from '../core/groups/group-service.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { fencedFor } from './shared/transaction-requests.ts';

const firstVersionWithFenced = 2;

export const addOffsetsToTxnHandler = defineHandler({
  api: apis.addOffsetsToTxn,
  access: ({ requires, allOf }) =>
    allOf(
      requires(to('WRITE', 'TRANSACTIONAL_ID'), ({ transactionalId }) => transactionalId),
      requires(to('READ', 'GROUP'), ({ groupId }) => groupId),
    ),
  handle: async (broker, { transactionalId, producerId, producerEpoch, groupId }, { version, connection }) => {
    const shard = broker.transactions.shardOf(transactionalId);
    if (isError(shard)) return toResponse(shard);
    // Create the offsets topic if it is missing, which is the case until some client has looked up a group coordinator.
    if (broker.groups.partitionOf(groupId) === null) await broker.topicCreation.create([offsetsTopic]);
    const partition = broker.groups.partitionOf(groupId);
    if (partition === null) return toResponse(ErrorCode.COORDINATOR_NOT_AVAILABLE);
    const partitions = [{ topic: offsetsTopic, partition }];
    const request = { transactionalId, producerId, producerEpoch, partitions, isVerifyOnly: false };
    const errors = await new Promise<readonly ErrorCode[]>((resolve) => {
      shard.addPartitions(request, broker.transactions.now(), resolve);
    });
    if (errors[0] === ErrorCode.NONE) broker.workarounds.recentlyFenced.onOffsetsAdded(connection, transactionalId);
    return toResponse(fencedFor(errors[0] ?? ErrorCode.NONE, { version, firstVersion: firstVersionWithFenced }));
  },
  errorResponse: (_request, { errorCode }) => toResponse(errorCode),
});

function toResponse(errorCode: ErrorCode): AddOffsetsToTxnResponseDraft {
  return { throttleTimeMs: 0, errorCode };
}
