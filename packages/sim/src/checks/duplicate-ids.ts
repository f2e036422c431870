/**
 * Checks that a second process cannot take over a running node's id.
 *
 * - NodeKeepsItsId: while the original process runs, a duplicate is neither registered as the broker nor recorded as the voter
 *   (E9, E13).
 */
import { fail } from './check.ts';
import type { Family } from './watch.ts';

export const duplicateIds: Family = {
  onEvent: () => undefined,
  onTime: (cluster) => {
    for (const { node, duplicate } of cluster.duplicates) {
      const process = duplicate.services;
      if (!node.isRunning || !duplicate.isRunning || process === null) continue;
      const registered = cluster.image?.brokers.get(node.id)?.incarnationId;
      if (registered === process.incarnationId) fail('NodeKeepsItsId', `${duplicate.host} is registered as broker ${node.id}`);
      const voter = cluster.controller?.services?.quorum.voters?.get(node.id);
      const { directoryId } = process.quorum.status;
      const isCopy = node.services?.quorum.status.directoryId === directoryId;
      if (!isCopy && voter?.directoryId === directoryId) fail('NodeKeepsItsId', `${duplicate.host} votes as node ${node.id}`);
    }
  },
};
