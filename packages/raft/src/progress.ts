/**
 * The leader's view of one peer's log, and the flow control for it. All state transitions are in this file.
 *
 *   probe      the peer's last index is unknown: send one append at a time until one is accepted
 *   replicate  appends are pipelined, bounded by count and bytes; nextIndex runs ahead of matchIndex
 *   snapshot   the peer needs compacted entries: send nothing until the snapshot has succeeded or failed
 *
 * Invariant: matchIndex < nextIndex, and matchIndex never decreases unless the peer loses data.
 */

import { assert, buggify, type RaftIndex, sometimes, type NodeId } from '@jackdaw/base';
import type { ProgressState } from './types.ts';

export interface Duplicate {
  readonly id: NodeId;
  readonly progress: Progress;
}

/** Appends that were sent and not acknowledged, oldest first. */
class Inflights {
  #sent: { lastIndex: RaftIndex; bytes: number }[] = [];
  #bytes = 0;
  readonly #maxMessages: number;
  /** The current limit on in-flight appends. */
  #window: number;
  readonly #maxBytes: number;

  constructor(maxMessages: number, maxBytes: number) {
    this.#maxMessages = maxMessages;
    this.#window = maxMessages;
    this.#maxBytes = maxBytes;
  }

  get count(): number {
    return this.#sent.length;
  }

  isFull(): boolean {
    return this.#sent.length >= this.#window || this.#bytes >= this.#maxBytes;
  }

  add(lastIndex: RaftIndex, bytes: number): void {
    assert(!this.isFull(), 'an append was sent past the window');
    this.#sent.push({ lastIndex, bytes });
    this.#bytes += bytes;
    if (buggify('raft: one append in flight')) this.#window = 1;
  }

  /** Releases all appends up to the acknowledged index, since acknowledgements are cumulative. */
  freeTo(index: RaftIndex): void {
    let freed = 0;
    for (const { lastIndex, bytes } of this.#sent) {
      if (lastIndex > index) break;
      this.#bytes -= bytes;
      freed += 1;
    }
    this.#sent.splice(0, freed);
  }

  clear(): void {
    this.#sent = [];
    this.#bytes = 0;
    this.#window = this.#maxMessages;
  }
}

export interface ProgressLimits {
  readonly maxInflightMessages: number;
  readonly maxInflightBytes: number;
}

export class Progress {
  #state: ProgressState = 'probe';
  #matchIndex: RaftIndex = 0;
  #nextIndex: RaftIndex;
  /** In `probe`: an append is in flight, so wait for its reply or for the next heartbeat reply. */
  #isProbeSent = false;
  /** In `snapshot`: the index of the snapshot being sent, and the ticks since it was sent. */
  #pendingSnapshotIndex: RaftIndex = 0;
  #snapshotTicks = 0;
  /** In `snapshot`: the `prevIndex` of the probe that was sent after the snapshot, or null if there was none. */
  #snapshotProbeIndex: RaftIndex | null = null;
  #directoryId: string | null = null;
  /** True if the driver has reported that the peer's process exited. */
  #isGone = false;
  /** Ticks since the peer was last heard from. It starts at 0, which gives a new leader a grace period. */
  #silentTicks = 0;
  readonly #inflights: Inflights;

  constructor(nextIndex: RaftIndex, limits: ProgressLimits) {
    this.#nextIndex = nextIndex;
    this.#inflights = new Inflights(limits.maxInflightMessages, limits.maxInflightBytes);
  }

  get state(): ProgressState {
    return this.#state;
  }

  get matchIndex(): RaftIndex {
    return this.#matchIndex;
  }

  get nextIndex(): RaftIndex {
    return this.#nextIndex;
  }

  get directoryId(): string | null {
    return this.#directoryId;
  }

  get isGone(): boolean {
    return this.#isGone;
  }

  get silentTicks(): number {
    return this.#silentTicks;
  }

  get inflightCount(): number {
    return this.#inflights.count;
  }

