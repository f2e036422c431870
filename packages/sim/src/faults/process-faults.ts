/**
 * Faults that kill, stop or pause processes, or cut a machine's power.
 */
import { sometimes } from '@jackdaw/base';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimNode } from '../node/sim-node.ts';
import { pickTarget, type FaultContext } from './context.ts';

export function kill(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  recordCoverage(context.cluster, node);
  holdDown(context, node);
  node.kill('killed', 'processOnly');
  if (context.prng.chance(0.4)) killAgain(context, node);
}

/** Kills the node again while it is starting up. */
function killAgain(context: FaultContext, node: SimNode): void {
  const { cluster, action, prng } = context;
  cluster.world.loop.after(action.durationMs + prng.float() * longestStartMs, {
    owner: null,
    label: 'kill again',
    callback: () => {
      if (cluster.world.network.isHealed || !node.isRunning || node.services !== null) return;
      recordCoverage(cluster, node);
      holdDown(context, node);
      node.kill('killed', 'processOnly');
    },
  });
}

/** The maximum startup time of a broker that has little data. */
const longestStartMs = 1;

/** Kills the process, or cuts the machine's power, during one of the process's next few disk operations. */
export function killAtEffect(context: FaultContext): void {
  const node = pickTarget(context);
  if (node !== null) killWithin(context, node, context.prng.chance(0.5) ? 8 : 60);
}

/** Kills the node during a disk operation that is chosen at random from the node's next `calls` operations. */
export function killWithin(context: FaultContext, node: SimNode, calls: number): void {
  const { cluster, action, prng, book } = context;
  const { process } = node;
  const kind = prng.chance(0.5) ? 'killed' : 'power';
  cluster.note(node.host, `will die (${kind}) at one of its next effects`);
  node.killAtEffect(prng.below(calls), kind, kind === 'power' ? 'random' : 'processOnly');
  book.undoAfter(action.durationMs + 200, () => {
    if (process?.isDead === true) sometimes('fault: a process dies between two effects');
    else node.cancelKill();
  });
}

export function cutPower(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  recordCoverage(context.cluster, node);
  if (hasUnsynced(node)) sometimes('fault: power is cut while a write is not synced');
  holdDown(context, node);
  node.kill('power', 'random');
}

/** Cuts the power of all machines at once. They restart at different times. */
export function cutAllPower(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  if (cluster.running.some(hasUnsynced)) sometimes('fault: all power is cut while a write is not synced');
  for (const node of cluster.nodes) {
    if (!book.isPresent(node.id)) continue;
    holdDown(context, node, action.durationMs + prng.below(1_000));
    node.kill('power', 'random');
  }
}

/** Sends SIGTERM to one node, or occasionally to all, and restarts them later. */
export function stop(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  if (node.id === context.cluster.controller?.id) sometimes('fault: the active controller is stopped');
  const { running } = context.cluster;
  for (const one of context.prng.chance(0.1) ? running : [node]) stopNode(context, one);
}

function stopNode(context: FaultContext, node: SimNode): void {
  holdDown(context, node);
  if (node.broker === null) node.kill('killed', 'processOnly');
  else node.stop();
}

export function pause(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  const { cluster, action } = context;
  if (node.id === cluster.controller?.id) sometimes('fault: the active controller stands still');
  if (leadsAnything(cluster, node)) sometimes('fault: a leader stands still');
  node.pause(action.durationMs);
  cluster.note(node.host, `stands still for ${action.durationMs} ms`);
}

export function holdDown({ cluster, action, book }: FaultContext, node: SimNode, durationMs = action.durationMs): void {
  book.hold(node.id);
  cluster.note(node.host, `${action.kind}, back in ${durationMs} ms`);
  book.undoAfter(durationMs, () => book.release(node.id));
}

function recordCoverage(cluster: SimCluster, node: SimNode): void {
  const { services } = node;
  if (services === null) {
    sometimes('fault: a broker dies while it starts');
    return;
  }
  if (node.id === cluster.controller?.id) {
    sometimes('fault: the active controller dies');
    if (hasFencedRunning(cluster)) sometimes('fault: the active controller dies while a broker registers');
  }
  if (leadsAnything(cluster, node)) sometimes('fault: a leader dies');
  const running = cluster.running.filter(({ id }) => cluster.plan.voters.includes(id)).length;
  if (cluster.plan.voters.includes(node.id) && (running - 1) * 2 <= cluster.plan.voters.length) {
    sometimes('fault: the quorum loses its majority');
  }
}

function hasFencedRunning(cluster: SimCluster): boolean {
  const brokers = cluster.image?.brokers;
  return cluster.running.some(({ id, isBroker }) => isBroker && brokers?.get(id)?.fenced !== false);
}

function leadsAnything(cluster: SimCluster, node: SimNode): boolean {
  for (const topic of cluster.image?.topicsById.values() ?? []) {
    for (const { leader } of topic.partitions.values()) if (leader === node.id) return true;
  }
  return false;
}

function hasUnsynced({ services }: SimNode): boolean {
  for (const log of services?.logManager.logs() ?? []) if (log.durableOffset < log.logEndOffset) return true;
  return false;
}
