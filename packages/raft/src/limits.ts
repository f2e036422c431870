/**
 * Fixed limits. Durations are multiples of `electionTicks`, so that they scale with it.
 *
 * Everything that a peer or a slow disk can cause to grow has a limit, here or in RaftOptions. Excess messages are dropped,
 * which Raft tolerates, and excess requests are rejected.
 */

/** The maximum number of messages in each outbox. Further messages are dropped. */
export const maxOutboxMessages = 8192;

/** The maximum number of observers per leader. Further observers get no response. */
export const maxObservers = 1024;

/** A leader forgets an observer that was silent for this many election timeouts. */
export const observerSilentElections = 4;

/** The leader retries a snapshot after this many election timeouts if the driver has not reported its outcome. */
export const snapshotRetryElections = 20;

/**
 * How many election timeouts a voter whose log has entries, but no record of itself, waits for ALL voters before it settles for a
 * majority. This gives a voter that remembers an existing quorum time to reply (E9, elections.ts).
 */
export const genesisGraceElections = 3;

/** The maximum number of catch-up rounds for a new voter. It has caught up when a round takes less than an election timeout. */
export const catchUpRounds = 10;

/** Adding a voter fails if it is silent for this many election timeouts. */
export const newVoterSilentElections = 4;
