/**
 * The `/consumers` routes of API v2. A consumer instance exists only on the broker that created it.
 */
import { fetchOffsets, listOffsets, type OffsetToCommit, type TopicPartition } from '@jackdaw/client';
import { onClosed, optionalText, textOf, wholeIn, type Fields } from '@jackdaw/http';
import { expectTopicAcl, groupDenial } from '../http/authorization.ts';
import { baseUrlOf } from '../http/base-url.ts';
import { integerOf, knownFields, readFields, readObject } from '../http/bodies.ts';
import { responseSent, noContent, ok, type RouteResponse, type Call, type Route } from '../http/call.ts';
import { mediaTypeOf, acceptedFormat } from '../http/media-types.ts';
import { timeOf, validTimes } from '../http/times.ts';
import { queryNameCheck } from '../http/query-names.ts';
import { restCodes, RestError } from '../http/rest-error.ts';
import { maxResponseBytes, timeoutIn } from '../records/read-partition.ts';
import { rowsOf } from '../records/record-rows.ts';
import { firstPositions, type ConsumerInstance, type RecordPosition, type Subscription } from './consumer-instance.ts';
import { instanceOptionsOf } from './instance-options.ts';

const expectFetchQueryNames = queryNameCheck('timeout', 'max_bytes');

const base = '/consumers/:group/instances/:instance';
const maxOffset = Number.MAX_SAFE_INTEGER;
const maxPartition = 1_000_000;

export const consumerRoutes: readonly Route[] = [
  { method: 'POST', path: '/consumers/:group', handle: create },
  {
    method: 'DELETE',
    path: base,
    handle: async (call) => {
      const instance = instanceOf(call);
      // The client cannot have processed the records of a read that is still running.
      if (!instance.isBusy) instance.markProcessed();
      await call.consumers.delete(instance);
      return noContent;
    },
  },
  { method: 'GET', path: `${base}/subscription`, handle: (call) => ok({ topics: instanceOf(call).subscription }) },
  { method: 'POST', path: `${base}/subscription`, handle: subscribe },
  { method: 'DELETE', path: `${base}/subscription`, handle: inTurn([], (_call, instance) => instance.unsubscribe()) },
  { method: 'GET', path: `${base}/assignments`, handle: (call) => ok({ partitions: instanceOf(call).assignment }) },
  {
    method: 'POST',
    path: `${base}/assignments`,
    handle: inTurn(['partitions'], (_call, instance, fields) => instance.assign(partitionsIn(fields))),
  },
  { method: 'GET', path: `${base}/records`, handle: readRecords },
  { method: 'GET', path: `${base}/offsets`, handle: describeCommitted },
  { method: 'POST', path: `${base}/offsets`, handle: commit },
  { method: 'POST', path: `${base}/positions`, handle: inTurn(['offsets', 'timestamps'], seek) },
  {
    method: 'POST',
    path: `${base}/positions/beginning`,
    handle: inTurn(['partitions'], (call, ...rest) => seekTo(call, 'earliest', rest)),
  },
  {
    method: 'POST',
    path: `${base}/positions/end`,
    handle: inTurn(['partitions'], (call, ...rest) => seekTo(call, 'latest', rest)),
  },
];

async function create(call: Call): Promise<RouteResponse> {
  const { group = '' } = call.parameters;
  const options = instanceOptionsOf(call, await readObject(call));
  await call.consumers.create(options, call.scope);
  const path = `/consumers/${encodeURIComponent(group)}/instances/${encodeURIComponent(options.name)}`;
  return ok({ instance_id: options.name, base_uri: `${baseUrlOf(call)}${path}` });
}

function instanceOf({ consumers, parameters, user }: Call): ConsumerInstance {
  const { group = '', instance: name = '' } = parameters;
  return consumers.find({ group, name }, user);
}

function inTurn(
  fieldNames: readonly string[],
  change: (call: Call, instance: ConsumerInstance, fields: Fields) => Promise<void>,
): Route['handle'] {
  return async (call) => {
    const instance = instanceOf(call);
    const fields = await readFields(call, fieldNames);
    await instance.inTurn(() => change(call, instance, fields));
    return noContent;
  };
}

