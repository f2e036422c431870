/**
 * Makes voter changes safe to retry. A request is resent when the controller changes, but the old leader may already have made
 * the change, as it does when it removes itself. The new leader then reports a duplicate or unknown voter, which must count as
 * success.
 */
import type { NodeId } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { votingIds } from '@jackdaw/raft';
import { waitUntil } from '../../runtime/time/wait-until.ts';
import type { BrokerServices } from '../dispatch/broker-services.ts';

/** How long to wait for this node to learn the new voter set. */
const voterSetWaitMs = 500;
const pollIntervalMs = 20;

interface VoterChangeResult {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export interface RequestedVoterChange {
  readonly id: NodeId;
  /** True to add the voter, false to remove it. */
  readonly votes: boolean;
}

/** Sends the request and returns its response. Turns the error into success if the change took effect during this call. */
export async function changeVoter<Response extends VoterChangeResult>(
  {
    quorum,
    clock,
    timers,
  }: Pick<BrokerServices, 'clock' | 'timers'> & { readonly quorum: Pick<BrokerServices['quorum'], 'voters'> },
  { id, votes }: RequestedVoterChange,
  send: () => Promise<Response>,
): Promise<Response> {
  const isApplied = (): boolean => votingIds(quorum.voters ?? new Map()).includes(id) === votes;
  const wasApplied = isApplied();
  const response = await send();
  const isNothingToDo = response.errorCode === (votes ? ErrorCode.DUPLICATE_VOTER : ErrorCode.VOTER_NOT_FOUND);
  if (!isNothingToDo || wasApplied) return response;
  const deadlineMs = clock.monotonicMs() + voterSetWaitMs;
  const polling = { intervalMs: pollIntervalMs, isOver: () => clock.monotonicMs() >= deadlineMs };
  return (await waitUntil(timers, isApplied, polling))
    ? { ...response, errorCode: ErrorCode.NONE, errorMessage: null }
    : response;
}
