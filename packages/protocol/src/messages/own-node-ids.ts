/**
 * AllocateNodeId: a new node requests an unused id from the active controller. This is a Jackdaw-specific inter-node API, with
 * a key far above Kafka's.
 */
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, nullable, string } from '../schema.ts';

export const allocateNodeIdKey = 20_000;

export const allocateNodeIdRequest = message(
  { name: 'AllocateNodeIdRequest', key: allocateNodeIdKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** Ids in use by nodes that are not registered brokers, such as dedicated controllers. */
    takenIds: array(int32),
  },
);
export type AllocateNodeIdRequest = Body<typeof allocateNodeIdRequest>;

export const allocateNodeIdResponse = message(
  { name: 'AllocateNodeIdResponse', key: allocateNodeIdKey, versions: [0, 0], flexibleFrom: 0 },
  {
    errorCode: int16,
    errorMessage: nullable(string),
    /** -1 on error. */
    nodeId: int32,
  },
);
export type AllocateNodeIdResponse = Body<typeof allocateNodeIdResponse>;
export type AllocateNodeIdResponseDraft = Draft<typeof allocateNodeIdResponse>;
