/**
 * One trial of the sweep: flips one bit on broker 1's disk, restarts the cluster, makes broker 1 the leader, and reads
 * everything.
 *
 * With three replicas, every acknowledged record must be readable from broker 1, and from the other brokers after broker 1 is
 * killed. With one replica, only the records in the corrupt batch may be missing, and in that case the broker must have logged
 * and counted the corruption.
 */
import { errorMessageOf } from '@jackdaw/base';
import { Consumer, fetchOffsets, KafkaError, listOffsets, Producer, type Cluster } from '@jackdaw/client';
import { batchBaseOffset, batchLastOffset, ErrorCode } from '@jackdaw/protocol';
import { basename, dirname } from 'node:path';
import { batchesIn } from '../faults/damage-faults.ts';
import type { SimClient } from '../node/sim-client.ts';
import { kindOfFile } from './file-kinds.ts';
import { committedOffset, type AcknowledgedRecord, type StoppedCluster } from './stopped-cluster.ts';
import { SweepCluster } from './sweep-cluster.ts';

export interface Flip {
  readonly path: string;
  /** The bit's index from the start of the file. */
  readonly bit: number;
}

export type Outcome = 'harmless' | 'recovered' | 'refused to start' | 'batch lost' | 'deletion undone';

export interface TrialResult {
  readonly outcome: Outcome | 'FAILED';
  readonly failure?: string;
  readonly lines: readonly string[];
  /** The trace hash. */
  readonly hash: string;
  readonly events: number;
  readonly virtualMs: number;
}

/** A placeholder that flips no bit. It is used for the baseline trial, which restarts the cluster without corrupting anything. */
export const noFlip: Flip = { path: '', bit: 0 };

export function runTrial(stopped: StoppedCluster, flip: Flip): TrialResult {
  // Use a new seed, or the brokers would generate their previous incarnation ids again.
  const sweep = new SweepCluster({ replicas: stopped.replicas, seed: stopped.seed + 1 + flip.bit, wallOffsetMs: 60_000 });
  const { loop } = sweep.cluster.world;
  const traceOfRun = () => ({ lines: sweep.lines, hash: loop.trace.hash, events: loop.executed, virtualMs: loop.nowMs });
  try {
    return { outcome: damageAndVerify(sweep, stopped, flip), ...traceOfRun() };
  } catch (error) {
    return { outcome: 'FAILED', failure: errorMessageOf(error), ...traceOfRun() };
  } finally {
    sweep.close();
  }
}

function damageAndVerify(sweep: SweepCluster, stopped: StoppedCluster, flip: Flip): Outcome {
  const { cluster, victim } = sweep;
  for (const [i, disks] of stopped.disks.entries()) cluster.node(i + 1).copyDisksOf(disks);
  if (flip !== noFlip) victim.disk.flipBit(flip.path, flip.bit);
  const failedToStart = start(sweep, flip);
  const found = readEverything(sweep, stopped);
  const { logManager, replicas } = victim.services ?? {};
  const isCounted = (logManager?.damagedLogs ?? 0) + (logManager?.damagedFiles ?? 0) + (replicas?.corruptBatches ?? 0) > 0;
  const isReported = isCounted && sweep.lines.some((line) => /node1\.\d+ +(warn|error): .*(damaged|corrupt)/.test(line));
  const loss = judge(stopped, flip, found);
  if (loss !== null && !isReported) throw new Error(`${loss}, but the broker did not report damage`);
  for (const { path } of victim.disk.files()) kindOfFile(path);
  if (stopped.replicas > 1) {
    sweep.until('broker 1 is in sync again', () => sweep.isLedByVictim);
    victim.kill('killed', 'processOnly');
    judge(stopped, flip, readEverything(sweep, stopped));
  }
  const fatal = cluster.fatals[failedToStart ? 1 : 0];
  if (fatal !== undefined) throw new Error(`node ${fatal.nodeId} crashed: ${fatal.error.message}`);
  return loss ?? (failedToStart ? 'refused to start' : isReported ? 'recovered' : 'harmless');
}

/** Starts the cluster. Returns true if broker 1 could not start until the flipped bit was restored. */
function start(sweep: SweepCluster, { path, bit }: Flip): boolean {
  const { cluster, victim } = sweep;
  // In half of the trials the damaged broker is back first, and is the only candidate for leader.
  for (const node of cluster.nodes) if (node === victim || !node.isBroker || bit % 2 === 0) node.start();
  sweep.run(1_500);
  for (const node of cluster.nodes) if (node.starts === 0) node.start();
  sweep.until('broker 1 starts', () => victim.broker !== null || cluster.fatals.length > 0);
  const startupError = cluster.fatals[0]?.error;
  if (startupError !== undefined) {
    if (basename(path) !== 'meta.properties') throw new Error(`broker 1 does not start: ${startupError.message}`);
    victim.disk.flipBit(path, bit);
    victim.start();
  }
  // Run long enough for retention and compaction to act on any corrupt values that the broker loaded at startup.
  sweep.run(1_000);
  sweep.until('broker 1 leads with all replicas in sync', () => sweep.isLedByVictim);
  sweep.run(600);
  return startupError !== undefined;
}

