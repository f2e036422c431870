/**
 * Checks election rules by observing the quorum's messages.
 *
 * - PreVotesOfThisTerm: a node starts a term only with a majority of pre-votes for that term, or on a leadership transfer (E5,
 *   E10).
 * - LeaseIsKept: a voter that has just heard from its leader grants no pre-vote or vote, except on a leadership transfer (E5).
 */
import type { SoftState } from '@jackdaw/raft';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import type { SimProcess } from '../world/process.ts';
import type { QuorumFrame, QuorumTap } from '../world/quorum-tap.ts';
import { fail } from './check.ts';
import { votersOf } from './voter-sets.ts';
import type { Family, LiveNode } from './watch.ts';

/** The quorum messages that one process has received. */
interface Heard {
  /** Maps each term to the voters that granted a pre-vote for it. */
  readonly granted: Map<number, Set<number>>;
  /** The terms in which this process may start an election without a pre-vote, because it received a TimeoutNow message. */
  readonly transferTerms: Set<number>;
  /** The last message received from a leader, with the end of its guaranteed lease on this process's clock. */
  leader: { readonly id: number; readonly term: number; readonly leaseEndMs: number } | null;
  /**
   * Records, for each vote request, whether the request arrived at least once while no leader lease was in effect. The network
   * may deliver a request more than once.
   */
  readonly mayGrant: Map<string, boolean>;
  softState: SoftState | null;
  /** Describes a vote that was wrongly granted. Reported at the end of the event. */
  wrong: string | null;
}

/**
 * The fraction of the election timeout (20 ticks) during which the leader lease is guaranteed to hold. The rest allows for
 * rounding and for late timers.
 */
const leaseShare = 15 / 20;
/**
 * The same for a message that waited for a paused process. The process handles it first, and then counts up to seven of the ticks
 * that it missed (quorum-ticker.ts). Two more are subtracted for rounding.
 */
const leaseShareAfterPause = 11 / 20;

export class QuorumMessages implements Family {
  readonly #cluster: SimCluster;
  readonly #heard = new WeakMap<SimProcess, Heard>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    const tap: QuorumTap = {
      onSent: (process, frame) => this.#onSent(process, frame),
      onDelivered: (process, frame) => this.#onDelivered(process, frame),
    };
    cluster.world.quorumTap = tap;
  }

  onEvent(live: LiveNode): void {
    const heard = this.#heard.get(live.process);
    if (heard === undefined) return;
    if (heard.wrong !== null) fail('LeaseIsKept', `${live.label} ${heard.wrong}`);
    const { softState } = live.services.quorum;
    if (softState === heard.softState) return;
    const isNew = softState.role === 'candidate' && heard.softState?.term !== softState.term;
    heard.softState = softState;
    if (isNew) this.#expectPreVotes(live, heard, softState.term);
  }

  #expectPreVotes(live: LiveNode, { granted, transferTerms }: Heard, term: number): void {
    const voters = votersOf(live);
    const grants = granted.get(term) ?? new Set();
    for (const known of [...granted.keys()]) if (known < term) granted.delete(known);
    if (transferTerms.has(term) || (grants.size + 1) * 2 > voters.length) return;
    fail(
      'PreVotesOfThisTerm',
      `${live.label} begins term ${term}; pre-votes for it came from nodes ${[...grants].join() || 'none'}`,
    );
  }

  #heardBy(process: SimProcess): Heard {
    let heard = this.#heard.get(process);
    if (heard === undefined) {
      heard = { granted: new Map(), transferTerms: new Set(), leader: null, mayGrant: new Map(), softState: null, wrong: null };
      this.#heard.set(process, heard);
    }
    return heard;
  }

  #onDelivered(process: SimProcess, frame: QuorumFrame): void {
    const heard = this.#heardBy(process);
    const term = frame.term ?? 0;
    const isOfLeader = exists(frame.heartbeat) || exists(frame.append) || exists(frame.snapshot) || exists(frame.timeoutNow);
    if (isOfLeader) heard.leader = this.#leaderContactOf(process, { frame, term }) ?? heard.leader;
    if (exists(frame.timeoutNow)) heard.transferTerms.add(term + 1);
    if (frame.preVoteReply?.isGranted === true) {
      const grants = heard.granted.get(term) ?? new Set();
      heard.granted.set(term, grants.add(frame.from));
    }
    if (exists(frame.preVote)) this.#onVoteRequest(process, `pre-vote to node ${frame.from} in term ${term}`);
    if (frame.vote !== null && frame.vote !== undefined) {
      const request = `vote to node ${frame.from} in term ${term}`;
      if (frame.vote.isTransfer) heard.mayGrant.set(request, true);
      else this.#onVoteRequest(process, request);
    }
  }

  /** Interprets a frame as a message from the leader. Returns null if the frame is from an older term. */
  #leaderContactOf(process: SimProcess, { frame, term }: { frame: QuorumFrame; term: number }): Heard['leader'] {
    const quorum = this.#quorumOf(process);
    if (quorum === null || term < quorum.status.term) return null;
    const { plan, world } = this.#cluster;
    const share = world.loop.nowMs <= process.pausedUntilMs ? leaseShareAfterPause : leaseShare;
    const leaseMs = share * Number(plan.settings['controller.quorum.election.timeout.ms']);
    return { id: frame.from, term, leaseEndMs: process.clock.monotonicMs() + leaseMs };
  }

  #onVoteRequest(process: SimProcess, request: string): void {
    const heard = this.#heardBy(process);
    const isFree = !this.#isLeaseKnown(process, heard);
    heard.mayGrant.set(request, isFree || heard.mayGrant.get(request) === true);
  }

  /** Whether the process is the leader, or heard from its current leader within the lease. */
  #isLeaseKnown(process: SimProcess, { leader }: Heard): boolean {
    const quorum = this.#quorumOf(process);
    if (quorum === null) return false;
    const { role, leaderId, term } = quorum.status;
    if (role === 'leader') return true;
    if (leader === null || leader.id !== leaderId || leader.term !== term) return false;
    return process.clock.monotonicMs() < leader.leaseEndMs;
  }

  #onSent(process: SimProcess, frame: QuorumFrame): void {
    const isPreVote = frame.preVoteReply?.isGranted === true;
    if (!isPreVote && frame.voteReply?.isGranted !== true) return;
    const request = `${isPreVote ? 'pre-vote' : 'vote'} to node ${frame.to} in term ${frame.term ?? 0}`;
    const heard = this.#heardBy(process);
    if (heard.mayGrant.get(request) === false) {
      heard.wrong ??= `grants a ${request} within an election timeout of its leader's last word`;
    }
  }

  #quorumOf(process: SimProcess): LiveNode['services']['quorum'] | null {
    return this.#cluster.nodes.find((node) => node.process === process)?.services?.quorum ?? null;
  }
}

function exists(kind: object | null | undefined): boolean {
  return kind !== null && kind !== undefined;
}