async function subscribe(call: Call): Promise<RouteResponse> {
  const instance = instanceOf(call);
  const subscription = await subscriptionOf(call, await readFields(call, ['topics', 'topic_pattern']));
  for (const topic of subscription.topics) {
    // If the user lacks DESCRIBE, request the topic's metadata anyway, so that the broker denies it and writes the denial to the
    // audit log.
    if (!call.may('DESCRIBE', topic)) await call.withClient((cluster) => cluster.topic(topic, { isFresh: true }));
  }
  await instance.inTurn(() => instance.subscribe(subscription));
  return noContent;
}

async function subscriptionOf({ host, user }: Call, fields: Fields): Promise<Subscription> {
  const { topics } = fields;
  const text = optionalText(fields, 'topic_pattern');
  if (text !== undefined && topics !== undefined && !(Array.isArray(topics) && topics.length === 0)) {
    throw new RestError(restCodes.badRequest, 'topics and topic_pattern cannot be combined; send only one of them');
  }
  if (Array.isArray(topics) && topics.length > 0 && topics.every((topic: unknown) => typeof topic === 'string')) {
    return { topics: [...new Set(topics)], pattern: null };
  }
  if (text === undefined)
    throw new RestError(restCodes.badRequest, 'specify topics, as in {"topics": ["orders"]}, or a topic_pattern');
  const pattern = await host.topicPattern(text, user);
  if ('error' in pattern)
    throw new RestError(restCodes.badRequest, `topic_pattern is not a valid regular expression: ${pattern.error}`);
  return { topics: [], pattern };
}

async function readRecords(call: Call): Promise<RouteResponse | typeof responseSent> {
  const { query, request, response, scope } = call;
  expectFetchQueryNames(query);
  const instance = instanceOf(call);
  const { format, timeoutMs: defaultTimeoutMs } = instance.options;
  if ((acceptedFormat(request) ?? format) !== format) {
    const message = 'The requested embedded data format does not match the deserializer for this consumer instance';
    throw new RestError(restCodes.formatMismatch, `${message}, which is ${format}`);
  }
  const timeoutMs = timeoutIn(query, defaultTimeoutMs);
  const maxBytes = Math.min(
    maxResponseBytes,
    wholeIn(query, 'max_bytes', { min: 1, max: maxOffset, fallback: maxResponseBytes }),
  );
  const denial = groupDenial(call.host, instance.options);
  if (denial !== null) throw denial;
  // HEAD must not change anything (RFC 9110, section 9.2.1), and a read advances the consumer's position.
  if (request.method === 'HEAD') {
    response.writeHead(200, { 'content-type': mediaTypeOf(format), 'cache-control': 'no-store' });
    return responseSent;
  }
  return instance.inTurn(async () => {
    const records = await instance.read({ timeoutMs, maxBytes, scope });
    try {
      // Check the READ permission again, because the records may have been prefetched before the ACL was removed.
      for (const topic of new Set(records.map((record) => record.topic))) expectTopicAcl(call, 'READ', topic);
      const { response: rows, count } = await rowsOf(call, records, format);
      instance.giveBack(records.slice(count));
      rewindUnlessSent(call, instance, [...firstPositions(records.slice(0, count)).values()]);
      return rows;
    } catch (error) {
      instance.giveBack(records);
      throw error;
    }
  });
}

/** If the response is cut off or replaced by an error, the next read returns its records again. */
function rewindUnlessSent({ request, response }: Call, instance: ConsumerInstance, positions: readonly RecordPosition[]): void {
  let isSent = false;
  // Node also emits 'finish' when a write is cancelled because the socket was destroyed.
  response.prependOnceListener('finish', () => (isSent = response.statusCode === 200 && !request.socket.destroyed));
  onClosed({ request, response }, () => {
    // Rewind if the response was not sent. The error is ignored, because it can only mean that the consumer has been deleted.
    if (!isSent) instance.inTurn(() => Promise.resolve(instance.giveBack(positions))).catch(() => undefined);
  });
}

