/**
 * The outgoing stream to one voter. It reconnects until it is closed.
 *
 * The quorum's log may have a voter's old address and the configuration its new one, so voters that have all moved would never
 * find each other through the log alone. A voter can therefore have several addresses, which are tried in turn. Another node
 * may have taken over an old address, so in that case the peer's id is verified before the stream is used.
 */
import { sometimes, type NodeId, type Timer, type Timers } from '@jackdaw/base';
import type { RpcChannel, RpcEnd, RpcHeaders, RpcNetwork, RpcStream } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { RaftFrame } from '../../runtime/rpc/raft-codec.ts';
import { holderNamedIn } from './taken-id.ts';

export interface VoterLinkOptions {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly id: NodeId;
  readonly clusterId: () => string;
  readonly headers: () => RpcHeaders;
  readonly onFrame: (frame: RaftFrame) => void;
  /** Called when the stream has opened. */
  readonly onReached: (address: string) => void;
  /** Called when an open stream breaks. */
  readonly onBroken: (reason: string) => void;
  /** Called when a connection attempt fails for any reason. */
  readonly onNotReached: (address: string, reason: string) => void;
  /** Called when all addresses refuse connections, so the voter has exited or not started yet. */
  readonly onUnreachable: () => void;
}

/** The maximum number of frames queued on one stream. Further frames are dropped. */
export const maxQueuedFrames = 4_096;
const reconnectMs = 100;
/** The longer backoff after a duplicate-id rejection, because the other process is unlikely to exit soon. */
const idTakenMs = 1_000;
const pingTimeoutMs = 500;

export class VoterLink {
  readonly #options: VoterLinkOptions;
  /** At least one address, the most likely first. */
  #addresses: readonly string[];
  /** The address that is being tried or is connected. */
  #address: string;
  /** The addresses that refused the last connection attempt. */
  readonly #rejected = new Set<string>();
  #channel: RpcChannel | null = null;
  #stream: RpcStream<RaftFrame> | null = null;
  #timer: Timer | null = null;
  #isStarted = false;
  #isReached = false;
  #isClosed = false;

  constructor(addresses: readonly string[], options: VoterLinkOptions) {
    this.#options = options;
    this.#addresses = addresses;
    this.#address = addresses[0] ?? '';
  }

  /** Whether all addresses refused the last connection attempt. */
  get isGone(): boolean {
    return this.#addresses.every((address) => this.#rejected.has(address));
  }

  /** The address of the open stream, or null if there is none. */
  get reachedAt(): string | null {
    return this.#isReached ? this.#address : null;
  }

  start(): void {
    this.#isStarted = true;
    this.#connect();
  }

  /** The voter's most likely address. */
  get expectedAt(): string {
    return this.#addresses[0] ?? '';
  }

  /** Updates the addresses. An existing stream to one of them is kept, unless the voter is known to have moved. */
  use(addresses: readonly string[]): void {
    const hasMoved = addresses[0] !== this.expectedAt && addresses[0] !== this.#address;
    this.#addresses = addresses;
    for (const address of this.#rejected) if (!addresses.includes(address)) this.#rejected.delete(address);
    if (!hasMoved && addresses.includes(this.#address)) return;
    this.#hangUp();
    this.#address = this.expectedAt;
    if (this.#isStarted) this.#connect();
  }

  /**
   * Reconnects now, because the voter is known to be running. It uses a new channel to reset gRPC's own backoff, which grows to
   * a second.
   */
  connectSoon(): void {
    this.#rejected.clear();
    if (this.#timer === null || this.#isClosed) return;
    this.#hangUp();
    this.#connect();
  }

  send(frame: RaftFrame): void {
    if (this.#stream !== null && this.#stream.queuedMessages < maxQueuedFrames) this.#stream.write(frame);
  }

  close(): void {
    this.#isClosed = true;
    this.#hangUp();
  }

  #hangUp(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#isReached = false;
    const stream = this.#stream;
    this.#stream = null;
    stream?.cancel();
    this.#channel?.close();
    this.#channel = null;
  }

  #connect(): void {
    this.#timer = null;
    if (this.#isClosed) return;
    const { rpc, id, clusterId, headers, onFrame } = this.#options;
    this.#channel ??= rpc.channel(this.#address, 'control', { clusterId: clusterId(), nodeId: id });
    const stream = this.#channel.open(rpcMethods.raftLink, headers(), {
      onOpen: () => {
        if (this.#stream === stream) void this.#onOpen(stream);
      },
      onMessage: (frame) => {
        if (this.#stream === stream) onFrame(frame);
      },
      onEnd: (end) => {
        if (this.#stream === stream) this.#onEnd(end);
      },
    });
    this.#stream = stream;
  }

  async #onOpen(stream: RpcStream<RaftFrame>): Promise<void> {
    const otherNodeId = this.#addresses.length > 1 ? await this.#unexpectedNodeId() : null;
    if (this.#stream !== stream) return;
    if (otherNodeId !== null) {
      this.#stream = null;
      stream.cancel();
      this.#onEnd({ reason: `that address belongs to node ${otherNodeId}`, isRefused: false });
      return;
    }
    this.#isReached = true;
    this.#rejected.clear();
    this.#options.onReached(this.#address);
  }

  /** Returns the id of the node at this address if it is not the voter. Returns null if it is, or if it does not respond. */
  async #unexpectedNodeId(): Promise<NodeId | null> {
    const { clusterId, id } = this.#options;
    const response = await this.#channel?.call(rpcMethods.controllerPing, { clusterId: clusterId() }, pingTimeoutMs);
    return typeof response !== 'object' || response.nodeId === id ? null : response.nodeId;
  }

  #onEnd({ reason, isRefused: isRejected }: RpcEnd): void {
    const { onBroken, onNotReached, onUnreachable, timers } = this.#options;
    const wasReached = this.#isReached;
    this.#stream = null;
    this.#isReached = false;
    if (!wasReached) {
      const address = this.#address;
      if (isRejected) this.#rejected.add(address);
      else this.#rejected.delete(address);
      this.#dialNext();
      onNotReached(address, reason);
      if (isRejected && this.isGone) {
        sometimes('broker: nothing listens at a voter');
        onUnreachable();
      }
    } else onBroken(reason);
    if (this.#isClosed || this.#timer !== null || this.#stream !== null) return;
    const isNextUntried = isRejected && !this.isGone;
    const backoffMs = holderNamedIn(reason) === null ? reconnectMs : idTakenMs;
    this.#timer = timers.setTimer(isNextUntried ? 0 : backoffMs, () => this.#connect());
  }

  #dialNext(): void {
    if (this.#addresses.length < 2) return;
    this.#address = this.#addresses[(this.#addresses.indexOf(this.#address) + 1) % this.#addresses.length] ?? '';
    this.#channel?.close();
    this.#channel = null;
  }
}
