/**
 * Checks group session timeouts against the virtual time since the coordinator last renewed each session.
 *
 * - MemberKeepsItsSession: no member is removed before its session timeout has elapsed (B19, D7).
 * - SilentMemberIsExpelled: a member is removed once its session timeout has elapsed.
 */
import type { BrokerServices } from '@jackdaw/broker';
import type { SimCluster } from '../cluster/sim-cluster.ts';
import { fail } from './check.ts';
import type { Reach } from './reach.ts';
import type { Family, LiveNode } from './watch.ts';

type Shard = BrokerServices['groups'] extends { shards(): Iterable<infer S> } ? S : never;
type Group = ReturnType<Shard['groups']> extends Iterable<infer G> ? G : never;
type Member = Group extends { readonly members: ReadonlyMap<string, infer M> } ? M : never;

interface Session {
  /** The session deadline on the coordinator's clock. */
  readonly atMs: number;
  readonly sinceMs: number;
}

const expiredMarks: ReadonlySet<string> = new Set([
  'groups: session of a member ended',
  'groups: session of a consumer ended',
  'groups: session of a share consumer ended',
  'groups: session of a streams member ended',
]);
/** Extra time that allows for slow clocks, and for the delay until the coordinator's next session check. */
const slackMs = 1_500;
const drift = 1.06;

export class GroupSessions implements Family {
  readonly #reach: Reach;
  /**
   * The keys are the members' session deadline objects. A member keeps the same deadline object even if an attempt to remove
   * the member fails.
   */
  readonly #sessions = new WeakMap<Member['session'], Session>();
  readonly #live = new Set<LiveNode>();
  #nextCheckMs = 0;

  constructor(reach: Reach) {
    this.#reach = reach;
  }

  onEvent(live: LiveNode): void {
    this.#live.add(live);
    const { nowMs } = live.cluster.world.loop;
    for (const { member } of membersOf(live)) {
      const { session } = member;
      const { atMs } = session;
      if (this.#sessions.get(session)?.atMs !== atMs) this.#sessions.set(session, { atMs, sinceMs: nowMs });
    }
  }

  onDied(live: LiveNode): void {
    this.#live.delete(live);
  }

  /** Checks a session expiry. Called after the member's deadline is cleared, but before the member is removed. */
  onMark(live: LiveNode, name: string): void {
    if (!expiredMarks.has(name)) return;
    const { nowMs } = live.cluster.world.loop;
    for (const { member, group } of membersOf(live)) {
      const session = this.#sessions.get(member.session);
      if (member.session.atMs !== Infinity || session === undefined || session.atMs === Infinity) continue;
      const leastMs = member.sessionTimeoutMs / drift - 1;
      if (nowMs - session.sinceMs >= leastMs) continue;
      const detail = `${Math.round(nowMs - session.sinceMs)} ms after it was heard; its session is ${member.sessionTimeoutMs} ms`;
      fail('MemberKeepsItsSession', `${live.label} expels ${member.memberId} of ${group} ${detail}`);
    }
  }

  onTime(cluster: SimCluster): void {
    const { nowMs } = cluster.world.loop;
    if (nowMs < this.#nextCheckMs) return;
    this.#nextCheckMs = nowMs + 100;
    for (const live of this.#live) this.#expectEnds(live, nowMs);
  }

  #expectEnds(live: LiveNode, nowMs: number): void {
    for (const { member, group } of membersOf(live)) {
      const session = this.#sessions.get(member.session);
      if (session === undefined || session.atMs === Infinity || session.atMs !== member.session.atMs || member.isNew) continue;
      // After a pause, a broker extends its members' sessions to make up for the pause.
      const silentMs = nowMs - Math.max(session.sinceMs, this.#reach.upSinceMs(live.node.id));
      if (silentMs <= member.sessionTimeoutMs * drift + slackMs) continue;
      const detail = `was not heard for ${Math.round(silentMs)} ms; its session is ${member.sessionTimeoutMs} ms`;
      fail('SilentMemberIsExpelled', `${live.label}: member ${member.memberId} of ${group} ${detail}`);
    }
  }
}

function* membersOf({ services }: LiveNode): Iterable<{ member: Member; group: string }> {
  for (const shard of services.groups.shards()) {
    if (!shard.isActive) continue;
    for (const group of shard.groups()) {
      for (const member of group.members.values()) yield { member, group: group.groupId };
    }
  }
}
