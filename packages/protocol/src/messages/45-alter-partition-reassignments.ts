/**
 * AlterPartitionReassignments (api key 45): starts or cancels partition reassignments. Versions 0-1, flexible from 0.
 *
 * A null replica list cancels an ongoing reassignment. v1 can forbid changes to the replication factor (KIP-860).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, message, nullable, since, string, withDefault } from '../schema.ts';

export const alterPartitionReassignmentsRequest = message(
  { name: 'AlterPartitionReassignmentsRequest', key: 45, versions: [0, 1], flexibleFrom: 0 },
  {
    timeoutMs: withDefault(int32, 60000),
    allowReplicationFactorChange: since(1, boolean, true),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        replicas: withDefault(nullable(array(int32)), null),
      }),
    }),
  },
);
export type AlterPartitionReassignmentsRequest = Body<typeof alterPartitionReassignmentsRequest>;

export const alterPartitionReassignmentsResponse = message(
  { name: 'AlterPartitionReassignmentsResponse', key: 45, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    allowReplicationFactorChange: since(1, boolean, true),
    errorCode: int16,
    errorMessage: nullable(string),
    responses: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: nullable(string),
      }),
    }),
  },
);
export type AlterPartitionReassignmentsResponse = Body<typeof alterPartitionReassignmentsResponse>;
export type AlterPartitionReassignmentsResponseDraft = Draft<typeof alterPartitionReassignmentsResponse>;

export const alterPartitionReassignmentsApi = api({ name: 'AlterPartitionReassignments', key: 45 }, [
  alterPartitionReassignmentsRequest,
  alterPartitionReassignmentsResponse,
]);
