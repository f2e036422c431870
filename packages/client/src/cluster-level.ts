/**
 * Recognizes a Jackdaw cluster that is too old for this client. Such a cluster accepts most requests, but ignores the fields that
 * it does not know, so their results could be wrong.
 */
import { ErrorCode, type ApiVersionsResponse } from '@jackdaw/protocol';
import { KafkaError } from './errors.ts';

/** All brokers of a cluster at this level of `jackdaw.version` run 0.8.0 or later. */
const minLevel = 7;

/** Throws UNSUPPORTED_VERSION, with the remedy, if the response is from such a cluster. Apache Kafka passes. */
export function expectSupportedLevel(address: string, response: ApiVersionsResponse): void {
  const supported = response.supportedFeatures.find(isJackdawVersion);
  // A negative epoch means that the broker does not know the cluster's levels yet.
  if (supported === undefined || response.finalizedFeaturesEpoch < 0) return;
  const level = response.finalizedFeatures.find(isJackdawVersion)?.maxVersionLevel ?? 0;
  if (level >= minLevel) return;
  const remedy =
    supported.maxVersion >= minLevel
      ? 'raise it with `jackdaw cluster features upgrade`'
      : "upgrade the brokers to 0.8.0 or later, or use the tools of the brokers' own release";
  throw new KafkaError(
    ErrorCode.UNSUPPORTED_VERSION,
    `the cluster at ${address} has jackdaw.version ${level}, but this client needs at least ${minLevel}; ${remedy}`,
  );
}

function isJackdawVersion({ name }: { readonly name: string }): boolean {
  return name === 'jackdaw.version';
}
