/**
 * AllocateNodeId (Jackdaw-specific): assigns a new node an id that has never been used.
 *
 * The id is returned only after its record is committed, so nodes that start concurrently get different ids. It is higher than
 * every id in the metadata, including replica assignments, which may still refer to unregistered brokers.
 */

import type { AllocateNodeIdRequest, AllocateNodeIdResponseDraft } from '@jackdaw/protocol';
import { maxOf, type NodeId } from '@jackdaw/base';
import type { MetadataImage } from '../image.ts';
import { configResourceTypes, nextNodeIdConfig } from '../records.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AllocateNodeIdResponseDraft;

const maxNodeId = 2 ** 31 - 2;

export function allocateNodeId(
  image: MetadataImage,
  request: AllocateNodeIdRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const nodeId = Math.max(image.nextNodeId, 1 + highestId(image, request.takenIds));
  if (nodeId > maxNodeId) {
    const message = `No node ID is available above the highest one in use, ${nodeId - 1}. Set node.id.`;
    return decision.result(failedAllocateNodeId(apiError('INVALID_REQUEST', message)));
  }
  const resource = { resourceType: configResourceTypes.broker, resourceName: '' };
  decision.push({ type: 'config', ...resource, name: nextNodeIdConfig, value: String(nodeId + 1) });
  return decision.result({ ...noError, nodeId });
}

export function failedAllocateNodeId(error: ApiError): Response {
  return { ...error, nodeId: -1 };
}

function highestId(image: MetadataImage, takenIds: readonly NodeId[]): NodeId {
  let highest = maxOf([...image.brokers.keys(), ...takenIds], 0);
  for (const topic of image.topicsById.values()) {
    for (const { replicas } of topic.partitions.values()) for (const id of replicas) highest = Math.max(highest, id);
  }
  return highest;
}
