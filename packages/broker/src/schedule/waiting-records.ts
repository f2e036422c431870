/**
 * What an operator sees of the records that wait in a partition, and what he decides about them.
 *
 * A decision is a note in the log, like each step of a delivery: what one leader has answered holds for the next.
 */
import type { Offset } from '@jackdaw/base';
import { ErrorCode, type DecodedRecord } from '@jackdaw/protocol';
import { attemptOf, encodeDecision, type SchedulePartition, type WaitingRecord } from '@jackdaw/schedule';
import { sleep } from '../time/sleep.ts';
import type { LedScheduleOptions } from './led-schedule.ts';
import { PendingRecords } from './pending-records.ts';

export interface ListedRecord extends WaitingRecord {
  /** Which retry it will be; 0 in topics without retries. */
  readonly attempt: number;
  /** Of key, value and headers. */
  readonly sizeInBytes: number;
}

export interface RefusedRecord {
  readonly offset: Offset;
  readonly errorCode: number;
  readonly errorMessage: string;
}

export interface Decision {
  readonly refused: readonly RefusedRecord[];
  /** The decision counts when all before this offset is replicated; 0: there is none. */
  readonly endOffset: Offset;
}

interface WaitingRecordsOptions extends LedScheduleOptions {
  readonly state: SchedulePartition;
  /** Whether the state shows all that is committed. */
  readonly isKnown: () => boolean;
}

const checkMs = 10;

/** What has no result is an error code. */
export class WaitingRecords {
  readonly #options: WaitingRecordsOptions;
  readonly #records: PendingRecords;

  constructor(options: WaitingRecordsOptions) {
    this.#options = options;
    this.#records = new PendingRecords(options);
  }

  /** The soonest first. */
  async list(limit: number, deadlineMs: number): Promise<readonly ListedRecord[] | number> {
    const error = await this.#untilKnown(deadlineMs);
    if (error !== ErrorCode.NONE) return error;
    const { state, hosted, broker } = this.#options;
    const isRetry = broker.topicConfigs.scheduledOf(hosted.topicName)?.kind === 'retry';
    const found = new Map(state.soonest(limit).map((record) => [record.offset, record]));
    const listed: ListedRecord[] = [];
    for (let rest = [...found.keys()].toSorted((one, other) => one - other); rest.length > 0;) {
      const { records, missing } = await this.#records.read(rest);
      for (const [offset, record] of records) {
        const attempt = isRetry ? attemptOf(record.headers) + 1 : 0;
        listed.push({ ...(found.get(offset) as WaitingRecord), attempt, sizeInBytes: sizeInBytes(record) });
      }
      const gone = new Set(missing);
      rest = rest.filter((offset) => !records.has(offset) && !gone.has(offset));
    }
    return listed.toSorted((one, other) => one.dueMs - other.dueMs || one.offset - other.offset);
  }

  /** Notes in the log what becomes of those that wait. */
  async decide(kind: 'hastened' | 'cancelled', offsets: readonly Offset[], deadlineMs: number): Promise<Decision | number> {
    const error = await this.#untilKnown(deadlineMs);
    if (error !== ErrorCode.NONE) return error;
    // From here on without a wait: nothing may leave between the look and the note.
    const { state, hosted, leader, broker } = this.#options;
    const wanted = new Set(offsets);
    const found = state.find(wanted);
    const waiting = [...wanted].filter((offset) => found.get(offset) === 'waiting');
    const refused = [...wanted].flatMap((offset) => {
      return found.get(offset) === 'waiting' ? [] : [this.#refusalOf(offset, found.has(offset))];
    });
    if (waiting.length === 0) return { refused, endOffset: 0 };
    const refusal = leader.checkAppend(-1);
    if (refusal !== ErrorCode.NONE) return refusal;
    const result = hosted.append(leader, encodeDecision(kind, waiting, broker.clock.wallMs()));
    if (result.kind === 'error') return result.error;
    if (kind === 'cancelled') state.cancel(waiting);
    return { refused, endOffset: result.lastOffset + 1 };
  }

  #refusalOf(offset: Offset, isLeaving: boolean): RefusedRecord {
    const { name, log } = this.#options.hosted;
    const end = log?.logEndOffset ?? 0;
    if (offset < 0 || offset >= end) {
      const errorMessage = `${name} has no offset ${offset}; the next record gets ${end}`;
      return { offset, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE, errorMessage };
    }
    const errorMessage = isLeaving
      ? `the record at offset ${offset} of ${name} is being delivered`
      : `no record waits at offset ${offset} of ${name}; one that was there has been delivered, replaced or dropped`;
    return { offset, errorCode: ErrorCode.INVALID_RECORD_STATE, errorMessage };
  }

  /** A new leader reads the partition first. */
  async #untilKnown(deadlineMs: number): Promise<number> {
    const { hosted, leader, broker, isKnown } = this.#options;
    for (;;) {
      if (hosted.leader !== leader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
      if (isKnown()) return ErrorCode.NONE;
      if (broker.clock.monotonicMs() >= deadlineMs) return ErrorCode.REQUEST_TIMED_OUT;
      await sleep(broker.timers, checkMs);
    }
  }
}

function sizeInBytes({ key, value, headers }: DecodedRecord): number {
  const ofHeaders = headers.reduce((sum, header) => sum + Buffer.byteLength(header.key) + (header.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + ofHeaders;
}
