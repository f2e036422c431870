/**
 * DescribeDeduplication: says how a topic treats the ids of its records. It needs only DESCRIBE, which WRITE implies,
 * whereas DescribeConfigs needs another ACL. This is a Jackdaw-specific client API, with a key far above Kafka's.
 */
import { api } from '../api.ts';
import { boolean, int16, int32, int64, int8, message, ownTag, string, tagged, withDefault } from '../schema.ts';

const key = 20_070;

export const describeDeduplicationRequest = message(
  { name: 'DescribeDeduplicationRequest', key, versions: [0, 0], flexibleFrom: 0 },
  { topicName: string },
);

export const describeDeduplicationResponse = message(
  { name: 'DescribeDeduplicationResponse', key, versions: [0, 0], flexibleFrom: 0 },
  {
    throttleTimeMs: int32,
    errorCode: int16,
    /** How long the leaders remember an id at least. 0 if the topic does not deduplicate. */
    windowMs: int64,
    /** True for a queue, whose leaders store a redriven dead letter once even without a window. */
    checksRedrives: tagged(ownTag, boolean),
    /** An index of `jobIdScopes`. */
    jobIdScope: tagged(ownTag + 1, withDefault(int8, 0)),
    /** False for a retry topic, which ignores `deliver-id`. */
    isScheduleTopic: tagged(ownTag + 2, boolean),
  },
);

export const describeDeduplicationApi = api({ name: 'DescribeDeduplication', key }, [
  describeDeduplicationRequest,
  describeDeduplicationResponse,
]);
