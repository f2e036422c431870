/**
 * Rejects a config change that turns a schedule or retry topic into an ordinary one while records are pending, because they would
 * never be delivered and cleanup could delete them.
 *
 * Only the partition leaders know the pending records, and the controller commits the change later. So the broker that received
 * the request has the leaders count, then fence off producers and count again. A fence ends with its leader epoch: if a leader
 * has changed by the time the change is committed, the broker restores the previous configs.
 */
import type { NodeId } from '@jackdaw/base';
import { apiError, configResourceTypes, describedOverrides, noError, scheduledTopicOf } from '@jackdaw/metadata';
import type { ApiError, MetadataImage } from '@jackdaw/metadata';
import {
  ErrorCode,
  errorName,
  fenceActions,
  type FenceSchedulesRequest,
  type FenceSchedulesResponseDraft,
} from '@jackdaw/protocol';
import { peerApis } from '../../../core/peers/peer-apis.ts';
import { PeerError } from '../../../core/peers/peer-client.ts';
import { controllerApis } from '../../../core/quorum/controller-apis.ts';
import { sleep } from '../../../runtime/time/sleep.ts';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlterationResult, AlteredResource } from '../../../api/shared/config-alterations.ts';
import { controllerTimeoutMs, whenImageShows } from '../../../api/shared/image-waits.ts';

type Overrides = ReadonlyMap<string, string | null>;
type PartitionCount = FenceSchedulesResponseDraft['partitions'][number];

export interface ConfigForwarding<R extends AlteredResource> {
  /** Returns a topic's overrides as they would be after the change. */
  readonly overridesAfter: (resource: R, before: Overrides) => Overrides;
  readonly validateOnly: boolean;
  /** Sends resources to the controller, and returns their results in the same order. */
  readonly forward: (resources: readonly R[]) => Promise<readonly AlterationResult[]>;
}

/** The time for leaders to load their partitions and count. */
const countTimeoutMs = 5_000;
const retryBackoffMs = 100;

/** Forwards the resources to the controller, except for those that would strand pending records. */
export async function forwardUnlessRecordsPending<R extends AlteredResource>(
  broker: BrokerServices,
  resources: readonly R[],
  { overridesAfter, validateOnly, forward }: ConfigForwarding<R>,
): Promise<readonly AlterationResult[]> {
  const disablings = resources.map((resource) => {
    if (resource.resourceType !== configResourceTypes.topic) return null;
    const before = overridesOf(broker.image(), resource.resourceName);
    const isDisabling = isScheduling(before) && !isScheduling(overridesAfter(resource, before));
    return isDisabling ? new Disabling(broker, resource.resourceName) : null;
  });
  if (disablings.every((disabling) => disabling === null)) return await forward(resources);

  const errors = await Promise.all(disablings.map(async (disabling) => (await disabling?.prepare(validateOnly)) ?? null));
  const allowed = resources.filter((_, index) => errors[index] === null);
  // If this call fails, the change may still be committed, so the fences stay until they expire.
  const forwarded = allowed.length === 0 ? [] : [...(await forward(allowed))];
  const results = errors.map((error) => error ?? forwarded.shift() ?? noError);
  return await Promise.all(results.map(async (result, index) => (await disablings[index]?.finish(result)) ?? result));
}

/** One attempt to disable scheduling for a topic. */
class Disabling {
  readonly #broker: BrokerServices;
  readonly #topicName: string;
  readonly #before: Overrides;
  readonly #fenceId: string;
  readonly #fenceMs: number;
  /**
   * The partitions' leaders at the time that they fenced off producers, and the earliest time at which one of those fences can
   * expire. Null before the fencing.
   */
  #fenced: { readonly leaders: Leaders; readonly expiryMs: number } | null = null;

  constructor(broker: BrokerServices, topicName: string) {
    this.#broker = broker;
    this.#topicName = topicName;
    this.#before = new Map(overridesOf(broker.image(), topicName));
    this.#fenceId = broker.features.schedules.newFenceId(broker.nodeId);
    this.#fenceMs = 2 * countTimeoutMs + controllerTimeoutMs(broker);
  }

