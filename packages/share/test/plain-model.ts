/**
 * A simple reference model of a share partition, with one object per record.
 *
 * It does not choose which records a member acquires. It only checks that the real partition's choice is allowed.
 */
import assert from 'node:assert/strict';
import { ErrorCode } from '@jackdaw/protocol';
import {
  recordState,
  type AcquiredRecords,
  type LogBatch,
  type RecordState,
  type ShareSettings,
  type ShareWrite,
} from '../src/index.ts';

interface PlainRecord {
  state: RecordState;
  count: number;
  member: string | null;
  dueMs: number;
  pending: { readonly write: object; readonly state: RecordState; readonly dueMs: number } | null;
}

export interface Ack {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly type: number;
}

export class PlainModel {
  readonly records: PlainRecord[] = [];
  start = 0;
  readonly #settings: ShareSettings;

  constructor(settings: ShareSettings) {
    this.#settings = settings;
  }

  at(offset: number): PlainRecord {
    while (this.records.length <= offset) {
      this.records.push({ state: recordState.available, count: 0, member: null, dueMs: 0, pending: null });
    }
    return this.records[offset] as PlainRecord;
  }

  isFree(offset: number, nowMs: number): boolean {
    const { state, dueMs, pending } = this.at(offset);
    return offset >= this.start && state === recordState.available && dueMs <= nowMs && pending === null;
  }

  /** Applies an acquisition, asserting that each record was available and visible and has the right delivery count. */
  onAcquired(
    member: string,
    ranges: readonly AcquiredRecords[],
    log: { batches: readonly LogBatchLike[]; nowMs: number },
  ): number {
    const { batches, nowMs } = log;
    let total = 0;
    for (const { firstOffset, lastOffset, deliveryCount } of ranges) {
      for (let offset = firstOffset; offset <= lastOffset; offset++, total++) {
        assert.ok(this.isFree(offset, nowMs), `record ${offset} was free`);
        const batch = batches.find((one) => one.firstOffset <= offset && offset <= one.lastOffset);
        assert.equal(batch?.isHidden, false, `record ${offset} is there to be seen`);
        const record = this.at(offset);
        assert.equal(deliveryCount, record.count + 1);
        Object.assign(record, { state: recordState.acquired, count: deliveryCount, member });
        record.dueMs = nowMs + this.#settings.recordLockDurationMs;
      }
    }
    return total;
  }

  /** Archives the missing and hidden offsets that a read has passed. */
  passOver(fromOffset: number, toOffset: number, batches: readonly LogBatchLike[]): void {
    for (let offset = fromOffset; offset < toOffset; offset++) {
      const batch = batches.find((one) => one.firstOffset <= offset && offset <= one.lastOffset);
      const record = this.at(offset);
      if (batch?.isHidden !== false && record.state === recordState.available) {
        Object.assign(record, { state: recordState.archived, dueMs: 0 });
      }
    }
  }

  check(member: string, { firstOffset, lastOffset }: Ack, endOffset: number): number {
    if (lastOffset < this.start) return ErrorCode.NONE;
    if (this.start === endOffset) return ErrorCode.INVALID_RECORD_STATE;
    if (lastOffset >= endOffset) return ErrorCode.INVALID_REQUEST;
    for (let offset = Math.max(firstOffset, this.start); offset <= lastOffset; offset++) {
      const record = this.at(offset);
      const isOwn = record.state === recordState.acquired && record.member === member && record.pending === null;
      if (!isOwn) return ErrorCode.INVALID_RECORD_STATE;
    }
    return ErrorCode.NONE;
  }

  acknowledge({ firstOffset, lastOffset, type }: Ack, write: object, nowMs: number): void {
    for (let offset = Math.max(firstOffset, this.start); offset <= lastOffset; offset++) {
      const record = this.at(offset);
      if (type === 4) record.dueMs = nowMs + this.#settings.recordLockDurationMs;
      else record.pending = { write, ...this.#after(record, type, nowMs) };
    }
  }

  #after({ count }: PlainRecord, type: number, nowMs: number): { state: RecordState; dueMs: number } {
    const { deliveryCountLimit, releaseBackoffMs } = this.#settings;
    if (type === 1) return { state: recordState.acknowledged, dueMs: 0 };
    if (type === 2 && count < deliveryCountLimit) return { state: recordState.available, dueMs: nowMs + releaseBackoffMs };
    return { state: recordState.archived, dueMs: 0 };
  }

  onWritten(write: ShareWrite, isWritten: boolean): void {
    for (const record of this.records) {
      if (record.pending?.write !== write) continue;
      const { state, dueMs } = record.pending;
      record.pending = null;
      if (isWritten) Object.assign(record, { state, dueMs, member: null });
    }
  }

  release(member: string): void {
    for (const record of this.records) {
      if (record.member !== member || record.pending !== null) continue;
      const { state } = this.#after(record, 2, 0);
      Object.assign(record, { state, member: null, dueMs: 0 });
    }
  }

  tick(nowMs: number): void {
    for (const record of this.records) {
      if (record.state !== recordState.acquired || record.dueMs > nowMs || record.pending !== null) continue;
      const { state } = this.#after(record, 2, 0);
      Object.assign(record, { state, member: null, dueMs: 0 });
    }
  }

  /** Advances the start offset past complete records, up to `endOffset`. */
  moveStart(endOffset: number): void {
    const isDone = ({ state }: PlainRecord): boolean => state === recordState.acknowledged || state === recordState.archived;
    while (this.start < endOffset && isDone(this.at(this.start))) this.start++;
  }
}

type LogBatchLike = Omit<LogBatch, 'bytes'>;
