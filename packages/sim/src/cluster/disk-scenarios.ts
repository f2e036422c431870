/**
 * Disk scenarios: delayed recovery point checkpoints, failures during a sync, followers that restart their log on a full disk,
 * and a crash right after corruption is detected. The steps are in faults/storage-scenarios.ts and faults/rot-scenarios.ts.
 */
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

/** Settings under which no recovery point is checkpointed and no file is deleted during a run. */
const late = { 'log.flush.offset.checkpoint.interval.ms': '60000', 'log.segment.delete.delay.ms': '60000' };
const manyWriters = { ...busy, plainSenders: 2, weakSenders: 2, compression: 0, pauseMs: 25, maxRecords: 300, hasTrimmer: false };

const cutsAndRolls: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['cut-and-roll', 'any', 300, 700],
    ['cut-and-roll', 'any', 2_200, 2_600],
  ]),
  settings: { ...fastFailover, ...redundant, 'log.flush.offset.checkpoint.interval.ms': '400', 'replica.fetch.max.bytes': '200' },
  // Use a single log, because truncating any other log would rewrite the checkpoint. Small fetches keep the new segments small.
  topics: topicsOf(prng, 3, 1),
  workload: { ...manyWriters, maxBurst: 1, recordBytes: 60 },
  isControllerApart: true,
  always: ['log: segment rolled early'],
});

const failuresInSyncs: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['fail-in-sync', 'any', 200, 600],
    ['fail-in-sync', 'any', 2_300, 2_700],
  ]),
  settings: { ...fastFailover, ...redundant },
  topics: topicsOf(prng, 3, 2),
  workload: manyWriters,
  always: ['log: segment rolled early'],
});

const trimmedAndFull: Scenario = (prng) => ({
  // Start immediately, while the follower's log is short, so that the leader's log start offset soon passes the follower's log
  // end.
  faults: faultsOf(prng, [['trim-and-fill', 'any', 5, 40]]),
  settings: { ...fastFailover, ...redundant, ...late, 'replica.lag.time.max.ms': '300' },
  topics: topicsOf(prng, 3, 1),
  workload: { ...busy, hasTrimmer: true, trimPauseMs: 250, maxBurst: 8, maxRecords: 500, pauseMs: 30 },
  isControllerApart: true,
});

const rotTwice: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['rot-twice', 'any', 500, 900],
    ['rot-twice', 'any', 2_400, 2_800],
  ]),
  settings: { ...fastFailover, ...redundant, ...late },
  topics: topicsOf(prng, 2, 4),
  workload: { ...busy, hasTrimmer: false },
  isControllerApart: true,
});

/** Corrupts a broker's records during a brief outage. Used by extra-scenarios.ts. */
export const rotDown: Scenario = (prng) => ({
  faults: faultsOf(prng, [
    ['rot-down', 'any', 500, 900],
    ['rot-down', 'any', 2_400, 2_800],
  ]),
  settings: { ...fastFailover, ...redundant, ...late },
  topics: topicsOf(prng, 2, 4),
  workload: { ...busy, hasTrimmer: false },
  isControllerApart: true,
});

/** A topic is deleted while a broker that hosts it is shutting down and waiting for its disk. */
const stopsOnHungDisks: Scenario = (prng) => ({
  faults: faultsOf(
    prng,
    [0, 1, 2, 3].map((at) => ['stop-while-hung', 'any', 200 + at * 1_000, 600 + at * 1_000, 200] as const),
  ),
  settings: fastFailover,
  topics: topicsOf(prng, 3, 1),
  workload: { ...busy, hasTenant: true },
});

export const diskScenarios: readonly Scenario[] = [
  cutsAndRolls,
  failuresInSyncs,
  trimmedAndFull,
  rotTwice,
  stopsOnHungDisks,
  stopsOnHungDisks,
];
