/**
 * Default messages for Kafka error codes. A message sent by the broker takes precedence.
 */
import { ErrorCode, errorName } from '@jackdaw/protocol';

const texts: ReadonlyMap<number, string> = new Map([
  [ErrorCode.UNKNOWN_SERVER_ERROR, 'the broker had an unexpected error'],
  [ErrorCode.OFFSET_OUT_OF_RANGE, 'the offset is out of range'],
  [ErrorCode.CORRUPT_MESSAGE, 'the records are corrupt'],
  [ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'the topic or partition does not exist'],
  [ErrorCode.LEADER_NOT_AVAILABLE, 'the partition has no leader at the moment'],
  [ErrorCode.NOT_LEADER_OR_FOLLOWER, "the broker is not the partition's leader"],
  [ErrorCode.REQUEST_TIMED_OUT, 'the request timed out on the broker'],
  [ErrorCode.MESSAGE_TOO_LARGE, 'the records are larger than the topic allows (max.message.bytes)'],
  [ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, 'the coordinator is still loading'],
  [ErrorCode.COORDINATOR_NOT_AVAILABLE, 'the coordinator is not available'],
  [ErrorCode.NOT_COORDINATOR, 'the broker is not the coordinator'],
  [ErrorCode.INVALID_TOPIC_EXCEPTION, 'the topic name is not valid'],
  [ErrorCode.RECORD_LIST_TOO_LARGE, 'the batch is larger than a segment'],
  [ErrorCode.NOT_ENOUGH_REPLICAS, 'the number of in-sync replicas is below min.insync.replicas'],
  [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND, 'the records were written, but too few replicas are in sync'],
  [ErrorCode.ILLEGAL_GENERATION, "the group's generation has changed"],
  [ErrorCode.UNKNOWN_MEMBER_ID, 'the member id is unknown to the group'],
  [ErrorCode.REBALANCE_IN_PROGRESS, 'the group is rebalancing'],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'not authorized to access this topic'],
  [ErrorCode.GROUP_AUTHORIZATION_FAILED, 'not authorized to access this group'],
  [ErrorCode.CLUSTER_AUTHORIZATION_FAILED, 'not authorized for this cluster operation'],
  [ErrorCode.INVALID_TIMESTAMP, 'a timestamp is outside the range that the topic allows'],
  [ErrorCode.UNSUPPORTED_SASL_MECHANISM, 'the broker does not support this SASL mechanism'],
  [ErrorCode.UNSUPPORTED_VERSION, 'the broker does not support this version'],
  [ErrorCode.TOPIC_ALREADY_EXISTS, 'the topic already exists'],
  [ErrorCode.INVALID_PARTITIONS, 'the number of partitions is not valid'],
  [ErrorCode.INVALID_REPLICATION_FACTOR, 'the replication factor is not valid'],
  [ErrorCode.INVALID_CONFIG, 'a configuration is not valid'],
  [ErrorCode.NOT_CONTROLLER, 'the broker is not the controller'],
  [ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, "the producer's sequence number is out of order"],
  [ErrorCode.INVALID_PRODUCER_EPOCH, 'the producer was fenced by a newer producer with the same id'],
  [ErrorCode.SASL_AUTHENTICATION_FAILED, 'invalid user name or password'],
  [ErrorCode.NON_EMPTY_GROUP, 'the group has members'],
  [ErrorCode.GROUP_ID_NOT_FOUND, 'the group does not exist'],
  [ErrorCode.INVALID_RECORD, 'the broker rejected a record'],
  [ErrorCode.ELECTION_NOT_NEEDED, 'no leader election is needed for the partition'],
]);

export function errorText(code: number): string {
  return texts.get(code) ?? errorName(code).toLowerCase().replaceAll('_', ' ');
}
