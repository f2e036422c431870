/**
 * Scenarios in which a log is compacted continuously while brokers crash, disks fill up or fail, and leaders change.
 */
import type { FaultKind } from '../faults/actions.ts';
import { pick, type FaultContext } from '../faults/context.ts';
import { killWithin } from '../faults/process-faults.ts';
import { when } from '../faults/steps.ts';
import { dataDirectory, type SimNode } from '../node/sim-node.ts';
import { compactedTopic } from '../workload/plan.ts';
import { busy, fastFailover, faultsOf, redundant, scripted, topicsOf, type Scenario } from './scenario.ts';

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

export const compactionsCutShort: Scenario = {
  name: 'compaction/crashes',
  reaches: ['log: interrupted compaction finished'],
  draw: scripted((prng) => {
    const faults = Array.from({ length: 7 }, (_, i) => [pick(prng, kinds), 'any', 300 + i * 500, 700 + i * 500] as const);
    return {
      faults: faultsOf(prng, faults),
      settings: {
        ...settings,
        'log.cleaner.delete.retention.ms': prng.chance(0.5) ? '86400000' : '200',
        // Limit the cleaner's key map to a few keys.
        ...(prng.chance(0.2) ? { 'log.cleaner.dedupe.buffer.size': '100' } : {}),
      },
      topics: topicsOf(prng, 3, 1),
      workload: ledger,
    };
  }),
};

const directory = `${dataDirectory}/${compactedTopic}-0`;
/** An upper bound on the number of disk calls needed to finish the compacted file and swap it in. */
const calls = 24;

/** Kills a process or cuts a machine's power while the log cleaner is replacing old segments with a compacted file (B15). */
export function cutCompaction(context: FaultContext): void {
  let found: SimNode | undefined;
  when(context, {
    pollMs: 1,
    isDue: () => (found = context.cluster.running.find(isCompacting)) !== undefined,
    onDue: () => {
      if (found !== undefined) killWithin(context, found, calls);
    },
  });
}

function isCompacting({ services, disk }: SimNode): boolean {
  const isThere = services?.logManager.get(compactedTopic, 0) !== undefined;
  return isThere && disk.list(directory).some((name) => name.endsWith('.cleaned'));
}

const absences: readonly FaultKind[] = ['kill', 'power-cut', 'stop', 'isolate'];

/**
 * Brokers are away for longer than `delete.retention.ms` while keys are deleted and transactions end (B21). A short failure
 * follows each return, when the replica may be copying the log afresh.
 */
export const returningReplicas: Scenario = {
  name: 'compaction/returning-replicas',
  reaches: ['broker: follower has missed an expired tombstone or marker'],
  draw: scripted((prng) => ({
    faults: faultsOf(
      prng,
      [600, 2_400].flatMap((atMs) => [
        [pick(prng, absences), 'any', atMs, atMs + 100, 1_200] as const,
        [pick(prng, ['kill-at-effect', 'power-cut', 'kill']), 'any', atMs + 1_300, atMs + 1_500, 100] as const,
      ]),
    ),
    settings: {
      ...settings,
      'log.cleaner.delete.retention.ms': '100',
      'log.index.size.max.bytes': '256',
      'transaction.state.log.num.partitions': '1',
    },
    topics: topicsOf(prng, 3, 1),
    workload: { ...ledger, hasErasures: true },
  })),
};

/** Tombstones expire quickly while all replicas are in sync. */
export const expiringTombstones: Scenario = {
  name: 'compaction/tombstones',
  reaches: ['log: compacted'],
  draw: scripted((prng) => ({
    faults: [],
    settings: { ...settings, 'log.cleaner.delete.retention.ms': '500' },
    topics: topicsOf(prng, 3, 1),
    workload: ledger,
    isAlone: true,
  })),
};