interface Found {
  /** The record values, keyed by `<topic>-<partition>@<offset>`. */
  readonly values: ReadonlyMap<string, string>;
  readonly committedOffset: number | undefined;
  /** The record that was looked up by its timestamp, and the offset that the broker returned. */
  readonly lookups: readonly (readonly [AcknowledgedRecord, number])[];
}

function readEverything(sweep: SweepCluster, { records }: StoppedCluster): Found {
  return sweep.withClient('read everything', async (connection, client) => {
    const values = await consumeToEnd(connection, client, records);
    const lookups: [AcknowledgedRecord, number][] = [];
    for (const record of records.filter(({ topic }, i) => topic === 'expiring' && i % 2 === 0)) {
      const [found] = await listOffsets(connection, [{ ...record, at: { timestamp: record.timestamp } }]);
      lookups.push([record, found?.offset ?? -1]);
    }
    const [committed] = await fetchOffsets(connection, committedOffset.groupId);
    return { values, lookups, committedOffset: committed?.offset };
  });
}

/** Writes one more record to every partition, and reads each partition up to that record. */
async function consumeToEnd(
  connection: Cluster,
  client: SimClient,
  records: readonly AcknowledgedRecord[],
): Promise<Map<string, string>> {
  const partitions = [
    ...new Map(records.map(({ topic, partition }) => [`${topic}-${partition}`, { topic, partition }])).values(),
  ];
  const producer = new Producer(connection);
  const ends = await Promise.all(partitions.map((target) => producer.send({ ...target, key: client.name, value: 'end' })));
  const consumer = new Consumer(connection, { isolationLevel: 'read_committed', autoOffsetReset: 'none', maxWaitMs: 100 });
  consumer.assign(partitions.map((target) => ({ ...target, start: 'earliest' })));
  const values = new Map<string, string>();
  while (!ends.every((end) => values.has(keyOf(end)))) {
    try {
      for (const record of await consumer.poll(200)) values.set(keyOf(record), Buffer.from(record.value ?? []).toString());
    } catch (error) {
      // The read that finds a corrupt batch fails, and triggers the repair.
      if (!(error instanceof KafkaError) || error.code !== ErrorCode.CORRUPT_MESSAGE) throw error;
      await client.sleep(100);
    }
  }
  return values;
}

/**
 * Compares the records that were read with the records that were acknowledged. Missing records are tolerated only if the
 * cluster has a single replica and could not have avoided the loss. In that case the loss is returned. Any other loss causes an
 * exception.
 */
function judge(stopped: StoppedCluster, flip: Flip, found: Found): 'batch lost' | 'deletion undone' | null {
  const isOnlyCopy = stopped.replicas === 1;
  const isInDamagedBatch = damagedBatch(stopped, flip);
  let loss: 'batch lost' | 'deletion undone' | null = null;
  for (const record of stopped.records) {
    const value = found.values.get(keyOf(record));
    const isExpected = record.state === 'live' || record.state === 'replaced';
    if (value === undefined ? record.state !== 'live' : isExpected && value === record.value) continue;
    const isGone = value === undefined || value === 'end';
    if (isOnlyCopy && isGone && isInDamagedBatch(record)) loss = 'batch lost';
    else if (isOnlyCopy && record.state === 'deleted' && flip.path.endsWith('log-start-offset-checkpoint'))
      loss = 'deletion undone';
    else throw new Error(`${keyOf(record)} is ${value ?? 'missing'}; it was acknowledged as ${record.value} (${record.state})`);
  }
  for (const [record, offset] of found.lookups) {
    if (offset >= 0 && offset <= record.offset) continue;
    if (!isOnlyCopy || !isInDamagedBatch(record)) throw new Error(`a lookup by timestamp skips ${keyOf(record)}`);
  }
  if (found.committedOffset === committedOffset.offset) return loss;
  if (isOnlyCopy && /__consumer_offsets-0\/\d+\.log$/.test(flip.path)) return 'batch lost';
  throw new Error(`the group's committed offset is ${found.committedOffset}`);
}

function damagedBatch({ disks }: StoppedCluster, { path, bit }: Flip): (record: AcknowledgedRecord) => boolean {
  const disk = disks[0]?.disk;
  const bytes = disk?.contentOf(path) ?? null;
  if (disk === undefined || bytes === null || !/\.log(\.swap)?$/.test(path)) return () => false;
  const position = batchesIn(disk, path).findLast((start) => start <= bit >> 3) ?? 0;
  return ({ topic, partition, offset }) =>
    `${topic}-${partition}` === basename(dirname(path)) &&
    offset >= batchBaseOffset(bytes, position) &&
    offset <= batchLastOffset(bytes, position);
}

function keyOf({ topic, partition, offset }: Pick<AcknowledgedRecord, 'topic' | 'partition' | 'offset'>): string {
  return `${topic}-${partition}@${offset}`;
}
