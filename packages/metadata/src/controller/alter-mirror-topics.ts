/**
 * AlterMirrorTopics (Jackdaw-specific): moves mirrored topics through the states of a promotion.
 */
import { pushAll } from '@jackdaw/base';
import {
  mirrorActions,
  type AlterMirrorTopicsRequest,
  type AlterMirrorTopicsResponseDraft,
  type MirrorAction,
} from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import { mirrorTopicRecordOf, type MirrorTopic } from '../mirrors/mirror-image.ts';
import { nextMirrorState } from '../mirrors/mirror-transitions.ts';
import { promotedFromRecords } from '../queues.ts';
import type { MetadataRecord } from '../records.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AlterMirrorTopicsResponseDraft;
type RequestedTopic = AlterMirrorTopicsRequest['topics'][number];

export function alterMirrorTopics(
  image: MetadataImage,
  request: AlterMirrorTopicsRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const rejected = (error: ApiError): OperationResult<Response> => ({
    records: [],
    response: failedAlterMirrorTopics(error, request),
    events: [],
  });
  const action = (Object.keys(mirrorActions) as MirrorAction[]).find((name) => mirrorActions[name] === request.action);
  if (action === undefined) return rejected(apiError('INVALID_REQUEST', `Unknown mirror action ${request.action}.`));
  if (new Set(request.topics.map(({ name }) => name)).size < request.topics.length) {
    return rejected(apiError('INVALID_REQUEST', 'Each topic must appear at most once.'));
  }
  const records: MetadataRecord[] = [];
  const results = request.topics.map((requested) => {
    const { name } = requested;
    const topic = image.mirrors.topics.get(name);
    if (topic?.mirror !== request.mirror) {
      return { name, ...apiError('RESOURCE_NOT_FOUND', `Mirror ${request.mirror} does not copy topic ${name}.`) };
    }
    const outcome =
      checkBrokerAction(image, topic, action, requested) ??
      transitionRecords({ ...topic, copiedEndOffsets: action === 'complete' ? requested.copiedEndOffsets : [] }, action, context);
    if (!Array.isArray(outcome)) return { name, ...outcome };
    pushAll(records, outcome);
    if (action === 'complete' && topic.state !== 'promoted')
      pushAll(records, promotedFromRecords(image, { ...topic, copiedEndOffsets: requested.copiedEndOffsets }));
    return { name, ...noError };
  });
  return { records, response: { throttleTimeMs: 0, results }, events: [] };
}

export function failedAlterMirrorTopics(error: ApiError, { topics }: Pick<AlterMirrorTopicsRequest, 'topics'>): Response {
  return { throttleTimeMs: 0, results: topics.map(({ name }) => ({ name, ...error })) };
}

/** Returns the record that applies the action to the topic, or none if its state does not change. */
export function transitionRecords(
  topic: MirrorTopic,
  action: MirrorAction,
  { nextIndex }: ControllerContext,
): MetadataRecord[] | ApiError {
  const state = nextMirrorState(topic, action);
  if (typeof state !== 'string') return state;
  if (state === topic.state) return [];
  return [mirrorTopicRecordOf({ ...topic, state, promotionId: topic.state === 'mirroring' ? nextIndex : topic.promotionId })];
}

/** Rejects a broker's action if the topic has changed since the broker checked it. */
function checkBrokerAction(
  image: MetadataImage,
  topic: MirrorTopic,
  action: MirrorAction,
  { name, promotionId, copiedEndOffsets }: RequestedTopic,
): ApiError | null {
  if (action !== 'finish' && action !== 'complete') return null;
  if (promotionId !== topic.promotionId) {
    return apiError('INVALID_REQUEST', `Promotion ${promotionId} of topic ${name} was replaced by ${topic.promotionId}.`);
  }
  const partitions = image.topicByName(name)?.partitions.size;
  if (action === 'finish' || topic.state === 'promoted' || copiedEndOffsets.length === partitions) return null;
  return apiError('INVALID_REQUEST', `Only ${copiedEndOffsets.length} of ${partitions} partitions of ${name} have finished.`);
}
