/**
 * Checks that the active controller is consistent with its node's Raft leadership.
 *
 * - ControllerIsOfItsTerm: a controller is built from committed state for one term, and is active only while its node is the
 *   leader of that term (E11).
 * - DecisionsAreTaken: the controller makes only proposals that its Raft node will accept. It proposes nothing during a
 *   leadership transfer, or after the node has stepped down, even if the step-down has not been announced yet.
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
    // A rejected proposal is tolerated on a leader that is not transferring leadership. It is also tolerated for a new cluster's
    // first proposal, which is made as soon as there is a leader, even during a transfer.
    if (role === 'leader' && (transferringTo === null || services.image().clusterId === null)) return;
    const state = role === 'leader' ? `it hands the quorum over to ${transferringTo}` : `it is ${role}`;
    fail('DecisionsAreTaken', `${label}: a decision of its controller was rejected in term ${term}, in which ${state}`);
  },
};
