/**
 * Drives this node's Raft state machine: ticks, messages, persistence and the application of committed entries.
 *
 * One Ready is processed at a time, in the order that Raft's safety requires: persist, send the messages that depend on it,
 * then apply (E2). Heartbeats are still sent while the disk is busy. A disk failure stops the node, because it could no longer
 * honor its votes and acknowledgements.
 */
import {
  during,
  minOf,
  Slices,
  type Clock,
  type NodeId,
  type Prng,
  type RaftIndex,
  type Scheduler,
  type Term,
  buggify,
  sometimes,
} from '@jackdaw/base';
import { RateMeter } from '@jackdaw/metadata';
import {
  RaftNode,
  type Divergence,
  type ProposeResult,
  type RaftMessage,
  type RaftStatus,
  type Ready,
  type SoftState,
  type VoterChange,
  type Voters,
} from '@jackdaw/raft';
import type { LogVerification } from './log-verification.ts';
import { PendingVoterChanges, type VoterChangeOptions, type VoterChangeOutcome } from './pending-voter-changes.ts';
import { QuorumTicker } from './quorum-ticker.ts';
import type { RaftStore } from './raft-store.ts';
import type { ConnectedDirectories, RaftTransport } from './raft-transport.ts';

export interface QuorumOptions {
  readonly nodeId: NodeId;
  readonly directoryId: string;
  /** The configured voters. They apply until the log records a voter set. */
  readonly voters: readonly NodeId[];
  /** Whether the node has been in a cluster before, whatever its database says (missing-metadata.ts). */
  readonly isReturning?: boolean;
  readonly logVerification?: LogVerification;
  readonly store: RaftStore;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  /** `controller.quorum.election.timeout.ms`: the shortest time without a leader before an election. */
  readonly electionTimeoutMs: number;
  /** `metadata.log.max.record.bytes.between.snapshots` */
  readonly snapshotBytes: number;
  /** `metadata.log.max.snapshot.interval.ms`: the longest time that a new entry goes without a snapshot. 0 means no limit. */
  readonly snapshotIntervalMs: number;
  readonly application: QuorumApplication;
  readonly onSoftState: (state: SoftState) => void;
  /** Called when the voter set in the log changes, even before the change commits. */
  readonly onVoters: (voters: Voters) => void;
  /** Called after entries have been applied. */
  readonly onApplied: () => void;
  /** Called with the latency when one of this node's proposals has been committed and applied. */
  readonly onCommitted: (durationMs: number) => void;
  /** Called once if this node leaves the quorum because the leader lacks committed entries. */
  readonly onDiverged: (divergence: Divergence) => void;
  /** Called when the disk fails. The node must stop. */
  readonly onFatal: (error: Error) => void;
}

/** The state machine to which committed entries are applied. */
export interface QuorumApplication {
  /** Applies an entry, and returns its number of records. */
  apply(index: RaftIndex, term: Term, data: Uint8Array): number;
  /** Entries without data (no-ops) still move the applied index. */
  skip(index: RaftIndex, term: Term): void;
  restore(index: RaftIndex, term: Term, data: Uint8Array): void;
  /** Builds a snapshot incrementally. No entries are applied until it completes. */
  snapshot(): Generator<undefined, Uint8Array>;
}

/** This node accepted a proposal and then lost leadership. The proposal may or may not commit later. */
export class LeadershipLostError extends Error {
  override readonly name = 'LeadershipLostError';
}

const ticksInElectionTimeout = 20;
const ticksInHeartbeat = 3;
/** A new leader waits this long for its predecessor's first response before it counts the earlier silence. */
const predecessorGraceTicks = 4;
const kiB = 1024;
/** The default sample windows of Kafka's metrics. */
const rateWindows = { count: 2, lengthMs: 30_000 };

interface Waiter {
  readonly term: Term;
  readonly proposedMs: number;
  resolve(): void;
  reject(error: Error): void;
}

