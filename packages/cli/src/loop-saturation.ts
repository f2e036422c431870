/**
 * Finds the brokers whose event loop is saturated, for `jackdaw doctor`. Apache Kafka reports no load.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { apis, type Cluster } from '@jackdaw/client';

export interface SaturatedBroker {
  readonly nodeId: number;
  readonly text: string;
  readonly remedy: string;
}

interface Load {
  readonly busyMs: number;
  readonly idleMs: number;
  readonly cores: number;
  readonly brokersOnMachine: number;
}

const saturatedShare = 0.8;
/**
 * The lengths of the load measurements. Only a broker that looks saturated in the short one gets the long one, which keeps a
 * single burst from counting.
 */
const windowsMs = [200, 2_000];

export async function saturatedBrokers(
  cluster: Pick<Cluster, 'callNode'>,
  nodeIds: readonly number[],
): Promise<SaturatedBroker[]> {
  const found = await Promise.all(nodeIds.map((nodeId) => measure(cluster, nodeId)));
  return found.filter((broker) => broker !== null);
}

/** Returns the advice for a broker whose event loop is saturated. */
export function saturationRemedy({ cores, brokersOnMachine }: Pick<Load, 'cores' | 'brokersOnMachine'>): string {
  const fitting = Math.floor(cores / 2);
  const machine = `its machine runs ${brokersOnMachine} broker(s) on ${cores} core(s)`;
  return fitting > brokersOnMachine
    ? `a broker uses one core, and ${machine}: start it with --brokers ${fitting}, or --brokers auto`
    : `${machine}: add cores and start it with --brokers auto, add machines, or spread the load over more partitions`;
}

async function measure(cluster: Pick<Cluster, 'callNode'>, nodeId: number): Promise<SaturatedBroker | null> {
  let before = await loadOf(cluster, nodeId);
  let share = 0;
  for (const windowMs of windowsMs) {
    if (before === null) return null;
    await sleep(windowMs);
    const after = await loadOf(cluster, nodeId);
    if (after === null) return null;
    const busyMs = after.busyMs - before.busyMs;
    share = busyMs / Math.max(1, busyMs + after.idleMs - before.idleMs);
    if (share < saturatedShare) return null;
    before = after;
  }
  if (before === null) return null;
  return { nodeId, text: `its event loop is ${Math.round(100 * share)} % busy`, remedy: saturationRemedy(before) };
}

/** Returns null if the broker reports no load or fails to respond. The connection checks report the latter. */
async function loadOf(cluster: Pick<Cluster, 'callNode'>, nodeId: number): Promise<Load | null> {
  const request = { includeClusterAuthorizedOperations: false, wantsMachines: true, wantsLoad: true };
  const body = await cluster.callNode(nodeId, apis.describeCluster, request).catch(() => null);
  if (body === null || body.loopBusyMs < 0) return null;
  const own = body.brokers.find(({ brokerId }) => brokerId === nodeId);
  const neighbours = body.brokers.filter(({ machine, host }) => (machine ?? host) === (own?.machine ?? own?.host));
  return {
    busyMs: body.loopBusyMs,
    idleMs: body.loopIdleMs,
    cores: body.cores,
    brokersOnMachine: Math.max(1, neighbours.length),
  };
}
