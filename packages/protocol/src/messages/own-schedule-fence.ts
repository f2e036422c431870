/**
 * FenceSchedules: before a broker disables scheduling for a topic, it asks the partition leaders how many records are pending,
 * and has them stop accepting new ones. Before it enables scheduling, it asks them for records that have no schedule.
 * This is a Jackdaw-specific inter-broker API, with a key far above Kafka's.
 */
import type { Body, Draft } from '../schema.ts';
import { array, int16, int32, int64, int8, message, string, uuid } from '../schema.ts';

export const fenceSchedulesKey = 20_007;

/** `findUnscheduled` needs `jackdaw.version` 8. It counts only the first batch of records that have no schedule. */
export const fenceActions = { count: 0, fenceAndCount: 1, release: 2, findUnscheduled: 3 } as const;

export const fenceSchedulesRequest = message(
  { name: 'FenceSchedulesRequest', key: fenceSchedulesKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** See `fenceActions`. */
    action: int8,
    /** Identifies the config change, so that it releases only its own fence. */
    fenceId: string,
    /** The time after which the fence is released even without a request. */
    fenceMs: int32,
    timeoutMs: int32,
    topicId: uuid,
    partitions: array({ partitionIndex: int32, leaderEpoch: int32 }),
  },
);
export type FenceSchedulesRequest = Body<typeof fenceSchedulesRequest>;

export const fenceSchedulesResponse = message(
  { name: 'FenceSchedulesResponse', key: fenceSchedulesKey, versions: [0, 0], flexibleFrom: 0 },
  {
    partitions: array({
      partitionIndex: int32,
      errorCode: int16,
      /** The number of undelivered records, including those in flight and in open transactions. */
      pendingRecords: int64,
    }),
  },
);
export type FenceSchedulesResponseDraft = Draft<typeof fenceSchedulesResponse>;
