/**
 * Checks that the leader has current evidence for every ISR expansion.
 *
 * - JoinsByOwnReport: a replica joins the ISR only on the basis of a position that it reported under its current broker epoch.
 *   Its position before a restart proves nothing (A14, KIP-903).
 */
import { fail } from './check.ts';
import type { GhostPartition } from './ghost-partition.ts';

/** Checks the replicas that have joined the ISR since the last call. */
export function expectJoins(ghost: GhostPartition): void {
  if (ghost.joined.length === 0) return;
  const { joined, name } = ghost;
  ghost.joined = [];
  for (const { id, leaderEpoch, brokerEpoch } of joined) {
    const leadership = ghost.leaders.get(leaderEpoch);
    // The leader stopped before the checks could observe it in this epoch.
    if (leadership === undefined) continue;
    // The follower may have restarted again before the join was committed, and so report a newer broker epoch.
    const reported = leadership.leader.follower(id)?.brokerEpoch ?? -1;
    if (reported < 0 || reported >= brokerEpoch) continue;
    fail(
      'JoinsByOwnReport',
      `${name}: node ${id} joins the ISR under ${brokerEpoch}; to ${leadership.label} it reported under ${reported}`,
    );
  }
}
