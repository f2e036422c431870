/**
 * Checks Raft's safety properties for the metadata quorum, using the state on the voters' disks.
 *
 * - ElectionSafety: each term has at most one leader process, with durable votes from a majority. A wiped voter's new disk does
 *   not count until it is re-admitted (E9).
 * - LogMatching: an index and term identify the same entry and predecessor on every disk.
 * - LeaderCompleteness: a new leader has every entry committed in earlier terms.
 * - StateMachineSafety: all nodes apply the same entry at each index.
 * - MajorityIsDurable: an applied entry is on the disks of a majority (E2).
 * - VoteOncePerTerm: a disk votes for one candidate per term, across restarts.
 * - PersistedSurvives: persisted entries and the term survive a restart.
 * - VoteForUpToDate: no node votes for a candidate whose log is behind its own (E4).
 * - CommitOfOwnTerm: a leader advances its commit index only to entries of its own term (E3).
 * - OwnTermEntriesStay: entries of a node's current term are not truncated during that term (E1, E10).
 * - MonotonicCommit: within one process, the applied index and the persisted commit index never decrease.
 */
import { identitiesOfVoters, type Entry, type HardState, type SoftState } from '@jackdaw/raft';
import { fail } from './check.ts';
import { hashStart, mixBytes, mixNumber, mixText } from './hash.ts';
import { expectNoWipedVoterCounted, expectReadmission } from './raft-identities.ts';
import { setsAround, votersOf } from './voter-sets.ts';
import type { Family, LiveNode } from './watch.ts';

/** The observed content of a voter's disk. */
interface Disk {
  readonly directoryId: string;
  hardState: HardState;
  /** The term of the entry at each index, up to `lastIndex`. */
  readonly terms: number[];
  lastIndex: number;
  snapshotIndex: number;
}

interface SeenNode {
  readonly disk: Disk;
  softState: SoftState;
  applied: number;
  /** The commit index when this node became the leader. */
  commitAtElection: number;
}

interface CommittedEntry {
  readonly term: number;
  /** An upper bound on the Raft term in which the entry was committed. */
  readonly committedBy: number;
}

export class RaftSafety implements Family {
  /** Called once for each log index, in order. The entry that is passed comes from the first node to apply that index. */
  readonly #onCommitted: (entry: Entry, live: LiveNode) => void;
  readonly #seen = new Map<LiveNode, SeenNode>();
  readonly #disks = new Map<number, Disk>();
  readonly #committed: CommittedEntry[] = [{ term: 0, committedBy: 0 }];
  /**
   * Maps an index, and then a term, to a hash. The hash covers the entry with that index and term, and the term of the
   * preceding entry.
   */
  readonly #entries: Map<number, number>[] = [];
  readonly #leaders = new Map<number, string>();
  readonly #votes = new Map<string, number>();
  /** The committed directory id of each voter (E9). */
  #identities: ReadonlyMap<number, string> = new Map();

  constructor(onCommitted: (entry: Entry, live: LiveNode) => void) {
    this.#onCommitted = onCommitted;
  }

  onStarted(live: LiveNode): void {
    const { quorum } = live.services;
    const { directoryId } = quorum.status;
    const known = this.#disks.get(live.node.id);
    const { storage } = quorum;
    if (known?.directoryId === directoryId && !isDamaged(live)) this.#expectSurvived(live, known);
    const disk = { directoryId, hardState: { term: 0, vote: null, commitIndex: 0 }, terms: [], lastIndex: 0, snapshotIndex: 0 };
    disk.lastIndex = storage.firstIndex() - 1;
    this.#disks.set(live.node.id, disk);
    this.#seen.set(live, { disk, softState: { role: 'follower', term: 0, leaderId: null }, applied: 0, commitAtElection: 0 });
  }

