/** Errors for requests that need a higher feature level than the cluster has. */
import { kraftVersionFeature, type MetadataImage } from '@jackdaw/metadata';
import { ErrorCode } from '@jackdaw/protocol';

export interface RequestError {
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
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
