/**
 * Holds `acks=1` writes while no other node responds, because the others may be electing a new leader (A33).
 *
 * The clock starts with the first write that no follower has responded to, so an idle leader never waits. Followers respond only
 * after their fsync, so the leader soon pings them and the voters too. Every release responds to pings without touching a disk.
 * Any response ends the wait. After a silence that was long enough for an election, the leader first learns what it has missed.
 */
import { sometimes, type Clock, type NodeId, type RaftIndex, type Timer, type Timers } from '@jackdaw/base';
import type { QuorumView } from '../../runtime/rpc/messages.ts';
import type { RpcChannel, RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { rpcMethods } from '../../runtime/rpc/services.ts';
import type { BrokerLifecycle } from '../quorum/broker-lifecycle.ts';
import { WriteGate } from './write-gate.ts';

export interface PeerContactOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly rpc: RpcNetwork;
  readonly voterIds: () => readonly NodeId[];
  readonly addressOf: (nodeId: NodeId) => string | undefined;
  /** Returns this node's view of the quorum. `lastIndex` includes entries that are not on disk yet. */
  readonly quorum: () => { readonly leaderId: NodeId | null; readonly lastIndex: RaftIndex; readonly appliedIndex: RaftIndex };
  readonly quorumQuietMs: () => number;
  readonly lifecycle: () => Pick<BrokerLifecycle, 'lastAckedHeartbeatMs' | 'reportNow'>;
  /** Returns the silence after which the controller replaces a leader. Clients are then better off looking for the new one. */
  readonly maxHoldMs: () => number;
  /** Called once a hold has lasted `reportAfterMs`, or rejects writes. `onRegained` follows when that hold ends. */
  readonly onLost: () => void;
  readonly onRegained: (durationMs: number) => void;
}

interface Peer {
  readonly address: string;
  channel: RpcChannel | null;
  isPinging: boolean;
  lastPingMs: number;
  pingCount: number;
  /** The shortest round trip so far, or null before the first. */
  roundTripMs: number | null;
}

interface Hold {
  readonly sinceMs: number;
  /** When the silence began. If the leader was idle, that may be long before its first unanswered write. */
  readonly silentSinceMs: number;
  /** Resolves when the held writes must be appended or rejected. */
  readonly gate: WriteGate;
  isRejecting: boolean;
  isReported: boolean;
  /** When the first response came after a long silence, or null. */
  regainedMs: number | null;
}

const tickMs = 20;
const pingAfterMs = 40;
/** The hold begins at the first tick after this time. */
export const holdAfterMs = 220;
/** The least time that a ping gets, in addition to the usual round trip. */
const pingGraceMs = 150;
const minPingIntervalMs = 100;
const pingTimeoutMs = 1_000;
/** A ping on a new connection takes up to this many round trips. Until one has succeeded, the peer may be a second away. */
const connectRoundTrips = 4;
const maxRoundTripMs = 1_000;
/** The pings that measure the round trip to a new peer. The first one includes the time to connect. */
const warmUpPings = 3;
/** A long round trip delays the hold, so it is measured again this often. The peer may only have been busy. */
const remeasureMs = 1_000;
/** A shorter silence cannot have cost this broker its leaderships. */
export const deposingSilenceMs = 1_000;
/** Shorter holds are routine on brokers that are busy or throttled, so they are not logged. */
const reportAfterMs = 1_000;

