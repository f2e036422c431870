/**
 * BrokerHeartbeat (63): a broker reports its liveness, its metadata offset and its desired state.
 *
 * The states follow Kafka's `BrokerHeartbeatManager`. A broker is unfenced once it has applied its own registration. When it
 * asks to stop, it stays in controlled shutdown until it leads no partitions and every active broker has applied those changes,
 * so that clients are no longer directed to it (F12).
 */

import { expectDefined, sometimes } from '@jackdaw/base';
import type { BrokerHeartbeatRequest, BrokerHeartbeatResponseDraft } from '@jackdaw/protocol';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { brokerRegistrationChange } from '../records.ts';
import type { ApiError } from './api-error.ts';
import {
  beginControlledShutdown,
  checkBrokerEpoch,
  fenceBroker,
  isLeadingAny,
  leavingIsrs,
  handleOfflineDirectories,
  shutDownInParts,
  unfenceBroker,
} from './broker-changes.ts';
import { Decision } from './decision.ts';
import { maxMetadataStallMs } from './diagnosis.ts';
import type { FencingReason } from './events.ts';
import { changeInParts } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { isInAnyIsr } from './sideline-changes.ts';

type Response = BrokerHeartbeatResponseDraft;
type BrokerState = 'fenced' | 'unfenced' | 'controlled-shutdown' | 'shutdown-now';

export function brokerHeartbeat(
  image: MetadataImage,
  request: BrokerHeartbeatRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const { brokerId, brokerEpoch } = request;
  const decision = new Decision(image, context);
  const error = checkBrokerEpoch(image, brokerId, brokerEpoch);
  if (error !== null) return decision.result(failedBrokerHeartbeat(error));
  const broker = expectDefined(image.brokers.get(brokerId), 'a broker whose epoch was checked is registered');
  context.heartbeats.touch(brokerId, brokerEpoch, context.nowMs);
  context.crashElections.onHeartbeat(request);
  context.reachability.record(brokerId, request.unreachedBrokers);
  context.sickBrokers.record(brokerId, request, context.nowMs);
  context.successors.record(request, context.nowMs);
  context.busyHints.record(request);
  const next = nextState(image, request, { context, broker });
  changeState(image, decision, broker, next, fencingReason(request, broker));
  context.heartbeats.setMetadataIndex(brokerId, request.currentMetadataOffset);
  if (next === 'controlled-shutdown') {
    const isChanging = decision.records.length > 0;
    context.heartbeats.setControlledShutdownIndex(brokerId, isChanging ? context.nextIndex : context.nextIndex - 1);
  }
  // End the session, so that a restarted broker need not wait for it to expire.
  if (next === 'shutdown-now') {
    sometimes('controller: broker let go');
    context.heartbeats.remove(brokerId);
  }
  handleOfflineDirectories(image, decision, { broker, offline: request.offlineLogDirs });
  updateCordonedDirectories(decision, { broker, cordoned: request.cordonedLogDirs });
  const wantsLogPositions = context.crashElections.positionsNeededFrom(brokerId);
  const unreachedBy = context.reachability.awaitedBy(image, brokerId, context.heartbeats);
  return decision.result({
    throttleTimeMs: 0,
    errorCode: 0,
    isCaughtUp: request.currentMetadataOffset >= broker.brokerEpoch,
    isFenced: next === 'fenced' || next === 'shutdown-now',
    shouldShutDown: next === 'shutdown-now',
    ...(context.reports.record(request, context.nowMs) && { wantsPartitionSizes: true }),
    ...(wantsLogPositions.length > 0 && { wantsLogPositions }),
    ...(unreachedBy.length > 0 && { unreachedBy }),
    ...(broker.sideline !== null && { isSidelined: true }),
  });
}

/** Moves partitions in batches off a broker that is stopping or being fenced, because there may be thousands. */
export function* prepareHeartbeat(
  image: MetadataImage,
  request: BrokerHeartbeatRequest,
  context: ControllerContext,
): Generator<OperationResult<null>, void> {
  const broker = image.brokers.get(request.brokerId);
  if (broker === undefined || broker.fenced || broker.brokerEpoch !== request.brokerEpoch) return;
  if (request.wantShutDown) yield* shutDownInParts(image, context, broker);
  else if (request.wantFence || hasLostAllDirectories(request, broker)) {
    yield* changeInParts(image, context, leavingIsrs(image, broker.brokerId));
  }
}

