/** Measures one fault on a running cluster, and checks afterwards that every acknowledged record can be read. */
import { setTimeout as sleep } from 'node:timers/promises';
import { nodeCodecs } from '@jackdaw/broker';
import { Cluster, Consumer } from '@jackdaw/client';
import { retryUntil, until } from '@jackdaw/harness';
import type { FaultCluster } from '../../test/faults/cluster.ts';
import { percentile } from '../../test/faults/recorder.ts';
import { ClientLoad, roles, type Driver, type Role } from './client-loads.ts';
import { chooseVictim, heal, type Fault, type Scene } from './faults.ts';
import { slowWriteMs, stalledAfterMs, stallsOf, type Interval } from './pauses.ts';
import { partitions, Probe } from './probe.ts';

export interface ClientResult {
  readonly driver: Driver;
  readonly lastError: string;
  /** In the order of `roles`. Null for a role that was not running before the fault. */
  readonly pauses: readonly ({ readonly ms: number; readonly errors: number } | null)[];
}

export interface Measurement {
  readonly watchedMs: number;
  /** The latency above which a write counted as slow. */
  readonly slowMs: number;
  /** The probe's stalls, counted from the start of the fault. */
  readonly stalls: readonly Interval[];
  readonly slowestWriteMs: number;
  readonly clients: readonly ClientResult[];
  readonly acknowledged: number;
  readonly lost: number;
}

/** How long all loads must run without a stall before a fault ends. */
const steadyMs = 4_000;
const setupTimeoutMs = 60_000;

export async function measure(cluster: FaultCluster, fault: Fault, drivers: readonly Driver[]): Promise<Measurement> {
  const scene = await chooseVictim(cluster, fault.victim);
  const { victim, others } = scene;
  const [a, b] = others;
  const [source, target] = [fault.name, `${fault.name}-clients`];
  const assignments = [fault.victim === 'follower' ? [a, victim, b] : [victim, a, b], [a, b, victim], [b, victim, a]];
  await cluster.createAssignedTopic(source, assignments);
  if (drivers.length > 0) await cluster.createAssignedTopic(target, assignments);
  await fault.prepare?.(scene);
  const probe = new Probe(cluster.bootstrap, source, others);
  const loads: ClientLoad[] = [];
  const stopLoads = (): Promise<unknown> => Promise.all([probe.close(), ...loads.map((load) => load.process.stop('SIGKILL'))]);
  try {
    for (const [i, driver] of drivers.entries()) {
      const groupId = await keyHostedByVictim(scene, 'group', `${source}-${i}`);
      const transactionalId = await keyHostedByVictim(scene, 'transaction', `${source}-${i}`);
      loads.push(new ClientLoad(driver, { bootstrap: cluster.bootstrap.join(), source, target, groupId, transactionalId }));
      // Starting all runtimes at once can starve the brokers of a small machine.
      await sleep(700);
    }
    const watched = await watch(scene, fault, probe, loads);
    await stopLoads();
    heal(scene);
    const ofClients = loads.flatMap((load) => load.acknowledged);
    const lost = (await countLost(cluster, source, probe.acknowledged)) + (await countLost(cluster, target, ofClients));
    return { ...watched, acknowledged: probe.acknowledged.length + ofClients.length, lost };
  } finally {
    await stopLoads();
  }
}

