/**
 * BrokerRegistration (62): registers a broker process and assigns its broker epoch.
 *
 * A new incarnation starts fenced, and its epoch is the index of its registration entry. It is rejected while another
 * incarnation with the same id is alive (E13). A broker proves that its logs are intact (A18, KIP-966) by sending its previous
 * epoch, or its previous incarnation id, which it knows even if it was killed before the registration response arrived.
 * Anything else counts as a crash. An incarnation may amend its own registration.
 */

import { sometimes } from '@jackdaw/base';
import type { BrokerRegistrationRequest, BrokerRegistrationResponseDraft } from '@jackdaw/protocol';
import { metadataVersionFeature, supportsRememberedSettings } from '../features.ts';
import { droppedSettings, requiredSettingsOf } from '../file-settings.ts';
import type { MetadataImage } from '../image.ts';
import type { BrokerRegistration } from '../image-parts.ts';
import { nextLogDirPaths } from '../log-dir-paths.ts';
import { isReservedDirectory } from '../partition-registration.ts';
import type { BrokerFeature } from '../records.ts';
import { apiError, type ApiError } from './api-error.ts';
import { balanceSettings, fillKey, listedRecord } from './balance-settings.ts';
import { changesAfterShutdown, cleanUpAfterShutdown } from './broker-changes.ts';
import { Decision } from './decision.ts';
import { changeInParts } from './many-partitions.ts';
import type { ControllerContext, OperationResult } from './operation.ts';
import { recordVerdict } from './sideline-changes.ts';

type Response = BrokerRegistrationResponseDraft;

/** The first API version that carries the broker's epoch from before a clean shutdown. */
const firstVersionWithPreviousEpoch = 3;

const droppedSettingsError = apiError('INVALID_REGISTRATION', "The broker's config lacks a setting that the cluster requires");

export function brokerRegistration(
  image: MetadataImage,
  request: BrokerRegistrationRequest,
  context: ControllerContext,
): OperationResult<Response> {
  const decision = new Decision(image, context);
  const existing = image.brokers.get(request.brokerId) ?? null;
  const error = checkRegistration(image, request, context);
  if (error === droppedSettingsError)
    return decision.result({ ...failedBrokerRegistration(error), droppedSettings: droppedBy(image, request) });
  if (error !== null) return decision.result(failedBrokerRegistration(error));
  const isAmendment = existing !== null && existing.incarnationId === request.incarnationId;
  const brokerEpoch = isAmendment ? existing.brokerEpoch : context.nextIndex;
  if (isAmendment) sometimes('controller: registration repeated by the same process');
  if (!isAmendment) {
    const isClean = existing !== null && areLogsIntactSince(existing, request, context);
    if (existing !== null && isClean) sometimes('controller: broker registered again after a clean stop');
    if (existing !== null && !isClean) sometimes('controller: broker registered again after an unclean stop');
    cleanUpAfterShutdown(image, decision, { brokerId: request.brokerId, isClean });
    decision.events.push({ type: 'broker-registered', brokerId: request.brokerId, brokerEpoch, cleanShutdown: isClean });
    context.heartbeats.remove(request.brokerId);
    context.sickBrokers.onRestart(request.brokerId, context.nowMs);
  }
  decision.push({
    type: 'registerBroker',
    brokerId: request.brokerId,
    isMigratingZkBroker: false,
    incarnationId: request.incarnationId,
    brokerEpoch,
    endPoints: request.listeners,
    features: request.features,
    fileSettings: supportsRememberedSettings(image) ? request.fileSettings : null,
    rack: request.rack,
    machine: request.machine,
    instance: request.instance,
    fenced: isAmendment ? existing.fenced : true,
    inControlledShutdown: isAmendment && existing.inControlledShutdown,
    logDirs: request.logDirs,
    logDirPaths: nextLogDirPaths(image, request),
    // Keep directories cordoned until the broker reports otherwise, so that it gets no replicas that would have to move again.
    cordonedLogDirs: existing?.cordonedLogDirs?.filter((directory) => request.logDirs.includes(directory)) ?? null,
  });
  // A silent process has been replaced by one that responds. A disk or link may still be sick, so other verdicts stay.
  const wasSilent = existing?.sideline?.reason === 'silent';
  if (wasSilent && !isAmendment) recordVerdict(decision, { brokerId: request.brokerId, sideline: null }, context);
  if (existing === null) addToFillList(image, decision, request.brokerId);
  return decision.result({ throttleTimeMs: 0, errorCode: 0, brokerEpoch });
}

/** Cleans up the previous incarnation's partitions in batches, because there may be thousands. */
export function* prepareRegistration(
  image: MetadataImage,
  request: BrokerRegistrationRequest,
  context: ControllerContext,
): Generator<OperationResult<null>, void> {
  const existing = image.brokers.get(request.brokerId);
  if (existing === undefined || existing.incarnationId === request.incarnationId) return;
  if (checkRegistration(image, request, context) !== null) return;
  const isClean = areLogsIntactSince(existing, request, context);
  yield* changeInParts(image, context, changesAfterShutdown(image, { brokerId: request.brokerId, isClean }));
}

