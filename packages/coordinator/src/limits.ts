/**
 * The constants that pace the coordinators' work, and short names for fixed limits that several modules use. The limits that
 * clients can meet are in the table of limits (`groups.ts` in `@jackdaw/base`).
 */
import { limitTable } from '@jackdaw/base';

export const maxPendingAppends = limitTable.pendingGroupWrites.value;
export const maxMemberIdLength = limitTable.groupIdLength.value;

/**
 * Every offset's record repeats the group id, so a long id makes offsets expensive. Each offset is counted once for every this
 * many characters of the id, rounded up.
 */
export const plainGroupIdLength = 256;
/** Expiry and the cleanup after a topic's deletion pause while this many of their tombstones are in flight. */
export const maxPendingTombstones = 1_000;
/**
 * The minimum interval at which a shard compacts the groups or transactional ids that have changed, and measures their memory.
 */
export const settleIntervalMs = 250;
/** The maximum number of records per cleanup append (expiry, deleted topics), which keeps batches well below the size limit. */
export const maxRecordsPerAppend = 500;

/** A client id or instance id is truncated to this length when it is used as a member id prefix. */
export const maxMemberIdPrefix = 1_000;

/** How long a new member's JoinGroup may wait before the member expires (5 minutes, as in Kafka). */
export const newMemberJoinTimeoutMs = 300_000;
/**
 * The minimum interval between checks for static members rejoining. Without it, a client's rebalance timeout of 0 would cause a
 * busy loop.
 */
export const minRejoinWaitMs = 1_000;
/** The broker calls `tick` at least this often, in ms. */
export const maxTickIntervalMs = 500;
/** A tick that is later than this counts as a broker stall and postpones all deadlines. */
export const stallThresholdMs = 250;

/**
 * The maximum number of requests that may wait for one transactional id's state change. Further requests get
 * CONCURRENT_TRANSACTIONS at once, as in Kafka.
 */
export const maxWaitingRequests = 100;
/** How long a request waits for a pending transaction state change. It blocks later requests on its connection meanwhile. */
export const settleWaitMs = 250;
/**
 * The backoff before the transaction coordinator retries an append that must eventually succeed, such as a timed-out
 * transaction's abort.
 */
export const retryAppendMs = 100;
