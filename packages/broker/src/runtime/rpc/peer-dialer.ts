/**
 * Opens every connection to another node, and keeps doing so during a DNS outage.
 *
 * DNS is asked first. If it fails or is slow, the dialer uses the IP address that the name last had, but only after a ping has
 * shown that the same node of the same cluster still listens there. A pod's old address may belong to another broker by now, or
 * to a process that refuses the connection, and the controller takes either as proof that a broker is gone. A remembered address
 * that fails the check is therefore reported as a DNS failure, which proves nothing.
 *
 * DNS can also be out of date, and lead to a node that has taken over the address. A connection to that node would stay open for
 * good. So a ping runs beside each new connection, without delaying it, and closes it if the wrong node responds. The next
 * attempt then looks the name up again. Every release responds to pings.
 *
 * TLS verifies the name, whichever address is used.
 */
import { isIP, type OnReadOpts, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { connectLimits } from './channel-options.ts';
import { connectToAny, type Connect } from './connect-deadline.ts';
import { HostLookup, remember, type DnsOptions } from './host-lookup.ts';
import { secureLink, splitAddress, type LinkSecurity } from './link-security.ts';
import type { PingResponseMessage } from './messages.ts';
import type { PeerId, RpcFailure } from './rpc-network.ts';

/** Pings the node at `host:port` over a connection from `connect`. */
export type Ping = (address: string, connect: Connect) => Promise<PingResponseMessage | RpcFailure>;

/** The node that responded at an IP address that DNS had just returned. */
interface KnownNode extends PeerId {
  readonly ip: string;
}

export interface DialOptions {
  /** The node that the connection must lead to. */
  readonly expected?: PeerId | undefined;
  /** Used only for plaintext. */
  readonly onread?: OnReadOpts | undefined;
}

/** How long DNS has to respond before the remembered address is tried too. It is well below the shortest timeout of a ping. */
const dnsHeadStartMs = 100;
const lookupRetryMs = 250;
const identifyRetryMs = 1_000;

export class PeerDialer {
  readonly #security: LinkSecurity | null;
  readonly #hosts: HostLookup;
  readonly #ping: Ping;
  /** Keyed by `host:port`. */
  readonly #knownNodes = new Map<string, KnownNode>();
  /** The IP address at which the wrong node last responded, keyed by `routeOf`. */
  readonly #wrongIps = new Map<string, string>();
  readonly #log: DnsOptions['log'];

  constructor(security: LinkSecurity | null, dns: DnsOptions, ping: Ping) {
    this.#security = security;
    this.#hosts = new HostLookup(dns);
    this.#ping = ping;
    this.#log = dns.log;
  }

  /** Connects to `host:port`, with TLS if links are secured. */
  async connect(address: string, { expected, onread }: DialOptions = {}): Promise<Socket> {
    const { host } = splitAddress(address);
    const { ips, isFromDns } = isIP(host) === 0 ? await this.#locate(address, host) : { ips: [host], isFromDns: false };
    const candidates = expected === undefined ? ips : await this.#withoutWrongNode(address, ips, expected);
    const socket = await this.#connectAt(address, candidates, onread);
    if (isFromDns || expected !== undefined) void this.#identify(address, socket, expected);
    return socket;
  }

  /**
   * Leaves out an IP address at which the wrong node was found before and still responds, so that a link does not keep opening
   * and breaking. Throws if no address is left.
   */
  async #withoutWrongNode(address: string, ips: readonly string[], expected: PeerId): Promise<readonly string[]> {
    const wrongIp = this.#wrongIps.get(routeOf(address, expected));
    if (wrongIp === undefined || !ips.includes(wrongIp)) return ips;
    const node = await this.#ping(address, () => this.#connectAt(address, [wrongIp]));
    if (typeof node !== 'object' || node.nodeId === expected.nodeId || isOtherCluster(node, expected)) return ips;
    if (ips.length === 1) throw new Error(`that address belongs to node ${node.nodeId}`);
    return ips.filter((ip) => ip !== wrongIp);
  }

  async #connectAt(address: string, ips: readonly string[], onread?: OnReadOpts): Promise<Socket> {
    const { host, port } = splitAddress(address);
    const security = this.#security;
    // A Node TLS socket that wraps another socket cannot read into a caller's buffer.
    const options = { port, noDelay: true, ...(security === null && onread !== undefined && { onread }) };
    const dial = (): Promise<Socket> => connectToAny(ips, options, connectLimits);
    const socket = await dial();
    return security === null ? socket : await secureLink(socket, { security, host }, dial);
  }

  async #locate(address: string, host: string): Promise<{ ips: readonly string[]; isFromDns: boolean }> {
    const lookup = this.#hosts.resolve(host);
    const known = this.#knownNodes.get(address);
    if (known === undefined || (await isFulfilledWithin(lookup, dnsHeadStartMs))) return { ips: await lookup, isFromDns: true };
    const lastIps = this.#hosts.lastAddressesOf(host);
    const ips = lastIps.includes(known.ip) ? [known.ip] : lastIps;
    let isChecking = true;
    const check = async (): Promise<readonly string[]> => {
      const node = await this.#ping(address, () => this.#connectAt(address, ips));
      isChecking = false;
      // A node that was forming its cluster had no cluster id yet.
      if (typeof node === 'object' && node.nodeId === known.nodeId && ['', node.clusterId].includes(known.clusterId)) return ips;
      throw new Error('the node has left its last address');
    };
    // The old address of a replaced pod is silent. Keep asking DNS meanwhile, so that the check does not delay the new address.
    const retry = async (error: unknown): Promise<readonly string[]> => {
      if (isChecking) await delay(lookupRetryMs);
      if (!isChecking) throw error;
      return await this.#hosts.resolve(host).catch(retry);
    };
    const fromDns = lookup.catch(retry).then((found) => ({ ips: found, isFromDns: true }));
    const fromMemory = check().then((found) => ({ ips: found, isFromDns: false }));
    return await Promise.any([fromDns, fromMemory]).catch(() => fromDns);
  }

  /**
   * Finds out which node is at the other end of a socket, and closes the socket if it is not the expected one. Retries while the
   * socket is open.
   */
  async #identify(address: string, socket: Socket, expected: PeerId | undefined): Promise<void> {
    const ip = socket.remoteAddress;
    while (ip !== undefined && !socket.destroyed) {
      const known = this.#knownNodes.get(address);
      if (expected === undefined && known?.ip === ip && known.clusterId !== '') return;
      const node = await this.#ping(address, () => this.#connectAt(address, [ip]));
      if (typeof node === 'object') {
        if (expected !== undefined) {
          if (isOtherCluster(node, expected)) return await closeLater(socket);
          if (node.nodeId !== expected.nodeId) return this.#onWrongNode(address, socket, expected, { ...node, ip });
          this.#wrongIps.delete(routeOf(address, expected));
        }
        remember(this.#knownNodes, address, { ip, clusterId: node.clusterId, nodeId: node.nodeId });
        if (node.clusterId !== '') return;
      }
      await delay(identifyRetryMs, undefined, { ref: false });
    }
  }

  #onWrongNode(address: string, socket: Socket, expected: PeerId, { nodeId, ip }: KnownNode): void {
    const route = routeOf(address, expected);
    if (this.#wrongIps.get(route) !== ip) {
      const fields = { address, ip, expectedNodeId: expected.nodeId, foundNodeId: nodeId };
      this.#log?.warn(fields, `${address} leads to node ${nodeId} instead of node ${expected.nodeId}, retrying`);
    }
    remember(this.#wrongIps, route, ip);
    socket.destroy(new Error(`that address belongs to node ${nodeId}`));
  }
}

function routeOf(address: string, { nodeId }: PeerId): string {
  return `${nodeId}@${address}`;
}

function isOtherCluster(node: PeerId, expected: PeerId): boolean {
  return node.clusterId !== '' && expected.clusterId !== '' && node.clusterId !== expected.clusterId;
}

/** A node of another cluster rejects requests by itself. The connection stays open long enough for its error to arrive. */
async function closeLater(socket: Socket): Promise<void> {
  await delay(identifyRetryMs, undefined, { ref: false });
  socket.destroy(new Error('that address belongs to another cluster'));
}

function isFulfilledWithin(promise: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, timeoutMs, false);
    const settle = (isFulfilled: boolean): void => {
      clearTimeout(timer);
      resolve(isFulfilled);
    };
    promise.then(
      () => settle(true),
      () => settle(false),
    );
  });
}
