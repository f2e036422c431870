/**
 * Errors for requests that need a higher feature level than the cluster has.
 *
 * While a cluster runs two releases, the newer brokers must not use anything that the older ones do not support.
 */
import { jackdawLevel, jackdawVersionFeature, kraftVersionFeature, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';

export interface RequestError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
}

/** Returns an error if the cluster is below `level`, or null. `what` starts the message, as in "reassigning partitions". */
export function checkFeatureLevel(level: number, image: MetadataImage, what: string): RequestError | null {
  const current = jackdawLevel(image);
  if (current >= level) return null;
  const errorMessage =
    `${what} requires feature level ${jackdawVersionFeature} ${level}; the cluster is at ${current}. Once every broker ` +
    'runs this release, raise it: jackdaw cluster features upgrade';
  return { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage };
}

/** Returns Kafka's error if the quorum has a static voter set, or null if voters can be changed. */
export function checkVoterChangeSupported(image: MetadataImage): RequestError | null {
  const level = image.features.get(kraftVersionFeature) ?? 0;
  if (level > 0) return null;
  const errorMessage =
    `Cluster doesn't support changing voters because the ${kraftVersionFeature} feature is ${level}. ` +
    'Once every broker runs this release, raise it: jackdaw cluster features upgrade';
  return { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage };
}
