/**
 * A fault row that completely fills one broker's disk. Each broker has a small tmpfs as its disk.
 */
import { join } from 'node:path';
import assert from 'node:assert/strict';
import type { Prng } from '@jackdaw/base';
import { partitionKey } from '@jackdaw/client';
import { retryUntil } from '@jackdaw/harness';
import { ErrorCode, errorName } from '@jackdaw/protocol';
import { mountTmpfs, whyNoMounts, type Mount } from '../../hardening/mounts.ts';
import type { FaultRun } from '../fault-run.ts';
import { createProbeTopic, Probe } from '../probe.ts';
import type { FaultRow, Metrics, PreparedRow, RowOptions, ActiveFaultHandle } from '../row.ts';
import { changeMetadata } from './metadata-change.ts';
import { leaderNow } from './victims.ts';

const diskMiB = 256;
const rejectedWithinMs = 20_000;
const othersWithinMs = 30_000;
const fullMs = 4_000;
const writesAgainMs = 15_000;
/** How long a leader waits for a follower that cannot write. */
const lagMs = 3_000;

export const diskFullRows: readonly FaultRow[] = [
  {
    name: 'disk-full',
    family: 'disk',
    fault: 'the disk of the leader of a partition is filled to the last byte for some seconds',
    expected:
      'its producers get KAFKA_STORAGE_ERROR, consumers read on, partitions of other leaders are written to; with space again ' +
      'it takes records without a restart; nothing acknowledged is lost, moved, changed, repeated or reordered',
    statements: ['B10'],
    cycles: 3,
    limits: [{ figure: 'againMs', of: 'max', atMost: 10_000 }],
    whyNot: () => whyNoMounts() || undefined,
    prepare: prepareDiskFull,
  },
];

function prepareDiskFull({ brokers }: RowOptions): PreparedRow {
  const mounts = new Map<number, Mount>();
  for (let nodeId = 1; nodeId <= brokers; nodeId++) mounts.set(nodeId, mountTmpfs(diskMiB));
  const mountOf = (nodeId: number): Mount => mounts.get(nodeId) as Mount;
  let pid: number | undefined;
  let isProbeReady = false;
  return {
    cluster: {
      placeData: (nodeId) => join(mountOf(nodeId).path, 'data'),
      settings: [`replica.lag.time.max.ms=${lagMs}`],
    },
    inject: async (run, prng) => {
      if (!isProbeReady) await createProbeTopic(run.cluster);
      isProbeReady = true;
      const struck = await fillDisk(run, mountOf, prng);
      pid = run.cluster.pidOf(struck.victims[0] as number);
      return struck;
    },
    whileActive: expectWritesRejected,
    afterwards: async (run, { victims: [victim = 0] }) => {
      assert.equal(run.cluster.pidOf(victim), pid, 'the broker still runs as it was started');
      const beganMs = performance.now();
      await retryUntil('the broker takes records again', () => takesRecords(run, victim), { timeoutMs: writesAgainMs });
      return { againMs: performance.now() - beganMs };
    },
    tearDown: () => {
      for (const mount of mounts.values()) mount.unmount();
    },
  };
}

async function fillDisk(run: FaultRun, mountOf: (nodeId: number) => Mount, prng: Prng): Promise<ActiveFaultHandle> {
  const victim = await leaderNow(run, prng);
  mountOf(victim).fill();
  return {
    text: `the disk of broker ${victim} full`,
    victims: [victim],
    heal: () => Promise.resolve(mountOf(victim).free()),
  };
}

async function takesRecords({ cluster }: FaultRun, nodeId: number): Promise<true | undefined> {
  const probe = await Probe.open(cluster, nodeId);
  try {
    return (await probe.write('after')).error === ErrorCode.NONE ? true : undefined;
  } finally {
    probe.close();
  }
}

async function expectWritesRejected(run: FaultRun, { victims: [victim = 0] }: ActiveFaultHandle): Promise<Metrics> {
  const { cluster } = run;
  const beganMs = performance.now();
  const probe = await Probe.open(cluster, victim);
  try {
    const isRejected = async (): Promise<true | undefined> => ((await probe.write('full?')).error === 0 ? undefined : true);
    await retryUntil('records are rejected', isRejected, { timeoutMs: rejectedWithinMs });
    const refusedMs = performance.now() - beganMs;
    await expectOthersGoOn(run, victim);
    const othersMs = performance.now() - beganMs;
    let refusals = 0;
    for (const endMs = performance.now() + fullMs; performance.now() < endMs; refusals++) {
      const { error } = await probe.write('full');
      assert.equal(error, ErrorCode.KAFKA_STORAGE_ERROR, `a record for a full disk is answered with ${errorName(error)}`);
      await probe.expectRecord(0, 'first');
      // Every node must persist these metadata changes, including the one with the full disk.
      for (let i = 0; i < 5; i++) await changeMetadata(run);
    }
    return { refusedMs, othersMs, refusals };
  } finally {
    probe.close();
  }
}

/** Checks that partitions with other leaders still accept writes, because those leaders stop waiting for the full follower. */
async function expectOthersGoOn({ cluster, topic, recorder }: FaultRun, victim: number): Promise<void> {
  const others = (await cluster.partitions(topic)).filter(({ leaderId }) => leaderId !== victim && leaderId >= 0);
  const meter = recorder.startMeter(others.map(({ partition }) => partitionKey(topic, partition)));
  const hasSeen = async (): Promise<true | undefined> => (meter.hasSeen(5) ? true : undefined);
  await retryUntil('partitions of other leaders are written to', hasSeen, { timeoutMs: othersWithinMs }).finally(() =>
    meter.stop(),
  );
}
