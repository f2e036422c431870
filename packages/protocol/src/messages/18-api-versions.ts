/**
 * ApiVersions (api key 18): lists the APIs and versions that the broker supports. Versions 0-5, flexible from 3.
 *
 * So that any client can parse the response, its header is always version 0, and an unsupported request version gets a v0 body
 * with error 35. v3 adds the client software name and features (KIP-511, KIP-584), v4 allows a minimum feature level of 0
 * (KAFKA-17011), and v5 adds the cluster and node that the client expects to reach (KIP-1242).
 */
import { api } from '../api.ts';
import type { Body, Draft } from '../schema.ts';
import { array, boolean, int16, int32, int64, message, nullable, since, string, tagged } from '../schema.ts';

export const apiVersionsRequest = message(
  { name: 'ApiVersionsRequest', key: 18, versions: [0, 5], flexibleFrom: 3 },
  {
    clientSoftwareName: since(3, string),
    clientSoftwareVersion: since(3, string),
    /** The expected cluster id. It is set together with `nodeId`; otherwise they are null and -1. */
    clusterId: since(5, nullable(string), null),
    nodeId: since(5, int32, -1),
  },
);
export type ApiVersionsRequest = Body<typeof apiVersionsRequest>;

export const apiVersionsResponse = message(
  { name: 'ApiVersionsResponse', key: 18, versions: [0, 5], flexibleFrom: 3 },
  {
    errorCode: int16,
    apiKeys: array({
      apiKey: int16,
      minVersion: int16,
      maxVersion: int16,
    }),
    throttleTimeMs: since(1, int32),
    supportedFeatures: tagged(
      0,
      since(
        3,
        array({
          name: string,
          minVersion: int16,
          maxVersion: int16,
        }),
      ),
    ),
    /** The metadata offset at which the features were read, or -1 if unknown. */
    finalizedFeaturesEpoch: tagged(1, since(3, int64, -1)),
    finalizedFeatures: tagged(
      2,
      since(
        3,
        array({
          name: string,
          maxVersionLevel: int16,
          minVersionLevel: int16,
        }),
      ),
    ),
    zkMigrationReady: tagged(3, since(3, boolean, false)),
  },
);
export type ApiVersionsResponse = Body<typeof apiVersionsResponse>;
export type ApiVersionsResponseDraft = Draft<typeof apiVersionsResponse>;

export const apiVersionsApi = api({ name: 'ApiVersions', key: 18 }, [apiVersionsRequest, apiVersionsResponse]);
