/**
 * Per-topic metric families. As in JMX, each also has an unlabeled series with the total.
 */
import type { TopicCounters, TrafficCounts } from './metric-sources.ts';
import { meter, type Sample } from '../../runtime/metrics/family.ts';
import type { StreamedFamily } from './text-format.ts';

const topicMeters: readonly (readonly [string, keyof TrafficCounts, string])[] = [
  ['messagesin', 'messagesIn', 'Records that producers wrote'],
  ['bytesin', 'bytesIn', 'Bytes that producers wrote'],
  ['bytesout', 'bytesOut', 'Bytes that consumers read'],
  ['bytesrejected', 'bytesRejected', 'Bytes in rejected batches'],
  ['totalproducerequests', 'produceRequests', 'Produce requests, counted once per topic'],
  ['totalfetchrequests', 'fetchRequests', 'Consumer fetch requests, counted once per topic'],
  ['failedproducerequests', 'failedProduceRequests', 'Produce requests with an error'],
  ['failedfetchrequests', 'failedFetchRequests', 'Fetch requests with an error'],
];

export interface LabelledTopic {
  readonly labels: string;
  readonly item: TopicCounters;
}

export function topicFamilies(total: TrafficCounts, topics: readonly LabelledTopic[]): StreamedFamily[] {
  const samplesOf = function* (field: keyof TrafficCounts): Generator<Sample<string>> {
    yield { labels: '', value: total[field] };
    for (const { labels, item } of topics) yield { labels, value: item[field] };
  };
  return topicMeters.flatMap(([name, field, help]) =>
    meter({ stem: `kafka_server_brokertopicmetrics_${name}`, help, samples: () => samplesOf(field) }),
  );
}
