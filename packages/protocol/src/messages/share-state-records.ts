/**
 * The `__share_group_state` records, which hold the delivery state of share partitions (KIP-932).
 *
 * A snapshot (type 0) holds a share partition's full state, and an update (type 1) holds changes since the snapshot with the
 * same epoch. Keys and values have the int16 prefix described in `coordinator-records.ts`.
 */
import type { Body } from '../schema.ts';
import { int32, int64, message, string, tagged, uuid, withDefault } from '../schema.ts';
import { shareStateFields } from './share-state-fields.ts';

export const shareSnapshotKey = message(
  { name: 'ShareSnapshotKey', key: 0, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    topicId: uuid,
    partition: int32,
  },
);
export type ShareSnapshotKey = Body<typeof shareSnapshotKey>;

export const shareSnapshotValue = message(
  { name: 'ShareSnapshotValue', key: 0, versions: [0, 0], flexibleFrom: 0 },
  {
    snapshotEpoch: int32,
    stateEpoch: int32,
    leaderEpoch: int32,
    startOffset: int64,
    /** The number of records at or after the start offset whose delivery is complete, or -1 if unknown. */
    deliveryCompleteCount: tagged(0, withDefault(int32, -1)),
    createTimestamp: int64,
    writeTimestamp: int64,
    ...shareStateFields,
  },
);
export type ShareSnapshotValue = Body<typeof shareSnapshotValue>;

export const shareUpdateKey = message(
  { name: 'ShareUpdateKey', key: 1, versions: [0, 0], flexibleFrom: null },
  {
    groupId: string,
    topicId: uuid,
    partition: int32,
  },
);
export type ShareUpdateKey = Body<typeof shareUpdateKey>;

export const shareUpdateValue = message(
  { name: 'ShareUpdateValue', key: 1, versions: [0, 0], flexibleFrom: 0 },
  {
    snapshotEpoch: int32,
    leaderEpoch: int32,
    /** -1 leaves the start offset unchanged. */
    startOffset: int64,
    deliveryCompleteCount: tagged(0, withDefault(int32, -1)),
    ...shareStateFields,
  },
);
export type ShareUpdateValue = Body<typeof shareUpdateValue>;
