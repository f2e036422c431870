/**
 * Drives the Raft state machine of this node: ticks, messages, the disk, and what is committed.
 *
 * One Ready is under way at a time and is handled in the order that makes promises true: persist, then send what
 * depends on it, then apply (E2). While the disk is busy, heartbeats still leave. A disk that fails ends the node: its
 * promises could not be kept any more.
 */
import {
  during,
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
  type ProposeResult,
  type RaftMessage,
  type RaftStatus,
  type Ready,
  type SoftState,
  type VoterChange,
  type Voters,
} from '@jackdaw/raft';
import { PendingVoterChanges, type VoterChangeOptions, type VoterChangeOutcome } from './pending-voter-changes.ts';
import { QuorumTicker } from './quorum-ticker.ts';
import type { RaftStore } from './raft-store.ts';
import type { ConnectedDirectories, RaftTransport } from './raft-transport.ts';

export interface QuorumOptions {
  readonly nodeId: NodeId;
  readonly directoryId: string;
  /** Of the configuration: they count until the log says who votes. */
  readonly voters: readonly NodeId[];
  readonly store: RaftStore;
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  /** `controller.quorum.election.timeout.ms`: the shortest time without a leader before an election. */
  readonly electionTimeoutMs: number;
  /** `metadata.log.max.record.bytes.between.snapshots` */
  readonly snapshotBytes: number;
  /** `metadata.log.max.snapshot.interval.ms`: the longest time that anything new goes without a snapshot; 0 is no limit. */
  readonly snapshotIntervalMs: number;
  readonly application: QuorumApplication;
  readonly onSoftState: (state: SoftState) => void;
  /** The log has another set of voters, committed or not. */
  readonly onVoters: (voters: Voters) => void;
  /** Entries have been applied. */
  readonly onApplied: () => void;
  /** An own proposal was committed and applied here, so many milliseconds after it was made. */
  readonly onCommitted: (durationMs: number) => void;
  /** The disk failed: this node must stop. */
  readonly onFatal: (error: Error) => void;
}

/** What the committed entries are applied to. */
export interface QuorumApplication {
  /** Returns how many records the entry has. */
  apply(index: RaftIndex, term: Term, data: Uint8Array): number;
  /** Entries without data (no-ops) still move the applied index. */
  skip(index: RaftIndex, term: Term): void;
  restore(index: RaftIndex, term: Term, data: Uint8Array): void;
  /** Each step does a part. Nothing is applied before it is done. */
  snapshot(): Generator<undefined, Uint8Array>;
}

/** A proposal that this node accepted as leader and then lost: it may or may not be committed later. */
export class LeadershipLostError extends Error {
  override readonly name = 'LeadershipLostError';
}

