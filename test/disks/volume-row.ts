/**
 * Turns a fault of real volumes into a row for the fault harness, and adds what all such rows share.
 *
 * Besides the harness's own load, programs copy its topic in transactions, and a producer writes to a compacted topic. After the
 * fault, all brokers are stopped and their volumes are mounted again, so that the page cache cannot hide a loss from the checks.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expectDefined, type Prng } from '@jackdaw/base';
import { until } from '@jackdaw/harness';
import { Copiers } from '../faults/copy/copiers.ts';
import { steadyLoad, waitForIsrFull, type FaultRun } from '../faults/fault-run.ts';
import type { FaultRow, Metrics, PreparedRow, RowOptions } from '../faults/row.ts';
import { CompactedLoad } from './compacted-load.ts';
import { VolumePool, whyNoVolumes, type FileSystem, type Volume } from './volumes.ts';

export interface VolumeFault {
  readonly name: string;
  readonly fault: string;
  readonly statements: readonly string[];
  readonly cycles: number;
  readonly pool: 'disk' | 'thin';
  readonly needsShutdown?: boolean;
  /** Injects the fault and heals it, so that all brokers run again. Throws if a broker misbehaves. */
  readonly run: (run: VolumeRun) => Promise<Metrics>;
}

export interface VolumeRun extends FaultRun {
  readonly prng: Prng;
  readonly pool: VolumePool;
  readonly volumeOf: (nodeId: number) => Volume;
}

const settings = [
  'log.cleaner.backoff.ms=500',
  'offsets.topic.num.partitions=3',
  'transaction.state.log.num.partitions=3',
  'log.segment.delete.delay.ms=0',
  // Loop devices that share one disk can be slow, which must not cause elections.
  'controller.quorum.election.timeout.ms=3000',
  'jackdaw.sideline.lag.ms=3000',
];
const maxLoadMs = 2_000;
const checkTimeoutMs = 120_000;

export function volumeRow(fileSystem: FileSystem, fault: VolumeFault): FaultRow {
  return {
    name: `${fileSystem}-${fault.name}`,
    family: 'disk',
    fault: `${fileSystem}: ${fault.fault}`,
    expected: 'after a new mount, nothing acknowledged is lost, moved, changed, repeated or reordered',
    statements: fault.statements,
    cycles: fault.cycles,
    whyNot: () => whyNoVolumes(fileSystem, fault.needsShutdown ?? false),
    prepare: (options) => prepare(fileSystem, fault, options),
  };
}

function prepare(fileSystem: FileSystem, fault: VolumeFault, { brokers }: RowOptions): PreparedRow {
  const pool = new VolumePool(fault.pool);
  const volumes = Array.from({ length: brokers }, () => pool.add(fileSystem));
  const volumeOf = (nodeId: number): Volume => expectDefined(volumes[nodeId - 1], 'every broker has a volume');
  let copiers: Copiers | undefined;
  let compacted: CompactedLoad | undefined;
  let metrics: Metrics = {};
  return {
    cluster: { settings, placeData: (nodeId) => join(volumeOf(nodeId).path, 'data') },
    inject: async (run, prng) => {
      const { cluster, topic, partitions } = run;
      copiers ??= await Copiers.start(cluster, { source: topic, target: 'copies', partitions });
      const load = (compacted ??= await CompactedLoad.start(cluster));
      await copiers.expectCopies(checkTimeoutMs);
      await until('the cleaner has removed records', async () => (await load.check()) > 0, { timeoutMs: checkTimeoutMs });
      await sleep(prng.below(maxLoadMs));
      metrics = await fault.run({ ...run, prng, pool, volumeOf });
      return { text: fault.name, victims: [], heal: () => Promise.resolve() };
    },
    afterwards: async (run) => {
      const { cluster } = run;
      await Promise.all(cluster.nodeIds.map((nodeId) => cluster.terminate(nodeId)));
      for (const volume of volumes) volume.mountAgain();
      for (const nodeId of cluster.nodeIds) cluster.start(nodeId);
      await steadyLoad(run);
      await waitForIsrFull(run);
      const compactedAway = (await compacted?.check()) ?? 0;
      copiers?.rewind();
      return { ...metrics, compactedAway, copied: (await copiers?.expectCopies(checkTimeoutMs)) ?? 0 };
    },
    tearDown: async () => {
      await copiers?.stop();
      await compacted?.stop();
      pool.remove();
    },
  };
}
