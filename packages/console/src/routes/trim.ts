/**
 * The route that deletes a topic's oldest records, or all of them.
 */
import {
  applyTrim,
  hasDeliveryDelay,
  KafkaError,
  planTrims,
  epochTimeProblem,
  type Trim,
  type TrimBoundary,
} from '@jackdaw/client';
import {
  ApiError,
  badRequest,
  fieldsOf,
  isOn,
  optionalText,
  textOf,
  wholesOf,
  type Fields,
  type TopicState,
} from '@jackdaw/http';
import type { TrimmedPartition } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { timeOf } from '../messages/query.ts';
import { withProgress } from '../partial-failure.ts';
import { expectOffsetsAlone, offsetsByPartition } from './previewed-offsets.ts';
import { topicOf } from './topics.ts';

export const trimRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics/:name/trim',
    fields: ['name', 'before', 'partitions', 'offsets', 'topicId'],
    parameters: ['dryRun'],
    isStrict: true,
    handle: trimTopic,
  },
];

async function trimTopic(call: Call): Promise<{ partitions: TrimmedPartition[]; hasDelay: boolean; topicId: string }> {
  const state = topicOf(call, call.name);
  const { name: topic, id: topicId } = state;
  // Check the DELETE permission here, although the partition leaders check it too, because a dry run never reaches their check.
  if (!call.rights.authorize('TOPIC', topic, 'DELETE'))
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `deleting records requires the DELETE operation on topic ${topic}`);
  const fields = fieldsOf(call.body);
  const repeated = textOf(fields, 'name');
  if (repeated !== topic)
    throw badRequest(`the name in the body (${repeated.slice(0, 250)}) does not match the path (${topic}); nothing was deleted`);
  if ((optionalText(fields, 'topicId') ?? topicId) !== topicId)
    throw new ApiError(
      409,
      'INCONSISTENT_TOPIC_ID',
      `${topic} has been recreated; nothing was deleted. Preview the deletion again`,
    );

  const plan = await (fields['offsets'] === undefined ? planByBoundary(call, state, fields) : planByOffsets(call, state, fields));
  const tooShort = plan.find(({ newStartOffset, endOffset }) => newStartOffset > endOffset);
  if (tooShort !== undefined) {
    const { partition, endOffset, newStartOffset } = tooShort;
    throw badRequest(
      `${topic}-${partition} ends at offset ${endOffset}, before ${newStartOffset}; select other partitions or a lower offset`,
    );
  }
  const hasDelay = await call.withClient((cluster) => hasDeliveryDelay(cluster, topic));
  const needed = isOn(call.query, 'dryRun') ? [] : plan.filter(({ startOffset, newStartOffset }) => newStartOffset > startOffset);
  for (const [done, trim] of needed.entries()) {
    call.scope.signal.throwIfAborted();
    const progress = `${done} of ${needed.length} partitions were trimmed`;
    const error = await call
      .withClient((cluster) => applyTrim(cluster, trim))
      .catch((failure: unknown) => {
        throw withProgress(failure, `${progress}, and ${topic}-${trim.partition} may have been`);
      });
    if (error === undefined) continue;
    throw new KafkaError(error.code, `${topic}-${trim.partition}: ${error.message} (${progress})`);
  }
  return {
    partitions: plan.map(({ partition, startOffset, newStartOffset }) => ({ partition, startOffset, newStartOffset })),
    hasDelay,
    topicId,
  };
}

function planByBoundary(call: Call, { name: topic, partitions: existing }: TopicState, fields: Fields): Promise<Trim[]> {
  const boundary = boundaryOf(textOf(fields, 'before'));
  const selected =
    fields['partitions'] === undefined ? existing.keys() : wholesOf(fields, 'partitions', { min: 0, max: existing.size - 1 });
  const partitions = Array.from(new Set(selected), (partition) => ({ topic, partition }));
  if (partitions.length === 0) throw badRequest('partitions is empty; omit it to select all partitions');
  return call.withClient((cluster) => planTrims(cluster, partitions, boundary));
}

async function planByOffsets(call: Call, { name: topic, partitions: existing }: TopicState, fields: Fields): Promise<Trim[]> {
  expectOffsetsAlone(fields, ['before', 'partitions']);
  const offsets = offsetsByPartition(fieldsOf(fields['offsets'], 'offsets'));
  const partitions = Array.from(offsets.keys(), (partition) => ({ topic, partition }));
  const wrong = partitions.find(({ partition }) => !existing.has(partition));
  if (wrong !== undefined)
    throw badRequest(`${topic} has no partition ${wrong.partition}; its partition count is ${existing.size}`);
  const logs = await call.withClient((cluster) => planTrims(cluster, partitions, 'latest'));
  return logs.map((log) => ({ ...log, newStartOffset: Math.max(log.startOffset, offsets.get(log.partition) ?? 0) }));
}

function boundaryOf(before: string): TrimBoundary {
  if (before === 'end') return 'latest';
  if (/^\d{1,15}$/.test(before)) return { offset: Number(before) };
  if (before.startsWith('@')) {
    const problem = epochTimeProblem(before.slice(1));
    if (problem !== null) throw badRequest(`before: ${problem}`);
    return { timestamp: timeOf(before) };
  }
  throw badRequest(`before is "${before.slice(0, 60)}"; use end, an offset, or a time such as @-7d or @2026-01-31T12:00Z`);
}