export class QuorumDriver {
  readonly #options: QuorumOptions;
  readonly #node: RaftNode;
  readonly #tickMs: number;
  readonly #ticker: QuorumTicker;
  readonly #waiters = new Map<RaftIndex, Waiter>();
  readonly #voterChanges: PendingVoterChanges;
  /** The voter set that was last passed to `onVoters`. */
  #voters: Voters | null = null;
  #transport: RaftTransport | null = null;
  #isRunning = false;
  #isClosed = false;
  #softState: SoftState = { role: 'follower', term: 0, leaderId: null };
  /** The voters reached since startup. Null once a leader is known or an election has started. */
  #reachedAtStart: Set<NodeId> | null = new Set();
  readonly #termAtStart: Term;
  readonly #lastIndexAtStart: RaftIndex;
  readonly #appended = new RateMeter(rateWindows);
  readonly #fetched = new RateMeter(rateWindows);
  #bytesSinceSnapshot = 0;
  #lastSnapshotMs: number;
  /** Completes a pending leadership transfer. Set only while one is being awaited. */
  #endHandOver: ((isDone: boolean) => void) | null = null;
  #finished: Promise<void> = Promise.resolve();
  /** When the database write in progress began. */
  #writingSinceMs: number | null = null;
  /** True while the soft state is published without waiting for the disk. */
  #isSoftStateLive = false;
  /** The last leader that this node heard from, and the ticks since any message from it. */
  #lastLeader: { readonly id: NodeId; silentTicks: number } | null = null;

