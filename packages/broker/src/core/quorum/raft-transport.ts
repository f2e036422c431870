/**
 * Carries Raft messages over gRPC, with an outgoing stream to every voter and incoming streams from any node.
 *
 * A message is sent on the outgoing stream to its recipient, or on a stream that the recipient opened if it is an observer
 * without a known address or a voter that has moved. Messages on a broken stream are dropped, which Raft tolerates. A break is
 * reported immediately, so that the followers of a killed leader need not wait for an election timeout.
 *
 * Two processes may claim the same node id. If their directory ids differ, Raft treats them separately and each gets its own
 * messages (node-streams.ts). If one runs on a clone of the other's directory, Raft cannot tell them apart and its guarantees
 * would break, so the first one is kept and the other is rejected.
 */
import { sometimes, type NodeId, type Timers, type ValidationError } from '@jackdaw/base';
import type { RaftMessage } from '@jackdaw/raft';
import {
  noStreamEvents,
  type RpcHeaders,
  type RpcNetwork,
  type RpcStream,
  type RpcStreamEvents,
} from '../../runtime/rpc/rpc-network.ts';
import { frameOf, messageOf, type RaftFrame } from '../../runtime/rpc/raft-codec.ts';
import { pingNode, identityOfPing } from './ping-node.ts';
import { isSame, resolveDuplicate, type Presence } from './copied-directory.ts';
import { NodeStreams, type NodeStream } from './node-streams.ts';
import { holderNamedIn, idTakenBy } from './taken-id.ts';
import type { UnreachedVoter } from './unreached-voters.ts';
import { maxQueuedFrames, VoterLink } from './voter-link.ts';

export interface RaftTransportOptions {
  readonly rpc: RpcNetwork;
  readonly timers: Timers;
  readonly nodeId: NodeId;
  /** Returns this node's address, for peers that do not have it as a voter, or '' until it is known. */
  readonly ownAddress: () => string;
  readonly incarnationId: string;
  /** Returns the cluster id, or '' until it is known. */
  readonly clusterId: () => string;
  /** Returns the directory id that this node's log records for a voter, or null if it has none. */
  readonly recordedDirectoryOf: (nodeId: NodeId) => string | null;
  /** Returns a broker's registered `host:port`, or null if it is not registered. */
  readonly registeredAt: (nodeId: NodeId) => string | null;
  readonly onMessage: (message: RaftMessage) => void;
  /** Called when the stream to a voter has opened. */
  readonly onReached: (peer: NodeId, address: string) => void;
  /** Called when a peer has opened a stream to this node. */
  readonly onAccepted: (peer: NodeId) => void;
  /** Called when a stream to or from a peer breaks. */
  readonly onBroken: (peer: NodeId, reason: string) => void;
  /** Called when all of a voter's addresses refuse connections. `connected` lists the processes still connected under its id. */
  readonly onUnreachable: (peer: NodeId, connected: ConnectedDirectories) => void;
  readonly onRejected: (peer: NodeId, reason: string) => void;
  /** Called when an attempt to connect to a voter fails for any reason. */
  readonly onNotReached: (voter: Omit<UnreachedVoter, 'list'>) => void;
  /** Called when a voter rejects this node because the process at `address` has its id. */
  readonly onIdTaken: (address: string) => void;
}

/** The directory ids of the processes that are connected under one node id. An entry is null if it has not been reported yet. */
export type ConnectedDirectories = readonly (string | null)[];

const pingTimeoutMs = 500;

export class RaftTransport {
  readonly #options: RaftTransportOptions;
  readonly #links = new Map<NodeId, VoterLink>();
  readonly #streams = new NodeStreams();
  /** The number of messages since startup. */
  messagesOut = 0;
  messagesIn = 0;
  /** Messages are dropped while this returns false. */
  maySend: () => boolean = () => true;
  #isStarted = false;
  #isClosed = false;

  constructor(options: RaftTransportOptions) {
    this.#options = options;
  }

