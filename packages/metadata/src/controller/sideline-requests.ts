/**
 * SidelineBroker and DescribeSickBrokers, which are Jackdaw-specific: an operator's own verdicts, and the controller's view.
 */

import type { NodeId } from '@jackdaw/base';
import type { DescribeSickBrokersResponse, SidelineBrokerRequest, SidelineBrokerResponseDraft } from '@jackdaw/protocol';
import { sidelineSettings } from '../config/sideline-settings.ts';
import { namedPartitions } from '../describe/restart-safety.ts';
import type { MetadataImage } from '../image.ts';
import { canSpare } from '../sideline.ts';
import { apiError, noError, type ApiError } from './api-error.ts';
import { Decision } from './decision.ts';
import { partitionsWhere } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { recordVerdict, wallTimeOf } from './sideline-changes.ts';

type SickBroker = DescribeSickBrokersResponse['brokers'][number];

/** Records the verdict. The partitions move on the controller's next tick. */
export function sidelineBroker(
  image: MetadataImage,
  request: SidelineBrokerRequest,
  context: ControllerContext,
): OperationResult<SidelineBrokerResponseDraft> {
  const { brokerId, isSidelined } = request;
  const decision = new Decision(image, context);
  const error = checkRequest(image, request);
  if (error !== null) return decision.result(failedSidelineBroker(error));
  const isChanged = image.brokers.get(brokerId)?.sideline?.reason !== (isSidelined ? 'operator' : undefined);
  if (isChanged) {
    const sideline = { reason: 'operator', detail: 'an operator requested it', probationMs: 0 } as const;
    recordVerdict(decision, { brokerId, sideline: isSidelined ? sideline : null }, context);
    context.sickBrokers.excuse(brokerId, context.nowMs);
  }
  return decision.result({ throttleTimeMs: 0, ...noError, isChanged });
}

export function failedSidelineBroker(error: ApiError): SidelineBrokerResponseDraft {
  return { throttleTimeMs: 0, ...error, isChanged: false };
}

function checkRequest(image: MetadataImage, { brokerId, isSidelined }: SidelineBrokerRequest): ApiError | null {
  if (!image.brokers.has(brokerId))
    return apiError('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`);
  if (!isSidelined || image.hasOtherAdmittedBroker(brokerId)) return null;
  return apiError('INVALID_REQUEST', `No other broker can take over from broker ${brokerId}. Start or readmit one first.`);
}

export function describeSickBrokers(
  image: MetadataImage,
  _request: unknown,
  context: ControllerContext,
): OperationResult<DescribeSickBrokersResponse> {
  const { sickBrokers, nowMs } = context;
  const decision = new Decision(image, context);
  const settings = sidelineSettings(decision.view);
  const brokers = [...image.brokers.values()].flatMap(({ brokerId, sideline }): SickBroker[] => {
    const suspicion = sickBrokers.suspicions.get(brokerId);
    const obstacle = sideline === null ? sickBrokers.obstacleFor(brokerId, settings, nowMs) : null;
    const finding = sideline ?? (obstacle === null ? undefined : suspicion);
    if (finding === undefined) return [];
    const kept = keptPartitions(image, decision, brokerId);
    return [
      {
        brokerId,
        isSidelined: sideline !== null,
        reason: finding.reason,
        detail: finding.detail,
        sinceMs: sideline?.sinceMs ?? wallTimeOf(finding.sinceMs, context),
        obstacle,
        keptPartitionCount: kept.length,
        keptPartitions: kept.slice(0, namedPartitions),
        readmitInMs: (sideline && sickBrokers.probationLeftMs(brokerId, sideline, nowMs)) ?? -1,
      },
    ];
  });
  return decision.result({ throttleTimeMs: 0, ...noError, metadataIndex: image.appliedIndex, brokers });
}

export function failedDescribeSickBrokers(error: ApiError): DescribeSickBrokersResponse {
  return { throttleTimeMs: 0, ...error, metadataIndex: -1, brokers: [] };
}

function keptPartitions(image: MetadataImage, decision: Decision, brokerId: NodeId): string[] {
  return [...partitionsWhere(image, ({ isr }) => isr.includes(brokerId))]
    .filter(([topic, , partition]) => !canSpare(image, partition, brokerId, decision.electionConfig(topic).minIsr))
    .map(([topic, partitionId]) => `${topic.name}-${partitionId}`);
}
