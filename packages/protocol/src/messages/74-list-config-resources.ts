/**
 * ListConfigResources (api key 74): lists the resources that have configs. Versions 0-1, flexible from 0.
 *
 * v0, formerly ListClientMetricsResources, lists only client metrics. v1 adds a resource type filter (KIP-1142).
 */
import { api } from '../api.ts';
import type { Body } from '../schema.ts';
import { array, int16, int32, int8, message, since, string } from '../schema.ts';

export const listConfigResourcesRequest = message(
  { name: 'ListConfigResourcesRequest', key: 74, versions: [0, 1], flexibleFrom: 0 },
  {
    resourceTypes: since(1, array(int8)),
  },
);
export type ListConfigResourcesRequest = Body<typeof listConfigResourcesRequest>;

export const listConfigResourcesResponse = message(
  { name: 'ListConfigResourcesResponse', key: 74, versions: [0, 1], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    configResources: array({
      resourceName: string,
      resourceType: since(1, int8, 16),
    }),
  },
);
export type ListConfigResourcesResponse = Body<typeof listConfigResourcesResponse>;

export const listConfigResourcesApi = api({ name: 'ListConfigResources', key: 74 }, [
  listConfigResourcesRequest,
  listConfigResourcesResponse,
]);
