/**
 * Routes that list the clients of all brokers, and show the metrics of one. The brokers authorize both as the user.
 */
import { listClients, type ConnectedClient } from '@jackdaw/client';
import { badRequest, pageOf } from '@jackdaw/http';
import type { ClientDetails, ClientPage } from '../contract.ts';
import type { Route } from '../http/call.ts';

/** The sort key for an unknown statistic, which places it below every known value. */
const unknown = -1;
const maxFilterLength = 2_000;

export const clientRoutes: readonly Route[] = [
  {
    method: 'GET',
    path: '/clients',
    handle: async ({ withClient, query, scope }): Promise<ClientPage> => {
      const { clients, ...coverage } = await withClient((cluster) => listClients(cluster));
      const page = await pageOf({ query, scope }, clients, {
        // The search matches against this text, so it includes the user, address and software as well as the client id.
        nameOf: (client) => [client.clientId, client.user, client.address, softwareOf(client)].join(' '),
        sorts: {
          user: ({ user }) => user,
          software: softwareOf,
          connections: ({ connections }) => connections,
          requests: ({ requests }) => requests,
          latency: ({ latencyAvgMs }) => latencyAvgMs ?? unknown,
          retries: ({ retries }) => retries ?? unknown,
          errors: ({ errors }) => errors ?? unknown,
          telemetry: ({ telemetry }) => telemetry,
        },
        rowOf: ({ instances: _instances, ...row }) => row,
      });
      return { ...page, ...coverage };
    },
  },
  {
    method: 'GET',
    path: '/clients/metrics',
    handle: async ({ withClient, query }): Promise<ClientDetails> => {
      const [clientId, user, address] = ['clientId', 'user', 'address'].map((name) => filterOf(query, name));
      return await withClient((cluster) =>
        listClients(cluster, { clientId: clientId ?? '', user, address, includeSeries: true }),
      );
    },
  },
];

function softwareOf({ software, version }: ConnectedClient): string {
  return `${software ?? ''} ${version ?? ''}`;
}

function filterOf(query: URLSearchParams, name: string): string | null {
  const value = query.get(name);
  if (value === null || value.length <= maxFilterLength) return value;
  throw badRequest(`${name} has ${value.length} characters, but the limit is ${maxFilterLength}; use the value from /clients`);
}