/** Commits the offsets in the body or, if there are none, everything that has been read. */
async function commit(call: Call): Promise<RouteResponse> {
  const instance = instanceOf(call);
  // Reject a `partitions` field. If it were ignored, a body without `offsets` would commit everything instead of the partitions
  // that it names.
  const { offsets } = await readFields(call, ['offsets'], ['partitions']);
  const positions = offsets === undefined ? null : listIn(offsets, 'offsets', ['offset', 'metadata']).map(commitOf);
  await instance.inTurn(() => instance.commit(positions));
  return ok([]);
}

function commitOf(fields: Fields): OffsetToCommit {
  const { metadata } = fields;
  if (metadata !== undefined && typeof metadata !== 'string')
    throw new RestError(restCodes.badRequest, 'metadata must be a string');
  // The request names the last consumed record, but Kafka commits the offset of the next one.
  const offset = integerOf(fields, 'offset', { min: 0, max: maxOffset - 1 }) + 1;
  return { ...partitionOf(fields), offset, ...(metadata !== undefined && { metadata }) };
}

/** Returns the committed offsets of the partitions in the body, or of all assigned partitions. */
async function describeCommitted(call: Call): Promise<RouteResponse> {
  const instance = instanceOf(call);
  const fields = await readFields(call, ['partitions']);
  const partitions = fields['partitions'] === undefined ? instance.assignment : partitionsIn(fields);
  if (partitions.length === 0) return ok({ offsets: [] });
  const found = await fetchOffsets(instance.cluster, instance.options.group, partitions);
  const offsets = found.map(({ topic, partition, offset, metadata }) => ({ topic, partition, offset, metadata: metadata ?? '' }));
  return ok({ offsets });
}

async function seek(_call: Call, instance: ConsumerInstance, { offsets, timestamps }: Fields): Promise<void> {
  const byOffset = listIn(offsets ?? [], 'offsets', ['offset']).map((fields) => ({
    ...partitionOf(fields),
    offset: integerOf(fields, 'offset', { min: 0, max: maxOffset }),
  }));
  const positions = listIn(timestamps ?? [], 'timestamps', ['timestamp']).map((fields) => {
    const timestamp = timeOf(textOf(fields, 'timestamp'));
    if (timestamp === null) throw new RestError(restCodes.badRequest, `timestamp must be ${validTimes}`);
    return { ...partitionOf(fields), at: { timestamp } };
  });
  for (const { topic, partition, offset } of byOffset) instance.seek({ topic, partition }, offset);
  const found = await listOffsets(instance.cluster, positions);
  for (const position of found) {
    // No record has this timestamp or a later one, so seek to the end.
    const [end] = position.offset < 0 ? await listOffsets(instance.cluster, [{ ...position, at: 'latest' }]) : [position];
    instance.seek(position, end?.offset ?? 0);
  }
}

async function seekTo(
  _call: Call,
  at: 'earliest' | 'latest',
  [instance, fields]: readonly [ConsumerInstance, Fields],
): Promise<void> {
  const partitions = partitionsIn(fields);
  const positions = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
  for (const position of await listOffsets(instance.cluster, positions)) instance.seek(position, position.offset);
}

function partitionsIn(fields: Fields): TopicPartition[] {
  return listIn(fields['partitions'], 'partitions').map(partitionOf);
}

function partitionOf(fields: Fields): TopicPartition {
  return { topic: textOf(fields, 'topic'), partition: integerOf(fields, 'partition', { min: 0, max: maxPartition }) };
}

/** Reads a list of partitions, which may have further fields. */
function listIn(value: unknown, name: string, furtherFields: readonly string[] = []): Fields[] {
  if (Array.isArray(value))
    return value.map((one: unknown) =>
      knownFields(one, ['topic', 'partition', ...furtherFields], { what: `each element of ${name}` }),
    );
  throw new RestError(restCodes.badRequest, `${name} must be a list such as [{"topic": "orders", "partition": 0}]`);
}