  onEvent(live: LiveNode): void {
    const seen = this.#seen.get(live);
    if (seen === undefined) return;
    const { divergence } = live.services.quorum;
    if (divergence !== null)
      fail('LeaderCompleteness', `leader ${divergence.leaderId} lacks entries that ${live.label} has committed`);
    const { quorum } = live.services;
    this.#checkDisk(live, seen.disk);
    if (quorum.softState !== seen.softState) this.#onSoftState(live, seen, quorum.softState);
    const applied = live.services.image().appliedIndex;
    if (applied !== seen.applied) this.#onApplied(live, seen, applied);
    expectNoWipedVoterCounted(live, this.#identities);
  }

  /** Samples the disk once more, because state persisted during the final event may already have been acknowledged. */
  onDied(live: LiveNode): void {
    const seen = this.#seen.get(live);
    this.#seen.delete(live);
    if (seen !== undefined) this.#checkDisk(live, seen.disk);
  }

  #checkDisk(live: LiveNode, disk: Disk): void {
    const { storage } = live.services.quorum;
    const hardState = storage.initialState();
    if (hardState !== disk.hardState) this.#onHardState(live, disk, hardState);
    const last = storage.lastIndex();
    if (last === disk.lastIndex && (storage.term(last) ?? 0) === (disk.terms[last] ?? storage.term(last) ?? 0)) return;
    this.#onEntries(live, disk, last);
  }

