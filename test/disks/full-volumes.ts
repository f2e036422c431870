/**
 * The faults in which one broker's volume fills up (B10): with the broker's own records, and with another program's file.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { deleteTopics } from '@jackdaw/client';
import { HopelessError, retryUntil, until } from '@jackdaw/harness';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { batchOf, produce } from '../hardening/broker-probe.ts';
import { RawConnection } from '../hardening/raw-connection.ts';
import { steadyLoad, waitForIsrFull } from '../faults/fault-run.ts';
import { createProbeTopic, Probe } from '../faults/probe.ts';
import type { Metrics } from '../faults/row.ts';
import { changeMetadata } from '../faults/rows/metadata-change.ts';
import { anyBroker } from '../faults/rows/victims.ts';
import type { VolumeFault, VolumeRun } from './volume-row.ts';

const bulkTopic = 'bulk';
/** With several growing segments, XFS preallocates a large part of the volume. */
const bulkPartitions = 12;
const minUsedShare = 0.8;
/** The broker reserves 5 % of the volume's 512 MiB, and internal topics may use half of that. */
const minReserveBytes = 8 << 20;
const timeoutMs = 60_000;

export const fullVolumeFaults: readonly VolumeFault[] = [
  {
    name: 'full',
    fault: "a producer fills one broker's volume",
    statements: ['B10'],
    cycles: 1,
    pool: 'disk',
    run: fillWithRecords,
  },
  {
    name: 'full-foreign',
    fault: "another program fills one broker's volume to the last byte, while the broker runs and again before it starts",
    statements: ['B10'],
    cycles: 1,
    pool: 'disk',
    run: fillWithForeignFile,
  },
];

async function fillWithRecords(run: VolumeRun): Promise<Metrics> {
  const { cluster } = run;
  const victim = anyBroker(run, run.prng);
  const volume = run.volumeOf(victim);
  const { dataDir } = cluster.layoutOf(victim);
  await createProbeTopic(cluster);
  const unusedBytes = volume.freeBytes + volume.withheldBytes;
  const writtenBytes = await produceUntilRejected(run, victim);
  const roomBytes = unusedBytes - volume.withheldBytes;
  const usedPercent = Math.round((100 * writtenBytes) / roomBytes);
  assert(
    writtenBytes >= minUsedShare * roomBytes,
    `the broker rejects writes after it has used ${usedPercent} % of the free space`,
  );
  await changeMetadataOn(run, victim);
  assert(reserveFileBytes(dataDir) > 0, 'the broker has run out of space, and has given up its reserve file');
  // The free space that `statfs` reports may be preallocated, so only a write proves that the reserve is there.
  const reserveBytes = volume.fill(minReserveBytes);
  volume.free();
  assert(reserveBytes >= minReserveBytes, `only ${reserveBytes} bytes are left for metadata`);
  await deleteTopics(await cluster.client(), [bulkTopic]);
  await untilWritesGet(run, victim, ErrorCode.NONE);
  return { usedPercent };
}

/** Returns the number of bytes that were acknowledged. */
async function produceUntilRejected({ cluster }: VolumeRun, nodeId: number): Promise<number> {
  const replicas = Array.from({ length: bulkPartitions }, () => [nodeId]);
  await cluster.createAssignedTopic(bulkTopic, replicas);
  const { host, port } = cluster.layoutOf(nodeId);
  const connection = await RawConnection.open(port, host);
  const records = batchOf(randomBytes(250_000).toString('hex'));
  try {
    for (let batches = 0; ; batches++) {
      const { errorCode } = await produce(connection, { topic: bulkTopic, partition: batches % bulkPartitions, records });
      if (errorCode === ErrorCode.KAFKA_STORAGE_ERROR) return batches * records.length;
      assert.equal(errorCode, ErrorCode.NONE, `a write to ${bulkTopic} failed with ${errorName(errorCode)}`);
    }
  } finally {
    connection.close();
  }
}

async function fillWithForeignFile(run: VolumeRun): Promise<Metrics> {
  const { cluster } = run;
  const victim = anyBroker(run, run.prng);
  const volume = run.volumeOf(victim);
  const { dataDir } = cluster.layoutOf(victim);
  await createProbeTopic(cluster);
  const reserveBytes = reserveFileBytes(dataDir);

  volume.fill();
  await untilWritesGet(run, victim, ErrorCode.KAFKA_STORAGE_ERROR);
  await changeMetadataOn(run, victim);
  volume.free();
  await untilWritesGet(run, victim, ErrorCode.NONE);
  await until('the broker has its reserve file again', () => reserveFileBytes(dataDir) >= reserveBytes, { timeoutMs });
  await steadyLoad(run);
  await waitForIsrFull(run);

  await cluster.kill(victim);
  volume.fill();
  cluster.start(victim);
  await untilWritesGet(run, victim, ErrorCode.KAFKA_STORAGE_ERROR);
  await changeMetadataOn(run, victim);
  volume.free();
  await untilWritesGet(run, victim, ErrorCode.NONE);
  return {};
}

/** Changes the metadata several times. Every node must store the changes, and the one with the full volume must keep serving. */
async function changeMetadataOn(run: VolumeRun, nodeId: number): Promise<void> {
  for (let i = 0; i < 50; i++) await changeMetadata(run);
  const probe = await Probe.open(run.cluster, nodeId);
  await probe.expectRecord(0, 'first').finally(() => probe.close());
}

async function untilWritesGet({ cluster }: VolumeRun, nodeId: number, expected: ErrorCode): Promise<void> {
  const check = async (): Promise<boolean> => {
    if (!cluster.isRunning(nodeId)) throw new HopelessError(`broker ${nodeId} has exited`);
    const probe = await Probe.open(cluster, nodeId);
    const { error } = await probe.write('x'.repeat(100_000)).finally(() => probe.close());
    return error === expected;
  };
  await retryUntil(`writes to broker ${nodeId} get ${errorName(expected)}`, check, { timeoutMs });
}

function reserveFileBytes(dataDir: string): number {
  return statSync(join(dataDir, 'raft', 'reserved-space'), { throwIfNoEntry: false })?.size ?? 0;
}
