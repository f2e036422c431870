/**
 * DescribeQuorum v0–2: returns the metadata quorum's voters and observers, and their replication progress.
 *
 * Only the quorum leader has this information, so any broker forwards the request to it (quorum/describe-quorum.ts). Only
 * `__cluster_metadata`-0 can be described.
 */
import { apis, errorName } from '@jackdaw/protocol';
import { controllerApis } from '../core/quorum/controller-apis.ts';
import { to } from '../core/security/access-guard.ts';
import { defineHandler } from './dispatch/handler.ts';
import { controllerTimeoutMs } from './shared/image-waits.ts';

export const describeQuorumHandler = defineHandler({
  api: apis.describeQuorum,
  access: ({ requires }) => requires(to('DESCRIBE', 'CLUSTER')),
  handle: (broker, request) => broker.controller.call(controllerApis.describeQuorum, request, controllerTimeoutMs(broker)),
  errorResponse: (_request, { errorCode }) => ({ errorCode, errorMessage: errorName(errorCode), topics: [], nodes: [] }),
});
