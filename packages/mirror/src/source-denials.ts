/**
 * Names the ACL that the mirror's user lacks at the source. Kafka's own message is either generic, or a dump of the request.
 */
import { KafkaError } from '@jackdaw/client';
import { ErrorCode } from '@jackdaw/protocol';

/** Returns the result of a request to the source that needs `operation` on the cluster. */
export async function needingClusterAcl<T>(operation: 'DESCRIBE' | 'DESCRIBE_CONFIGS', request: Promise<T>): Promise<T> {
  try {
    return await request;
  } catch (error) {
    if (!(error instanceof KafkaError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED)) throw error;
    throw new KafkaError(error.code, `the mirror's user needs ${operation} on the source cluster`);
  }
}

/** Rewords the error of a DescribeConfigs request for a source topic, if it is a denial. */
export function topicConfigsError(error: KafkaError): KafkaError {
  if (error.code !== ErrorCode.TOPIC_AUTHORIZATION_FAILED) return error;
  return new KafkaError(error.code, "the mirror's user needs DESCRIBE_CONFIGS on it");
}

/** Returns the error for a source topic's error code in a Metadata response. */
export function topicMetadataError(errorCode: number): KafkaError {
  const isDenied = errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  return new KafkaError(errorCode, isDenied ? "the mirror's user may not describe it" : null);
}