  /** Returns null if the change may be forwarded. Producers are not disturbed if the first count already finds records. */
  async prepare(validateOnly: boolean): Promise<ApiError | null> {
    const { clock, timers } = this.#broker;
    const deadlineMs = clock.monotonicMs() + countTimeoutMs;
    let leaders = this.#leaders();
    let counts = await this.#send(fenceActions.count, leaders);
    // Retry failed counts, because a leader may not have received the latest metadata yet.
    while (counts.some(hasFailed) && total(counts) === 0 && clock.monotonicMs() < deadlineMs) {
      await sleep(timers, retryBackoffMs);
      leaders = this.#leaders();
      counts = await this.#send(fenceActions.count, leaders);
    }
    const error = this.#errorOf(counts);
    if (error !== null || validateOnly) return error;
    this.#fenced = { leaders, expiryMs: clock.monotonicMs() + this.#fenceMs };
    return this.#errorOf(await this.#send(fenceActions.fenceAndCount, leaders));
  }

  /** Returns the result for the client. After a successful change, each leader drops its fence when it applies the change. */
  async finish(result: AlterationResult): Promise<AlterationResult> {
    if (this.#fenced === null) return result;
    const broker = this.#broker;
    const { leaders, expiryMs } = this.#fenced;
    if (result.errorCode === ErrorCode.NONE) {
      const isApplied = await whenImageShows(broker, (image) => !isScheduling(overridesOf(image, this.#topicName)), expiryMs);
      const isInTime = isApplied && broker.clock.monotonicMs() < expiryMs;
      if (isInTime && isCoveredBy(this.#leaders(), leaders)) return result;
    }
    const outcome = result.errorCode === ErrorCode.NONE ? await this.#restore() : result;
    await this.#send(fenceActions.release, leaders);
    return outcome;
  }

  async #restore(): Promise<AlterationResult> {
    const broker = this.#broker;
    const configs = Array.from(this.#before, ([name, value]) => ({ name, value }));
    const request = {
      resources: [{ resourceType: configResourceTypes.topic, resourceName: this.#topicName, configs }],
      validateOnly: false,
    };
    const { responses } = await broker.controller.call(controllerApis.alterConfigs, request, controllerTimeoutMs(broker));
    const remedy =
      responses[0]?.errorCode === ErrorCode.NONE
        ? 'The previous configs were restored; retry the change.'
        : 'The previous configs could not be restored; set them again to deliver those records.';
    return this.#rejection(
      `its leaders changed or were slow to apply the change, so they may have accepted new records. ${remedy}`,
    );
  }

  #errorOf(counts: readonly PartitionCount[]): ApiError | null {
    const name = this.#topicName;
    const pending = total(counts);
    const failed = counts.find(hasFailed);
    if (pending > 0) {
      const isComplete = failed === undefined;
      return this.#rejection(
        `it has ${isComplete ? '' : 'at least '}${pending} pending ${pending === 1 ? 'record' : 'records'}, which would never ` +
          `be delivered. Wait for their delivery, or see jackdaw schedule list ${name} and use jackdaw schedule deliver or ` +
          'drop. To change other configs with AlterConfigs, include the jackdaw.schedule.* and jackdaw.retry.* configs.',
      );
    }
    if (failed === undefined) return null;
    return this.#rejection(
      `the pending records of partition ${failed.partitionIndex} could not be counted (${errorName(failed.errorCode)}). ` +
        'Retry when its leader is available.',
    );
  }

  #rejection(reason: string): ApiError {
    return apiError('POLICY_VIOLATION', `Cannot disable scheduling or retries for topic ${this.#topicName}: ${reason}`);
  }

  #leaders(): Leaders {
    const topic = this.#broker.image().topicByName(this.#topicName);
    const partitions = Array.from(topic?.partitions ?? [], ([partitionIndex, { leader, leaderEpoch }]) => {
      return { partitionIndex, leader, leaderEpoch };
    });
    return { topicId: topic?.id ?? '', partitions };
  }

  async #send(action: number, { topicId, partitions }: Leaders): Promise<PartitionCount[]> {
    const common = { action, fenceId: this.#fenceId, fenceMs: this.#fenceMs, timeoutMs: countTimeoutMs, topicId };
    const responses = Array.from(new Set(partitions.map(({ leader }) => leader)), (nodeId) =>
      callLeader(this.#broker, nodeId, { ...common, partitions: partitions.filter(({ leader }) => leader === nodeId) }),
    );
    return (await Promise.all(responses)).flat();
  }
}

interface Leaders {
  readonly topicId: string;
  readonly partitions: readonly { readonly partitionIndex: number; readonly leader: NodeId; readonly leaderEpoch: number }[];
}

/** Whether every partition in `current` still has the leader epoch in which it was fenced. */
function isCoveredBy(current: Leaders, fenced: Leaders): boolean {
  const epochs = new Map(fenced.partitions.map(({ partitionIndex, leaderEpoch }) => [partitionIndex, leaderEpoch]));
  return current.partitions.every(({ partitionIndex, leaderEpoch }) => epochs.get(partitionIndex) === leaderEpoch);
}

async function callLeader(
  broker: BrokerServices,
  leader: NodeId,
  request: FenceSchedulesRequest,
): Promise<readonly PartitionCount[]> {
  const failAll = (errorCode: ErrorCode): PartitionCount[] =>
    request.partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode, pendingRecords: 0 }));
  if (leader < 0) return failAll(ErrorCode.LEADER_NOT_AVAILABLE);
  try {
    return (await broker.peers.call(leader, peerApis.fenceSchedules, { request, timeoutMs: request.timeoutMs + 1_000 }))
      .partitions;
  } catch (error) {
    if (error instanceof PeerError) return failAll(error.errorCode);
    throw error;
  }
}