function checkRegistration(
  image: MetadataImage,
  request: BrokerRegistrationRequest,
  context: ControllerContext,
): ApiError | null {
  const existing = image.brokers.get(request.brokerId) ?? null;
  return (
    checkIdentity(image, request, context, existing) ??
    checkDirectories(image, request) ??
    checkFeatures(image, request) ??
    checkRequiredSettings(image, request)
  );
}

function checkRequiredSettings(image: MetadataImage, request: BrokerRegistrationRequest): ApiError | null {
  return droppedBy(image, request).length === 0 ? null : droppedSettingsError;
}

function droppedBy(image: MetadataImage, { fileSettings }: BrokerRegistrationRequest): string[] {
  return droppedSettings(requiredSettingsOf(image), fileSettings ?? []);
}

/** Adds a new broker to the balancer's fill list if the cluster already has topics. */
function addToFillList(image: MetadataImage, decision: Decision, brokerId: number): void {
  const isBalancing = balanceSettings(decision.view).mode !== 'off';
  const record = isBalancing && image.topicsById.size > 0 ? listedRecord(image, fillKey, [brokerId]) : null;
  if (record !== null) decision.push(record);
}

/** Whether the broker still has every record that it acknowledged under its last registration. */
function areLogsIntactSince(
  last: BrokerRegistration,
  request: BrokerRegistrationRequest,
  { apiVersion }: ControllerContext,
): boolean {
  if (apiVersion < firstVersionWithPreviousEpoch) return false;
  return last.brokerEpoch === request.previousBrokerEpoch || request.wholeSinceIncarnationIds.includes(last.incarnationId);
}

export function failedBrokerRegistration(error: ApiError): Response {
  return { throttleTimeMs: 0, errorCode: error.errorCode, brokerEpoch: -1 };
}

function checkIdentity(
  image: MetadataImage,
  request: BrokerRegistrationRequest,
  context: ControllerContext,
  existing: BrokerRegistration | null,
): ApiError | null {
  if (request.clusterId !== image.clusterId) {
    return apiError('INCONSISTENT_CLUSTER_ID', `Expected cluster ID ${image.clusterId}, but got cluster ID ${request.clusterId}`);
  }
  const isAlive = existing !== null && context.heartbeats.hasValidSession(existing.brokerId, existing.brokerEpoch, context.nowMs);
  if (isAlive && existing.incarnationId !== request.incarnationId) {
    sometimes('controller: duplicate registration rejected');
  }
  if (isAlive && existing.incarnationId !== request.incarnationId) return apiError('DUPLICATE_BROKER_REGISTRATION');
  if (request.isMigratingZkBroker) {
    return apiError('BROKER_ID_NOT_REGISTERED', 'Controller does not support registering ZK brokers.');
  }
  return null;
}

function checkDirectories(image: MetadataImage, request: BrokerRegistrationRequest): ApiError | null {
  const { logDirs } = request;
  if (logDirs.length === 0) return apiError('INVALID_REGISTRATION', 'No directories specified in request');
  if (logDirs.some(isReservedDirectory)) return apiError('INVALID_REGISTRATION', 'Reserved directory ID in request');
  if (new Set(logDirs).size !== logDirs.length) return apiError('INVALID_REGISTRATION', 'Duplicate directory ID in request');
  for (const broker of image.brokers.values()) {
    const shared = broker.logDirs.find((directory) => logDirs.includes(directory));
    if (shared === undefined || broker.brokerId === request.brokerId) continue;
    return apiError('INVALID_REGISTRATION', `Broker ${broker.brokerId} is already registered with directory ${shared}`);
  }
  return null;
}

/** Every finalized feature level must be one that the broker can run. */
function checkFeatures(image: MetadataImage, request: BrokerRegistrationRequest): ApiError | null {
  const supported = new Map<string, BrokerFeature>(request.features.map((feature) => [feature.name, feature]));
  if (!supported.has(metadataVersionFeature)) {
    return apiError('INVALID_REGISTRATION', `Request features do not contain '${metadataVersionFeature}'`);
  }
  for (const [name, level] of image.features) {
    const min = supported.get(name)?.minSupportedVersion ?? 0;
    const max = supported.get(name)?.maxSupportedVersion ?? 0;
    if (level >= min && level <= max) continue;
    const message =
      `Unable to register because the broker does not support finalized version ${level} of ${name}. ` +
      `The broker wants a version between ${min} and ${max}, inclusive.`;
    return apiError('UNSUPPORTED_VERSION', message);
  }
  return null;
}
