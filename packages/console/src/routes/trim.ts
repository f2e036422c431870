/**
 * The route that deletes a topic's oldest records, or all of them.
 */
import { applyTrim, hasDeliveryDelay, KafkaError, planTrims, epochTimeProblem, type TrimBoundary } from '@jackdaw/client';
import { ApiError, badRequest, fieldsOf, isOn, textOf, wholesOf } from '@jackdaw/http';
import type { TrimmedPartition } from '../contract.ts';
import type { Call, Route } from '../http/call.ts';
import { timeOf } from '../messages/query.ts';
import { topicOf } from './topics.ts';

export const trimRoutes: readonly Route[] = [
  {
    method: 'POST',
    path: '/topics/:name/trim',
    fields: ['name', 'before', 'partitions'],
    parameters: ['dryRun'],
    handle: trimTopic,
  },
];

async function trimTopic(call: Call): Promise<{ partitions: TrimmedPartition[]; hasDelay: boolean }> {
  const { name: topic, partitions: existing } = topicOf(call, call.name);
  // The leaders check this too, but a dry run would not reach that check.
  if (!call.rights.authorize('TOPIC', topic, 'DELETE'))
    throw new ApiError(403, 'TOPIC_AUTHORIZATION_FAILED', `deleting records requires the DELETE operation on topic ${topic}`);
  const fields = fieldsOf(call.body);
  const repeated = textOf(fields, 'name');
  if (repeated !== topic)
    throw badRequest(`the name in the body (${repeated.slice(0, 250)}) does not match the path (${topic}); nothing was deleted`);
  const boundary = boundaryOf(textOf(fields, 'before'));
  const selected =
    fields['partitions'] === undefined ? existing.keys() : wholesOf(fields, 'partitions', { min: 0, max: existing.size - 1 });
  const partitions = Array.from(new Set(selected), (partition) => ({ topic, partition }));
  if (partitions.length === 0) throw badRequest('partitions is empty; omit it to select all partitions');

  const plan = await call.withClient((cluster) => planTrims(cluster, partitions, boundary));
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
    const error = await call.withClient((cluster) => applyTrim(cluster, trim));
    if (error === undefined) continue;
    const progress = `${done} of ${needed.length} partitions were trimmed`;
    throw new KafkaError(error.code, `${topic}-${trim.partition}: ${error.message} (${progress})`);
  }
  return {
    partitions: plan.map(({ partition, startOffset, newStartOffset }) => ({ partition, startOffset, newStartOffset })),
    hasDelay,
  };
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
