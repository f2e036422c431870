/**
 * Checks the timing of quorum leadership changes against the network's actual connectivity.
 *
 * - LeaderWithoutQuorumStepsDown: a leader that no majority could reach for an election timeout has stepped down (E5).
 * - NoTermWithoutPreVotes: a node starts a new term only if it could recently hear from a majority (pre-vote; E5).
 * - HealthyLeaderIsNotDeposed: no node starts a new term while a majority hears from the leader (lease; E5, E10).
 */
import type { SoftState } from '@jackdaw/raft';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import { isPunctual, latenessMs, type Reach } from './reach.ts';
import { votersOf } from './voter-sets.ts';
import type { Family, LiveNode } from './watch.ts';

interface Leadership {
  readonly live: LiveNode;
  readonly term: number;
  readonly sinceMs: number;
}

/** The maximum factor by which a simulated clock runs fast or slow. */
const drift = 1.06;
/** Extra time that allows for rounding, because an election timeout is measured as twenty ticks. */
const toleratedShare = 1.2;
/** The maximum time needed to reconnect after a link is restored. */
const reconnectMs = 1_000;
const transferMark = 'raft: TimeoutNow received';

export class QuorumBounds implements Family {
  readonly #reach: Reach;
  readonly #seen = new Map<LiveNode, SoftState>();
  readonly #leaderships = new Map<LiveNode, Leadership>();
  /** The time of the last leadership transfer. An election started by a transfer skips the pre-vote. */
  #transferMs = Number.NEGATIVE_INFINITY;

  constructor(reach: Reach) {
    this.#reach = reach;
  }

  onEvent(live: LiveNode): void {
    const state = live.services.quorum.softState;
    const before = this.#seen.get(live);
    if (before === state) return;
    this.#seen.set(live, state);
    const { nowMs } = live.cluster.world.loop;
    if (state.role === 'leader') {
      if (this.#leaderships.get(live)?.term !== state.term) {
        this.#leaderships.set(live, { live, term: state.term, sinceMs: nowMs });
      }
    } else this.#leaderships.delete(live);
    if (state.role === 'candidate' && (before === undefined || before.term < state.term)) this.#onCandidate(live, state.term);
  }

  onDied(live: LiveNode): void {
    this.#seen.delete(live);
    this.#leaderships.delete(live);
  }

  onMark({ cluster }: LiveNode, name: string): void {
    if (name === transferMark) this.#transferMs = cluster.world.loop.nowMs;
  }

  onTime(cluster: SimCluster): void {
    for (const leadership of this.#leaderships.values()) this.#expectContact(cluster, leadership);
  }

  #expectContact(cluster: SimCluster, { live, term, sinceMs }: Leadership): void {
    const voters = votersOf(live);
    const { id } = live.node;
    const nowMs = cluster.world.loop.nowMs;
    const limitMs = electionMs(cluster) * drift * toleratedShare + latenessMs(cluster) + 50;
    const reach = this.#reach;
    if (nowMs - Math.max(sinceMs, reach.upSinceMs(id)) <= limitMs) return;
    const silent = voters.filter((voter) => voter !== id && nowMs - reach.silentSinceMs(voter, id) > limitMs);
    if ((voters.length - silent.length) * 2 > voters.length) return;
    // With a slow disk, the driver may not have published the state machine's step-down yet.
    if (live.services.quorum.status.role !== 'leader') return;
    const detail = `leads in term ${term}, and nodes ${silent.join()} cannot have reached it for ${Math.round(limitMs)} ms`;
    fail('LeaderWithoutQuorumStepsDown', `${live.label} ${detail}`);
  }

  #onCandidate(live: LiveNode, term: number): void {
    const { cluster, node } = live;
    const { nowMs } = cluster.world.loop;
    const voters = votersOf(live);
    const reach = this.#reach;
    // Resample, because a voter may have resumed and granted its pre-vote since the last sample.
    reach.sample();
    const sinceMs = nowMs - 2 * electionMs(cluster) * drift - latenessMs(cluster);
    if (this.#transferMs > sinceMs) return;
    const silent = voters.filter((id) => id !== node.id && reach.silentSinceMs(id, node.id) < sinceMs);
    if ((voters.length - silent.length) * 2 <= voters.length) {
      fail(
        'NoTermWithoutPreVotes',
        `${live.label} begins term ${term}; nodes ${silent.join()} cannot have granted it a pre-vote`,
      );
    }
    if (isPunctual(cluster)) this.#expectNoHealthyLeader(live, term);
  }

  #expectNoHealthyLeader(live: LiveNode, term: number): void {
    const { cluster, node } = live;
    const voters = votersOf(live);
    const reach = this.#reach;
    const sinceMs = cluster.world.loop.nowMs - 1.5 * electionMs(cluster) * drift;
    for (const { live: leader, term: leaderTerm, sinceMs: leaderSinceMs } of this.#leaderships.values()) {
      if (leaderTerm !== term - 1 || leader === live || leaderSinceMs > sinceMs) continue;
      const loyal = voters.filter((id) => id !== node.id && reach.healthySinceMs(leader.node.id, id) < sinceMs - reconnectMs);
      if ((voters.length - loyal.length) * 2 > voters.length) continue;
      const detail = `begins term ${term}, while nodes ${loyal.join()} hear ${leader.label}, which leads in term ${leaderTerm}`;
      fail('HealthyLeaderIsNotDeposed', `${live.label} ${detail}`);
    }
  }
}

function electionMs({ plan }: SimCluster): number {
  return Number(plan.settings['controller.quorum.election.timeout.ms']);
}
