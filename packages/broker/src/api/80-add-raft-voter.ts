/** AddRaftVoter v0–1: adds a voter to the metadata quorum (KIP-853). Forwarded to the quorum leader. */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { checkVoterChangeSupported } from '../core/quorum/feature-level.ts';
import { boundedTimeoutMs } from './shared/image-waits.ts';
import { changeVoter } from './shared/voter-changes.ts';

/** Added to the request's timeout when it is forwarded, so that the quorum leader times out first and can return the reason. */
const graceMs = 1_000;

export const addRaftVoterHandler = defineHandler({
  api: apis.addRaftVoter,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => {
    const error = checkVoterChangeSupported(broker.image());
    if (error !== null) return { throttleTimeMs: 0, ...error };
    const timeoutMs = boundedTimeoutMs(request.timeoutMs) + graceMs;
    return changeVoter(broker, { id: request.voterId, votes: true }, () =>
      broker.controller.call(controllerApis.addRaftVoter, request, timeoutMs),
    );
  },
  errorResponse: (_request, error) => ({ throttleTimeMs: 0, ...error }),
});
