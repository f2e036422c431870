/**
 * Sorts outgoing messages by whether they must wait for the local write (E2).
 *
 * Sent after the write: votes and acknowledgements, which claim that something is durable. Vote requests wait too. They name
 * the end of the candidate's log, and if a crash lost that end, the votes could elect the restarted candidate with a shorter
 * log.
 *
 * Sent immediately: messages that a crash cannot invalidate. Appends may precede the leader's own write (thesis §10.2.1),
 * because the leader counts itself only afterwards. A pre-vote commits the sender to nothing.
 */

import type { NodeId } from '@jackdaw/base';
import type { RaftCore } from './core.ts';
import { maxOutboxMessages } from './limits.ts';
import type { Addressee, RaftMessage } from './messages.ts';

export function send(core: RaftCore, message: RaftMessage): void {
  const list = requiresPersistence(message) ? core.outboxAfterPersist : core.outbox;
  if (list.length < maxOutboxMessages) list.push(message);
}

/** Addresses a message to a node. `directoryId` is null if the node's directory is not known yet. */
export function toProcess(to: NodeId, directoryId: string | null): Addressee {
  return directoryId === null ? { to } : { to, toDirectoryId: directoryId };
}

function requiresPersistence(message: RaftMessage): boolean {
  switch (message.kind) {
    case 'vote':
    case 'voteReply':
    case 'appendReply':
      return true;
    case 'preVote':
    case 'preVoteReply':
    case 'append':
    case 'heartbeat':
    case 'heartbeatReply':
    case 'snapshot':
    case 'timeoutNow':
    case 'observe':
    case 'leaderHint':
      return false;
  }
}
