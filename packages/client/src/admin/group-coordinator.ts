/**
 * Sends an admin request to a group's coordinator.
 */
import type { Cluster } from '../cluster.ts';

/** Runs `call` against the group's coordinator, and looks the coordinator up again after each failure. */
export function atCoordinator<T>(cluster: Cluster, groupId: string, call: (nodeId: number) => Promise<T>): Promise<T> {
  return cluster.retrying(
    async () => {
      try {
        return await call(await cluster.coordinatorOf('group', groupId));
      } catch (error) {
        cluster.forgetCoordinator('group', groupId);
        throw error;
      }
    },
    { what: `group ${groupId}` },
  );
}
