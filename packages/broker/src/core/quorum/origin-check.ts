/**
 * Keeps nodes that were not restored out of a restored cluster (origin.ts). GenerationFence applies it to every stream.
 *
 * A restored node rejects the streams of `new` and `empty` nodes. Its rejections and its own streams carry a label, from which
 * the other node learns about the restore. That node stops if it has helped to form a new quorum, or if it is *awaited*: one of
 * the restore's brokers that has never started. Any other empty node is a new member or has a replaced disk. It
 * counts as restored from then on, and copies the data from its peers as usual.
 *
 * A node that was left out when the same point was restored a second time is rejected and stops too. Its partitions may differ
 * from its peers' within the same leader epochs, which replication would not notice.
 */
import type { Clock, NodeId } from '@jackdaw/base';
import { brokersAwaitingRestore, type MetadataImage } from '@jackdaw/metadata';
import type { RpcHeaders } from '../../runtime/rpc/rpc-network.ts';
import { originOf, safeRestoreOptions, type Origin, type OriginEvidence } from './origin.ts';

export interface OriginCheckOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly clock: Clock;
  readonly hasLogs: boolean;
  /** The command-line options of the `jackdaw restore` that restored this node, or null if it was not restored. */
  readonly restoreOptions: string | null;
  readonly log: () => OriginEvidence['log'];
  /** Returns the latest metadata that this node knows to be committed, even before the quorum has replayed it. */
  readonly image: () => MetadataImage;
  /** Called once, when this node learns that its cluster was restored from a backup without it. The node must stop. */
  readonly onNotRestored: (restoreOptions: string) => void;
  /** Called for each stream from a restored node that has another cluster id. */
  readonly onOtherRestore: (clusterId: string, restoreOptions: string) => void;
}

interface History {
  /** The brokers that have not started since the restore. Null if the node has no metadata yet. */
  readonly awaitedIds: readonly NodeId[] | null;
  /** The Raft term of the metadata that `awaitedIds` is from. */
  readonly term: number;
}

interface Label extends History {
  readonly origin: string;
  readonly clusterId: string;
  readonly restoreOptions: string;
}

/** The gRPC header that describes the origin of the sender's metadata. */
const originHeader = 'jackdaw-origin';
const rejectionText = 'the peer was restored from a backup: ';
/**
 * How long an empty node waits before it stops, once a peer has reported it as a broker that still has to be restored. A peer
 * that was itself restored late reports that of every broker until it has caught up, so other peers get this long to contradict
 * it.
 */
const awaitedGraceMs = 2_000;

export class OriginCheck {
  readonly #options: OriginCheckOptions;
  /** The `jackdaw restore` options that a restored peer has reported, or null if this node has met no such peer. */
  #optionsOfPeers: string | null = null;
  /**
   * Whether a peer's metadata has shown that this empty node is not among the brokers that still have to be restored. That is
   * final.
   */
  #isAdmitted = false;
  /** When a peer first reported that this empty node is among the brokers that still have to be restored. */
  #awaitedSinceMs: number | null = null;
  #isStopping = false;

  constructor(options: OriginCheckOptions) {
    this.#options = options;
  }

