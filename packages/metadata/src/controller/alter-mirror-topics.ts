/**
 * AlterMirrorTopics (Jackdaw-specific): moves mirrored topics through the states of a promotion.
 */
import { pushAll } from '@jackdaw/base';
import {
  mirrorActions,
  sourceProtectedKey,
  type AlterMirrorTopicsRequest,
  type AlterMirrorTopicsResponseDraft,
  type MirrorAction,
} from '@jackdaw/protocol';
import { protectedKey } from '../config/protection-keys.ts';
import { isTrue } from '../config/validate-tier.ts';
import { supportsCompleteMoves } from '../features.ts';
import type { MetadataImage } from '../image.ts';
import { mirrorTopicRecordOf, type MirrorTopic } from '../mirrors/mirror-image.ts';
import { nextMirrorState } from '../mirrors/mirror-transitions.ts';
import { promotedFromRecords } from '../queues.ts';
import { configResourceTypes, type ConfigRecord, type MetadataRecord } from '../records.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = AlterMirrorTopicsResponseDraft;
type RequestedTopic = AlterMirrorTopicsRequest['topics'][number];

const maxAcceptedCodes = 64;
const maxCodeLength = 32;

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
  if (request.accepted.length > maxAcceptedCodes || request.accepted.some((code) => code.length > maxCodeLength)) {
    const limit = `at most ${maxAcceptedCodes} codes of up to ${maxCodeLength} characters`;
    return rejected(apiError('INVALID_REQUEST', `A promotion can accept ${limit}.`));
  }
  const accepted = supportsCompleteMoves(image) ? request.accepted : [];
  const records: MetadataRecord[] = [];
  const results = request.topics.map((requested) => {
    const { name } = requested;
    const topic = image.mirrors.topics.get(name);
    if (topic?.mirror !== request.mirror) {
      return { name, ...apiError('RESOURCE_NOT_FOUND', `Mirror ${request.mirror} does not copy topic ${name}.`) };
    }
    const outcome =
      checkBrokerAction(image, topic, action, requested) ??
      transitionRecords(
        { ...topic, copiedEndOffsets: action === 'complete' ? requested.copiedEndOffsets : [] },
        action,
        context,
        accepted,
      );
    if (!Array.isArray(outcome)) return { name, ...outcome };
    pushAll(records, outcome);
    if (action === 'complete' && topic.state !== 'promoted') {
      pushAll(records, promotedFromRecords(image, { ...topic, copiedEndOffsets: requested.copiedEndOffsets }));
      pushAll(records, protectionRecords(image, name));
    }
    return { name, ...noError };
  });
  return { records, response: { throttleTimeMs: 0, results }, events: [] };
}

export function failedAlterMirrorTopics(error: ApiError, { topics }: Pick<AlterMirrorTopicsRequest, 'topics'>): Response {
  return { throttleTimeMs: 0, results: topics.map(({ name }) => ({ name, ...error })) };
}

/** Returns the record that applies the action to the topic, or none if nothing changes. */
export function transitionRecords(
  topic: MirrorTopic,
  action: MirrorAction,
  { nextIndex }: ControllerContext,
  newlyAccepted: readonly string[] = [],
): MetadataRecord[] | ApiError {
  const state = nextMirrorState(topic, action);
  if (typeof state !== 'string') return state;
  // A repeated `promote` can accept more obstacles. A cancelled promotion forgets them.
  const isInProgress = state === 'draining' || state === 'finishing';
  const accepted = isInProgress ? [...new Set([...topic.accepted, ...newlyAccepted])].slice(-maxAcceptedCodes) : [];
  if (state === topic.state && accepted.length === topic.accepted.length) return [];
  const promotionId = topic.state === 'mirroring' ? nextIndex : topic.promotionId;
  return [mirrorTopicRecordOf({ ...topic, state, promotionId, accepted })];
}

/** Returns the records that protect a promoted topic whose source is protected. */
function protectionRecords(image: MetadataImage, topic: string): ConfigRecord[] {
  const mark = image.overridesOf(configResourceTypes.topic, topic).get(sourceProtectedKey);
  if (mark === undefined) return [];
  const record = { type: 'config', resourceType: configResourceTypes.topic, resourceName: topic } as const;
  return [
    { ...record, name: sourceProtectedKey, value: null },
    ...(isTrue(mark) ? [{ ...record, name: protectedKey, value: 'true' }] : []),
  ];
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