const ticksInElectionTimeout = 20;
const ticksInHeartbeat = 3;
const kiB = 1024;
/** Those of Kafka's metrics by default. */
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
  readonly #reads = new Map<number, { resolve(): void; reject(error: Error): void }>();
  readonly #voterChanges: PendingVoterChanges;
  /** Of the log, as last told. */
  #voters: Voters | null = null;
  #transport: RaftTransport | null = null;
  #nextReadId = 1;
  #isRunning = false;
  #isClosed = false;
  #softState: SoftState = { role: 'follower', term: 0, leaderId: null };
  /** Voters that can be sent to since the start; null as soon as a leader is known, or an election was begun. */
  #reachedAtStart: Set<NodeId> | null = new Set();
  readonly #termAtStart: Term;
  readonly #lastIndexAtStart: RaftIndex;
  readonly #appended = new RateMeter(rateWindows);
  readonly #fetched = new RateMeter(rateWindows);
  #bytesSinceSnapshot = 0;
  #lastSnapshotMs: number;
  /** Set while a hand-over is waited for: another leads, or this node will never know. */
  #endHandOver: ((isDone: boolean) => void) | null = null;
  #finished: Promise<void> = Promise.resolve();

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
      electionTicks: ticksInElectionTimeout,
      heartbeatTicks: ticksInHeartbeat,
      prng: options.prng,
      storage,
      maxMessageBytes: 1024 * kiB,
      maxInflightMessages: 64,
      maxUncommittedBytes: 64 * 1024 * kiB,
      maxEntryBytes: 8 * 1024 * kiB,
    });
    const { clock, scheduler: timers } = options;
    this.#ticker = new QuorumTicker({ node: this.#node, tickMs: this.#tickMs, clock, timers, onTicks: () => this.#run() });
    this.#termAtStart = this.#node.status().term;
    this.#lastIndexAtStart = this.#node.status().lastIndex;
    this.#voterChanges = new PendingVoterChanges(options.scheduler);
  }

  get softState(): SoftState {
    return this.#softState;
  }

  /** The Raft log as it is on disk, to be looked at. */
  get storage(): QuorumOptions['store']['storage'] {
    return this.#options.store.storage;
  }

  get status(): RaftStatus {
    return this.#node.status();
  }

  /** The voters that the log holds; null while those of the configuration count. */
  get voters(): Voters | null {
    return this.#node.voters;
  }

  /** Metadata records a second that this node wrote as the leader, and that it got from another one. */
  get recordRates(): { readonly appendedPerSecond: number; readonly fetchedPerSecond: number } {
    const nowMs = this.#options.clock.monotonicMs();
    return { appendedPerSecond: this.#appended.perSecond(nowMs), fetchedPerSecond: this.#fetched.perSecond(nowMs) };
  }

  /** Milliseconds of one tick, the unit of the times in {@link status}. */
  get tickMs(): number {
    return this.#tickMs;
  }

  start(transport: RaftTransport): void {
    this.#transport = transport;
    this.#ticker.start();
    // The only voter need not wait for anybody.
    const { voters } = this.#node.status();
    if (voters.length === 1 && voters[0]?.id === this.#options.nodeId) this.#node.campaign();
    this.#run();
  }

  step(message: RaftMessage): void {
    if (this.#isClosed) return;
    this.#ticker.catchUp();
    this.#node.step(message);
    this.#run();
  }

  /**
   * Messages to this voter arrive. At the start of a cluster nobody leads it, and to wait for an election timeout would be
   * most of the start: so the lowest voter of those that reach each other asks for votes as soon as they are a majority, and
   * again with each one more. Where there is a leader, nobody answers it (pre-vote, E5), and the leader is soon heard.
   */
  onPeerReached(peer: NodeId): void {
    if (this.#isClosed || this.#reachedAtStart === null) return;
    const { term, leaderId, voters } = this.#node.status();
    const ids = voters.map(({ id }) => id);
    if (!ids.includes(this.#options.nodeId) || !ids.includes(peer)) return;
    this.#reachedAtStart.add(peer);
    if (2 * (this.#reachedAtStart.size + 1) <= ids.length) return;
    for (const other of this.#reachedAtStart) if (other < this.#options.nodeId) return;
    // An election that somebody has begun already is not disturbed.
    if (leaderId !== null || term !== this.#termAtStart) return;
    sometimes('broker: election at the start without a timeout');
    this.#node.campaign();
    this.#run();
  }

  /** The stream to a peer broke: what is in flight to it is lost. */
  onPeerBroken(peer: NodeId): void {
    if (this.#isClosed) return;
    this.#node.reportUnreachable(peer);
    // Whether a snapshot that was on its way has arrived nobody will say: ask the peer what it has, and do not wait for long.
    this.#node.reportSnapshot(peer, false);
    this.#run();
  }

  /**
   * Nothing listens at a peer's address: if it led, nobody leads, and the election timeout need not be waited for. Those that
   * are connected under its id, by their directories, run nevertheless.
   */
  onPeerGone(peer: NodeId, connected: ConnectedDirectories): void {
    if (this.#isClosed) return;
    this.#ticker.catchUp();
    this.#node.reportGone(peer, connected);
    this.#run();
  }

  /** Proposes an entry; `committed` resolves when it has been applied here, rejects when leadership is lost first. */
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

  /** Resolves when the state applied here is at least as new as the moment of the call (E6); only on the leader. */
  async confirmRead(): Promise<void> {
    const readId = this.#nextReadId++;
    this.#ticker.catchUp();
    const asked = this.#node.requestRead(readId);
    if (asked.kind !== 'accepted') throw new LeadershipLostError('this node does not lead the quorum');
    const answered = new Promise<void>((resolve, reject) => this.#reads.set(readId, { resolve, reject }));
    this.#run();
    await answered;
  }

  /** Changes who votes; only on the leader. Resolves when it is over, however it went, or the time is up. */
  async changeVoters(change: VoterChange, options: VoterChangeOptions): Promise<VoterChangeOutcome> {
    this.#ticker.catchUp();
    const outcome = this.#voterChanges.begin(this.#node, change, options);
    this.#run();
    return await outcome;
  }

  /** From now on the log says who votes: every node understands that. `data` says where the configured voters are reached. */
  keepVotersInLog(data: ReadonlyMap<NodeId, Uint8Array>): void {
    if (this.#isClosed) return;
    this.#node.keepVotersInLog(data);
    this.#run();
  }

  /** Nodes that may know who leads, beside the voters that this one knows. */
  lookAt(ids: readonly NodeId[]): void {
    this.#node.lookAt(ids);
  }

  /**
   * Gives the leadership to the voter that can take it soonest, so that a node that stops leaves no gap. Resolves once
   * another leads, at the latest after `limitMs`; at once when this node does not lead, or nobody else can, or its disk
   * failed; soon when those that could are gone too ({@link onQuorumGone}).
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

  /** Nothing listens at a majority of the voters: nobody will take the leadership over. */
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
      // A Ready is being written; what may leave before it is durable leaves now.
      for (const message of this.#node.takeMessages()) this.#transport?.send(message);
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
    }
  }

  async #handle(ready: Ready): Promise<void> {
    for (const message of ready.messages) this.#transport?.send(message);
    await this.#options.store.persist(ready);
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
    this.#tellVoters();
    for (const state of ready.voterChanges) this.#voterChanges.onUpdate(state);
    if (ready.softState !== null) this.#onSoftState(ready.softState);
    if (ready.committedEntries.length > 0 || ready.snapshot !== null) this.#options.onApplied();
  }

  #tellVoters(): void {
    const { voters } = this.#node;
    if (voters === this.#voters) return;
    this.#voters = voters;
    if (voters !== null) this.#options.onVoters(voters);
  }

  /** In slices: others have their turn between two entries, and find the metadata as one of them has left it. */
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
    for (const outcome of ready.reads) {
      const read = this.#reads.get(outcome.readId);
      this.#reads.delete(outcome.readId);
      if (outcome.index === null) read?.reject(new LeadershipLostError('leadership was lost'));
      else read?.resolve();
    }
  }

  /** What was in the log at the start is neither written nor fetched. */
  #countRecords(index: RaftIndex, records: number): void {
    if (index <= this.#lastIndexAtStart) return;
    const rate = this.#waiters.has(index) ? this.#appended : this.#fetched;
    rate.record(records, this.#options.clock.monotonicMs());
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
    const waiters = [...this.#waiters.values(), ...this.#reads.values()];
    if (waiters.length > 0) sometimes('broker: proposals were open when the quorum was lost');
    this.#waiters.clear();
    this.#reads.clear();
    for (const waiter of waiters) waiter.reject(new LeadershipLostError(reason));
  }

  /** Enough is new, or something has been new for long enough. */
  #isSnapshotDue(): boolean {
    const { snapshotBytes, snapshotIntervalMs, clock } = this.#options;
    if (this.#bytesSinceSnapshot === 0) return false;
    if (this.#bytesSinceSnapshot >= snapshotBytes || buggify('broker: metadata snapshot early')) return true;
    return snapshotIntervalMs > 0 && clock.monotonicMs() - this.#lastSnapshotMs >= snapshotIntervalMs;
  }

  /** Snapshots the application and cuts the log, but leaves slow followers some of it. */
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
    await this.#options.store.saveSnapshot(snapshot, appliedIndex - kept);
    // Another voter may lead at any time.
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

/** Entries kept behind a snapshot, so that a follower that is a little behind is not sent the whole state. */
const keptEntries = 1_000;
