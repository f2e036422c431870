/**
 * The metadata records with which a cluster recognizes its own writes in the object store, and the APIs that change them. They
 * are Jackdaw-specific, and require `jackdaw.version` 8. Clients can send only AlterStore.
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { boolean, int16, int32, int64, int8, message, nullable, string, tagged, uuid } from '../schema.ts';

const manifestFields = {
  topicId: uuid,
  partition: int32,
  leaderEpoch: int32,
  revision: int64,
  startOffset: int64,
  endOffset: int64,
};

/** Summarizes a partition's manifest. `ManifestMark` in the metadata package describes the fields. */
export const tierManifestRecord = message(
  { name: 'TierManifestRecord', key: 20_013, versions: [0, 0], flexibleFrom: 0 },
  manifestFields,
);

/** `StoreState` in the metadata package describes the fields. */
export const storeStateRecord = message(
  { name: 'StoreStateRecord', key: 20_014, versions: [0, 0], flexibleFrom: 0 },
  { foreignObject: nullable(string), acceptsAnyPoint: boolean, heartbeatId: tagged(0, string), heartbeat: tagged(1, int64) },
);

export const recordManifestKey = 20_021;
export const reportStoreAheadKey = 20_022;
const alterStoreKey = 20_023;

const outcomeFields = { throttleTimeMs: int32, errorCode: int16, errorMessage: nullable(string) };

/** Sent by a partition's leader before it writes the manifest, and afterwards if the manifest's offsets have changed. */
export const recordManifestRequest = message(
  { name: 'RecordManifestRequest', key: recordManifestKey, versions: [0, 0], flexibleFrom: 0 },
  { generation: int64, ...manifestFields },
);
export type RecordManifestRequest = Body<typeof recordManifestRequest>;

export const recordManifestResponse = message(
  { name: 'RecordManifestResponse', key: recordManifestKey, versions: [0, 0], flexibleFrom: 0 },
  outcomeFields,
);

/** Sent by a broker that has found a manifest or a restore point that this cluster has not written. */
export const reportStoreAheadRequest = message(
  { name: 'ReportStoreAheadRequest', key: reportStoreAheadKey, versions: [0, 0], flexibleFrom: 0 },
  { foreignObject: string },
);
export type ReportStoreAheadRequest = Body<typeof reportStoreAheadRequest>;

export const reportStoreAheadResponse = message(
  { name: 'ReportStoreAheadResponse', key: reportStoreAheadKey, versions: [0, 0], flexibleFrom: 0 },
  outcomeFields,
);

/**
 * - `claim`: this is the only cluster that uses its objects, so it takes over those that are ahead of its metadata.
 * - `startBackupOver`: the cluster's restore points are lost, so the backup begins again.
 */
export const storeActions = { claim: 0, startBackupOver: 1 } as const;

export const alterStoreRequest = message(
  { name: 'AlterStoreRequest', key: alterStoreKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** One of `storeActions`. */
    action: int8,
  },
);
export type AlterStoreRequest = Body<typeof alterStoreRequest>;

export const alterStoreResponse = message(
  { name: 'AlterStoreResponse', key: alterStoreKey, versions: [0, 0], flexibleFrom: 0 },
  outcomeFields,
);
export type AlterStoreResponseDraft = Draft<typeof alterStoreResponse>;

export const alterStoreApi = api({ name: 'AlterStore', key: alterStoreKey }, [alterStoreRequest, alterStoreResponse]);