export function failedBrokerHeartbeat(error: ApiError): Response {
  return { throttleTimeMs: 0, errorCode: error.errorCode, isCaughtUp: false, isFenced: true, shouldShutDown: false };
}

interface HeartbeatContext {
  readonly context: ControllerContext;
  readonly broker: BrokerRegistration;
}

function nextState(image: MetadataImage, request: BrokerHeartbeatRequest, { context, broker }: HeartbeatContext): BrokerState {
  const wantFence = request.wantFence || hasLostAllDirectories(request, broker) || isStaleAndUnused(image, request, broker);
  if (broker.fenced) {
    if (request.wantShutDown) return 'shutdown-now';
    // A broker that began a controlled shutdown must re-register. If it were unfenced now, it could become a leader while still
    // marked as shutting down.
    const mayUnfence = !wantFence && !broker.inControlledShutdown;
    return mayUnfence && request.currentMetadataOffset >= broker.brokerEpoch ? 'unfenced' : 'fenced';
  }
  const shutdownIndex = context.heartbeats.controlledShutdownIndexOf(broker.brokerId);
  if (shutdownIndex >= 0) {
    if (isLeadingAny(image, broker.brokerId)) return 'controlled-shutdown';
    const haveOthersSeen = shutdownIndex <= lowestActiveIndex(image, context);
    if (!haveOthersSeen) sometimes('controller: shutdown waits until others have noticed');
    return haveOthersSeen ? 'shutdown-now' : 'controlled-shutdown';
  }
  if (wantFence) return request.wantShutDown ? 'shutdown-now' : 'fenced';
  if (!request.wantShutDown) return 'unfenced';
  return isLeadingAny(image, broker.brokerId) ? 'controlled-shutdown' : 'shutdown-now';
}

function changeState(
  image: MetadataImage,
  decision: Decision,
  broker: BrokerRegistration,
  next: BrokerState,
  reason: FencingReason,
): void {
  switch (next) {
    case 'fenced':
    case 'shutdown-now':
      if (!broker.fenced) fenceBroker(image, decision, { broker, reason });
      return;
    case 'unfenced':
      if (broker.fenced) {
        sometimes('controller: broker unfenced');
        unfenceBroker(image, decision, broker);
      }
      return;
    case 'controlled-shutdown':
      beginControlledShutdown(image, decision, broker);
  }
}

/** Whether all of the broker's log directories are offline. It then stays fenced until it re-registers with a working one. */
function hasLostAllDirectories({ offlineLogDirs }: BrokerHeartbeatRequest, { logDirs }: BrokerRegistration): boolean {
  return logDirs.length > 0 && logDirs.every((directory) => offlineLogDirs.includes(directory));
}

/** Whether a sidelined broker cannot apply metadata and is in no ISR. Fencing it then only hides it from clients. */
function isStaleAndUnused(image: MetadataImage, request: BrokerHeartbeatRequest, broker: BrokerRegistration): boolean {
  if (broker.sideline === null || request.metadataStallMs < maxMetadataStallMs) return false;
  return broker.fenced || !isInAnyIsr(image, broker.brokerId);
}

function fencingReason(request: BrokerHeartbeatRequest, broker: BrokerRegistration): FencingReason {
  if (hasLostAllDirectories(request, broker)) return 'log-dirs-offline';
  if (request.wantFence) return 'asked-to';
  return request.wantShutDown || request.metadataStallMs === 0 ? 'shutdown' : 'metadata-stalled';
}

/** Returns the lowest metadata index applied by any admitted broker, or `MAX_SAFE_INTEGER` if there is none. */
function lowestActiveIndex(image: MetadataImage, context: ControllerContext): number {
  let lowest = Number.MAX_SAFE_INTEGER;
  for (const { brokerId } of image.brokers.values()) {
    if (image.isAdmittedBroker(brokerId)) lowest = Math.min(lowest, context.heartbeats.metadataIndexOf(brokerId));
  }
  return lowest;
}

function updateCordonedDirectories(
  decision: Decision,
  { broker, cordoned }: { broker: BrokerRegistration; cordoned: readonly string[] | null },
): void {
  if (cordoned === null) return;
  const before = broker.cordonedLogDirs ?? [];
  const isSame = cordoned.length === before.length && cordoned.every((directory) => before.includes(directory));
  if (isSame && broker.cordonedLogDirs !== null) return;
  if (isSame && cordoned.length === 0) return;
  decision.push(brokerRegistrationChange(broker.brokerId, broker.brokerEpoch, { cordonedLogDirs: cordoned }));
}