async function watch(
  scene: Scene,
  fault: Fault,
  probe: Probe,
  loads: readonly ClientLoad[],
): Promise<Omit<Measurement, 'acknowledged' | 'lost'>> {
  // The random part lets the fault begin at any phase of the brokers' heartbeats.
  await sleep(2_000 + Math.random() * 1_000);
  const haveClientsStarted = (): boolean => loads.every((load) => roles.every((role) => load.hasProgressed(role, 0, Infinity)));
  // A client that does not start costs only its own results.
  await until('the clients run', haveClientsStarted, { timeoutMs: setupTimeoutMs }).catch(() => undefined);
  const slowMs = await findSlowThreshold(probe);
  const leaderId = await scene.cluster.leaderOf(fault.name, 0);
  if (fault.victim !== 'follower' && leaderId !== scene.victim)
    throw new Error('the victim lost its leadership before the fault');
  const startMs = performance.now();
  const wasRunning = (load: ClientLoad, role: Role): boolean => load.hasProgressed(role, startMs - 2 * steadyMs, startMs);
  const isPaused = (load: ClientLoad, role: Role, nowMs = performance.now()): boolean =>
    wasRunning(load, role) && load.pauseMs(role, nowMs - steadyMs, nowMs) >= stalledAfterMs;
  const isSteady = (): boolean =>
    stallsOf(recentWrites(probe), slowMs).length === 0 && !loads.some((load) => roles.some((role) => isPaused(load, role)));
  await fault.inject(scene);
  const [leastSeconds, mostSeconds] = fault.watchSeconds;
  while (performance.now() - startMs < 1_000 * (isSteady() ? leastSeconds : mostSeconds)) await sleep(250);
  const endMs = performance.now();
  const writes = probe.writesBetween(startMs, endMs);
  return {
    watchedMs: endMs - startMs,
    slowMs,
    stalls: stallsOf(writes, slowMs).map((stall) => ({ startMs: stall.startMs - startMs, endMs: stall.endMs - startMs })),
    slowestWriteMs: Math.max(...writes.map((write) => write.endMs - write.startMs)),
    clients: loads.map((load) => ({
      driver: load.driver,
      lastError: load.process.stderr.trim().split('\n').at(-1) ?? '',
      pauses: roles.map((role) =>
        wasRunning(load, role) ? { ms: load.pauseMs(role, startMs, endMs), errors: load.errorsSince(role, startMs) } : null,
      ),
    })),
  };
}

/** Waits for the cluster to warm up. If writes stay slow without any fault, the threshold is raised to match. */
async function findSlowThreshold(probe: Probe): Promise<number> {
  const thresholdMs = (): number =>
    Math.ceil(
      2 *
        percentile(
          recentWrites(probe).map(({ startMs, endMs }) => endMs - startMs),
          0.95,
        ),
    );
  await until('every partition accepts writes', () => recentWrites(probe).every(({ startMs, endMs }) => endMs - startMs < 1_500));
  await until('writes are fast', () => thresholdMs() <= slowWriteMs, { timeoutMs: 10_000 }).catch(() => undefined);
  return Math.max(slowWriteMs, thresholdMs());
}

function recentWrites(probe: Probe): Interval[] {
  const nowMs = performance.now();
  return probe.writesBetween(nowMs - steadyMs, nowMs);
}

/** Finds a group id or a transactional id whose coordinator is the victim. */
async function keyHostedByVictim({ cluster, victim }: Scene, kind: 'group' | 'transaction', prefix: string): Promise<string> {
  const client = await cluster.client();
  let attempts = 0;
  const tryNext = async (): Promise<string | false> => {
    const key = `${prefix}-${attempts++}`;
    return (await client.coordinatorOf(kind, key)) === victim && key;
  };
  return retryUntil(`broker ${victim} is a ${kind} coordinator`, tryNext, { timeoutMs: setupTimeoutMs });
}

async function countLost(cluster: FaultCluster, topic: string, acknowledged: readonly string[]): Promise<number> {
  const missing = new Set(acknowledged);
  const client = Cluster.create({ bootstrapServers: cluster.bootstrap, codecs: nodeCodecs });
  // The killed clients have left transactions open, which would hide later records from a read_committed consumer.
  const consumer = new Consumer(client, { isolationLevel: 'read_uncommitted' });
  try {
    consumer.assign(partitions.map((partition) => ({ topic, partition, start: 0 })));
    for (const deadlineMs = performance.now() + setupTimeoutMs; missing.size > 0 && performance.now() < deadlineMs;) {
      for (const { partition, value } of await consumer.poll(500))
        missing.delete(`${partition} ${Buffer.from(value ?? []).toString()}`);
    }
    return missing.size;
  } finally {
    await consumer.close();
    await client.close();
  }
}
