/**
 * The metadata records of tiered storage, and UpdateTiers, with which brokers change them. They are Jackdaw-specific, with keys
 * far above Kafka's.
 */
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int64, int8, message, nullable, string, tagged, uuid } from '../schema.ts';

/** Sets the state of the objects that a topic writes between enabling its tier and disabling it. */
export const tierRecord = message(
  { name: 'TierRecord', key: 20_010, versions: [0, 0], flexibleFrom: 0 },
  {
    topicId: uuid,
    generation: int64,
    /** A value of `tierStates` in the metadata package. */
    state: int8,
  },
);

/** Identifies the object store that has the tiered records. */
export const tierStoreRecord = message(
  { name: 'TierStoreRecord', key: 20_011, versions: [0, 0], flexibleFrom: 0 },
  { storeId: string },
);

export const updateTiersKey = 20_020;

export const updateTiersRequest = message(
  { name: 'UpdateTiersRequest', key: updateTiersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    /** The id of the broker's object store. The cluster adopts it if it has no store id yet. */
    storeId: string,
    /** The generations whose objects have been deleted. */
    purged: array({ topicId: uuid, generation: int64 }),
    /**
     * If true, the controller commits an entry even if nothing changes. The commit proves that it is still the active controller.
     */
    needsCommit: boolean,
    /** The heartbeat that the broker is about to write to the store, or 0. Requires `jackdaw.version` 8. */
    heartbeat: tagged(0, int64),
  },
);
export type UpdateTiersRequest = Body<typeof updateTiersRequest>;

export const updateTiersResponse = message(
  { name: 'UpdateTiersResponse', key: updateTiersKey, versions: [0, 0], flexibleFrom: 0 },
  {
    errorCode: int16,
    errorMessage: nullable(string),
    /** The id of the cluster's store. Null on error, and if the cluster has no tiered topics. */
    storeId: nullable(string),
    /** The index of the entry that was committed, or −1. */
    metadataOffset: int64,
  },
);
export type UpdateTiersResponse = Body<typeof updateTiersResponse>;
export type UpdateTiersResponseDraft = Draft<typeof updateTiersResponse>;
