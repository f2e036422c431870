/**
 * Checks voter identities and voter-set changes (E8, E9).
 *
 * - StrangerIsNotCounted: a leader does not count a wiped voter's new disk before it is re-admitted.
 * - ReadmittedIsCaughtUp: a new or wiped voter is proposed only once it has the committed entries.
 * - ReadmittedInOwnTerm: a leader changes voters or identities only after committing an entry in its own term.
 * - OneVoterAtATime: consecutive voter sets differ by at most one voter.
 */
import { identitiesOfVoters, votingIds, type Entry, type Voters } from '@jackdaw/raft';
import { fail } from './check.ts';
import type { LiveNode } from './watch.ts';

/** The observed state of a voter's current disk. */
export interface VoterDisk {
  readonly directoryId: string;
  readonly lastIndex: number;
  readonly snapshotIndex: number;
}

/**
 * The maximum number of other entries that may be committed after an entry is proposed and before that entry is written to
 * disk.
 */
const toleratedEntries = 5;

export function expectNoWipedVoterCounted({ cluster, services, label }: LiveNode, committed: ReadonlyMap<number, string>): void {
  if (cluster.damaged.size === 0 || services.quorum.softState.role !== 'leader') return;
  const { peers, role, commitIndex } = services.quorum.status;
  // With a slow disk, the leader's storage may not have the committed entries yet.
  if (role !== 'leader' || services.quorum.storage.lastIndex() < commitIndex) return;
  for (const { id, directoryId, isCounted } of peers) {
    const known = committed.get(id);
    if (!isCounted || directoryId === null || known === undefined || known === directoryId) continue;
    if (identitiesOf(services.quorum, commitIndex).get(id) === directoryId) continue;
    fail('StrangerIsNotCounted', `${label} counts node ${id} with directory id ${directoryId}; ${known} is committed`);
  }
}

/**
 * Returns the voter identities according to the node's own log. The log is used because it may contain committed entries that
 * no node has applied yet, and because a voter set takes effect as soon as it is appended.
 */
function identitiesOf(
  { storage, voters }: Pick<LiveNode['services']['quorum'], 'storage' | 'voters'>,
  commitIndex: number,
): ReadonlyMap<number, string> {
  if (voters !== null) return identitiesOfVoters(voters);
  const last = Math.min(commitIndex, storage.lastIndex());
  const entries = storage.entries(storage.firstIndex(), last + 1, Number.POSITIVE_INFINITY);
  const entry = entries.findLast(({ kind }) => kind === 'identities');
  return entry?.kind === 'identities' ? entry.identities : storage.snapshotMetadata().identities;
}

export interface Proposed {
  readonly entry: Entry;
  readonly committed: ReadonlyMap<number, string>;
  readonly disks: ReadonlyMap<number, VoterDisk>;
}

/** Checks an entry, written by a leader, that changes the voter identities or the voter set. */
export function expectReadmission({ services, label }: LiveNode, { entry, committed, disks }: Proposed): void {
  const { quorum } = services;
  const { role, term, commitIndex } = quorum.status;
  if ((entry.kind !== 'identities' && entry.kind !== 'voters') || role !== 'leader' || term !== entry.term) return;
  const proposed = entry.kind === 'voters' ? identitiesOfVoters(entry.voters) : entry.identities;
  const committedTerm = quorum.storage.term(commitIndex);
  if (committedTerm !== null && committedTerm !== term) {
    const text = [...proposed].map(([id, directoryId]) => `${id} with ${directoryId}`).join();
    fail('ReadmittedInOwnTerm', `${label} proposes ${text} in term ${term}, and has committed up to term ${committedTerm}`);
  }
  const before = entry.kind === 'voters' ? votersBefore(quorum.storage, entry.index) : null;
  if (entry.kind === 'voters' && before !== null) expectOneChange(label, before, entry.voters);
  for (const [id, directoryId] of proposed) {
    const isNew = before !== null && before.get(id)?.isVacant !== false;
    const known = committed.get(id);
    if (!isNew && (known === undefined || known === directoryId)) continue;
    const disk = disks.get(id);
    if (disk === undefined || disk.directoryId !== directoryId) continue;
    if (Math.max(disk.lastIndex, disk.snapshotIndex) >= commitIndex - toleratedEntries) continue;
    fail('ReadmittedIsCaughtUp', `${label} takes node ${id} in with ${disk.lastIndex} of ${commitIndex} committed entries`);
  }
}

/** Returns the voter set in effect before `index`, or null if the log has none. */
function votersBefore(storage: LiveNode['services']['quorum']['storage'], index: number): Voters | null {
  const entries = storage.entries(storage.firstIndex(), index, Number.POSITIVE_INFINITY);
  const entry = entries.findLast(({ kind }) => kind === 'voters');
  return entry?.kind === 'voters' ? entry.voters : storage.snapshotMetadata().voters;
}

function expectOneChange(label: string, before: Voters, after: Voters): void {
  const [old, now] = [votingIds(before), votingIds(after)];
  const changed = [...old.filter((id) => !now.includes(id)), ...now.filter((id) => !old.includes(id))];
  const replaced = now.filter((id) => {
    const [was, is] = [before.get(id)?.directoryId ?? null, after.get(id)?.directoryId];
    return old.includes(id) && was !== null && was !== is;
  });
  if (changed.length + replaced.length <= 1) return;
  fail(
    'OneVoterAtATime',
    `${label} changes the voters ${old.join()} to ${now.join()}, the disks of ${replaced.join() || 'none'}`,
  );
}