  /** The headers for an outgoing stream. */
  get headers(): RpcHeaders {
    return { [originHeader]: this.#label() };
  }

  /** Returns the reason to reject an incoming stream, or null. */
  checkIncoming(headers: RpcHeaders): string | null {
    const theirs = parseLabel(headers[originHeader] ?? '');
    if (theirs.clusterId !== this.#options.clusterId) {
      // Leave a node of another cluster to the stream's handler, which rejects it. Such a node must never make this one stop.
      if (theirs.origin === 'restored') this.#options.onOtherRestore(theirs.clusterId, theirs.restoreOptions);
      return null;
    }
    if (theirs.origin === 'restored') this.#onRestoredPeer(theirs);
    if (this.#isStopping || (this.#isAwaited && theirs.origin === 'restored')) return 'the peer was not restored';
    const isSuspect = theirs.origin === 'new' || theirs.origin === 'empty' || isRestoredAgain(theirs, this.#history);
    return isSuspect && this.#origin === 'restored' ? `${rejectionText}${this.#label()}` : null;
  }

  /** Called with the reason why an outgoing stream has ended. */
  onStreamEnd(reason: string): void {
    const [, text] = reason.split(rejectionText);
    if (text !== undefined) this.#onRestoredPeer(parseLabel(text.split(/\s/)[0] ?? ''));
  }

  /**
   * Whether this node may send Raft messages; call it before each one. Empty voters may still elect a leader among themselves
   * after they have accepted a restored node's stream. The restored node would then take that leader's entries for a continuation
   * of its snapshot.
   */
  maySend(): boolean {
    if (this.#optionsOfPeers === null) return true;
    if (this.#origin === 'new') this.#stop();
    return !this.#isStopping && !this.#isAwaited;
  }

  get #isAwaited(): boolean {
    return this.#awaitedSinceMs !== null && this.#origin === 'empty';
  }

  get #origin(): Origin {
    const { log, image, hasLogs, restoreOptions } = this.#options;
    return originOf({ log: log(), image: image(), hasLogs, isMarkedRestored: restoreOptions !== null || this.#isAdmitted });
  }

  get #history(): History {
    const image = this.#options.image();
    return { awaitedIds: image.clusterId === null ? null : brokersAwaitingRestore(image), term: image.appliedTerm };
  }

  #label(): string {
    const { clusterId, restoreOptions } = this.#options;
    const options = restoreOptions ?? this.#optionsOfPeers ?? '';
    const { awaitedIds, term } = this.#history;
    const history = awaitedIds === null ? {} : { awaited: awaitedIds.join(','), term: String(term) };
    return new URLSearchParams({ origin: this.#origin, cluster: clusterId, options, ...history }).toString();
  }

  #onRestoredPeer(theirs: Label): void {
    const { awaitedIds, restoreOptions } = theirs;
    const { nodeId, clock } = this.#options;
    this.#optionsOfPeers = restoreOptions || (this.#optionsOfPeers ?? '');
    const origin = this.#origin;
    if (origin === 'new' || isRestoredAgain(this.#history, theirs)) return this.#stop();
    if (origin !== 'empty' || awaitedIds === null) return;
    this.#isAdmitted = !awaitedIds.includes(nodeId);
    if (this.#isAdmitted) return;
    // The grace period needs no timer, because peers keep reopening rejected streams, and each attempt runs this check again.
    this.#awaitedSinceMs ??= clock.monotonicMs();
    if (clock.monotonicMs() - this.#awaitedSinceMs >= awaitedGraceMs) this.#stop();
  }

  #stop(): void {
    if (this.#isStopping) return;
    this.#isStopping = true;
    this.#options.onNotRestored(this.#optionsOfPeers ?? '');
  }
}

/**
 * Whether `later` comes from a repeated restore, and not from the same history as `earlier`. Within one history, metadata of a
 * higher term includes all of a lower one, so a broker that has started is never awaited again. A later restore always has higher
 * terms (restore-node.ts).
 */
function isRestoredAgain({ awaitedIds, term }: History, later: History): boolean {
  return awaitedIds !== null && later.term > term && later.awaitedIds?.some((id) => !awaitedIds.includes(id)) === true;
}

function parseLabel(text: string): Label {
  const fields = new URLSearchParams(text);
  return {
    origin: fields.get('origin') ?? 'unknown',
    clusterId: fields.get('cluster') ?? '',
    awaitedIds: fields.get('awaited')?.split(',').filter(Boolean).map(Number) ?? null,
    term: Number(fields.get('term')),
    restoreOptions: safeRestoreOptions(fields.get('options') ?? ''),
  };
}
