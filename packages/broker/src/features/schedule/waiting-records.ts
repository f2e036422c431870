/**
 * Lets an operator list a partition's pending records, and deliver or drop them early.
 *
 * Like every delivery step, such a decision is a control record in the log, so it survives a leader change.
 */
import { NumberSet, type Offset } from '@jackdaw/base';
import { ErrorCode } from '@jackdaw/protocol';
import { attemptOf, encodeDecision, type SchedulePartition, type StoredRecord, type WaitingRecord } from '@jackdaw/schedule';
import { sleep } from '../../runtime/time/sleep.ts';
import { findQueue } from './delivery-targets.ts';
import type { RepeatWriter } from './repeat-writer.ts';
import type { ScheduleLeaderOptions } from './scheduling-broker.ts';
import { PendingRecords, type ReadRecords } from './pending-records.ts';

export interface ListedRecord extends WaitingRecord {
  /** The number of the upcoming retry, or 0 in a topic without retries. */
  readonly attempt: number;
  /** The total size of the key, value and headers. */
  readonly sizeInBytes: number;
}

export interface RejectedRecord {
  readonly offset: Offset;
  readonly errorCode: ErrorCode;
  readonly errorMessage: string;
  /** 1 if an earlier request has dropped the record, 0 if none has, and −1 if that is unknown. */
  readonly wasDropped?: number;
}

export interface Decision {
  readonly rejected: readonly RejectedRecord[];
  /**
   * The operator's decision (to deliver or drop records) takes effect once the log is replicated up to this offset. 0 if there is
   * nothing to wait for.
   */
  readonly endOffset: Offset;
}

export interface RecordSelection {
  readonly limit: number;
  readonly onlyRepeating: boolean;
  readonly omitsRepeating: boolean;
  /** If set, only the records at these offsets are listed. They are not read, so they lack their attempts and sizes. */
  readonly offsets: readonly Offset[] | null;
}

interface WaitingRecordsOptions extends ScheduleLeaderOptions {
  readonly state: () => SchedulePartition;
  readonly repeats: Pick<RepeatWriter, 'addOccurrence'>;
  /** Whether the leader has replayed every committed record, so that its list of pending records is complete. */
  readonly isKnown: () => boolean;
  /** Returns why the leader cannot replay the partition, or null. */
  readonly loadProblem: () => string | null;
}

interface DescribedOffsets {
  readonly firstPendingOffset: Offset;
  readonly pendingOffsets: Offset[] | null;
  readonly hasCancelled: number[];
}

const checkMs = 10;
/** Every lookup of a job asks for these offsets, so listing them must be cheap. */
const maxPendingOffsets = 2_000;

/** Lists and alters pending records. The methods return an error code on failure. */
export class WaitingRecords {
  readonly #options: WaitingRecordsOptions;
  readonly #records: PendingRecords;

  constructor(options: WaitingRecordsOptions) {
    this.#options = options;
    this.#records = new PendingRecords(options);
  }

  /** The number of pending records. It is complete once `list` has succeeded. */
  get count(): number {
    return this.#options.state().waiting;
  }

  /** How many of `count` are repeating records. */
  get repeatingCount(): number {
    return this.#options.state().repeating.count;
  }

  /** Why some due records are not being delivered, or null. */
  get stuckReason(): string | null {
    return this.#options.loadProblem() ?? this.#options.state().stuckReason;
  }

