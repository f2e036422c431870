/**
 * Network faults that block links, slow them down or reset their connections. Each fault reopens the links that it blocked.
 */
import { sometimes } from '@jackdaw/base';
import { pick, pickTarget, type FaultContext } from './context.ts';

type Link = readonly [from: string, to: string];

/** Isolates one node from the other nodes, and sometimes from the clients too. */
export function isolate(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  if (node.id === context.cluster.controller?.id) sometimes('fault: the active controller is isolated');
  const others = othersOf(context, node.host, context.prng.chance(0.5));
  blockForDuration(context, bothDirections(others.map((other) => [node.host, other])));
}

/** Partitions the nodes into two groups. Each client is in one group or can reach both. */
export function halves(context: FaultContext): void {
  const { cluster, prng } = context;
  const nodes = prng.shuffled(hosts(context));
  const middle = prng.between(1, Math.max(1, nodes.length - 1));
  const left = nodes.slice(0, middle);
  const right = nodes.slice(middle);
  for (const client of cluster.world.clientHosts) {
    const side = prng.below(3);
    if (side < 2) (side === 0 ? left : right).push(client);
  }
  blockForDuration(context, bothDirections(left.flatMap((a) => right.map((b): Link => [a, b]))));
}

/** Arranges the nodes in a ring where each node can reach only its neighbors, so that every node sees a different majority. */
export function majorityRing(context: FaultContext): void {
  const ring = context.prng.shuffled(hosts(context));
  const size = ring.length;
  const links: Link[] = [];
  for (let a = 0; a < size; a++) {
    for (let b = a + 1; b < size; b++) {
      const distance = Math.min(b - a, size - (b - a));
      // In a ring of three all nodes are neighbors, so block one link to get two different majorities.
      if (distance > 1 || (size === 3 && a === 0 && b === 1)) links.push([ring[a] as string, ring[b] as string]);
    }
  }
  blockForDuration(context, bothDirections(links));
}

/** Partitions the nodes into two groups, connected only by one node that can reach both. */
export function bridge(context: FaultContext): void {
  const { prng } = context;
  const [, ...others] = prng.shuffled(hosts(context));
  const left = others.slice(0, others.length >> 1);
  const right = others.slice(others.length >> 1);
  blockForDuration(context, bothDirections(left.flatMap((a) => right.map((b): Link => [a, b]))));
}

/** Blocks all traffic to the target node. */
export function oneWayIn(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  if (node.id === context.cluster.controller?.id) sometimes('fault: messages to the active controller are dropped');
  blockForDuration(
    context,
    othersOf(context, node.host, context.prng.chance(0.3)).map((other): Link => [other, node.host]),
  );
}

/** Blocks all traffic from the target node. */
export function oneWayOut(context: FaultContext): void {
  const node = pickTarget(context);
  if (node === null) return;
  if (node.id === context.cluster.controller?.id) sometimes('fault: messages from the active controller are dropped');
  blockForDuration(
    context,
    othersOf(context, node.host, context.prng.chance(0.3)).map((other): Link => [node.host, other]),
  );
}

/** Blocks the link between the target and one other node, in either direction or in both. */
export function brokenLink(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = pickTarget(context);
  if (node === null || cluster.nodes.length === 1) return;
  const links = bothDirections([[node.host, pick(prng, othersOf(context, node.host, false))]]);
  blockForDuration(context, prng.chance(0.3) ? links : [pick(prng, links)]);
}

/** Repeatedly isolates and reconnects a node. */
export function flap(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const links = bothDirections(othersOf(context, node.host, false).map((other) => [node.host, other]));
  for (let atMs = 0; atMs < action.durationMs; atMs += prng.between(20, 700)) {
    const shutMs = prng.between(10, 400);
    cluster.world.loop.after(atMs, { owner: null, label: 'flap', callback: () => blockLinks(context, links, shutMs) });
  }
  // This only records the coverage point, because the links are reopened automatically after each period of isolation.
  book.undoAfter(action.durationMs, () => sometimes('fault: a node flaps'));
}