  constructor(options: QuorumOptions) {
    this.#options = options;
    this.#tickMs = options.electionTimeoutMs / ticksInElectionTimeout;
    this.#lastSnapshotMs = options.clock.monotonicMs();
    const { storage } = options.store;
    const snapshot = storage.snapshot();
    if (snapshot !== null) sometimes('broker: metadata begins with a snapshot');
    if (snapshot !== null) options.application.restore(snapshot.metadata.index, snapshot.metadata.term, snapshot.data);
    this.#node = new RaftNode({
      id: options.nodeId,
      directoryId: options.directoryId,
      voters: options.voters,
      isReturning: options.isReturning === true,
      isLogUnverified: options.logVerification?.isPending === true,
      electionTicks: ticksInElectionTimeout,
      heartbeatTicks: ticksInHeartbeat,
      restartGraceTicks: 2 * ticksInElectionTimeout,
      prng: options.prng,
      storage,
      maxMessageBytes: 1024 * kiB,
      maxInflightMessages: 64,
      maxUncommittedBytes: 64 * 1024 * kiB,
      maxEntryBytes: 8 * 1024 * kiB,
    });
    const { clock, scheduler: timers } = options;
    this.#ticker = new QuorumTicker({
      node: this.#node,
      tickMs: this.#tickMs,
      clock,
      timers,
      onTick: () => {
        if (this.#lastLeader !== null) this.#lastLeader.silentTicks++;
      },
      onTicks: () => this.#run(),
    });
    this.#termAtStart = this.#node.status().term;
    this.#lastIndexAtStart = this.#node.status().lastIndex;
    this.#voterChanges = new PendingVoterChanges(options.scheduler);
  }

  get softState(): SoftState {
    return this.#softState;
  }

  /** The persisted Raft log, for inspection only. */
  get storage(): QuorumOptions['store']['storage'] {
    return this.#options.store.storage;
  }

  get status(): RaftStatus {
    return this.#node.status();
  }

  get divergence(): Divergence | null {
    return this.#node.divergence;
  }

  /** The voters that must still say that they are empty before this empty node forms a new cluster. */
  get awaitedVoters(): readonly NodeId[] {
    return this.#node.awaitedVoters;
  }

  /** The voter set in the log, or null while the configured voters apply. */
  get voters(): Voters | null {
    return this.#node.voters;
  }

  /** The metadata records per second that this node appended as the leader, and that it fetched from a leader. */
  get recordRates(): { readonly appendedPerSecond: number; readonly fetchedPerSecond: number } {
    const nowMs = this.#options.clock.monotonicMs();
    return { appendedPerSecond: this.#appended.perSecond(nowMs), fetchedPerSecond: this.#fetched.perSecond(nowMs) };
  }

  /** The length of one tick, which is the unit of the times in {@link status}. */
  get tickMs(): number {
    return this.#tickMs;
  }

  /** The age of the database write in progress, or 0 if there is none. */
  get writingMs(): number {
    return this.#writingSinceMs === null ? 0 : this.#options.clock.monotonicMs() - this.#writingSinceMs;
  }

  /**
   * On the leader, returns how long each voter and observer has not responded. Only ticks count, so a pause of this process does
   * not. The previous leader's time includes the silence that caused the election.
   */
  silences(): Map<NodeId, number> {
    const silences = new Map<NodeId, number>();
    for (const [id, lastContactTicks] of this.#node.silentTicks()) {
      const inheritedTicks =
        id === this.#lastLeader?.id && lastContactTicks >= predecessorGraceTicks ? this.#lastLeader.silentTicks : 0;
      silences.set(id, Math.max(lastContactTicks, inheritedTicks) * this.#tickMs);
    }
    return silences;
  }

  /** How long this node has not heard from the quorum's leader or, if it leads, from any other node. */
  get quietMs(): number {
    const { role } = this.#node.status();
    const ticks = role === 'leader' ? minOf(this.#node.silentTicks().values()) : this.#lastLeader?.silentTicks;
    return (ticks ?? Infinity) * this.#tickMs;
  }

  start(transport: RaftTransport): void {
    this.#transport = transport;
    this.#ticker.start();
    // A sole voter can elect itself immediately.
    const { voters } = this.#node.status();
    if (voters.length === 1 && voters[0]?.id === this.#options.nodeId) this.#node.campaign();
    this.#run();
  }

  step(message: RaftMessage): void {
    if (this.#isClosed || this.divergence !== null) return;
    this.#ticker.catchUp();
    if (message.kind === 'heartbeat' || message.from === this.#lastLeader?.id)
      this.#lastLeader = { id: message.from, silentTicks: 0 };
    this.#node.step(message);
    if (this.#node.divergence !== null) this.#options.onDiverged(this.#node.divergence);
    this.#run();
  }

  /**
   * Called when a voter becomes reachable. A starting cluster has no leader, and waiting for an election timeout would dominate
   * its startup time. So once a majority is connected, the voter with the lowest id campaigns, and again as each further voter
   * connects. If a leader already exists, the pre-vote fails harmlessly (E5).
   */
  onPeerReached(peer: NodeId): void {
    if (this.#isClosed || this.#reachedAtStart === null) return;
    const { term, leaderId, voters } = this.#node.status();
    const ids = voters.map(({ id }) => id);
    if (!ids.includes(this.#options.nodeId) || !ids.includes(peer)) return;
    this.#reachedAtStart.add(peer);
    if (2 * (this.#reachedAtStart.size + 1) <= ids.length) return;
    for (const other of this.#reachedAtStart) if (other < this.#options.nodeId) return;
    // Do not disrupt an election that has already started.
    if (leaderId !== null || term !== this.#termAtStart) return;
    sometimes('broker: election at the start without a timeout');
    this.#node.campaign();
    this.#run();
  }

  /** Called when the stream to a peer breaks. Messages in flight to it are lost. */
  onPeerBroken(peer: NodeId): void {
    if (this.#isClosed) return;
    this.#node.reportUnreachable(peer);
    // The outcome of an in-flight snapshot will never be reported, so treat it as failed and probe the peer again.
    this.#node.reportSnapshot(peer, false);
    this.#run();
  }

  /**
   * Called when a peer's address refuses connections. If it was the leader, an election can start without waiting for the
   * timeout. `connected` lists the directories of processes that are still connected under its id, and so are alive.
   */
  onPeerGone(peer: NodeId, connected: ConnectedDirectories): void {
    if (this.#isClosed) return;
    this.#ticker.catchUp();
    this.#node.reportGone(peer, connected);
    this.#run();
  }

  /** Proposes an entry. `committed` resolves when it has been applied locally, and rejects if leadership is lost first. */
  propose(data: Uint8Array): { result: ProposeResult; committed: Promise<void> } {
    const result = this.#node.propose(data);
    if (result.kind !== 'accepted') return { result, committed: Promise.resolve() };
    const proposedMs = this.#options.clock.monotonicMs();
    const committed = new Promise<void>((resolve, reject) => {
      this.#waiters.set(result.index, { term: result.term, proposedMs, resolve, reject });
    });
    this.#run();
    return { result, committed };
  }

  /** Changes the voter set on the leader. Resolves with the outcome, including failure or timeout. */
  async changeVoters(change: VoterChange, options: VoterChangeOptions): Promise<VoterChangeOutcome> {
    this.#ticker.catchUp();
    const outcome = this.#voterChanges.begin(this.#node, change, options);
    this.#run();
    return await outcome;
  }

  /** Moves the voter set into the log, once all nodes support that. `data` holds the configured voters' endpoints. */
  keepVotersInLog(data: ReadonlyMap<NodeId, Uint8Array>): void {
    if (this.#isClosed) return;
    this.#node.keepVotersInLog(data);
    this.#run();
  }

  /** Adds nodes to query for the leader, in addition to the known voters. */
  addBootstrapNodes(ids: readonly NodeId[]): void {
    this.#node.setContacts(ids);
  }

  /**
   * Transfers leadership to the most up-to-date voter, so that stopping this node causes no leaderless gap. Resolves when
   * another node leads, or after `limitMs`. It resolves immediately if this node is not the leader, has no successor or has a
   * failed disk, and early if at least half of the voters are gone ({@link onQuorumGone}).
   */
  async handOver(limitMs: number): Promise<boolean> {
    if (this.#isClosed || !this.#orderHandOver()) return false;
    const isDone = await new Promise<boolean>((resolve) => {
      const timer = this.#options.scheduler.setTimer(limitMs, () => resolve(false));
      this.#endHandOver = (wasTaken) => {
        timer.cancel();
        resolve(wasTaken);
      };
    });
    this.#endHandOver = null;
    return isDone;
  }

  /** Starts a leadership transfer to a suitable voter that has every committed entry. Returns its id, if any. */
  stepAside(isSuitable: (id: NodeId) => boolean): NodeId | null {
    if (this.#isClosed) return null;
    this.#ticker.catchUp();
    const { peers, commitIndex } = this.#node.status();
    const successor = peers.find(
      ({ id, isCounted, matchIndex, lastContactTicks }) =>
        isCounted && matchIndex >= commitIndex && lastContactTicks <= 2 * ticksInHeartbeat && isSuitable(id),
    );
    const isOrdered = successor !== undefined && this.#node.transferLeadership(successor.id);
    this.#run();
    return isOrdered ? successor.id : null;
  }

  /** Abandons a leadership transfer, because at least half of the voters refuse connections. */
  onQuorumGone(): void {
    this.#endHandOver?.(false);
  }

  #orderHandOver(): boolean {
    this.#ticker.catchUp();
    const successor = this.#node.successor();
    const isOrdered = successor !== null && this.#node.transferLeadership(successor);
    this.#run();
    return isOrdered;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#ticker.stop();
    this.#failWaiters('this node is stopping');
    this.#voterChanges.close();
    await this.#finished;
    await this.#options.store.close();
  }

  #run(): void {
    this.#ticker.plan();
    if (this.#isRunning) {
      // A Ready is being persisted. Send the messages that do not depend on it now.
      for (const message of this.#node.takeMessages()) this.#transport?.send(message);
      this.#isSoftStateLive ||= this.writingMs >= this.#options.electionTimeoutMs;
      if (this.#isSoftStateLive) this.#publishLiveSoftState();
      return;
    }
    if (this.#isClosed || !(this.#node.hasReady() || this.#isSnapshotDue())) return;
    this.#isRunning = true;
    this.#finished = this.#loop().then(
      () => {
        this.#isRunning = false;
      },
      (error: unknown) => {
        this.#isClosed = true;
        this.#ticker.stop();
        this.#endHandOver?.(false);
        this.#options.onFatal(error instanceof Error ? error : new Error(String(error)));
      },
    );
  }

  async #loop(): Promise<void> {
    while (!this.#isClosed && (this.#node.hasReady() || this.#isSnapshotDue())) {
      if (this.#node.hasReady()) await this.#handle(this.#node.ready());
      if (this.#isSnapshotDue()) await this.#makeSnapshot();
      const { logVerification } = this.#options;
      if (logVerification?.isPending === true && !this.#node.isLogUnverified) await logVerification.complete();
    }
    this.#isSoftStateLive = false;
  }

  async #handle(ready: Ready): Promise<void> {
    for (const message of ready.messages) this.#transport?.send(message);
    this.#writingSinceMs = this.#options.clock.monotonicMs();
    await this.#options.store.persist(ready);
    this.#writingSinceMs = null;
    if (ready.snapshot !== null) {
      sometimes('broker: metadata restored from the leader of the quorum');
      const { index, term } = ready.snapshot.metadata;
      const { data } = ready.snapshot;
      during('metadata restore', () => this.#options.application.restore(index, term, data));
    }
    for (const message of ready.messagesAfterPersist) this.#transport?.send(message);
    await this.#apply(ready);
    if (this.#isClosed) return;
    this.#node.advance(ready);
    this.#publishVoters();
    for (const state of ready.voterChanges) this.#voterChanges.onUpdate(state);
    if (this.#isSoftStateLive) this.#publishLiveSoftState();
    else if (ready.softState !== null) this.#onSoftState(ready.softState);
    if (ready.committedEntries.length > 0 || ready.snapshot !== null) this.#options.onApplied();
  }

  #publishVoters(): void {
    const { voters } = this.#node;
    if (voters === this.#voters) return;
    this.#voters = voters;
    if (voters !== null) this.#options.onVoters(voters);
  }

  /** Applies the committed entries in time slices. Other work runs only between entries, so it always sees a consistent image. */
  async #apply(ready: Ready): Promise<void> {
    const slices = new Slices('metadata replay', this.#options, { isUrgent: true });
    for (const entry of ready.committedEntries) {
      if (slices.isOver) await new Promise<void>(slices.next);
      if (this.#isClosed) return;
      if (entry.kind === 'normal') {
        this.#bytesSinceSnapshot += entry.data.length;
        const records = during('metadata replay', () => this.#options.application.apply(entry.index, entry.term, entry.data));
        this.#countRecords(entry.index, records);
      } else this.#options.application.skip(entry.index, entry.term);
      const waiter = this.#waiters.get(entry.index);
      if (waiter === undefined) continue;
      this.#waiters.delete(entry.index);
      if (waiter.term === entry.term) {
        this.#options.onCommitted(this.#options.clock.monotonicMs() - waiter.proposedMs);
        waiter.resolve();
      } else waiter.reject(new LeadershipLostError(`entry ${entry.index} was replaced by another leader's`));
    }
  }

  /** Updates the record rates. Entries that were already in the log at startup are not counted. */
  #countRecords(index: RaftIndex, records: number): void {
    if (index <= this.#lastIndexAtStart) return;
    const rate = this.#waiters.has(index) ? this.#appended : this.#fetched;
    rate.record(records, this.#options.clock.monotonicMs());
  }

  /**
   * Publishes the role and the leader while the disk hangs, so that the broker's heartbeats still find the controller. Neither is
   * a promise to another node, so neither has to be durable.
   */
  #publishLiveSoftState(): void {
    const { role, term, leaderId } = this.#node.status();
    const last = this.#softState;
    if (this.#isClosed || (role === last.role && term === last.term && leaderId === last.leaderId)) return;
    this.#onSoftState({ role, term, leaderId });
  }

  #onSoftState(state: SoftState): void {
    const wasLeader = this.#softState.role === 'leader';
    const termChanged = this.#softState.term !== state.term;
    this.#softState = state;
    if (state.leaderId !== null || state.term !== this.#termAtStart) this.#reachedAtStart = null;
    if (wasLeader && (state.role !== 'leader' || termChanged)) this.#failWaiters('this node lost the leadership of the quorum');
    if (state.leaderId !== null && state.leaderId !== this.#options.nodeId) this.#endHandOver?.(true);
    this.#options.onSoftState(state);
  }

  #failWaiters(reason: string): void {
    const waiters = [...this.#waiters.values()];
    if (waiters.length > 0) sometimes('broker: proposals were open when the quorum was lost');
    this.#waiters.clear();
    for (const waiter of waiters) waiter.reject(new LeadershipLostError(reason));
  }

  /** Whether enough bytes or enough time have accumulated since the last snapshot. */
  #isSnapshotDue(): boolean {
    const { snapshotBytes, snapshotIntervalMs, clock } = this.#options;
    if (this.#bytesSinceSnapshot === 0) return false;
    if (this.#bytesSinceSnapshot >= snapshotBytes || buggify('broker: metadata snapshot early')) return true;
    return snapshotIntervalMs > 0 && clock.monotonicMs() - this.#lastSnapshotMs >= snapshotIntervalMs;
  }

  /** Takes a snapshot and compacts the log, keeping some entries for slow followers. */
  async #makeSnapshot(): Promise<void> {
    this.#bytesSinceSnapshot = 0;
    this.#lastSnapshotMs = this.#options.clock.monotonicMs();
    const { appliedIndex } = this.#node.status();
    const state = await this.#stateOfApplication();
    if (this.#isClosed) return;
    const snapshot = this.#node.createdSnapshot(appliedIndex, state);
    if (snapshot === null) return;
    sometimes('broker: metadata snapshot written');
    const kept = buggify('broker: no entries kept behind a snapshot') ? 0 : keptEntries;
    this.#writingSinceMs = this.#options.clock.monotonicMs();
    await this.#options.store.saveSnapshot(snapshot, appliedIndex - kept);
    this.#writingSinceMs = null;
    // Fault injection: leadership may move to another voter at any time.
    if (buggify('broker: quorum handed over')) this.#orderHandOver();
  }

  async #stateOfApplication(): Promise<Uint8Array> {
    const work = 'metadata snapshot';
    const slices = new Slices(work, this.#options, { isUrgent: true });
    const steps = this.#options.application.snapshot();
    for (;;) {
      const step = during(work, () => steps.next());
      if (step.done === true) return step.value;
      if (slices.isOver) await new Promise<void>(slices.next);
    }
  }
}

/** The entries retained before a snapshot, so that a slightly lagging follower does not need the whole snapshot. */
const keptEntries = 1_000;
