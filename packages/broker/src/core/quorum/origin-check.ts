/**
 * Keeps nodes that were not restored out of a restored cluster (origin.ts). GenerationFence applies it to every stream.
 *
 * A restored node rejects the streams of `new` and `empty` nodes. Its rejections and its own streams carry a label, from which
 * the other node learns about the restore. That node stops if it has helped to form a new quorum, or if it is *awaited*: one of
 * the restore's brokers that has never started. Any other empty node is a new member or has a replaced disk. It
 * counts as restored from then on, and copies the data from its peers as usual.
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
  readonly image: () => MetadataImage;
  /** Called once, when this node learns that its cluster was restored from a backup without it. The node must stop. */
  readonly onNotRestored: (restoreOptions: string) => void;
  /** Called for each stream from a restored node that has another cluster id. */
  readonly onOtherRestore: (clusterId: string, restoreOptions: string) => void;
}

interface Label {
  readonly origin: string;
  readonly clusterId: string;
  /** The brokers that have not started since the restore. Null if the peer has no metadata yet. */
  readonly awaitedIds: readonly NodeId[] | null;
  readonly restoreOptions: string;
}

/** The gRPC header that describes the origin of the sender's metadata. Release 0.4.0 neither sends nor reads it. */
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
  /** Whether the latest label of a restored peer listed this node among the brokers that have never started. */
  #isListedAsAwaited = false;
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
    const isSuspect = theirs.origin === 'new' || theirs.origin === 'empty';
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

  /**
   * Call this when Raft finds that the leader has another history. If that history has never seen this node start, the point was
   * restored a second time without this node. Its partitions may then differ from the others' within the same leader epochs, so
   * the node is stopped until it has been restored again. Returns whether that is the case.
   */
  stopIfRestoredWithout(): boolean {
    if (this.#isListedAsAwaited) this.#stop();
    return this.#isListedAsAwaited;
  }

  get #isAwaited(): boolean {
    return this.#awaitedSinceMs !== null && this.#origin === 'empty';
  }

  get #origin(): Origin {
    const { log, image, hasLogs, restoreOptions } = this.#options;
    return originOf({ log: log(), image: image(), hasLogs, isMarkedRestored: restoreOptions !== null || this.#isAdmitted });
  }

  #label(): string {
    const { clusterId, image, restoreOptions } = this.#options;
    const options = restoreOptions ?? this.#optionsOfPeers ?? '';
    const awaited = image().clusterId === null ? {} : { awaited: brokersAwaitingRestore(image()).join(',') };
    return new URLSearchParams({ origin: this.#origin, cluster: clusterId, options, ...awaited }).toString();
  }

  #onRestoredPeer({ awaitedIds, restoreOptions }: Label): void {
    const { nodeId, clock } = this.#options;
    this.#optionsOfPeers = restoreOptions || (this.#optionsOfPeers ?? '');
    if (awaitedIds !== null) this.#isListedAsAwaited = awaitedIds.includes(nodeId);
    const origin = this.#origin;
    if (origin === 'new') return this.#stop();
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

function parseLabel(text: string): Label {
  const fields = new URLSearchParams(text);
  return {
    origin: fields.get('origin') ?? 'unknown',
    clusterId: fields.get('cluster') ?? '',
    awaitedIds: fields.get('awaited')?.split(',').filter(Boolean).map(Number) ?? null,
    restoreOptions: safeRestoreOptions(fields.get('options') ?? ''),
  };
}
