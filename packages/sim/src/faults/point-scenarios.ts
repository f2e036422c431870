/**
 * A multi-step fault in which a log is truncated and then grows back to its checkpointed recovery point with different records.
 * An isolated leader writes a batch and checkpoints a recovery point after that batch. The old leader must then replace the
 * batch with one of the same length from the new leader.
 */
import { sometimes } from '@jackdaw/base';
import type { FaultContext } from './context.ts';
import { block, when } from './scenario.ts';
import { leadAlone, logOf, recoveryPointIn, type LoneLeader } from './storage-scenarios.ts';

/** The polling interval, in virtual ms. A sync takes about half a millisecond. */
const fastPollMs = 0.1;

export function cutToPoint(context: FaultContext): void {
  const alone = leadAlone(context);
  if (alone === null) return;
  const { former, picked, sharedEnd, undo } = alone;
  when(context, {
    pollMs: fastPollMs,
    isDue: () => (logOf(former, picked)?.logEndOffset ?? 0) > sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      when(context, {
        isDue: () => recoveryPointIn(former, picked, '') === logOf(former, picked)?.logEndOffset,
        onDue: () => {
          openClients();
          meetSuccessor(context, alone, recoveryPointIn(former, picked, ''));
        },
        otherwise: () => {
          openClients();
          undo();
        },
      });
    },
    otherwise: undo,
  });
}

/** Blocks all clients from all nodes. Returns a function that unblocks them. */
function shutClients(context: FaultContext): () => void {
  const { cluster } = context;
  const hosts = [...cluster.world.clientHosts];
  return block(
    context,
    hosts.flatMap((host) => cluster.nodes.flatMap((node) => [[host, node.host] as const, [node.host, host] as const])),
  );
}

function meetSuccessor(context: FaultContext, alone: LoneLeader, point: number): void {
  const { former, picked, sharedEnd, successorRecords, undo } = alone;
  const truncations = logOf(former, picked)?.truncations ?? 0;
  when(context, {
    pollMs: fastPollMs,
    isDue: () => successorRecords() >= point - sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      undo();
      when(context, {
        isDue: () => {
          const log = logOf(former, picked);
          return log !== null && log.truncations > truncations && log.durableOffset === point;
        },
        onDue: () => {
          sometimes('fault: a log has come back to its recovery point with other records');
          openClients();
        },
        otherwise: openClients,
      });
    },
    otherwise: undo,
  });
}
