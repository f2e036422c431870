/**
 * The delivery state of a share partition, as ReadShareGroupState, WriteShareGroupState and the `__share_group_state` records
 * have it. A change here changes a stored format.
 */
import { array, int16, int64, int8, nullable, ownTag, string, tagged, withDefault } from '../schema.ts';

export const shareStateFields = {
  stateBatches: array({
    firstOffset: int64,
    lastOffset: int64,
    /** 0 available, 2 acknowledged, 4 archived. */
    deliveryState: int8,
    deliveryCount: int16,
    /** The wall-clock time at which the backoff of available records ends, or 0. */
    dueMs: tagged(ownTag, withDefault(int64, 0)),
    /** The backoff's length, which bounds the wait if the next leader's clock is behind. */
    backoffMs: tagged(ownTag + 1, withDefault(int64, 0)),
    /** How many of the deliveries do not count as attempts. */
    postponements: tagged(ownTag + 2, withDefault(int16, 0)),
    lastError: tagged(ownTag + 3, withDefault(nullable(string), null)),
  }),
  /** The members that keep their locks across a leader change. Null means none, or in an update, no change. */
  lockHolders: tagged(ownTag, withDefault(nullable(array(string)), null)),
  /** Lists the jobs that did not complete. Null means no list, or in an update, no change. */
  outcomes: tagged(ownTag + 1, withDefault(nullable(string), null)),
  /** Rises with each change of `outcomes`, so that a delayed write cannot undo a later one. */
  outcomesVersion: tagged(ownTag + 2, withDefault(int64, 0)),
};
