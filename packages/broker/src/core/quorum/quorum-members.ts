/**
 * Tracks the quorum's known members and their addresses, from the configuration until the log records a voter set.
 *
 * Voters can change, so a node that was offline for long may know none of the current ones. After some time without a leader,
 * it therefore asks every node that it knows for the current voters. That includes a node with an empty log, whose configured
 * voters may be out of date.
 *
 * That search can find a voter at another node's host name, while DNS is out of date. So an address that is neither in the log
 * nor in the configuration is checked again for as long as it is in use.
 */
import { sometimes, type NodeId, type Timer, type Timers } from '@jackdaw/base';
import { votingIds, type Voters } from '@jackdaw/raft';
import { addressText, type VoterConfig } from '../../runtime/config/endpoints.ts';
import type { PingResponseMessage, QuorumView } from '../../runtime/rpc/messages.ts';
import type { RpcNetwork } from '../../runtime/rpc/rpc-network.ts';
import { pingNode } from './ping-node.ts';
import type { QuorumDriver } from './quorum-driver.ts';
import type { RaftTransport } from './raft-transport.ts';
import { decodeEndpoints, encodeEndpoints } from '../../runtime/rpc/voter-codec.ts';

export interface QuorumMembersOptions {
  readonly nodeId: NodeId;
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly clusterId: () => string;
  readonly configured: readonly VoterConfig[];
  /** The name of the listener on which the configured voters are reached. */
  readonly listenerName: string;
  /** Additional `host:port` addresses to query, besides the known voters. */
  readonly bootstrapServers: readonly string[];
  /** How long to wait for an election before querying other nodes. */
  readonly searchDelayMs: number;
  /** Called when a node is no longer tracked. */
  readonly onForgotten: (id: NodeId) => void;
}

const searchIntervalMs = 1_000;
const recheckIntervalMs = 1_000;
const pingTimeoutMs = 500;

export class QuorumMembers {
  readonly #options: QuorumMembersOptions;
  readonly #addresses = new Map<NodeId, string>();
  /** Each node's candidate addresses, the most likely first. */
  #candidateAddresses: ReadonlyMap<NodeId, readonly string[]> = new Map();
  /** The address at which each node was last reached. */
  readonly #reached = new Map<NodeId, string>();
  /** The voters that another node has reported. */
  #found: ReadonlyMap<NodeId, string> = new Map();
  /** The nodes that have identified themselves in a ping response, with the address that was pinged. */
  readonly #met = new Map<NodeId, string>();
  #voters: Voters | null = null;
  #transport: RaftTransport | null = null;
  #quorum: QuorumDriver | null = null;
  #timer: Timer | null = null;
  #recheckTimer: Timer | null = null;
  #isSearching = false;
  /** Whether this node has asked other nodes for the current voters since it last knew a leader. */
  #hasSearched = false;
  #isClosed = false;

  constructor(options: QuorumMembersOptions) {
    this.#options = options;
    this.#updateAddresses();
  }

  /** The addresses of the voters, and of other nodes that may know them. The map is updated in place. */
  get addresses(): ReadonlyMap<NodeId, string> {
    return this.#addresses;
  }

  get voterIds(): readonly NodeId[] {
    return this.#voters === null ? this.#options.configured.map(({ id }) => id) : votingIds(this.#voters);
  }

  /** Whether the log records the voter set. */
  get areInLog(): boolean {
    return this.#voters !== null;
  }

  /** Starts connecting. `view` is the quorum as reported to this node when it joined. */
  start(parts: { quorum: QuorumDriver; transport: RaftTransport; view: QuorumView | null }): void {
    this.#quorum = parts.quorum;
    this.#transport = parts.transport;
    if (parts.view !== null) this.#onFound(parts.view);
    this.#updateAddresses();
    this.onLeader(false);
  }

  onVoters(voters: Voters): void {
    this.#voters = voters;
    this.#updateAddresses();
  }

