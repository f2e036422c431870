/**
 * The metadata records of mirrors. They are Jackdaw-specific, with keys far above Kafka's.
 */
import { array, boolean, int64, int8, message, ownTag, string, tagged, uuid } from '../schema.ts';

/** Creates a mirror or replaces its configs. */
export const mirrorRecord = message(
  { name: 'MirrorRecord', key: 20_000, versions: [0, 0], flexibleFrom: 0 },
  { name: string, configs: array({ name: string, value: string }) },
);

/** Deletes a mirror, and the entries of its promoted topics. */
export const removeMirrorRecord = message(
  { name: 'RemoveMirrorRecord', key: 20_001, versions: [0, 0], flexibleFrom: 0 },
  { name: string },
);

/** Sets a topic's mirror state. The fields are described by `MirrorTopic` in the metadata package. */
export const mirrorTopicRecord = message(
  { name: 'MirrorTopicRecord', key: 20_002, versions: [0, 0], flexibleFrom: 0 },
  {
    topicId: uuid,
    mirror: string,
    sourceTopic: string,
    sourceTopicId: string,
    /** An index into `mirrorTopicStates`. */
    state: int8,
    promotionId: int64,
    createdAtMs: int64,
    wasCompacted: boolean,
    copiedEndOffsets: array(int64),
    accepted: tagged(ownTag, array(string)),
  },
);
