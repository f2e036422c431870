/**
 * RemoveRaftVoter v0: removes a voter from the metadata quorum (KIP-853). Forwarded to the quorum leader.
 */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkVoterChangeSupported } from '../core/quorum/feature-level.ts';
import { changeVoter } from './shared/voter-changes.ts';

/** Slightly longer than the leader's own timeout for the change. */
const timeoutMs = 16_000;

export const removeRaftVoterHandler = defineHandler({
  api: apis.removeRaftVoter,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => {
    const error = checkVoterChangeSupported(broker.image());
    if (error !== null) return { throttleTimeMs: 0, ...error };
    return changeVoter(broker, { id: request.voterId, votes: false }, () =>
      broker.controller.call(controllerApis.removeRaftVoter, request, timeoutMs),
    );
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});
