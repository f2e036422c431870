/**
 * Rejects a config change that turns a schedule or retry topic into an ordinary one while records are pending, because they would
 * never be delivered and cleanup could delete them.
 *
 * Only the partition leaders know the pending records, and the controller commits the change later. So the broker that received
 * the request has the leaders count, then fence off producers and count again. A fence ends with its leader epoch: if a leader
 * has changed by the time the change is committed, the broker restores the previous configs.
 */
import { apiError, type ApiError } from '@jackdaw/metadata';
import { ErrorCode, errorName, fenceActions } from '@jackdaw/protocol';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlterationResult } from '../../../api/shared/config-alterations.ts';
import { controllerTimeoutMs, whenImageShows } from '../../../api/shared/image-waits.ts';
import {
  callLeaders,
  countTimeoutMs,
  countWithRetries,
  hasFailed,
  isScheduling,
  leadersOf,
  overridesOf,
  restoreOverrides,
  total,
  type Leaders,
  type Overrides,
  type PartitionCount,
} from './schedule-leaders.ts';

/** One attempt to disable scheduling for a topic. */
export class Disabling {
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
    const { clock } = this.#broker;
    let leaders = this.#leaders();
    const counts = await countWithRetries(this.#broker, () => this.#send(fenceActions.count, (leaders = this.#leaders())));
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
    const remedy = (await restoreOverrides(this.#broker, this.#topicName, this.#before))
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
    return leadersOf(this.#broker, this.#topicName);
  }

  #send(action: number, leaders: Leaders): Promise<PartitionCount[]> {
    return callLeaders(this.#broker, action, leaders, { fenceId: this.#fenceId, fenceMs: this.#fenceMs });
  }
}

/** Whether every partition in `current` still has the leader epoch in which it was fenced. */
function isCoveredBy(current: Leaders, fenced: Leaders): boolean {
  const epochs = new Map(fenced.partitions.map(({ partitionIndex, leaderEpoch }) => [partitionIndex, leaderEpoch]));
  return current.partitions.every(({ partitionIndex, leaderEpoch }) => epochs.get(partitionIndex) === leaderEpoch);
}
