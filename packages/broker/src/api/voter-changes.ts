/**
 * Makes voter changes safe to retry. A request is resent when the controller changes, but the old leader may already have made
 * the change, as it does when it removes itself. The new leader then reports a duplicate or unknown voter, which must count as
 * success.
 */
import type { NodeId } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { votingIds } from '@jackdaw/raft';
import type { BrokerServices } from './broker-services.ts';

/** How long to wait for this node to learn the new voter set. */
const patienceMs = 500;
const pauseMs = 20;

interface Verdict {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export interface WantedVoter {
  readonly id: NodeId;
  /** True to add the voter, false to remove it. */
  readonly votes: boolean;
}

/** Sends the request and returns its response. Turns the error into success if the change took effect during this call. */
export async function changeVoter<Answer extends Verdict>(
  { quorum, timers }: Pick<BrokerServices, 'timers'> & { readonly quorum: Pick<BrokerServices['quorum'], 'voters'> },
  { id, votes }: WantedVoter,
  ask: () => Promise<Answer>,
): Promise<Answer> {
  const isSo = (): boolean => votingIds(quorum.voters ?? new Map()).includes(id) === votes;
  const wasSo = isSo();
  const answer = await ask();
  const isNothingToDo = answer.errorCode === (votes ? ErrorCode.DUPLICATE_VOTER : ErrorCode.VOTER_NOT_FOUND);
  if (!isNothingToDo || wasSo) return answer;
  for (let waitedMs = 0; !isSo() && waitedMs < patienceMs; waitedMs += pauseMs) {
    await new Promise<void>((resolve) => void timers.setTimer(pauseMs, resolve));
  }
  return isSo() ? { ...answer, errorCode: ErrorCode.NONE, errorMessage: null } : answer;
}
