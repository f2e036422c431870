/**
 * Checks the active controller against the Raft leadership of its node.
 *
 * - ControllerIsOfItsTerm: a controller is active only while its node is the leader, in the term for which the controller was
 *   built from committed state (E11).
 * - DecisionsAreTaken: the controller proposes only what its Raft node will accept. It proposes nothing after a step-down, even
 *   an unannounced one, or during a leadership transfer.
 */
import { fail } from './check.ts';
import type { Family, LiveNode } from './watch.ts';

const rejectedMark = 'broker: controller begins again from what is committed';

export const controllerTerm: Family = {
  onEvent({ node, services, label }: LiveNode): void {
    const active = node.broker?.controllerTerm ?? null;
    if (active === null) return;
    const { role, term } = services.quorum.softState;
    if (role === 'leader' && term === active) return;
    fail('ControllerIsOfItsTerm', `${label} is ${role} in term ${term}, and its controller is that of term ${active}`);
  },
  onMark({ services, label }: LiveNode, name: string): void {
    if (name !== rejectedMark) return;
    const { role, term, transferringTo } = services.quorum.status;
    // The cluster's first proposal is made as soon as there is a leader, even during a transfer.
    if (role === 'leader' && (transferringTo === null || services.image().clusterId === null)) return;
    const state = role === 'leader' ? `it hands the quorum over to ${transferringTo}` : `it is ${role}`;
    fail('DecisionsAreTaken', `${label}: a decision of its controller was refused in term ${term}, in which ${state}`);
  },
};
