/**
 * CreatePartitions (api key 37): adds partitions to topics. Versions 0-3, flexible from 2.
 *
 * The count is the new total. v3 may return THROTTLING_QUOTA_EXCEEDED (KIP-599).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, message, nullable, string, withDefault } from '../schema.ts';

export const createPartitionsRequest = message(
  { name: 'CreatePartitionsRequest', key: 37, versions: [0, 3], flexibleFrom: 2 },
  {
    topics: array({
      name: string,
      count: int32,
      assignments: nullable(
        array({
          brokerIds: array(int32),
        }),
      ),
    }),
    timeoutMs: int32,
    validateOnly: boolean,
  },
);
export type CreatePartitionsRequest = Body<typeof createPartitionsRequest>;

export const createPartitionsResponse = message(
  { name: 'CreatePartitionsResponse', key: 37, versions: [0, 3], flexibleFrom: 2 },
  {
    throttleTimeMs: int32,
    results: array({
      name: string,
      errorCode: int16,
      errorMessage: withDefault(nullable(string), null),
    }),
  },
);
export type CreatePartitionsResponse = Body<typeof createPartitionsResponse>;
export type CreatePartitionsResponseDraft = Draft<typeof createPartitionsResponse>;

export const createPartitionsApi = api({ name: 'CreatePartitions', key: 37 }, [
  createPartitionsRequest,
  createPartitionsResponse,
]);