  #onHardState(live: LiveNode, disk: Disk, hardState: HardState): void {
    const { term, vote, commitIndex } = hardState;
    const before = disk.hardState;
    disk.hardState = hardState;
    if (term < before.term) fail('PersistedSurvives', `${live.label}: the term fell from ${before.term} to ${term}`);
    if (commitIndex < before.commitIndex) {
      fail('MonotonicCommit', `${live.label}: the commit index fell from ${before.commitIndex} to ${commitIndex}`);
    }
    if (vote === null || isDamaged(live)) return;
    const key = `${disk.directoryId}@${term}`;
    const known = this.#votes.get(key);
    if (known !== undefined && known !== vote) {
      fail('VoteOncePerTerm', `${live.label} voted for ${known} and for ${vote} in term ${term}`);
    }
    this.#votes.set(key, vote);
    if (vote !== before.vote || term !== before.term) this.#expectUpToDate(live, disk, { term, candidate: vote });
  }

  /** Checks that the candidate's log is up to date. A candidate persists its log before it requests votes. */
  #expectUpToDate({ cluster, node, label }: LiveNode, own: Disk, { term, candidate }: { term: number; candidate: number }): void {
    const its = this.#disks.get(candidate);
    const ownTerm = own.terms[own.lastIndex] ?? 0;
    if (candidate === node.id || its === undefined || its.hardState.term > term || ownTerm >= term) return;
    if (cluster.damaged.has(candidate) || cluster.damaged.has(node.id)) return;
    const itsTerm = its.lastIndex === 0 ? 0 : its.terms[its.lastIndex];
    // The candidate's last entry came from a snapshot, so its term is unknown here.
    if (itsTerm === undefined) return;
    if (itsTerm > ownTerm || (itsTerm === ownTerm && its.lastIndex >= own.lastIndex) || its.lastIndex <= its.snapshotIndex)
      return;
    const logs = `whose log ends with ${its.lastIndex} of term ${itsTerm}; its own with ${own.lastIndex} of term ${ownTerm}`;
    fail('VoteForUpToDate', `${label} votes in term ${term} for node ${candidate}, ${logs}`);
  }

  #onEntries(live: LiveNode, disk: Disk, last: number): void {
    const { storage } = live.services.quorum;
    const first = storage.firstIndex();
    disk.snapshotIndex = storage.snapshotMetadata().index;
    let from = Math.min(disk.lastIndex, last) + 1;
    while (from > first && disk.terms[from - 1] !== storage.term(from - 1)) from--;
    from = Math.max(from, first);
    this.#expectOwnTermStays(live, disk, from);
    disk.lastIndex = last;
    disk.terms.length = Math.min(disk.terms.length, last + 1);
    if (from > last) return;
    let before = storage.term(from - 1) ?? 0;
    for (const entry of storage.entries(from, last + 1, Number.POSITIVE_INFINITY)) {
      this.#expectMatching(live, entry, before);
      expectReadmission(live, { entry, committed: this.#identities, disks: this.#disks });
      disk.terms[entry.index] = entry.term;
      before = entry.term;
    }
  }

  /**
   * Checks that overwriting the log from index `from` does not remove any entry of the current term. Such entries came from the
   * term's only leader, so they cannot conflict.
   */
  #expectOwnTermStays({ cluster, node, label, services }: LiveNode, disk: Disk, from: number): void {
    const { term } = disk.hardState;
    const { storage } = services.quorum;
    if ((storage.term(storage.lastIndex()) ?? 0) > term) return;
    if (from > disk.lastIndex || disk.terms[disk.lastIndex] !== term || cluster.damaged.has(node.id)) return;
    fail('OwnTermEntriesStay', `${label} in term ${term} drops its entries of this term, from ${from} to ${disk.lastIndex}`);
  }

  #expectMatching(live: LiveNode, entry: Entry, termBefore: number): void {
    const { index, term } = entry;
    const byTerm = (this.#entries[index] ??= new Map());
    const value = mixNumber(contentHash(entry), termBefore);
    const known = byTerm.get(term);
    if (known === undefined) byTerm.set(term, value);
    else if (known !== value) fail('LogMatching', `the entry ${index} of term ${term} differs on ${live.label}`);
  }

  #onSoftState(live: LiveNode, seen: SeenNode, state: SoftState): void {
    const { role, term } = state;
    const isNew = role === 'leader' && (seen.softState.role !== 'leader' || seen.softState.term !== term);
    seen.softState = state;
    if (!isNew) return;
    seen.commitAtElection = live.services.quorum.status.commitIndex;
    const known = this.#leaders.get(term);
    if (known !== undefined && known !== live.label) fail('ElectionSafety', `${known} and ${live.label} lead in term ${term}`);
    this.#leaders.set(term, live.label);
    this.#expectVotes(live, term);
    this.#expectComplete(live, term);
  }

  #expectVotes(live: LiveNode, term: number): void {
    const voters = votersOf(live);
    const votes = voters.filter((id) => {
      const hardState = this.#countedDisk(live, id)?.hardState;
      return hardState !== undefined && (hardState.term > term || (hardState.term === term && hardState.vote === live.node.id));
    });
    if (votes.length * 2 > voters.length) return;
    fail('ElectionSafety', `${live.label} leads in term ${term} by the durable votes of ${votes.join() || 'nobody'}`);
  }

  /**
   * Returns a voter's disk. Returns undefined if the voter's original disk was wiped and the quorum has not yet re-admitted the
   * voter with its new disk (E9).
   */
  #countedDisk({ cluster }: LiveNode, id: number): Disk | undefined {
    const disk = this.#disks.get(id);
    const identity = this.#identities.get(id);
    const isStrange = disk !== undefined && identity !== undefined && identity !== disk.directoryId;
    return isStrange && cluster.damaged.has(id) ? undefined : disk;
  }

  #expectComplete(live: LiveNode, term: number): void {
    const { storage } = live.services.quorum;
    const last = this.#committed.length - 1;
    for (let index = storage.firstIndex(); index <= last; index++) {
      const committed = this.#committed[index] as CommittedEntry;
      if (committed.committedBy >= term || storage.term(index) === committed.term) continue;
      fail('LeaderCompleteness', `${live.label} leads in term ${term} without the committed entry ${index}`);
    }
  }

  #onApplied(live: LiveNode, seen: SeenNode, applied: number): void {
    if (applied < seen.applied) fail('MonotonicCommit', `${live.label}: applied ${seen.applied}, then ${applied}`);
    const { storage } = live.services.quorum;
    if (applied > storage.lastIndex()) fail('StateMachineSafety', `${live.label} applied ${applied}, which is not in its log`);
    for (let index = Math.max(seen.applied + 1, storage.firstIndex()); index <= applied; index++) {
      const term = storage.term(index);
      const known = this.#committed[index];
      if (known === undefined) this.#commit(live, index, term ?? -1);
      else if (known.term !== term) {
        fail('StateMachineSafety', `${live.label} applied ${index} of term ${term}; others applied that of term ${known.term}`);
      }
    }
    seen.applied = applied;
    if (seen.softState.role === 'leader') this.#expectOwnTermCommit(live, seen);
    if (applied >= this.#committed.length) fail('StateMachineSafety', `${live.label} applied ${applied}, which is in no log`);
  }

  /** Checks that a leader commits by counting replicas only for entries of its own term (E3). */
  #expectOwnTermCommit({ services: { quorum }, label }: LiveNode, { softState, commitAtElection }: SeenNode): void {
    const { commitIndex, term } = quorum.status;
    const committedTerm = quorum.storage.term(commitIndex);
    if (commitIndex <= commitAtElection || term !== softState.term || committedTerm === null || committedTerm === term) return;
    fail('CommitOfOwnTerm', `${label} leads in term ${term} and commits entry ${commitIndex} of term ${committedTerm} by itself`);
  }

  #commit(live: LiveNode, index: number, term: number): void {
    const { storage } = live.services.quorum;
    const [entry] = storage.entries(index, index + 1, Number.POSITIVE_INFINITY);
    if (entry === undefined || index !== this.#committed.length) {
      fail('StateMachineSafety', `${live.label} applied ${index} after ${this.#committed.length - 1}`);
    }
    this.#committed.push({ term, committedBy: storage.initialState().term });
    this.#expectMajority(live, index, term);
    if (entry.kind === 'identities') this.#identities = new Map(entry.identities);
    if (entry.kind === 'voters') this.#identities = identitiesOfVoters(entry.voters);
    this.#onCommitted(entry, live);
  }

  #expectMajority(live: LiveNode, index: number, term: number): void {
    const holdersAmong = (voters: readonly number[]): number => {
      const disks = voters.map((id) => this.#countedDisk(live, id));
      return disks.filter((disk) => disk !== undefined && (disk.terms[index] === term || disk.snapshotIndex >= index)).length;
    };
    const voters = votersOf(live);
    if (holdersAmong(voters) * 2 > voters.length) return;
    // The voter set may have been different when the entry was committed.
    for (const ids of setsAround(live, index)) if (holdersAmong(ids) * 2 > ids.length) return;
    const holders = holdersAmong(voters);
    fail('MajorityIsDurable', `${live.label} applied ${index}, which is on ${holders} of ${voters.length} disks`);
  }

  #expectSurvived(live: LiveNode, before: Disk): void {
    const { storage } = live.services.quorum;
    const { term } = storage.initialState();
    if (term < before.hardState.term) {
      fail('PersistedSurvives', `${live.label}: term ${before.hardState.term} was on disk, now it is ${term}`);
    }
    const last = Math.min(before.lastIndex, before.terms.length - 1);
    for (let index = Math.max(storage.firstIndex(), 1); index <= last; index++) {
      const had = before.terms[index];
      // A write that was in progress during the crash may have replaced the entry with one from a newer leader.
      if (had === undefined || (storage.term(index) ?? -1) >= had) continue;
      if (this.#isReplaced(storage.term(storage.lastIndex()) ?? 0, had)) return;
      fail('PersistedSurvives', `${live.label}: the entry ${index} of term ${had} was on disk and is not there any more`);
    }
  }

  /**
   * Whether a write that was in progress during the crash may have truncated the log to make room for a newer leader's entries.
   */
  #isReplaced(lastTerm: number, had: number): boolean {
    return lastTerm > had;
  }
}

function isDamaged({ cluster, node }: LiveNode): boolean {
  return cluster.damaged.has(node.id);
}

function contentHash(entry: Entry): number {
  const kind = mixText(hashStart, entry.kind);
  if (entry.kind === 'normal') return mixBytes(kind, entry.data);
  if (entry.kind === 'noop') return kind;
  let hash = kind;
  const directories = entry.kind === 'voters' ? identitiesOfVoters(entry.voters) : entry.identities;
  for (const [id, directoryId] of directories) hash = mixText(mixNumber(hash, id), directoryId);
  return hash;
}
