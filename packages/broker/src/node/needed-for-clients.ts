/**
 * Decides whether a broker must be ready although the cluster has not settled, because no other broker is ready.
 *
 * Kubernetes uses one signal for three things: routing new clients, continuing a rolling restart, and the disruption budget. If
 * every broker that has caught up were ready, the last two would stop another broker while one is down. So there is only one
 * stand-in, and only while no other pod counts as ready, because one ready pod is too few for a budget. It is the broker with the
 * lowest id, because a rolling restart waits for the highest.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import type { BrokerRegistration } from '@jackdaw/metadata';
import { identityOfPing, type PingResult } from '../core/quorum/ping-node.ts';
import type { Readiness } from '../runtime/rpc/messages.ts';

export type PeerRegistration = Pick<BrokerRegistration, 'brokerId' | 'inControlledShutdown' | 'sideline'>;

export interface NeedOptions {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  readonly clusterId: () => string;
  readonly brokers: () => Iterable<PeerRegistration>;
  /** Asks a broker for its readiness. */
  readonly ping: (brokerId: NodeId) => Promise<PingResult>;
}

/** `just-died` is a peer that does not respond, but whose pod may still count as ready. */
type PeerState = Readiness | 'just-died';

/** The times are monotonic. */
interface LastPing {
  readonly atMs: number;
  /** Null if the peer responded, or refused the connection. */
  readonly silentSinceMs: number | null;
}

/**
 * Kubernetes counts the pods of a dead node as ready for up to this long. Together with such a pod, one more ready pod can be
 * enough for the budget to allow an eviction.
 */
const nodeDetectionMs = 60_000;

export class NeedForClients {
  readonly #options: NeedOptions;
  readonly #lastPings = new Map<NodeId, LastPing>();

  constructor(options: NeedOptions) {
    this.#options = options;
  }

  /** A broker that is the stand-in already gives way only to a peer that responds, so a lost ping does not cut clients off. */
  async isNeeded(isStandIn: boolean): Promise<boolean> {
    const { nodeId, brokers } = this.#options;
    const hasPrecedence = async (peer: PeerRegistration): Promise<boolean> => {
      const state = await this.#stateOf(peer);
      const isLower = peer.brokerId < nodeId;
      if (isStandIn) return state === 'ready' || (state === 'stand-in' && isLower);
      return state === 'delayed' ? isLower : state !== 'unready';
    };
    const peers = [...brokers()].filter(({ brokerId }) => brokerId !== nodeId);
    return !(await Promise.all(peers.map(hasPrecedence))).includes(true);
  }

  async #stateOf(peer: PeerRegistration): Promise<PeerState> {
    const { clock, clusterId, ping } = this.#options;
    const { brokerId } = peer;
    const response = await ping(brokerId);
    const atMs = clock.monotonicMs();
    if (response === 'failed' || (response !== 'refused' && identityOfPing(response, clusterId())?.nodeId !== brokerId)) {
      const silentSinceMs = this.#silenceStartOf(peer, atMs);
      this.#lastPings.set(brokerId, { atMs, silentSinceMs });
      // A pod stops counting as ready when its broker begins to shut down.
      return peer.inControlledShutdown || atMs - silentSinceMs >= nodeDetectionMs ? 'unready' : 'just-died';
    }
    this.#lastPings.set(brokerId, { atMs, silentSinceMs: null });
    if (response === 'refused') return 'unready';
    return response.readiness || 'unready';
  }

  /** Without a recent ping, only a sideline shows that a silence began before now. A fenced broker may have died just now. */
  #silenceStartOf({ brokerId, sideline }: PeerRegistration, nowMs: number): number {
    const last = this.#lastPings.get(brokerId);
    if (last !== undefined && nowMs - last.atMs <= nodeDetectionMs) return last.silentSinceMs ?? nowMs;
    return sideline?.reason === 'silent' ? nowMs - Math.max(0, this.#options.clock.wallMs() - sideline.sinceMs) : nowMs;
  }
}
