/**
 * Checks that this broker can connect to each other broker after either of them has started.
 *
 * A restarted pod has a new IP address, which cached DNS answers hide for a while. It can already fetch and join ISRs, but if it
 * became a leader, its followers could not reach it and `acks=all` writes would stall. Heartbeats therefore list the brokers that
 * have not been reached yet, and the controller avoids moving leaderships to them.
 */
import type { Clock, NodeId, Timer, Timers } from '@jackdaw/base';
import type { MetadataImage } from '@jackdaw/metadata';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { identityOfPing, pingNode } from './ping-node.ts';
import { rpcAddressOf } from './rpc-address.ts';

export interface PeerProbeOptions {
  readonly nodeId: NodeId;
  readonly incarnationId: string;
  readonly clusterId: string;
  readonly listenerName: string;
  readonly rpc: RpcNetwork;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Called when `unreached` has changed. */
  readonly onChange: () => void;
  /** Called when a running broker is no longer waited for. */
  readonly onGivenUp: (brokerId: NodeId, address: string) => void;
}

interface Probe {
  readonly brokerId: NodeId;
  readonly incarnationId: string;
  readonly address: string;
  readonly deadlineMs: number;
  isFenced: boolean;
  isDone: boolean;
  retry: Timer | null;
}

/**
 * How long to keep probing an unreachable broker. It is well above common DNS cache times, but finite, because a permanent
 * network fault must not block leader balancing or a rolling restart forever.
 */
export const maxProbeMs = 120_000;
const pingTimeoutMs = 2_000;
const retryMs = 500;

export class PeerProbe {
  readonly #options: PeerProbeOptions;
  /** The probe of each broker's latest incarnation. */
  readonly #probes = new Map<NodeId, Probe>();
  #isClosed = false;

  constructor(options: PeerProbeOptions) {
    this.#options = options;
  }

  get unreached(): NodeId[] {
    return [...this.#probes.values()].filter(({ isDone }) => !isDone).map(({ brokerId }) => brokerId);
  }

  /** Call this when a broker's registration has changed. */
  onBrokers(image: MetadataImage): void {
    const { nodeId, listenerName, clock } = this.#options;
    const own = image.brokers.get(nodeId);
    // Until the metadata includes this process, the other registrations in it may be outdated too.
    if (this.#isClosed || own?.incarnationId !== this.#options.incarnationId) return;
    for (const brokerId of this.#probes.keys()) if (!image.brokers.has(brokerId)) this.#forget(brokerId);
    for (const { brokerId, brokerEpoch, incarnationId, fenced: isFenced } of image.brokers.values()) {
      const known = this.#probes.get(brokerId);
      if (known !== undefined) known.isFenced = isFenced;
      const address = rpcAddressOf(image, brokerId, listenerName);
      const isDown = isFenced && brokerEpoch < own.brokerEpoch;
      if (brokerId === nodeId || known?.incarnationId === incarnationId || address === undefined || isDown) continue;
      this.#forget(brokerId);
      const deadlineMs = clock.monotonicMs() + maxProbeMs;
      const probe = { brokerId, incarnationId, address, deadlineMs, isFenced, isDone: false, retry: null };
      this.#probes.set(brokerId, probe);
      this.#options.onChange();
      void this.#ping(probe);
    }
  }

  close(): void {
    this.#isClosed = true;
    for (const brokerId of this.#probes.keys()) this.#forget(brokerId);
  }

  #forget(brokerId: NodeId): void {
    this.#probes.get(brokerId)?.retry?.cancel();
    this.#probes.delete(brokerId);
  }

  async #ping(probe: Probe): Promise<void> {
    const { rpc, clusterId, clock, timers } = this.#options;
    const response = await pingNode(rpc, probe.address, { clusterId, timeoutMs: pingTimeoutMs });
    if (this.#probes.get(probe.brokerId) !== probe) return;
    const isReached = identityOfPing(response, clusterId)?.incarnationId === probe.incarnationId;
    if (!isReached && clock.monotonicMs() < probe.deadlineMs) {
      probe.retry = timers.setTimer(retryMs, () => void this.#ping(probe));
      return;
    }
    if (!isReached && !probe.isFenced) this.#options.onGivenUp(probe.brokerId, probe.address);
    probe.isDone = true;
    this.#options.onChange();
  }
}