  /** Server side of the Link method. */
  readonly handleLink = (stream: RpcStream<RaftFrame>, headers: RpcHeaders): RpcStreamEvents<RaftFrame> => {
    const peer = Number(headers[nodeIdHeader] ?? -1);
    const address = headers[addressHeader] ?? '';
    const rejectionReason = this.#isClosed ? 'this node is stopping' : clusterMismatch(headers, this.#options.clusterId());
    if (rejectionReason !== null) {
      this.#options.onRejected(peer, rejectionReason);
      stream.end();
      return noStreamEvents;
    }
    const added = this.#streams.add(peer, stream, address);
    this.#options.onAccepted(peer);
    // The peer is evidently running, so reconnect to it now instead of after the backoff.
    this.#links.get(peer)?.connectSoon();
    return {
      onMessage: (frame) => this.#onStreamFrame(peer, added, frame),
      onEnd: () => {
        if (this.#streams.remove(peer, added) && !this.#isClosed) this.#options.onBroken(peer, 'incoming stream closed');
      },
    };
  };

  start(): void {
    this.#isStarted = true;
    for (const link of this.#links.values()) link.start();
  }

  /** Maintains a stream to each of these nodes, at one of its addresses, and closes all others. */
  connectTo(addresses: ReadonlyMap<NodeId, readonly string[]>): void {
    if (this.#isClosed) return;
    for (const [id, link] of this.#links) {
      if (addresses.has(id)) continue;
      this.#links.delete(id);
      link.close();
    }
    for (const [id, own] of addresses) {
      const known = this.#links.get(id);
      known?.use(own);
      if (known !== undefined) continue;
      const link = this.#newLink(id, own);
      this.#links.set(id, link);
      if (this.#isStarted) link.start();
    }
  }

  /** Returns the address that a non-voter reported for itself, or undefined if it has no stream to this node. */
  reportedAddressOf(id: NodeId): string | undefined {
    return this.#streams.of(id).at(-1)?.address || undefined;
  }

  /** Whether all of a node's addresses refused the last connection attempt. */
  isGone(id: NodeId): boolean {
    return this.#links.get(id)?.isGone ?? false;
  }

  send(message: RaftMessage): void {
    if (!this.maySend()) return;
    this.messagesOut++;
    const frame = frameOf(message);
    if (frame.directoryId !== null) frame.incarnationId = this.#options.incarnationId;
    const { to, toDirectoryId } = message;
    const link = this.#links.get(to);
    const isReached = link !== undefined && link.reachedAt !== null;
    // Use the outgoing link unless the peer has several incoming streams. Those may come from two processes with its id, and the
    // link reaches only one of them.
    if (isReached && this.#streams.of(to).length < 2) return link.send(frame);
    const incoming = this.#streams.streamTo(to, toDirectoryId);
    const prefersIncoming = incoming !== undefined && (!isReached || incoming.isLeading || toDirectoryId !== undefined);
    if (link !== undefined && !prefersIncoming) link.send(frame);
    else if (incoming !== undefined && incoming.stream.queuedMessages < maxQueuedFrames) incoming.stream.write(frame);
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
    this.#streams.endAll();
  }

  #newLink(id: NodeId, addresses: readonly string[]): VoterLink {
    const { rpc, timers, nodeId, clusterId, ownAddress, onReached, onBroken, onNotReached, onUnreachable } = this.#options;
    const checkForDuplicateId = (reason: string): void => {
      const holder = holderNamedIn(reason);
      if (holder !== null) this.#options.onIdTaken(holder);
    };
    return new VoterLink(addresses, {
      rpc,
      timers,
      id,
      clusterId,
      headers: () => {
        const directoryId = this.#options.recordedDirectoryOf(id);
        return {
          [nodeIdHeader]: String(nodeId),
          [clusterIdHeader]: clusterId(),
          [addressHeader]: ownAddress(),
          ...(directoryId !== null && { [voterIdHeader]: String(id), [voterDirectoryHeader]: directoryId }),
        };
      },
      onFrame: (frame) => this.#onFrame(frame),
      onReached: (address) => onReached(id, address),
      onBroken: (reason) => {
        checkForDuplicateId(reason);
        onBroken(id, reason);
      },
      onNotReached: (address, reason) => {
        checkForDuplicateId(reason);
        onNotReached({ peer: id, address, reason });
      },
      onUnreachable: () => {
        const connected = this.#streams.of(id).map(({ directoryId }) => directoryId);
        onUnreachable(id, connected);
      },
    });
  }

  #onStreamFrame(peer: NodeId, from: NodeStream, frame: RaftFrame): void {
    const { directoryId, incarnationId } = frame;
    const isIntroduced = from.directoryId === directoryId && from.incarnationId === (incarnationId || from.incarnationId);
    if (directoryId && !isIntroduced) {
      from.directoryId = directoryId;
      from.incarnationId = incarnationId || from.incarnationId;
      const expectedAt = this.#links.get(peer)?.expectedAt ?? this.#options.registeredAt(peer);
      const isAtOtherAddress = expectedAt !== null && from.address !== expectedAt;
      if (isAtOtherAddress || this.#otherProcesses(peer, from).length > 0) void this.#resolveDuplicate(peer, from, expectedAt);
    }
    from.isLeading = !directoryId && (frame.leaderHint ?? null) === null;
    if (from.holds === 0) this.#onFrame(frame);
  }

  /** Returns the other streams with the same directory id that may belong to a different process. */
  #otherProcesses(peer: NodeId, newcomer: NodeStream): NodeStream[] {
    const { directoryId } = newcomer;
    return this.#streams.of(peer).filter((one) => one.directoryId === directoryId && !isSame(one, newcomer));
  }

  async #resolveDuplicate(peer: NodeId, newcomer: NodeStream, expectedAt: string | null): Promise<void> {
    newcomer.holds++;
    const older = this.#otherProcesses(peer, newcomer);
    const { wrong, holder } = await resolveDuplicate({ nodeId: peer, newcomer, older, expectedAt }, (address) =>
      this.#ping(address),
    );
    newcomer.holds--;
    if (this.#isClosed) return;
    const reason = idTakenBy(holder);
    for (const one of wrong) {
      // An older stream from the real node's address is probably left over from its previous run, so do not report it.
      if (one === newcomer || one.address !== holder) {
        sometimes('broker: a node with a copied directory is rejected');
        this.#options.onRejected(peer, `at ${one.address}: ${reason.message}`);
      }
      one.stream.cancel(reason);
    }
  }

  async #ping(address: string): Promise<Presence> {
    const { rpc, clusterId } = this.#options;
    const response = await pingNode(rpc, address, { clusterId: clusterId(), timeoutMs: pingTimeoutMs });
    return response === 'failed' ? 'silent' : identityOfPing(response, clusterId());
  }

  #onFrame(frame: RaftFrame): void {
    this.messagesIn++;
    const message = messageOf(frame);
    if (message === null || message.to !== this.#options.nodeId || this.#isClosed) return;
    this.#options.onMessage(message);
  }
}

const nodeIdHeader = 'jackdaw-node-id';
const clusterIdHeader = 'jackdaw-cluster-id';
const addressHeader = 'jackdaw-address';
const voterIdHeader = 'jackdaw-voter-id';
const voterDirectoryHeader = 'jackdaw-voter-directory-id';

/** The voter that a stream is meant for, as the caller's log records it. */
export interface VoterCall {
  readonly voterId: NodeId;
  readonly directoryId: string;
  /** The caller's `host:port`, or '' if it does not know it. */
  readonly callerAddress: string;
}

/** Returns null if the caller's log has no record of the node that it calls. */
export function voterCallOf(headers: RpcHeaders): VoterCall | null {
  const directoryId = headers[voterDirectoryHeader];
  if (directoryId === undefined) return null;
  return { voterId: Number(headers[voterIdHeader]), directoryId, callerAddress: headers[addressHeader] ?? '' };
}

/** Returns an error if the stream is from another cluster, or null. An unknown cluster id on either side matches anything. */
export function clusterMismatch(headers: RpcHeaders, own: string): ValidationError | null {
  const theirs = headers[clusterIdHeader] ?? '';
  return own !== '' && theirs !== '' && own !== theirs ? `cluster id ${theirs} does not match ${own}` : null;
}
