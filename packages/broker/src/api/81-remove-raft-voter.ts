/**
 * RemoveRaftVoter v0: removes a voter from the metadata quorum (KIP-853). Forwarded to the quorum leader.
 */
import { apis } from '@jackdaw/protocol';
import { controllerApis } from '../quorum/controller-apis.ts';
import { to } from '../security/access-guard.ts';
import { defineHandler } from './handler.ts';
import { refusalOfVoterChange } from '../quorum/feature-level.ts';
import { changeVoter } from './voter-changes.ts';

/** Slightly longer than the leader's own timeout for the change. */
const timeoutMs = 16_000;

export const removeRaftVoterHandler = defineHandler({
  api: apis.removeRaftVoter,
  access: ({ requires }) => requires(to('ALTER', 'CLUSTER')),
  handle: (broker, request) => {
    const refusal = refusalOfVoterChange(broker.image());
    if (refusal !== null) return { throttleTimeMs: 0, ...refusal };
    return changeVoter(broker, { id: request.voterId, votes: false }, () =>
      broker.controller.call(controllerApis.removeRaftVoter, request, timeoutMs),
    );
  },
  refuse: (_request, refusal) => ({ throttleTimeMs: 0, ...refusal }),
});