export class PeerContact {
  readonly #options: PeerContactOptions;
  /** Bounded by the number of nodes. */
  readonly #peers = new Map<NodeId, Peer>();
  /** The time of the first write since the last response, or null if there was none. */
  #unansweredMs: number | null = null;
  /** The ISR of that write's partition. */
  #isr: ReadonlySet<NodeId> = new Set();
  /** When that write first caused a ping, or null. */
  #pingedMs: number | null = null;
  /** The peers that have refused a connection since that write. */
  readonly #dead = new Set<NodeId>();
  #hold: Hold | null = null;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: PeerContactOptions) {
    this.#options = options;
  }

  /** A promise for the end of the hold, or null if writes are not being held. */
  get whenHoldEnds(): Promise<void> | null {
    return this.#hold?.gate.whenOpen ?? null;
  }

  /** Whether the silence has outlasted the hold, so that writes are rejected. */
  get isLost(): boolean {
    return this.#hold?.isRejecting === true;
  }

  /** Called when an `acks=1` write was appended to a partition that another replica could take over. */
  onWrite(isr: ReadonlySet<NodeId>): void {
    if (this.#unansweredMs !== null || this.#isClosed) return;
    this.#unansweredMs = this.#options.clock.monotonicMs();
    this.#isr = isr;
    this.#timer ??= this.#options.timers.setTimer(tickMs, () => this.#tick());
  }

  /** Called when a follower has reported its position, or a peer has responded to a ping. */
  onResponse(): void {
    const hold = this.#hold;
    if (hold === null) return this.#resume();
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs - hold.silentSinceMs < deposingSilenceMs) return this.#resume();
    if (hold.regainedMs !== null) return;
    hold.regainedMs = nowMs;
    this.#options.lifecycle().reportNow();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    if (this.#hold !== null) reject(this.#hold);
    for (const { channel } of this.#peers.values()) channel?.close();
  }

  #resume(): void {
    const hold = this.#hold;
    this.#unansweredMs = null;
    if (this.#pingedMs === null || this.#isClosed) return;
    this.#pingedMs = null;
    this.#dead.clear();
    this.#hold = null;
    if (hold === null) return;
    if (!hold.isRejecting) sometimes('broker: held acks=1 writes resumed');
    hold.gate.open();
    if (hold.isReported) this.#options.onRegained(this.#options.clock.monotonicMs() - hold.sinceMs);
  }

  #tick(): void {
    const { clock, timers, nodeId, voterIds } = this.#options;
    const nowMs = clock.monotonicMs();
    if (!this.#canBeReplaced()) this.#resume();
    else {
      const ids = [...new Set([...voterIds(), ...this.#isr])].filter((id) => id !== nodeId);
      const waitedMs = nowMs - (this.#unansweredMs ?? nowMs);
      if (waitedMs >= pingAfterMs) this.#pingedMs ??= nowMs;
      let roundTripMs = 0;
      for (const id of ids) roundTripMs = Math.max(roundTripMs, this.#maybePing(id, nowMs)?.roundTripMs ?? 0);
      if (waitedMs >= holdAfterMs && nowMs - (this.#pingedMs ?? nowMs) >= roundTripMs + pingGraceMs) this.#keepHolding(nowMs);
    }
    this.#timer = this.#unansweredMs === null ? null : timers.setTimer(tickMs, () => this.#tick());
  }

  /** Whether the nodes that may be alive include a follower, and enough voters to elect it without this node. */
  #canBeReplaced(): boolean {
    const mayBeAlive = (id: NodeId): boolean => id !== this.#options.nodeId && !this.#dead.has(id);
    const voterIds = this.#options.voterIds();
    return [...this.#isr].some(mayBeAlive) && 2 * voterIds.filter(mayBeAlive).length > voterIds.length;
  }

  #keepHolding(nowMs: number): void {
    if (this.#hold === null) {
      sometimes('broker: acks=1 writes held because no peer responds');
      const gate = new WriteGate();
      gate.close();
      const silentSinceMs = Math.min(this.#unansweredMs ?? nowMs, nowMs - this.#options.quorumQuietMs());
      this.#hold = { sinceMs: nowMs, silentSinceMs, gate, isRejecting: false, isReported: false, regainedMs: null };
      return;
    }
    const hold = this.#hold;
    if (nowMs - hold.sinceMs >= this.#options.maxHoldMs()) reject(hold);
    if (hold.isReported || (!hold.isRejecting && nowMs - hold.sinceMs < reportAfterMs)) return;
    hold.isReported = true;
    this.#options.onLost();
  }

  #maybePing(id: NodeId, nowMs: number): Peer | null {
    const address = this.#options.addressOf(id);
    if (address === undefined) return null;
    let peer = this.#peers.get(id);
    if (peer?.address !== address) {
      peer?.channel?.close();
      peer = { address, channel: null, isPinging: false, lastPingMs: -Infinity, pingCount: 0, roundTripMs: null };
      this.#peers.set(id, peer);
    }
    const isRemeasured = (peer.roundTripMs ?? 0) > tickMs && nowMs - peer.lastPingMs >= remeasureMs;
    const isWanted = this.#pingedMs !== null || peer.pingCount < warmUpPings || isRemeasured;
    const isRecent = nowMs - peer.lastPingMs < minPingIntervalMs;
    if (isWanted && !peer.isPinging && !isRecent) void this.#ping(id, peer, nowMs);
    return peer;
  }

  async #ping(id: NodeId, peer: Peer, sentMs: number): Promise<void> {
    const { rpc, clusterId, clock, quorum, lifecycle } = this.#options;
    const isAfterHeartbeat = lifecycle().lastAckedHeartbeatMs >= (this.#hold?.regainedMs ?? Infinity);
    peer.channel ??= rpc.channel(peer.address, 'control');
    peer.isPinging = true;
    peer.lastPingMs = sentMs;
    peer.pingCount++;
    const timeoutMs = pingTimeoutMs + connectRoundTrips * (peer.roundTripMs ?? maxRoundTripMs);
    const response = await peer.channel.call(rpcMethods.controllerPing, { clusterId }, timeoutMs);
    peer.isPinging = false;
    if (this.#isClosed) return;
    if (response === 'refused' && this.#pingedMs !== null) this.#dead.add(id);
    else this.#dead.delete(id);
    if (typeof response === 'string' || response.nodeId !== id || response.clusterId !== clusterId) {
      // A new connection gets through as soon as the network is back, while this one would wait for TCP's backoff. It also looks
      // the host up again, in case an outdated address has led to another node, or even to this one.
      peer.channel.close();
      peer.channel = null;
      return;
    }
    peer.roundTripMs = Math.min(peer.roundTripMs ?? maxRoundTripMs, clock.monotonicMs() - sentMs);
    const view = response.quorum ?? { leaderId: -1, commitIndex: 0, voters: [] };
    // A peer that has metadata which never reached this node may be following another leader already.
    if (view.commitIndex > quorum().lastIndex) return;
    this.onResponse();
    if (this.#hold !== null && this.#isUpToDate(id, view, isAfterHeartbeat)) this.#resume();
  }

  /**
   * Whether this node has applied every election that its silence has caused. The controller responds to a heartbeat only once
   * its earlier decisions are committed, and no longer finds the broker silent, so its commit index after that covers them all.
   */
  #isUpToDate(peerId: NodeId, { leaderId, commitIndex }: QuorumView, isAfterHeartbeat: boolean): boolean {
    const { nodeId, quorum } = this.#options;
    const own = quorum();
    if (commitIndex > own.appliedIndex) return false;
    if (leaderId < 0) return own.leaderId === null;
    return isAfterHeartbeat && (leaderId === peerId || leaderId === nodeId);
  }
}

function reject(hold: Hold): void {
  if (!hold.isRejecting) sometimes('broker: held acks=1 writes rejected');
  hold.isRejecting = true;
  hold.gate.open();
}
