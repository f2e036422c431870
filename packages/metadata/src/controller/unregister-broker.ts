/**
 * UnregisterBroker (64): permanently removes a broker's registration and takes it out of every ISR. As in Kafka, its replicas
 * stay assigned to it until they are reassigned.
 */

import type { UnregisterBrokerRequest, UnregisterBrokerResponseDraft } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import { apiError, type ApiError } from './api-error.ts';
import { drainKey, fillKey, unlistedRecord } from './balance-settings.ts';
import { changesAfterShutdown, cleanUpAfterShutdown } from './broker-changes.ts';
import { Decision } from './decision.ts';
import { changeInParts } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';

type Response = UnregisterBrokerResponseDraft;

export function unregisterBroker(
  image: MetadataImage,
  request: UnregisterBrokerRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const { brokerId } = request;
  const decision = new Decision(image, context);
  const broker = image.brokers.get(brokerId);
  if (broker === undefined) {
    const error = apiError('BROKER_ID_NOT_REGISTERED', `Broker ID ${brokerId} is not currently registered`);
    return decision.result(failedUnregisterBroker(error));
  }
  cleanUpAfterShutdown(image, decision, { brokerId, isClean: false });
  decision.push({ type: 'unregisterBroker', brokerId, brokerEpoch: broker.brokerEpoch });
  decision.events.push({ type: 'broker-unregistered', brokerId, brokerEpoch: broker.brokerEpoch });
  for (const key of [fillKey, drainKey] as const) {
    const record = unlistedRecord(image, key, new Set([brokerId]));
    if (record !== null) decision.push(record);
  }
  context.heartbeats.remove(brokerId);
  context.reports.remove(brokerId);
  context.sickBrokers.forget(brokerId);
  context.reachability.record(brokerId, []);
  return decision.result({ throttleTimeMs: 0, errorCode: 0, errorMessage: null });
}

export function prepareUnregistration(
  image: MetadataImage,
  { brokerId }: UnregisterBrokerRequest,
  context: ControllerContext,
): Iterable<OperationResult<null>> {
  return changeInParts(image, context, changesAfterShutdown(image, { brokerId, isClean: false }));
}

export function failedUnregisterBroker(error: ApiError): Response {
  return { throttleTimeMs: 0, ...error };
}