  /** Advances the peer's timers. Abandons a snapshot that has had no outcome for `snapshotRetryTicks`. */
  tick(snapshotRetryTicks: number): void {
    this.#silentTicks += 1;
    if (this.#state !== 'snapshot') return;
    this.#snapshotTicks += 1;
    if (this.#snapshotTicks >= snapshotRetryTicks) this.becomeProbe();
  }

  /** Records a message from the peer. A new directory id means a new disk, so all progress is reset. */
  onContact(directoryId: string, lastIndex: RaftIndex): void {
    this.#silentTicks = 0;
    this.#isGone = false;
    if (this.#directoryId === directoryId) return;
    if (this.#directoryId !== null) {
      sometimes('raft: peer came back with another disk');
      this.#matchIndex = 0;
      this.#nextIndex = lastIndex + 1;
      this.#enter('probe');
    }
    this.#directoryId = directoryId;
  }

  /** Called on a heartbeat reply. The connection works, so a lost probe may be resent. */
  resumeProbe(): void {
    this.#isProbeSent = false;
  }

  isPaused(): boolean {
    if (this.#state === 'probe') return this.#isProbeSent;
    if (this.#state === 'replicate') return this.#inflights.isFull();
    return true;
  }

  onAppendSent(entryCount: number, bytes: number): void {
    if (this.#state === 'probe') {
      this.#isProbeSent = true;
    } else if (this.#state === 'replicate' && entryCount > 0) {
      this.#nextIndex += entryCount;
      this.#inflights.add(this.#nextIndex - 1, bytes);
    }
  }

  /** Handles an acknowledgement. Returns true if it advanced the match index or ended a probe. */
  onAccepted(index: RaftIndex, firstIndex: RaftIndex): boolean {
    const isHigher = index > this.#matchIndex;
    if (!isHigher && !(index === this.#matchIndex && this.#state === 'probe')) return false;
    this.#matchIndex = index;
    this.#nextIndex = Math.max(this.#nextIndex, index + 1);
    if (this.#state === 'probe') this.#becomeReplicate();
    else if (this.#state === 'replicate') this.#inflights.freeTo(index);
    else if (index + 1 >= firstIndex) this.#becomeReplicate();
    // The snapshot arrived, but the log was compacted again in the meantime, so the peer needs a newer snapshot.
    else if (index >= this.#pendingSnapshotIndex) this.becomeProbe();
    return true;
  }

  /** Handles a rejection by lowering `nextIndex` to at most `fallbackIndex` + 1. Returns false if the rejection is stale. */
  onRejected(rejectedIndex: RaftIndex, fallbackIndex: RaftIndex): boolean {
    // An append of the first entry has no predecessor to mismatch, so this rejection is invalid.
    if (rejectedIndex < 1 || fallbackIndex < 0) return false;
    if (this.#state === 'replicate') {
      if (rejectedIndex <= this.#matchIndex) return false;
      this.becomeProbe();
      return true;
    }
    if (this.#state === 'snapshot' && rejectedIndex === this.#snapshotProbeIndex) {
      // The peer rejected the probe that was sent after the snapshot, so the snapshot itself was lost.
      this.#nextIndex = rejectedIndex + 1;
      this.#enter('probe');
    }
    // Only a rejection of the outstanding probe counts; any other is stale.
    if (this.#state === 'snapshot' || rejectedIndex !== this.#nextIndex - 1) {
      sometimes('raft: stale rejection ignored');
      return false;
    }
    if (rejectedIndex <= this.#matchIndex) {
      // The peer has lost acknowledged entries, for example through a disk restore. Lower the match index, or probing would
      // never end.
      sometimes('raft: peer has lost what it had acknowledged');
      this.#matchIndex = Math.min(this.#matchIndex, fallbackIndex, rejectedIndex - 1);
    }
    this.#nextIndex = Math.max(Math.min(rejectedIndex, fallbackIndex + 1), this.#matchIndex + 1);
    this.#isProbeSent = false;
    return true;
  }

  becomeProbe(): void {
    // After a snapshot, probe above its index to find out whether it arrived.
    const known = this.#state === 'snapshot' ? Math.max(this.#matchIndex, this.#pendingSnapshotIndex) : this.#matchIndex;
    this.#nextIndex = known + 1;
    this.#enter('probe');
  }

  becomeSnapshot(index: RaftIndex): void {
    this.#enter('snapshot');
    this.#pendingSnapshotIndex = index;
  }

  /**
   * Returns the index at which to probe for the outcome of an overdue snapshot, or null if it is not overdue. The snapshot or
   * its acknowledgement can be lost silently, and neither side would otherwise resend it.
   */
  probeSnapshot(overdueTicks: number, firstKnownIndex: RaftIndex): RaftIndex | null {
    if (this.#state !== 'snapshot' || this.#snapshotTicks < overdueTicks) return null;
    this.#snapshotProbeIndex = Math.max(this.#pendingSnapshotIndex, firstKnownIndex);
    return this.#snapshotProbeIndex;
  }

  /** Handles the driver's report on a snapshot transfer. After a failure, probing restarts from the match index. */
  onSnapshotReported(isDelivered: boolean): void {
    if (this.#state !== 'snapshot') return;
    if (!isDelivered) {
      sometimes('raft: snapshot was not delivered');
      this.#pendingSnapshotIndex = 0;
    }
    this.becomeProbe();
    // Do not probe while the peer installs the snapshot. Wait for its reply or for a heartbeat reply.
    this.#isProbeSent = true;
  }

  onGone(): void {
    this.#isGone = true;
  }

  onUnreachable(): void {
    if (this.#state !== 'replicate') return;
    sometimes('raft: pipeline given up because the peer is unreachable');
    this.becomeProbe();
  }

  #becomeReplicate(): void {
    this.#nextIndex = this.#matchIndex + 1;
    this.#enter('replicate');
  }

  #enter(state: ProgressState): void {
    this.#state = state;
    this.#isProbeSent = false;
    this.#pendingSnapshotIndex = 0;
    this.#snapshotTicks = 0;
    this.#snapshotProbeIndex = null;
    this.#inflights.clear();
  }
}
