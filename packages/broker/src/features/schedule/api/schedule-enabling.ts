/**
 * Rejects a config change that turns a topic with ordinary records into a schedule or retry topic. Those records could never be
 * delivered: the log has neither their due times nor their producers, whose ACLs a delivery needs.
 *
 * Producers can write until the leaders apply the change. So the leaders search again afterwards, and if they find a record, the
 * broker restores the previous configs.
 */
import { apiError, supportsUnscheduledSearch, type ApiError } from '@jackdaw/metadata';
import { ErrorCode, errorName, fenceActions } from '@jackdaw/protocol';
import type { BrokerServices } from '../../../api/dispatch/broker-services.ts';
import type { AlterationResult } from '../../../api/shared/config-alterations.ts';
import { leaderOffsetKey, leaderOffsetsOf } from '../../../api/shared/leader-offsets.ts';
import {
  callLeaders,
  countTimeoutMs,
  countWithRetries,
  hasFailed,
  leadersOf,
  overridesOf,
  restoreOverrides,
  type Overrides,
  type PartitionCount,
} from './schedule-leaders.ts';

/** One attempt to enable scheduling for a topic. */
export class Enabling {
  readonly #broker: BrokerServices;
  readonly #topicName: string;
  readonly #before: Overrides;
  #mustSearchAgain = false;

  constructor(broker: BrokerServices, topicName: string) {
    this.#broker = broker;
    this.#topicName = topicName;
    this.#before = new Map(overridesOf(broker.image(), topicName));
  }

  /** Returns null if the change may be forwarded. */
  async prepare(validateOnly: boolean): Promise<ApiError | null> {
    const canSearch = supportsUnscheduledSearch(this.#broker.image());
    this.#mustSearchAgain = canSearch && !validateOnly;
    const search = (): Promise<PartitionCount[]> => (canSearch ? this.#send(fenceActions.findUnscheduled) : this.#countAll());
    const problem = this.#problemOf(await countWithRetries(this.#broker, search));
    return problem === null ? null : this.#rejection(problem);
  }

  /** Returns the result for the client. */
  async finish(result: AlterationResult): Promise<AlterationResult> {
    if (result.errorCode !== ErrorCode.NONE || !this.#mustSearchAgain) return result;
    const broker = this.#broker;
    // A leader can count its pending records only once it has applied the change.
    const applied = await countWithRetries(
      broker,
      () => this.#send(fenceActions.count),
      () => false,
    );
    const problem = this.#problemOf(
      applied.some(hasFailed)
        ? applied.filter(hasFailed)
        : await countWithRetries(broker, () => this.#send(fenceActions.findUnscheduled)),
    );
    if (problem === null) return result;
    const isRestored = await restoreOverrides(broker, this.#topicName, this.#before);
    return this.#rejection(isRestored ? problem : `${problem} The previous configs could not be restored.`);
  }

  #send(action: number): Promise<PartitionCount[]> {
    return callLeaders(this.#broker, action, leadersOf(this.#broker, this.#topicName));
  }

  /** Counts all records, even those from an earlier time as a schedule topic. */
  async #countAll(): Promise<PartitionCount[]> {
    const topicName = this.#topicName;
    const partitions = leadersOf(this.#broker, topicName).partitions.map((one) => ({ topicName, partition: one.partitionIndex }));
    const starts = await leaderOffsetsOf(this.#broker, partitions, 'start', countTimeoutMs);
    const ends = await leaderOffsetsOf(this.#broker, partitions, 'end', countTimeoutMs);
    return partitions.map(({ partition: partitionIndex }) => {
      const [start, end] = [starts, ends].map((offsets) => offsets.get(leaderOffsetKey(topicName, partitionIndex)));
      return start === undefined || end === undefined
        ? { partitionIndex, errorCode: ErrorCode.LEADER_NOT_AVAILABLE, pendingRecords: 0 }
        : { partitionIndex, errorCode: ErrorCode.NONE, pendingRecords: end - start };
    });
  }

  #problemOf(counts: readonly PartitionCount[]): string | null {
    const found = counts.find(({ pendingRecords }) => pendingRecords > 0);
    if (found !== undefined) {
      return (
        `partition ${found.partitionIndex} already has records, which would never be delivered. Stop the producers, save the ` +
        `records with jackdaw consume ${this.#topicName} -f json --raw, and delete them with jackdaw topic trim --all. ` +
        'Then set the configs, and produce the records again.'
      );
    }
    const failed = counts.find(hasFailed);
    if (failed === undefined) return null;
    const cause = errorName(failed.errorCode);
    return `partition ${failed.partitionIndex} could not be checked for records (${cause}). Retry when its leader is available.`;
  }

  #rejection(reason: string): ApiError {
    return apiError('POLICY_VIOLATION', `Cannot enable scheduling or retries for topic ${this.#topicName}: ${reason}`);
  }
}
