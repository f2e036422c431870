/**
 * Per-shard limits on everything that clients can cause a coordinator to store.
 *
 * Reaching a limit returns a Kafka error and emits a `limit-reached` event. Nothing is dropped silently.
 */

/** The maximum number of groups per shard. Further groups are rejected with POLICY_VIOLATION. */
export const maxGroups = 100_000;
/** A hard limit on group size, regardless of `group.max.size`. Exceeding it returns GROUP_MAX_SIZE_REACHED. */
export const maxMembersPerGroup = 10_000;
/** The limit on regular expression matches, summed over a group's different subscriptions if it has several. */
export const maxDistinctMatches = 500_000;
/** The same, summed over the group's members. Exceeding either limit returns GROUP_MAX_SIZE_REACHED. */
export const maxMemberMatches = 5_000_000;
/** The limit on ids issued with MEMBER_ID_REQUIRED but not yet used. Exceeding it returns GROUP_MAX_SIZE_REACHED. */
export const maxPendingMembersPerGroup = 10_000;
/** The limit on a group's committed offsets. Further partitions get INVALID_COMMIT_OFFSET_SIZE. */
export const maxOffsetsPerGroup = 200_000;
/** Every offset's record repeats the group id. Beyond this length, the id makes each offset count as several. */
export const plainGroupIdLength = 256;
/** The limit on in-flight appends. Further requests get COORDINATOR_LOAD_IN_PROGRESS, which all clients retry. */
export const maxPendingAppends = 20_000;
/** The maximum number of tombstones per round of offset expiry. The rest wait for the next round. */
export const maxExpiredPerRound = 10_000;
/** The maximum number of records per cleanup append (expiry, deleted topics), which keeps batches well below the size limit. */
export const maxRecordsPerAppend = 500;

/** A client id or instance id is truncated to this length when it is used as a member id prefix. */
export const maxMemberIdPrefix = 1_000;

/** The maximum length of consumer group and member ids, which are record keys. Longer ones get INVALID_REQUEST. */
export const maxMemberIdLength = 10_000;

/** The limits on a streams group's topology, which is one record. Exceeding one returns STREAMS_INVALID_TOPOLOGY. */
export const maxTopologyBytes = 512 * 1024;
export const maxSubtopologies = 1_000;
export const maxCopartitionGroups = 2_000;
export const maxSubtopologyIdLength = 32;
/** The limit on a streams group's active and standby tasks. Exceeding it returns GROUP_MAX_SIZE_REACHED. */
export const maxTasksPerGroup = 50_000;
/** A larger topology description gets STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED. */
export const maxTopologyDescriptionBytes = 1024 * 1024;
/** The limits on a streams member's tags, and on the length of its process id, host and tags. More gets INVALID_REQUEST. */
export const maxClientTags = 100;
export const maxStreamsNameLength = 255;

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

/** The maximum number of share partitions per shard of `__share_group_state`. Further ones are rejected with POLICY_VIOLATION. */
export const maxShareStates = 200_000;
/** The limit on a share partition's state batches, several times what a leader writes. Exceeding it returns POLICY_VIOLATION. */
export const maxShareStateBatches = 100_000;

/** The maximum number of transactional ids per shard. Further ones are rejected with POLICY_VIOLATION. */
export const maxTransactionalIds = 200_000;
/** The limit on requests waiting for one transactional id's state change. Further ones get CONCURRENT_TRANSACTIONS. */
export const maxWaitingRequests = 100;
/** How long a request waits for a pending transaction state change. It blocks later requests on its connection meanwhile. */
export const settleWaitMs = 250;
/** The backoff before a mandatory append is retried. */
export const retryAppendMs = 100;
