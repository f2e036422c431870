/**
 * The route that sends a topic's records again, to any topic. It reads and writes with the user's client, so the user's ACLs and
 * quotas apply to both.
 */
import { oldTimestampWarning, readRetentionConfigs, type Cluster } from '@jackdaw/client';
import { ApiError, badRequest, expectOnly, fieldsOf, isOn, textOf, wholeOf, type Fields, type TopicState } from '@jackdaw/http';
import { isInternalTopic } from '@jackdaw/protocol';
import type { ResendResult } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { expectOnline } from '../messages/offline-partitions.ts';
import { firstPositions, type OffsetRange } from '../messages/positions.ts';
import type { RecordQuery } from '../messages/query.ts';
import { Resend } from '../messages/resend.ts';
import { checkedQueryOf, expectAuthorized, schemaLookupOf } from './messages.ts';
import { topicOf } from './topics.ts';

const parameters = ['dryRun', 'partition', 'from', 'contains', 'match', 'isolation'];
const wholeNumbers = { min: 0, max: Number.MAX_SAFE_INTEGER };

export const resendRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics/:name/resend',
    fields: ['to', 'ranges', 'keepPartitions', 'keepTimestamps'],
    parameters,
    isStrict: true,
    handle: resend,
  },
];

async function resend(call: Call): Promise<ResendResult> {
  const { body, host, logs, producers, scope, withClient } = call;
  // Reject an empty filter. Ignoring it would resend every record, which the client probably did not intend.
  const empty = ['contains', 'match'].find((name) => call.query.get(name) === '');
  if (empty !== undefined) throw badRequest(`${empty} is empty; to send all records, leave it out`);
  const fields = fieldsOf(body);
  const source = topicOf(call, call.name);
  const destination = topicOf(call, textOf(fields, 'to'));
  expectAuthorized(call, source.name, 'READ');
  expectAuthorized(call, destination.name, 'WRITE');
  if (isInternalTopic(destination.name)) {
    throw new ApiError(400, 'INVALID_TOPIC_EXCEPTION', `${destination.name} is an internal topic; choose another destination`);
  }
  const [keepPartitions, keepTimestamps] = [flagOf(fields, 'keepPartitions'), flagOf(fields, 'keepTimestamps')];
  const requested = rangesOf(fields, source);
  const query = await checkedQueryOf(call, source.name);
  if (requested !== null && (call.query.has('partition') || call.query.has('from'))) {
    throw badRequest('ranges cannot be combined with the parameters partition and from; remove them');
  }
  return await withClient(async (cluster) => {
    const ranges = await currentRanges(cluster, source, query, requested);
    if (keepPartitions) expectPartitions(destination, ranges);
    const configs = keepTimestamps ? await readRetentionConfigs(cluster, destination.name) : null;
    return await new Resend({
      topic: source.name,
      query,
      ranges,
      schemaOf: schemaLookupOf(call),
      destination: destination.name,
      keepPartitions,
      keepTimestamps,
      checkTimestamp: (timestamp) => configs && oldTimestampWarning(destination.name, configs, timestamp, host.clock.wallMs()),
      send: isOn(call.query, 'dryRun') ? null : (record) => producers.send(cluster, record, { mayWrite: true }),
      clock: host.clock,
      scope,
    }).run(cluster, logs);
  });
}

/**
 * Returns the offset ranges to read, limited to the records that exist now. As in a download, a query for the newest records
 * covers the whole log.
 */
async function currentRanges(
  cluster: Cluster,
  topic: TopicState,
  query: RecordQuery,
  requested: ReadonlyMap<number, OffsetRange> | null,
): Promise<OffsetRange[]> {
  if (requested === null) {
    expectOnline(topic, query);
    return (await firstPositions(cluster, topic.name, query)).stretches;
  }
  if (requested.size === 0) return [];
  for (const partition of requested.keys()) {
    if ((topic.partitions.get(partition)?.leader ?? -1) < 0) expectOnline(topic, { ...query, partition });
  }
  const others = new Set([...topic.partitions.keys()].filter((partition) => !requested.has(partition)));
  const { stretches } = await firstPositions(cluster, topic.name, query, others);
  return stretches.flatMap(({ partition, from, to }) => {
    const range = requested.get(partition);
    return range === undefined ? [] : [{ partition, from: Math.max(from, range.from), to: Math.min(to, range.to) }];
  });
}

function expectPartitions({ name, partitions }: TopicState, ranges: readonly OffsetRange[]): void {
  const missing = ranges.find(({ partition, from, to }) => from < to && !partitions.has(partition));
  if (missing === undefined) return;
  const problem = `${name} has no partition ${missing.partition}; its partition count is ${partitions.size}`;
  throw badRequest(`${problem}. Add partitions, or do not keep the records' partitions`);
}

function flagOf(fields: Fields, name: string): boolean {
  const { [name]: flag = false } = fields;
  if (typeof flag === 'boolean') return flag;
  throw badRequest(`${name} must be true or false`);
}

/** Returns the ranges by partition, or null if the body has none. */
function rangesOf({ ranges: items }: Fields, { partitions }: TopicState): Map<number, OffsetRange> | null {
  if (items === undefined) return null;
  if (!Array.isArray(items)) throw badRequest('ranges must be a list such as [{"partition": 0, "from": 17, "to": 18}]');
  const ranges = new Map<number, OffsetRange>();
  for (const item of items) {
    const fields = fieldsOf(item, 'a range');
    expectOnly(fields, ['partition', 'from', 'to']);
    const partition = wholeOf(fields, 'partition', { min: 0, max: partitions.size - 1 });
    if (ranges.has(partition)) throw badRequest(`partition ${partition} has two ranges; send the second in another request`);
    const from = wholeOf(fields, 'from', wholeNumbers);
    ranges.set(partition, { partition, from, to: wholeOf(fields, 'to', { ...wholeNumbers, min: from + 1 }) });
  }
  return ranges;
}