/**
 * Blocks the network links of several nodes one by one, and then reopens them in a different order. FoundationDB calls this
 * "swizzle-clogging".
 */
export function clog(context: FaultContext): void {
  const { cluster, action, prng } = context;
  const nodes = prng.shuffled(hosts(context)).slice(0, prng.between(1, hosts(context).length));
  for (const host of nodes) {
    const links = bothDirections(othersOf(context, host, false).map((other) => [host, other]));
    const beginMs = prng.below(Math.max(1, action.durationMs >> 1));
    const shutMs = prng.between(1, Math.max(1, action.durationMs - beginMs));
    cluster.world.loop.after(beginMs, { owner: null, label: 'clog', callback: () => blockLinks(context, links, shutMs) });
  }
}

export function slowLink(context: FaultContext): void {
  const { cluster, action, prng, book } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const extraMs = prng.between(5, prng.chance(0.3) ? 2_000 : 100);
  const links = bothDirections(othersOf(context, node.host, prng.chance(0.3)).map((other) => [node.host, other]));
  cluster.note(node.host, `its links are ${extraMs} ms slower for ${action.durationMs} ms`);
  for (const [from, to] of links) cluster.world.network.slow(from, to, extraMs);
  book.undoAfter(action.durationMs, () => {
    for (const [from, to] of links) cluster.world.network.slow(from, to, 0);
  });
}

/** Resets some or all of a machine's connections, dropping any data in flight. */
export function resetConnections(context: FaultContext): void {
  const { cluster, prng } = context;
  const node = pickTarget(context);
  if (node === null) return;
  const share = prng.chance(0.5) ? 1 : prng.float();
  const ends = cluster.world.wires.ends.filter(({ process, peer }) => process.host === node.host && peer !== null);
  const cut = ends.filter(() => prng.chance(share));
  if (cut.some(({ inFlightBytes }) => inFlightBytes > 0)) sometimes('fault: a connection is reset with bytes under way');
  cluster.note(node.host, `${cut.length} of its ${ends.length} connections are reset`);
  for (const end of cut) cluster.world.wires.cut(end);
}

/** Blocks some clients from reaching one node, or all nodes. */
export function cutClients(context: FaultContext): void {
  const { cluster, prng } = context;
  const clients = [...cluster.world.clientHosts].filter(() => prng.chance(0.6));
  const nodes = prng.chance(0.3) ? hosts(context) : [pick(prng, hosts(context))];
  const links = clients.flatMap((client) => nodes.map((node): Link => [client, node]));
  if (prng.chance(0.7)) blockForDuration(context, bothDirections(links));
  else blockForDuration(context, prng.chance(0.5) ? links : links.map(([from, to]): Link => [to, from]));
}

function hosts({ cluster }: FaultContext): string[] {
  return cluster.nodes.map(({ host }) => host);
}

function othersOf(context: FaultContext, host: string, withClients: boolean): string[] {
  const clients = withClients ? [...context.cluster.world.clientHosts] : [];
  return [...hosts(context), ...clients].filter((other) => other !== host);
}

function bothDirections(pairs: readonly Link[]): Link[] {
  return pairs.flatMap(([a, b]): Link[] => [
    [a, b],
    [b, a],
  ]);
}

function blockForDuration(context: FaultContext, links: readonly Link[]): void {
  const { cluster, action } = context;
  cluster.note('network', `${action.kind} for ${action.durationMs} ms: ${links.map(([from, to]) => `${from}>${to}`).join(' ')}`);
  blockLinks(context, links, action.durationMs);
}

function blockLinks({ cluster, book }: FaultContext, links: readonly Link[], durationMs: number): void {
  const { network } = cluster.world;
  if (network.isHealed) return;
  for (const [from, to] of links) network.block(from, to);
  book.undoAfter(durationMs, () => {
    for (const [from, to] of links) network.open(from, to);
  });
}