  /** Returns up to `limit` pending records, earliest due time first. */
  async list(
    { limit, onlyRepeating, omitsRepeating, offsets }: RecordSelection,
    deadlineMs: number,
  ): Promise<readonly ListedRecord[] | ErrorCode> {
    // Do not wait for a partition that cannot be loaded. That would use up the time that the request's other partitions need.
    const error = await this.untilKnown(this.#options.loadProblem() === null ? deadlineMs : -Infinity);
    if (error !== ErrorCode.NONE) return error;
    const { state, replica, broker } = this.#options;
    if (offsets !== null) {
      const inLog = limit === 0 ? [] : offsets.filter((offset) => offset >= 0 && offset < replica.bounds.logEndOffset);
      return state()
        .at(new Set(inLog), broker.clock.wallMs())
        .map((record) => ({ ...record, attempt: 0, sizeInBytes: 0 }));
    }
    const isRetry = broker.topicConfigs.scheduledOf(replica.topicName)?.kind === 'retry';
    const soonest = onlyRepeating
      ? state().soonestRepeating(limit)
      : state().soonest(limit, broker.clock.wallMs(), omitsRepeating);
    const found = new Map(soonest.map((record) => [record.offset, record]));
    const listed: ListedRecord[] = [];
    for (let rest = [...found.keys()].toSorted((one, other) => one - other); rest.length > 0;) {
      const { records, missing } = await this.#read(rest);
      for (const [offset, record] of records) {
        const attempt = isRetry ? attemptOf(record.headers) + 1 : 0;
        listed.push({ ...(found.get(offset) as WaitingRecord), attempt, sizeInBytes: sizeInBytes(record) });
      }
      const gone = new Set(missing);
      rest = rest.filter((offset) => !records.has(offset) && !gone.has(offset));
    }
    return listed.toSorted((one, other) => one.dueMs - other.dueMs || one.offset - other.offset);
  }

  /** Returns what ListScheduledRecords adds for a request with offsets. It is complete once `list` has succeeded. */
  describeOffsets(offsets: readonly Offset[]): DescribedOffsets {
    const state = this.#options.state();
    const first = offsets.length === 0 ? state.firstNeeded() : Infinity;
    const hasCancelled = offsets.map((offset) => Number(state.cancellations.has(offset) ?? -1));
    const pendingOffsets = offsets.length === 0 ? state.offsets(maxPendingOffsets) : null;
    return { firstPendingOffset: first === Infinity ? -1 : first, pendingOffsets, hasCancelled };
  }

  /** Appends a control record that delivers or cancels those of the given records that are still pending. */
  async decide(kind: 'hastened' | 'cancelled', offsets: readonly Offset[], deadlineMs: number): Promise<Decision | ErrorCode> {
    const error = await this.untilKnown(deadlineMs);
    if (error !== ErrorCode.NONE) return error;
    // No awaits until the append, so that no record is delivered between the check and the append.
    const { state, replica, leader, broker } = this.#options;
    const requested = [...new NumberSet(offsets)];
    const found = state().find(new Set(requested.filter((offset) => offset >= 0 && offset < replica.bounds.logEndOffset)));
    const waiting = requested.filter((offset) => found.get(offset) === 'waiting');
    const rejected = requested.flatMap((offset) => {
      return found.get(offset) === 'waiting' ? [] : [this.#rejectionOf(offset, found.has(offset))];
    });
    if (waiting.length === 0) {
      // A client that retries takes an earlier drop as its success, so that drop must be committed first.
      return { rejected, endOffset: rejected.some(({ wasDropped }) => wasDropped === 1) ? replica.bounds.logEndOffset : 0 };
    }
    const appendError = leader.checkAppend(-1);
    if (appendError !== ErrorCode.NONE) return appendError;
    // A queue's repeating job keeps its schedule. It gets an extra occurrence, unless it has one that is not delivered yet.
    const runsJobs = kind === 'hastened' && findQueue(this.#options) !== null;
    const repeating = runsJobs ? waiting.filter((offset) => state().repeating.at(offset) !== undefined) : [];
    const decided = runsJobs ? waiting.flatMap((offset) => state().repeating.at(offset)?.awaited ?? offset) : waiting;
    if (decided.length > 0) {
      const result = replica.append(leader, encodeDecision(kind, decided, broker.clock.wallMs()));
      if (result.kind === 'error') return result.error;
    }
    if (kind === 'cancelled') state().cancel(waiting);
    const problems = await Promise.all(repeating.map((offset) => this.#runNow(offset)));
    if (replica.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return { rejected: [...rejected, ...problems.flat()], endOffset: replica.bounds.logEndOffset };
  }

  async #runNow(offset: Offset): Promise<RejectedRecord[]> {
    const problem = await this.#options.repeats.addOccurrence(offset);
    if (problem === null) return [];
    return [{ offset, errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: `cannot run the repeating job: ${problem}` }];
  }

  #read(offsets: readonly Offset[]): Promise<ReadRecords> {
    const { broker, replica } = this.#options;
    return broker.copier.read({ user: 'listings', source: replica.topicName, maxRecordBytes: 0 }, () =>
      this.#records.read(offsets),
    );
  }

  #rejectionOf(offset: Offset, isLeaving: boolean): RejectedRecord {
    const { name, bounds } = this.#options.replica;
    const end = bounds.logEndOffset;
    if (offset < 0 || offset >= end) {
      const errorMessage = `${name} has no offset ${offset}; its log end offset is ${end}`;
      return { offset, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, errorMessage };
    }
    const errorMessage = isLeaving
      ? `the record at offset ${offset} of ${name} is being delivered`
      : `there is no pending record at offset ${offset} of ${name}; it may have been delivered, replaced or dropped`;
    const wasDropped = isLeaving ? 0 : Number(this.#options.state().wasDropped(offset) ?? -1);
    return { offset, errorCode: ErrorCode.INVALID_RECORD_STATE, errorMessage, wasDropped };
  }

  /** Waits until a new leader has replayed the partition. */
  async untilKnown(deadlineMs: number): Promise<ErrorCode> {
    const { replica, leader, broker, isKnown } = this.#options;
    for (;;) {
      if (replica.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
      if (isKnown()) return ErrorCode.NONE;
      if (broker.clock.monotonicMs() >= deadlineMs) return ErrorCode.REQUEST_TIMED_OUT;
      await sleep(broker.timers, checkMs);
    }
  }
}

function sizeInBytes({ key, value, headers, omitted }: StoredRecord): number {
  if (omitted !== undefined) return omitted.sizeInBytes;
  const ofHeaders = headers.reduce((sum, header) => sum + Buffer.byteLength(header.key) + (header.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + ofHeaders;
}
