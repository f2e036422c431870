/**
 * Checks the partition changes that carry out a verdict on a sick broker (A31), without using the controller's own rules.
 *
 * - VerdictOnlyShrinks: only sidelined brokers leave the ISR, no replica joins it, and the leader is one of its members.
 * - VerdictKeepsMinimum: an ISR that shrinks keeps two members and min.insync.replicas.
 * - VerdictKeepsSpread: an ISR that spanned several racks or machines still does.
 */
import { leaderRecovering, type BrokerRegistration } from '@jackdaw/metadata';
import type { Entry } from '@jackdaw/raft';
import { fail } from './check.ts';
import type { MoveStep } from './move-safety.ts';
import type { LiveNode } from './watch.ts';

type Brokers = ReadonlyMap<number, Pick<BrokerRegistration, 'rack' | 'machine' | 'sideline'>>;

export function expectSafeVerdict({ name, before, after, minIsr }: MoveStep, brokers: Brokers): void {
  const detail = `${name}: leader ${before.leader} and ISR ${before.isr.join()} became ${after.leader} and ${after.isr.join()}`;
  // The same change may complete a reassignment. The replicas that it removes are checked by `expectMove`.
  const removed = before.isr.filter((id) => !after.isr.includes(id) && after.replicas.includes(id));
  const isClean =
    after.isr.includes(after.leader) &&
    after.isr.every((id) => before.isr.includes(id)) &&
    (after.leaderRecoveryState !== leaderRecovering || before.leaderRecoveryState === leaderRecovering);
  if (!isClean || removed.some((id) => brokers.get(id)?.sideline === null)) fail('VerdictOnlyShrinks', detail);
  if (removed.length === 0) return;
  if (after.isr.length < 2 || after.isr.length < minIsr) fail('VerdictKeepsMinimum', `${detail}, with min ISR ${minIsr}`);
  for (const site of ['rack', 'machine'] as const) {
    const spansSeveral = (ids: readonly number[]): boolean => new Set(ids.map((id) => brokers.get(id)?.[site])).size > 1;
    if (spansSeveral(before.isr) && !spansSeveral(after.isr)) fail('VerdictKeepsSpread', `${detail}, which share a ${site}`);
  }
}

const verdictMarks: ReadonlySet<string> = new Set([
  'controller: sidelined broker removed from an ISR',
  'controller: sidelined leader stays as a follower',
  'controller: silent broker fenced',
]);
const rejectedMark = 'broker: controller begins again from what is committed';

/**
 * Identifies the Raft entries that carry out verdicts, by the coverage points that the controller hits while it builds them.
 * Their records look like those of fencing and lag eviction, which may take an ISR below the minimum.
 */
export class VerdictEntries {
  /** For each term, the indexes of the controller's proposals that directly precede such an entry. */
  readonly #predecessors = new Map<number, readonly number[]>();

  onMark({ services }: LiveNode, name: string): void {
    if (name === rejectedMark) this.#predecessors.delete(services.quorum.softState.term);
    const image = verdictMarks.has(name) ? services.controllerImage() : null;
    if (image === null) return;
    const { term } = services.quorum.softState;
    this.#predecessors.set(term, [...(this.#predecessors.get(term) ?? []), image.appliedIndex]);
  }

  /** Returns whether the entry carries out a verdict. Must be called for each committed entry with records, in order. */
  take({ term, index }: Entry): boolean {
    const pending = this.#predecessors.get(term) ?? [];
    const later = pending.filter((predecessor) => predecessor >= index);
    this.#predecessors.set(term, later);
    return later.length < pending.length;
  }
}