  /** Records the address at which a voter accepted a stream, so that later lookups use it. */
  onReached(id: NodeId, address: string): void {
    this.#reached.set(id, address);
    if (this.#addresses.has(id)) this.#addresses.set(id, address);
    this.#scheduleRecheck();
  }

  /** Returns a node's candidate addresses, the most likely first. */
  addressesOf(id: NodeId): readonly string[] {
    return this.#candidateAddresses.get(id) ?? [];
  }

  /** Asks for the current voters at once if half or more refuse connections, because they may all have moved. */
  onQuorumGone(): void {
    if (this.#timer === null || this.#isSearching || this.#hasSearched) return;
    this.#timer.cancel();
    this.#searchAfter(0);
  }

  /** Called whenever this node's role, term or leader changes. */
  onLeader(hasLeader: boolean): void {
    // Keep the timer running through lost elections. A voter that was removed while it was offline loses one after another.
    if (!hasLeader && this.#timer !== null) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#hasSearched = false;
    if (!hasLeader && !this.#isClosed) this.#searchAfter(this.#options.searchDelayMs);
  }

  /** Returns the configured voters' endpoints, encoded for the log. */
  endpointsOfConfigured(): ReadonlyMap<NodeId, Uint8Array> {
    const { configured, listenerName: name } = this.#options;
    return new Map(configured.map(({ id, host, port }) => [id, encodeEndpoints([{ name, host, port }])]));
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#recheckTimer?.cancel();
  }

  #updateAddresses(): void {
    const { nodeId, onForgotten } = this.#options;
    const candidates = this.#collectAddresses();
    for (const id of this.#addresses.keys()) if (!candidates.has(id)) onForgotten(id);
    this.#candidateAddresses = candidates;
    this.#addresses.clear();
    for (const [id, addresses] of candidates) {
      const reached = this.#reached.get(id) ?? '';
      this.#addresses.set(id, addresses.includes(reached) ? reached : (addresses[0] ?? ''));
    }
    this.#transport?.connectTo(new Map([...candidates].filter(([id]) => id !== nodeId)));
    this.#scheduleRecheck();
  }

  /** Returns the nodes that are addressed at an alias: an address that a search has found, although they have a better one. */
  #aliases(): [NodeId, string][] {
    const isConfigured = (id: NodeId, address: string): boolean =>
      this.#options.configured.some((voter) => voter.id === id && addressText(voter) === address);
    return [...this.#addresses].filter(([id, address]) => address !== this.addressesOf(id)[0] && !isConfigured(id, address));
  }

  #scheduleRecheck(): void {
    if (this.#recheckTimer !== null || this.#isClosed || this.#aliases().length === 0) return;
    this.#recheckTimer = this.#options.timers.setTimer(recheckIntervalMs, () => {
      void Promise.all(this.#aliases().map(([id, alias]) => this.#recheck(id, alias))).then(() => {
        this.#recheckTimer = null;
        if (!this.#isClosed) this.#updateAddresses();
      });
    });
  }

  /**
   * Replaces an alias that no longer leads to its node. The Raft stream that was opened to it still works, but new connections
   * would fail.
   */
  async #recheck(id: NodeId, alias: string): Promise<void> {
    for (const address of new Set([alias, ...this.addressesOf(id)])) {
      if ((await this.#query(address))?.nodeId === id) return void this.#reached.set(id, address);
    }
  }

  /**
   * Orders each node's candidate addresses. The log's comes first, but it may be stale if all voters moved while no leader
   * could record that, so the configured address follows as a fallback.
   */
  #collectAddresses(): Map<NodeId, readonly string[]> {
    const configured = new Map(this.#options.configured.map((voter) => [voter.id, addressText(voter)]));
    const ofLog = new Map([...(this.#voters ?? [])].map(([id, { data }]) => [id, decodeEndpoints(data)[0]]));
    const ids = new Set([...this.#found.keys(), ...(this.#voters === null ? configured : ofLog).keys()]);
    const candidates = new Map<NodeId, readonly string[]>();
    for (const id of ids) {
      const endpoint = ofLog.get(id);
      const sources = [endpoint && addressText(endpoint), configured.get(id), this.#found.get(id), this.#met.get(id)];
      const addresses = [...new Set(sources.filter((address) => address !== undefined))];
      if (addresses.length > 0) candidates.set(id, addresses);
    }
    return candidates;
  }

  #searchAfter(delayMs: number): void {
    this.#timer = this.#options.timers.setTimer(delayMs, () => {
      this.#isSearching = true;
      void this.#search().then(() => {
        this.#isSearching = false;
        this.#hasSearched = true;
        if (this.#timer !== null && !this.#isClosed) this.#searchAfter(searchIntervalMs);
      });
    });
  }

  async #search(): Promise<void> {
    const { bootstrapServers } = this.#options;
    const addresses = new Set([...[...this.#candidateAddresses.values()].flat(), ...bootstrapServers]);
    const responses = await Promise.all([...addresses].map((address) => this.#query(address)));
    if (this.#isClosed) return;
    const ownCommitIndex = this.#quorum?.status.commitIndex ?? 0;
    let newest: QuorumView | null = null;
    for (const view of responses.map((response) => response?.quorum ?? null)) {
      if (view !== null && view.commitIndex > (newest?.commitIndex ?? ownCommitIndex)) newest = view;
    }
    if (newest !== null) {
      sometimes('broker: a node without a leader learns the voters');
      this.#onFound(newest);
    }
    this.#updateAddresses();
  }

  /** Pings an address for its view of the quorum, and records which node responded there. */
  async #query(address: string): Promise<PingResponseMessage | null> {
    const { rpc, clusterId } = this.#options;
    const response = await pingNode(rpc, address, { clusterId: clusterId(), timeoutMs: pingTimeoutMs });
    if (response === 'refused' || response === 'failed' || response.clusterId !== clusterId()) return null;
    this.#met.set(response.nodeId, address);
    return response;
  }

  #onFound({ voters }: QuorumView): void {
    this.#found = new Map(voters.map(({ nodeId, address }) => [nodeId, address]));
    this.#quorum?.addBootstrapNodes([...this.#found.keys()]);
  }
}
