/**
 * DescribeClients v0, which is Jackdaw-specific: the clients that are connected to this broker, with their telemetry. Without
 * DESCRIBE on the cluster, the requester sees only the clients of its own user.
 */
import { Slices } from '@jackdaw/base';
import { apis, clusterResourceName, ErrorCode } from '@jackdaw/protocol';
import { to } from '../../../core/security/access-guard.ts';
import { listClients } from '../list-clients.ts';
import { defineHandler } from '../../../api/dispatch/handler.ts';

const describeCluster = to('DESCRIBE', 'CLUSTER');

export const describeClientsHandler = defineHandler({
  api: apis.describeClients,
  access: ({ checkedByHandler }) => checkedByHandler(describeCluster),
  cost: { pool: 'listings' },
  handle: async (broker, request, { access, connection: { owner } }) => {
    const { telemetry } = broker.features;
    const isOwnOnly = !access.wouldAllow(describeCluster, clusterResourceName);
    const listed = await listClients(telemetry, {
      request,
      owner: isOwnOnly ? owner : null,
      slices: new Slices('DescribeClients', broker, { owner }),
      nowMs: () => broker.clock.monotonicMs(),
    });
    return {
      throttleTimeMs: 0,
      errorCode: ErrorCode.NONE,
      hasSubscriptions: telemetry.subscriptionCount > 0,
      isOwnOnly,
      ...listed,
    };
  },
  errorResponse: (_request, { errorCode }) => ({
    throttleTimeMs: 0,
    errorCode,
    hasSubscriptions: false,
    isOwnOnly: false,
    omittedConnections: 0,
    clients: [],
  }),
});