/** Handles FenceSchedules on the leader of the partitions. */
export async function fenceSchedules(
  broker: BrokerServices,
  request: FenceSchedulesRequest,
): Promise<FenceSchedulesResponseDraft> {
  const topicName = broker.image().topicsById.get(request.topicId)?.name ?? '';
  const deadlineMs = broker.clock.monotonicMs() + request.timeoutMs;
  const partitions = request.partitions.map(async ({ partitionIndex, leaderEpoch }): Promise<PartitionCount> => {
    const replica = broker.replicas.get(topicName, partitionIndex);
    const task = replica?.leader?.leaderEpoch === leaderEpoch ? broker.features.schedules.leaderTasks.get(replica) : null;
    if (task === null) return { partitionIndex, errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, pendingRecords: 0 };
    if (request.action === fenceActions.release) {
      task.fence.release(request.fenceId);
      return { partitionIndex, errorCode: ErrorCode.NONE, pendingRecords: 0 };
    }
    if (request.action === fenceActions.fenceAndCount) task.fence.fence(request.fenceId, request.fenceMs);
    return { partitionIndex, ...(await task.countUndelivered(deadlineMs)) };
  });
  return { partitions: await Promise.all(partitions) };
}

function hasFailed({ errorCode }: PartitionCount): boolean {
  return errorCode !== ErrorCode.NONE;
}

function total(counts: readonly PartitionCount[]): number {
  return counts.reduce((sum, { pendingRecords }) => sum + pendingRecords, 0);
}

function overridesOf(image: MetadataImage, topicName: string): Overrides {
  return describedOverrides(image, configResourceTypes.topic, topicName);
}

/** Whether these configs make a topic deliver scheduled records. A mirrored topic never does, whatever its other configs. */
function isScheduling(overrides: Overrides): boolean {
  return scheduledTopicOf(overrides) !== null && (overrides.get('mirror.name') ?? '') === '';
}
