/**
 * OffsetDelete (api key 47): deletes a group's committed offsets. Version 0, never flexible.
 *
 * It is rejected for topics to which a group member is subscribed (KIP-496).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, message, string } from '../schema.ts';

export const offsetDeleteRequest = message(
  { name: 'OffsetDeleteRequest', key: 47, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
      }),
    }),
  },
);
export type OffsetDeleteRequest = Body<typeof offsetDeleteRequest>;

export const offsetDeleteResponse = message(
  { name: 'OffsetDeleteResponse', key: 47, versions: [0, 0], flexibleFrom: null },
  {
    errorCode: int16,
    throttleTimeMs: int32,
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
      }),
    }),
  },
);
export type OffsetDeleteResponse = Body<typeof offsetDeleteResponse>;
export type OffsetDeleteResponseDraft = Draft<typeof offsetDeleteResponse>;

export const offsetDeleteApi = api({ name: 'OffsetDelete', key: 47 }, [offsetDeleteRequest, offsetDeleteResponse]);
