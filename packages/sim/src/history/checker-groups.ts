/**
 * History rules for a consumer group's partition ownership and committed offsets.
 *
 * Each generation assigns a partition to one member (D5). A commit from a superseded generation is rejected (D1). Acknowledged
 * offsets never decrease (D2), with one exception: a commit whose outcome is unknown may arrive at any time during its
 * generation, and overwrite a newer offset.
 */
import type { HistoryIndex, Rule } from './checker-index.ts';
import { trimmedTo } from './checker-index.ts';
import type { GroupCommitted, GroupRead, Key, Owned } from './history.ts';
import type { Report } from './violation.ts';

export const groupRules: readonly Rule[] = [expectOneOwner, expectCommits, expectNothingSkipped];

function expectOneOwner({ others }: HistoryIndex, report: Report): void {
  const owners = new Map<string, string>();
  for (const { event } of others) {
    if (event.op !== 'own') continue;
    for (const key of event.keys) {
      const line = `${event.group} generation ${event.generation}: ${key}`;
      const member = event.instanceId ?? event.process;
      const owner = owners.get(line) ?? member;
      if (owner !== member) report('double-owner', `${line} belongs to ${owner} and to ${event.process}`);
      owners.set(line, owner);
    }
  }
}

interface Attempt {
  readonly generation: number;
  readonly offset: number;
  /** The number of other commits that had already been acknowledged when this commit was sent. */
  readonly sentAfter: number;
  /** The position of this commit when all commits are ordered by the time of their acknowledgement. */
  readonly acknowledgedAs: number;
}

/** Tracks the values that a group's committed offset for one partition may have. */
class Offsets {
  #acknowledgements = 0;
  #settled: Attempt = { generation: -1, offset: -1, sentAfter: 0, acknowledgedAs: 0 };
  #open: Attempt[] = [];
  /**
   * The acknowledged commits that were in flight at the same time as the latest commit. The order in which the coordinator
   * applied them is unknown.
   */
  #rivals: Attempt[] = [];

  invoke({ generation, offset }: GroupCommitted): void {
    this.#open.push({ generation, offset, sentAfter: this.#acknowledgements, acknowledgedAs: Number.POSITIVE_INFINITY });
  }

