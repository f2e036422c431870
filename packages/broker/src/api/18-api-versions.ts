/**
 * ApiVersions v0–5: lists the supported APIs and their version ranges.
 *
 * The list is derived from the handler table, so only implemented APIs are advertised. Produce advertises a minimum version of
 * 0 to work around a librdkafka bug (KAFKA-18659). The dispatcher responds in v0 to a request with an unknown version. v3+
 * carries the client's software name and version (KIP-511); invalid characters cause INVALID_REQUEST. v5 can name the expected
 * node and cluster, and a mismatch tells the client to rebootstrap (KIP-1242).
 *
 * Features with a minimum level of 0 are listed only from v4. Java clients 3.3 to 3.7 use v3 and close the connection when they
 * read a 0 (KAFKA-17011, KAFKA-17492).
 */
import { apiDefinitions, ApiKey, apis, ErrorCode } from '@jackdaw/protocol';
import type { ApiVersionsRequest, ApiVersionsResponseDraft } from '@jackdaw/protocol';
import { finalizedFeatures, supportedFeatures } from '@jackdaw/metadata';
import type { BrokerServices } from './dispatch/broker-services.ts';
import { defineHandler, type ApiHandler } from './dispatch/handler.ts';

/** KIP-511: letters and digits, with dots and dashes inside. */
const softwarePattern = /^[a-zA-Z0-9](?:[a-zA-Z0-9\-.]*[a-zA-Z0-9])?$/;

/**
 * The client telemetry APIs, which are advertised only while a client metrics subscription exists. The broker always serves them,
 * because a client may have seen them advertised earlier.
 */
const telemetryApis: ReadonlySet<number> = new Set([ApiKey.GetTelemetrySubscriptions, ApiKey.PushTelemetry]);

const firstVersionWithSoftware = 3;
const unknownNode = -1;
/** Clients that use an older version cannot parse a supported feature with a minimum level of 0. */
const firstVersionWithLevelZero = 4;

/** Creates the handler. `served` returns all API keys; it is called lazily because the table includes this handler. */
export const apiVersionsHandler = (served: () => readonly number[]): ApiHandler =>
  defineHandler({
    api: apis.apiVersions,
    access: ({ allowAll }) => allowAll('clients send it before they authenticate'),
    handle: (broker, request, context) => {
      if (context.version >= firstVersionWithSoftware) {
        if (!isValid(request)) return { errorCode: ErrorCode.INVALID_REQUEST, apiKeys: [] };
        context.connection.clientSoftware = `${request.clientSoftwareName} ${request.clientSoftwareVersion}`.slice(0, 100);
      }
      if (!isExpectedNode(broker, request)) return { errorCode: ErrorCode.REBOOTSTRAP_REQUIRED, apiKeys: [] };
      const hasTelemetry = broker.features.telemetry.offerTo(context.connection);
      return {
        errorCode: ErrorCode.NONE,
        apiKeys: versionsOf(served().filter((apiKey) => hasTelemetry || !telemetryApis.has(apiKey))),
        finalizedFeaturesEpoch: broker.image().appliedIndex,
        finalizedFeatures: Array.from(finalizedFeatures(broker.image()), ([name, level]) => {
          return { name, maxVersionLevel: level, minVersionLevel: level };
        }),
        supportedFeatures: featuresFor(context.version),
      };
    },
    errorResponse: (_request, { errorCode }) => ({ errorCode, apiKeys: [] }),
  });

function isValid({ clientSoftwareName, clientSoftwareVersion, clusterId, nodeId }: ApiVersionsRequest): boolean {
  if (!softwarePattern.test(clientSoftwareName) || !softwarePattern.test(clientSoftwareVersion)) return false;
  return (clusterId === null) === (nodeId === unknownNode);
}

/** Whether this is the node and cluster that the client expected, if it named them. Addresses can be reused by other brokers. */
function isExpectedNode(broker: BrokerServices, { clusterId, nodeId }: ApiVersionsRequest): boolean {
  return clusterId === null || (clusterId === broker.clusterId() && nodeId === broker.nodeId);
}

/** Returns the supported features that a client of this version can parse. Features that only have level 0 are omitted. */
function featuresFor(version: number): ApiVersionsResponseDraft['supportedFeatures'] {
  return supportedFeatures
    .filter((feature) => feature.maxSupportedVersion > 0)
    .filter((feature) => version >= firstVersionWithLevelZero || feature.minSupportedVersion > 0)
    .map(({ name, minSupportedVersion, maxSupportedVersion }) => {
      return { name, minVersion: minSupportedVersion, maxVersion: maxSupportedVersion };
    });
}

/** The response to an unknown ApiVersions version. It lists the supported range so that the client can retry (F7). */
export function apiVersionsForUnknownVersion(): ApiVersionsResponseDraft {
  return {
    errorCode: ErrorCode.UNSUPPORTED_VERSION,
    apiKeys: versionsOf([ApiKey.ApiVersions]),
  };
}

function versionsOf(apiKeys: readonly number[]): ApiVersionsResponseDraft['apiKeys'] {
  return apiKeys.map((apiKey) => {
    const definition = apiDefinitions.get(apiKey);
    return { apiKey, minVersion: definition?.advertisedMinVersion ?? 0, maxVersion: definition?.maxVersion ?? 0 };
  });
}
