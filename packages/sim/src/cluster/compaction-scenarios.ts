/**
 * Compaction scenarios: a log is compacted continuously while brokers crash, disks fill up or fail, and leaders change.
 */
import type { FaultKind } from '../faults/actions.ts';
import { pick } from '../faults/context.ts';
import { fastFailover, busy, redundant, faultsOf, topicsOf, type Scenario } from './scenarios.ts';

const settings = {
  ...fastFailover,
  ...redundant,
  'log.cleaner.backoff.ms': '50',
  'log.cleaner.min.cleanable.ratio': '0',
  // Keep segments to a few batches each.
  'log.index.interval.bytes': '0',
  'log.index.size.max.bytes': '32',
};

const ledger = { ...busy, maxRecords: 60, hasLedger: true };

const compactionsCutShort: Scenario = (prng) => {
  const faults = Array.from({ length: 7 }, (_, i) => [pick(prng, kinds), 'any', 300 + i * 500, 700 + i * 500] as const);
  return {
    faults: faultsOf(prng, faults),
    settings: {
      ...settings,
      // Keep tombstones for longer than any replica is down, because a replica that missed a tombstone would keep the deleted
      // record.
      'log.cleaner.delete.retention.ms': '86400000',
      // Limit the cleaner's key map to a few keys.
      ...(prng.chance(0.2) ? { 'log.cleaner.dedupe.buffer.size': '100' } : {}),
    },
    topics: topicsOf(prng, 3, 1),
    workload: ledger,
  };
};

const kinds: readonly FaultKind[] = [
  'cut-compaction',
  'cut-compaction',
  'cut-compaction',
  'power-cut',
  'power-cut-all',
  'cut-and-crash',
  'isolate',
  'full-disk',
];

/** No faults, so that tombstones can safely expire quickly. */
const expiringTombstones: Scenario = (prng) => ({
  faults: [],
  settings: { ...settings, 'log.cleaner.delete.retention.ms': '500' },
  topics: topicsOf(prng, 3, 1),
  workload: ledger,
  isAlone: true,
});

export const compactionScenarios: readonly Scenario[] = [
  compactionsCutShort,
  compactionsCutShort,
  compactionsCutShort,
  expiringTombstones,
];
