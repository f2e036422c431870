/**
 * The Raft state machine as its driver sees it. Events go in and a Ready comes out; the node does nothing on its own.
 *
 *   for each event:  node.tick() | node.step(message) | node.propose(data)
 *                    send(node.takeMessages())               optional: lets heartbeats bypass a slow disk
 *   while (node.hasReady()):
 *     ready = node.ready()      → send ready.messages
 *     write hardState, snapshot, entries in one batch; sync if mustSync; put them into the RaftStorage
 *     send ready.messagesAfterPersist; apply ready.committedEntries
 *     node.advance(ready)
 *
 * Events may arrive while a Ready is being written. Their effects appear in the next one.
 */

import { assert, type NodeId, type RaftIndex, sometimes } from '@jackdaw/base';
import { createCore, hardStateOf, type RaftCore } from './core.ts';
import type { RaftOptions, Ready } from './driver-contract.ts';
import { followersOf, progressOf } from './duplicates.ts';
import { awaitedVoters, mayCampaign, onNodeGone, onVotePersisted, startPreElection } from './elections.ts';
import { entryBytes } from './entries.ts';
import { successorOf, transferLeadership } from './leadership.ts';
import type { RaftMessage } from './messages.ts';
import { appendAsLeader, maybeCommit } from './replication.ts';
import { statusOf } from './status.ts';
import { afterLeaderEvent, step, tick, ticksToNextAction } from './step.ts';
import { maybeVerifyLog } from './unverified-log.ts';
import { cancelVoterChange, requestVoterChange } from './voter-changes.ts';
import type {
  Divergence,
  HardState,
  ProposeResult,
  RaftStatus,
  Snapshot,
  SoftState,
  VoterChange,
  VoterChangeResult,
  Voters,
} from './types.ts';

export class RaftNode {
  readonly #core: RaftCore;
  /** The Ready that the driver is working on. */
  #outstanding: Ready | null = null;
  #lastSoftState: SoftState;

  constructor(options: RaftOptions) {
    this.#core = createCore(options);
    this.#lastSoftState = softStateOf(this.#core);
  }

