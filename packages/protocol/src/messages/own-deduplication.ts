/**
 * DescribeDeduplication: says whether a topic deduplicates records by id. It needs only DESCRIBE, which WRITE implies,
 * whereas DescribeConfigs needs another ACL. This is a Jackdaw-specific client API, with a key far above Kafka's.
 */
import { api } from '../api.ts';
import { boolean, int16, int32, int64, message, ownTag, string, tagged } from '../schema.ts';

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
  },
);

export const describeDeduplicationApi = api({ name: 'DescribeDeduplication', key }, [
  describeDeduplicationRequest,
  describeDeduplicationResponse,
]);
