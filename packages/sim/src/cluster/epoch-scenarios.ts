/**
 * Scenarios that involve state that has not been written to disk yet. They cover leader epochs that have not been checkpointed,
 * metadata that a broker has acted on by becoming the leader, and the producer state of records that are about to be deleted.
 */
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/** Settings that roll a segment every one or two batches. */
const shortSegments = {
  'log.index.interval.bytes': '0',
  'log.index.size.max.bytes': '16',
};

/** A log is truncated, and then grows back to its checkpointed recovery point with different records. */
const cutsToPoints: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-to-point', 'any', 200, 500],
    ['cut-to-point', 'any', 2_300, 2_600],
  ]),
  // A long interval keeps the new epochs uncheckpointed until the log is back at its recovery point.
  settings: { ...fastFailover, ...redundant, ...shortSegments, 'log.flush.offset.checkpoint.interval.ms': '1500' },
  topics: topicsOf(prng, 3, 1),
  // Single-record batches make it likely that the old and new batches end at the same offset.
  workload: { ...busy, plainSenders: 2, weakSenders: 2, maxBurst: 1, compression: 0, hasTrimmer: false, maxRecords: 300 },
  isControllerApart: true,
  always: ['log: segment rolled early'],
});

/** A new leader loses power before it has persisted the metadata that elected it. */
const cutNewLeaders: Scenario = (prng) => ({
  faults: faultsOf(
    prng,
    [0, 1, 2, 3].map((at) => ['cut-new-leader', 'any', 300 + at * 900, 500 + at * 900] as const),
  ),
  settings: { ...fastFailover, ...redundant, 'metadata.log.max.record.bytes.between.snapshots': '300' },
  topics: topicsOf(prng, 3, 2),
  workload: { ...busy, hasTrimmer: false },
  isControllerApart: true,
});

/** Retention deletes segments while the leader is scanning them to build the producer state for a follower. */
const walksUnderRetention: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['trim-under-walk', 'any', 100, 300],
    ['trim-under-walk', 'any', 2_500, 2_800],
  ]),
  settings: {
    ...fastFailover,
    ...redundant,
    ...shortSegments,
    'log.retention.check.interval.ms': '1500',
    'replica.lag.time.max.ms': '300',
  },
  topics: topicsOf(prng, 3, 1),
  workload: { ...busy, hasTrimmer: true, trimPauseMs: 250, maxRecords: 500, pauseMs: 20 },
  isControllerApart: true,
});

/** These scenarios are used only in runs that have no other scenario. They are chosen with a separate random number generator. */
export const epochScenarios: readonly Scenario[] = [cutsToPoints, cutNewLeaders, walksUnderRetention];