  /**
   * Records an acknowledged commit. `lastWritten` is the last generation that is known to be in the log, because a member
   * received an assignment in that generation.
   *
   * A later generation may exist only in the coordinator's memory. As in Kafka, a member can commit offsets in such a
   * generation, even though the next coordinator will resume from the previous generation.
   */
  ok(event: GroupCommitted, lastWritten: number): void {
    const sent = this.#take(event);
    // A late acknowledgement: a later, persisted generation has already superseded this commit.
    if (sent === undefined) return;
    const { generation, sentAfter } = sent;
    const attempt = { ...sent, acknowledgedAs: ++this.#acknowledgements };
    const isRacing = this.#settled.acknowledgedAs > sentAfter;
    if (isRacing && generation < this.#settled.generation) {
      // This commit was acknowledged late, after a commit from a newer generation. If that generation was never persisted, it may
      // have been lost, so this commit's offset remains a possible value.
      if (this.#settled.generation > lastWritten) this.#rivals.push(attempt);
      return;
    }
    this.#settled = attempt;
    this.#rivals = this.#rivals.filter(({ acknowledgedAs }) => acknowledgedAs > sentAfter);
    this.#open = this.#open.filter((other) => other.generation >= Math.min(generation, lastWritten));
  }

  fail(event: GroupCommitted): void {
    this.#take(event);
  }

  get possible(): number[] {
    return [this.#settled, ...this.#rivals, ...this.#open].map(({ offset }) => offset);
  }

  #take({ generation, offset }: GroupCommitted): Attempt | undefined {
    const at = this.#open.findIndex((other) => other.generation === generation && other.offset === offset);
    return at < 0 ? undefined : this.#open.splice(at, 1)[0];
  }
}

interface GroupState {
  /** The last generation in which a member received an assignment. This generation is known to have been written to the log. */
  generation: number;
  readonly offsets: Map<Key, Offsets>;
  /**
   * The pending commits, keyed by process and partition. Each entry records the lowest offset allowed for the commit, and
   * whether the commit's generation was already stale.
   */
  readonly commits: Map<string, { readonly floor: number; readonly isStale: boolean }>;
  /**
   * The pending offset fetches, keyed by process and partition. Each entry holds the offsets that the fetch is allowed to
   * return.
   */
  readonly fetches: Map<string, { readonly key: Key; readonly allowed: Set<number> }>;
}

function expectCommits({ others }: HistoryIndex, report: Report): void {
  const groups = new Map<string, GroupState>();
  for (const { event } of others) {
    if (event.op !== 'own' && event.op !== 'group-commit' && event.op !== 'group-read') continue;
    const state = stateOf(groups, event.group);
    if (event.op === 'own') state.generation = Math.max(state.generation, event.generation);
    else if (event.op === 'group-commit') checkCommit(state, event, report);
    else checkRead(state, event, report);
  }
}

function stateOf(groups: Map<string, GroupState>, group: string): GroupState {
  let state = groups.get(group);
  if (state === undefined) {
    state = { generation: -1, offsets: new Map(), commits: new Map(), fetches: new Map() };
    groups.set(group, state);
  }
  return state;
}

function offsetsOf(state: GroupState, key: Key): Offsets {
  let offsets = state.offsets.get(key);
  if (offsets === undefined) {
    offsets = new Offsets();
    state.offsets.set(key, offsets);
  }
  return offsets;
}

function checkCommit(state: GroupState, event: GroupCommitted, report: Report): void {
  const { type, process, group, key, offset, generation } = event;
  const offsets = offsetsOf(state, key);
  const line = `${process} ${key}`;
  const what = `${group}: ${process} of generation ${generation} committed ${offset} for ${key}`;
  if (type === 'invoke') {
    state.commits.set(line, { floor: Math.min(...offsets.possible), isStale: generation < state.generation });
    offsets.invoke(event);
    for (const fetch of state.fetches.values()) if (fetch.key === key) fetch.allowed.add(offset);
  } else if (type === 'fail') offsets.fail(event);
  else if (type === 'ok') {
    const begun = state.commits.get(line);
    if (begun?.isStale === true) report('stale-commit', `${what}, after a later generation had begun`);
    else if (begun !== undefined && offset < begun.floor) report('commit-went-back', `${what}, after ${begun.floor}`);
    offsets.ok(event, state.generation);
  }
}

function checkRead(state: GroupState, { type, process, group, key, offset }: GroupRead, report: Report): void {
  const line = `${process} ${key}`;
  if (type === 'invoke') {
    state.fetches.set(line, { key, allowed: new Set(offsetsOf(state, key).possible) });
    return;
  }
  const allowed = state.fetches.get(line)?.allowed;
  if (allowed === undefined || allowed.has(offset)) return;
  report('lost-commit', `${group}: ${process} read ${offset} for ${key}, expected ${[...allowed].join(' or ')}`);
}

/** Checks that a partition's new owner starts at or before the group's committed offset, so that no record is skipped. */
function expectNothingSkipped(index: HistoryIndex, report: Report): void {
  const offsets = new Map<string, Offsets>();
  const generations = new Map<string, number>();
  const starts: { readonly at: number; readonly own: Owned; readonly key: Key; readonly start: number }[] = [];
  for (const { at, event } of index.others) {
    if (event.op === 'group-commit') {
      const line = `${event.group} ${event.key}`;
      const known = offsets.get(line) ?? new Offsets();
      offsets.set(line, known);
      if (event.type === 'ok') known.ok(event, generations.get(event.group) ?? -1);
      else if (event.type !== 'info') known[event.type](event);
    } else if (event.op === 'own') {
      generations.set(event.group, Math.max(event.generation, generations.get(event.group) ?? -1));
      for (const key of event.keys) {
        const possible = offsets.get(`${event.group} ${key}`)?.possible ?? [];
        starts.push({ at, own: event, key, start: Math.max(0, ...possible) });
      }
    }
  }
  for (const { at, own, key, start } of starts) {
    const { reader } = own;
    const first = index.readers.get(reader)?.find((one) => one.key === key && (one.poll?.records.length ?? 0) > 0);
    const offset = first?.poll?.records[0]?.[0];
    if (offset === undefined || first === undefined || first.at < at) continue;
    const from = Math.max(start, trimmedTo(index, key, first.at));
    const skipped = index.keys.get(key)?.readOffsets.find((one) => one >= from && one < offset);
    if (skipped !== undefined)
      report('group-skip', `${reader} began ${key} at ${offset} and not at ${skipped}; committed: ${start}`);
  }
}
