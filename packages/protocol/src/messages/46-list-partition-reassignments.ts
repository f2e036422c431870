/**
 * ListPartitionReassignments (api key 46): lists ongoing reassignments. Version 0, flexible from 0.
 *
 * A null topic list selects all topics. A custom tagged field (`ownTag`) tells Jackdaw's CLI whether the balancer is delaying
 * reassignments.
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, boolean, float64, int16, int32, message, nullable, ownTag, string, tagged, withDefault } from '../schema.ts';

export const listPartitionReassignmentsRequest = message(
  { name: 'ListPartitionReassignmentsRequest', key: 46, versions: [0, 0], flexibleFrom: 0 },
  {
    timeoutMs: withDefault(int32, 60000),
    topics: withDefault(
      nullable(
        array({
          name: string,
          partitionIndexes: array(int32),
        }),
      ),
      null,
    ),
    wantsBalancePace: tagged(ownTag, withDefault(boolean, false)),
  },
);
export type ListPartitionReassignmentsRequest = Body<typeof listPartitionReassignmentsRequest>;

export const listPartitionReassignmentsResponse = message(
  { name: 'ListPartitionReassignmentsResponse', key: 46, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    errorMessage: nullable(string),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        replicas: array(int32),
        addingReplicas: array(int32),
        removingReplicas: array(int32),
      }),
    }),
    /**
     * The fraction of the concurrent reassignment limit that the balancer allows under the current producer load. -1 if this
     * broker is not the controller.
     */
    balancePace: tagged(ownTag, withDefault(float64, -1)),
  },
);
export type ListPartitionReassignmentsResponse = Body<typeof listPartitionReassignmentsResponse>;

export const listPartitionReassignmentsApi = api({ name: 'ListPartitionReassignments', key: 46 }, [
  listPartitionReassignmentsRequest,
  listPartitionReassignmentsResponse,
]);
