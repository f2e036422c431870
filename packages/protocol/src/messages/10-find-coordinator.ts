/**
 * FindCoordinator (api key 10): finds the coordinator of a group or transaction. Versions 0-6, flexible from 3.
 *
 * v1 adds the key type, v4 batches multiple keys (KIP-699), v5 may return TRANSACTION_ABORTABLE, and v6 supports share groups
 * (KIP-932).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, between, int16, int32, int8, message, nullable, since, string, until } from '../schema.ts';

export const findCoordinatorRequest = message(
  { name: 'FindCoordinatorRequest', key: 10, versions: [0, 6], flexibleFrom: 3 },
  {
    key: until(3, string),
    /** 0 for a group, 1 for a transactional id, 2 for a share partition. */
    keyType: since(1, int8, 0),
    coordinatorKeys: since(4, array(string)),
  },
);
export type FindCoordinatorRequest = Body<typeof findCoordinatorRequest>;

export const findCoordinatorResponse = message(
  { name: 'FindCoordinatorResponse', key: 10, versions: [0, 6], flexibleFrom: 3 },
  {
    throttleTimeMs: since(1, int32),
    errorCode: until(3, int16),
    errorMessage: between([1, 3], nullable(string)),
    nodeId: until(3, int32),
    host: until(3, string),
    port: until(3, int32),
    coordinators: since(
      4,
      array({
        key: string,
        nodeId: int32,
        host: string,
        port: int32,
        errorCode: int16,
        errorMessage: nullable(string),
      }),
    ),
  },
);
export type FindCoordinatorResponse = Body<typeof findCoordinatorResponse>;
export type FindCoordinatorResponseDraft = Draft<typeof findCoordinatorResponse>;

export const findCoordinatorApi = api({ name: 'FindCoordinator', key: 10 }, [findCoordinatorRequest, findCoordinatorResponse]);