  /** Advances logical time by one tick. */
  tick(): void {
    tick(this.#core);
  }

  /**
   * The number of ticks until the next tick that may have an effect, such as a heartbeat or an election. A driver may sleep until
   * then, and deliver the skipped ticks before the next event.
   */
  get ticksToNextAction(): number {
    return ticksToNextAction(this.#core);
  }

  /** Non-null once this node has left the quorum because a leader lacks committed entries. */
  get divergence(): Divergence | null {
    return this.#core.divergence;
  }

  /** The voters that must still say that they are empty before this empty node forms a new cluster. */
  get awaitedVoters(): readonly NodeId[] {
    return awaitedVoters(this.#core);
  }

  /** True from a start with `isLogUnverified` until this node has caught up with a leader. */
  get isLogUnverified(): boolean {
    return this.#core.unverifiedLog !== null;
  }

  step(message: RaftMessage): void {
    step(this.#core, message);
  }

  /**
   * Appends an entry if this node is the leader. The entry is committed only once its (index, term) appears in
   * `committedEntries`.
   */
  propose(data: Uint8Array): ProposeResult {
    const { leader, log, options, leaderId } = this.#core;
    if (data.byteLength > options.maxEntryBytes) return { kind: 'tooLarge', limitBytes: options.maxEntryBytes };
    if (leader === null) return { kind: 'notLeader', leaderId };
    if (leader.transfer !== null) return { kind: 'busy' };
    // Bound both the uncommitted and the unpersisted bytes. A single entry is always allowed.
    const waitingBytes = Math.max(leader.uncommittedBytes, log.tailBytes);
    const entry = { kind: 'normal', data } as const;
    const bytes = entryBytes({ ...entry, term: 0, index: 0 });
    if (waitingBytes > 0 && waitingBytes + bytes > options.maxUncommittedBytes) return { kind: 'busy' };
    const { index, term } = appendAsLeader(this.#core, entry);
    return { kind: 'accepted', index, term };
  }

  /**
   * Starts a leadership transfer. Returns false if this node is not the leader or `to` is not eligible. A failed transfer times
   * out silently.
   */
  transferLeadership(to: NodeId): boolean {
    return transferLeadership(this.#core, to);
  }

  /** Returns the best target for {@link transferLeadership}, or null if this node is not the leader or no voter is eligible. */
  successor(): NodeId | null {
    return successorOf(this.#core);
  }

  /** Adds, removes or updates one voter (E8). Progress appears in Ready.voterChanges with the same `changeId`. */
  changeVoters(changeId: number, change: VoterChange): VoterChangeResult {
    return requestVoterChange(this.#core, changeId, change);
  }

  /** Cancels a voter change that has not been appended yet. No further progress is reported for it. */
  cancelVoterChange(changeId: number): void {
    cancelVoterChange(this.#core, changeId);
  }

  /**
   * Switches to a dynamic voter set. Call it once every node supports voter-set entries. If the log has no such entry yet, the
   * leader appends one with the configured voters and their endpoints from `data`.
   */
  keepVotersInLog(data: ReadonlyMap<NodeId, Uint8Array>): void {
    this.#core.firstVoters = data;
    afterLeaderEvent(this.#core);
  }

  /** Sets the voters that another node has reported. They are queried for the leader, in addition to the known voters. */
  setContacts(ids: readonly NodeId[]): void {
    this.#core.contacts = ids;
    // If all the voters that this node knows have been retired, none is left to reject its pre-votes.
    if (this.#core.leaderId === null && !ids.includes(this.#core.id)) this.#core.mayBeRemoved = true;
  }

  /** Starts a pre-vote immediately. Does nothing on a leader or on a node that cannot campaign. */
  campaign(): void {
    if (mayCampaign(this.#core)) startPreElection(this.#core);
  }

  /** Always false while a Ready is outstanding. */
  hasReady(): boolean {
    const core = this.#core;
    if (this.#outstanding !== null) return false;
    return (
      core.outbox.length > 0 ||
      core.outboxAfterPersist.length > 0 ||
      core.changeState.length > 0 ||
      core.log.pendingSnapshot !== null ||
      core.log.tailBytes > 0 ||
      core.log.hasCommittedEntries() ||
      this.#changedHardState() !== null ||
      this.#changedSoftState() !== null
    );
  }

  ready(): Ready {
    assert(this.#outstanding === null, 'the Ready before was not advanced');
    const core = this.#core;
    const hardState = this.#changedHardState();
    if (hardState !== null) expectMonotonic(core.durable, hardState);
    const entries = core.log.tailEntries();
    const snapshot = core.log.pendingSnapshot;
    const softState = this.#changedSoftState();
    const ready: Ready = {
      hardState,
      entries,
      snapshot,
      messages: this.takeMessages(),
      messagesAfterPersist: core.outboxAfterPersist,
      committedEntries: core.log.committedEntries(core.options.maxMessageBytes),
      mustSync: entries.length > 0 || snapshot !== null || this.#requiresSync(hardState),
      softState,
      voterChanges: core.changeState,
    };
    core.outboxAfterPersist = [];
    core.changeState = [];
    if (softState !== null) this.#lastSoftState = softState;
    this.#outstanding = ready;
    return ready;
  }

  /**
   * Returns the messages that may be sent now, even while a Ready is being written. A slow disk must not delay heartbeats
   * (B11).
   */
  takeMessages(): RaftMessage[] {
    const messages = this.#core.outbox;
    this.#core.outbox = [];
    return messages;
  }

  /** Confirms that the driver has processed `ready`. Only now do this node's own entries and vote count (E2). */
  advance(ready: Ready): void {
    assert(ready === this.#outstanding, 'this is not the Ready that is out');
    this.#outstanding = null;
    const core = this.#core;
    if (ready.hardState !== null) core.durable = ready.hardState;
    if (ready.snapshot !== null) core.log.snapshotPersisted(ready.snapshot.metadata.index);
    const lastPersisted = ready.entries.at(-1);
    if (lastPersisted !== undefined) core.log.entriesPersisted(lastPersisted.index, lastPersisted.term);
    const lastApplied = ready.committedEntries.at(-1);
    if (lastApplied !== undefined) core.log.appliedTo(lastApplied.index);
    onVotePersisted(core);
    if (core.role === 'leader') maybeCommit(core);
    maybeVerifyLog(core);
    afterLeaderEvent(core);
  }

  /** The latest voter set in the log, or null if there is none. The object's identity changes only when the set does. */
  get voters(): Voters | null {
    return this.#core.log.votersInForce().voters;
  }

  /** On the leader, returns the ticks since each node last responded. A replacement counts before it has taken over the id. */
  silentTicks(): Map<NodeId, number> {
    const { leader } = this.#core;
    const ticks = new Map<NodeId, number>();
    for (const [id, { silentTicks }] of leader === null ? [] : followersOf(leader)) {
      ticks.set(id, Math.min(silentTicks, ticks.get(id) ?? Infinity));
    }
    return ticks;
  }

  status(): RaftStatus {
    return statusOf(this.#core);
  }

  /**
   * Builds a snapshot from the application's state at `index`, which must be applied. Returns null if a newer snapshot already
   * exists. The driver persists the result, calls `saveSnapshot` on its storage, and compacts the entries that slow followers
   * no longer need.
   */
  createdSnapshot(index: RaftIndex, data: Uint8Array): Snapshot | null {
    const { log } = this.#core;
    assert(index <= log.appliedIndex, `a snapshot at ${index} of a state applied up to ${log.appliedIndex}`);
    const term = log.term(index);
    if (term === null || index <= log.snapshotIndex) {
      sometimes('raft: snapshot made too late');
      return null;
    }
    const metadata = { index, term, ...log.votersAt(index) };
    log.compactVoters(index);
    return { metadata, data };
  }

  /** Reports that a message to `id` could not be sent, so pipelined appends are probably lost. */
  reportUnreachable(id: NodeId): void {
    this.#progressOf(id)?.onUnreachable();
  }

  /**
   * Reports that node `id`'s process has exited. A killed leader is then replaced without waiting for the election timeout, and
   * another disk may take over the id. `connected` lists the directory ids of processes that are still connected under that id,
   * with null for an unknown one.
   */
  reportGone(id: NodeId, connected: readonly (string | null)[] = []): void {
    const progress = this.#progressOf(id);
    const directoryId = progress?.directoryId ?? this.#core.log.votersInForce().identities.get(id);
    if (connected.some((one) => one === null || directoryId === undefined || one === directoryId)) return;
    progress?.onGone();
    onNodeGone(this.#core, id);
  }

  /** Reports whether a snapshot was delivered. Without a report, the snapshot is retried after a long timeout. */
  reportSnapshot(id: NodeId, ok: boolean): void {
    this.#progressOf(id)?.onSnapshotReported(ok);
  }

  #progressOf(id: NodeId): ReturnType<typeof progressOf> {
    const { leader } = this.#core;
    return leader === null ? undefined : progressOf(leader, id);
  }

  #changedHardState(): HardState | null {
    const { durable } = this.#core;
    const now = hardStateOf(this.#core);
    const isSame = now.term === durable.term && now.vote === durable.vote && now.commitIndex === durable.commitIndex;
    return isSame ? null : now;
  }

  #changedSoftState(): SoftState | null {
    const last = this.#lastSoftState;
    const now = softStateOf(this.#core);
    return now.role === last.role && now.term === last.term && now.leaderId === last.leaderId ? null : now;
  }

  /**
   * Whether a hard state change requires an fsync. The commit index can normally be relearned and does not. The exception is
   * the commit of a voter or identities entry: a node that forgot it would count the old identities, and might be unable to
   * elect the re-admitted voter (admission.ts).
   */
  #requiresSync(hardState: HardState | null): boolean {
    if (hardState === null) return false;
    const { durable, log } = this.#core;
    if (hardState.term !== durable.term || hardState.vote !== durable.vote) return true;
    return log.latestVotersIndex > durable.commitIndex && log.latestVotersIndex <= hardState.commitIndex;
  }
}

function softStateOf(core: RaftCore): SoftState {
  return { role: core.role, term: core.term, leaderId: core.leaderId };
}

/** Asserts that the term and commit index never decrease, and that a vote never changes within a term (paper §5.2, E2). */
function expectMonotonic(before: HardState, after: HardState): void {
  assert(after.term >= before.term, `the term would fall from ${before.term} to ${after.term}`);
  assert(
    after.commitIndex >= before.commitIndex,
    `the commit index would fall from ${before.commitIndex} to ${after.commitIndex}`,
  );
  const isSecondVote = after.term === before.term && before.vote !== null && after.vote !== before.vote;
  assert(!isSecondVote, `a second vote in term ${after.term}: ${before.vote}, then ${after.vote}`);
}
