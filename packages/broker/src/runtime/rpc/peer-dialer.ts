/**
 * Opens every connection to another node, and keeps doing so during a DNS outage.
 *
 * DNS is asked first. If it fails or is slow, the dialer uses the IP address that the name last had, but only after a ping has
 * shown that the same node of the same cluster still listens there. A pod's old address may belong to another broker by now, or
 * to a process that refuses the connection, and the controller takes either as proof that a broker is gone. A remembered address
 * that fails the check is therefore reported as a DNS failure, which proves nothing.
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
import type { RpcFailure } from './rpc-network.ts';

/** Pings the node at `host:port` over a connection from `connect`. */
export type Ping = (address: string, connect: Connect) => Promise<PingResponseMessage | RpcFailure>;

/** The node that responded at an IP address that DNS had just returned. */
interface KnownNode extends Pick<PingResponseMessage, 'clusterId' | 'nodeId'> {
  readonly ip: string;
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

  constructor(security: LinkSecurity | null, dns: DnsOptions, ping: Ping) {
    this.#security = security;
    this.#hosts = new HostLookup(dns);
    this.#ping = ping;
  }

  /** Connects to `host:port`, with TLS if links are secured. `onread` is used only for plaintext. */
  async connect(address: string, onread?: OnReadOpts): Promise<Socket> {
    const { host } = splitAddress(address);
    if (isIP(host) !== 0) return await this.#connectAt(address, [host], onread);
    const { ips, isFromDns } = await this.#locate(address, host);
    const socket = await this.#connectAt(address, ips, onread);
    if (isFromDns) void this.#identify(address, socket);
    return socket;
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

  /** Records which node is at the other end of a socket, unless that is known. Retries while the socket is open. */
  async #identify(address: string, socket: Socket): Promise<void> {
    const ip = socket.remoteAddress;
    while (ip !== undefined && !socket.destroyed) {
      const known = this.#knownNodes.get(address);
      if (known?.ip === ip && known.clusterId !== '') return;
      const node = await this.#ping(address, () => this.#connectAt(address, [ip]));
      if (typeof node === 'object') {
        remember(this.#knownNodes, address, { ip, clusterId: node.clusterId, nodeId: node.nodeId });
        if (node.clusterId !== '') return;
      }
      await delay(identifyRetryMs, undefined, { ref: false });
    }
  }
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
