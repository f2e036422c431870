/**
 * A multi-step fault in which a truncated log grows back to its checkpointed recovery point with different records. An isolated
 * leader writes a batch and checkpoints past it. It must then replace that batch with its successor's batch of the same length.
 */
import { sometimes } from '@jackdaw/base';
import type { FaultContext } from './context.ts';
import { shut, when } from './scheme.ts';
import { leadAlone, logOf, recoveryPointIn, type LoneLeader } from './storage-schemes.ts';

/** The polling interval, in virtual ms. A sync takes about half a millisecond. */
const closelyMs = 0.1;

export function cutToPoint(context: FaultContext): void {
  const alone = leadAlone(context);
  if (alone === null) return;
  const { former, placed, sharedEnd, undo } = alone;
  when(context, {
    pollMs: closelyMs,
    isDue: () => (logOf(former, placed)?.logEndOffset ?? 0) > sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      when(context, {
        isDue: () => recoveryPointIn(former, placed, '') === logOf(former, placed)?.logEndOffset,
        onDue: () => {
          openClients();
          meetSuccessor(context, alone, recoveryPointIn(former, placed, ''));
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
  return shut(
    context,
    hosts.flatMap((host) => cluster.nodes.flatMap((node) => [[host, node.host] as const, [node.host, host] as const])),
  );
}

function meetSuccessor(context: FaultContext, alone: LoneLeader, point: number): void {
  const { former, placed, sharedEnd, successorRecords, undo } = alone;
  const truncations = logOf(former, placed)?.truncations ?? 0;
  when(context, {
    pollMs: closelyMs,
    isDue: () => successorRecords() >= point - sharedEnd,
    onDue: () => {
      const openClients = shutClients(context);
      undo();
      when(context, {
        isDue: () => {
          const log = logOf(former, placed);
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
