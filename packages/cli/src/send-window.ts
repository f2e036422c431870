/**
 * Counts the records that a command has produced, and limits how many of them are unacknowledged. Reading the input pauses at
 * that limit, so an input of any length needs the same memory.
 */
import type { Delivery, DeliveryListener, ProducerRecord } from '@jackdaw/client';
import type { ProduceSink } from './produce-sink.ts';

export interface WindowOptions {
  /** The maximum number of unacknowledged records. */
  readonly maxRecords?: number;
  /** The maximum size of the unacknowledged records. */
  readonly maxBytes?: number;
  readonly onDelivered?: (delivery: Delivery) => void;
  /** Called for every record that fails. */
  readonly onFailed?: (error: Error, line: number | null) => void;
  /** Converts the first error for the user. `line` is that of the record that failed. */
  readonly explain?: (error: Error, line: number | null) => Error;
}

const defaultMaxRecords = 20_000;
/** This is below the producer's buffer size, so records never wait for room there. */
const defaultMaxBytes = 16 * 1024 * 1024;

export class SendWindow {
  readonly #sink: Pick<ProduceSink, 'dispatch'>;
  readonly #options: WindowOptions;
  readonly #maxRecords: number;
  readonly #maxBytes: number;
  #sent = 0;
  #delivered = 0;
  #failure: Error | undefined;
  #pendingRecords = 0;
  #pendingBytes = 0;
  #onRoom: (() => void) | null = null;

  constructor(sink: Pick<ProduceSink, 'dispatch'>, options: WindowOptions) {
    this.#sink = sink;
    this.#options = options;
    this.#maxRecords = options.maxRecords ?? defaultMaxRecords;
    this.#maxBytes = options.maxBytes ?? defaultMaxBytes;
  }

  get sent(): number {
    return this.#sent;
  }

  get delivered(): number {
    return this.#delivered;
  }

  /** The error of the first record that failed. */
  get failure(): Error | undefined {
    return this.#failure;
  }

  get isFull(): boolean {
    return this.#pendingRecords >= this.#maxRecords || this.#pendingBytes >= this.#maxBytes;
  }

  send(record: ProducerRecord, line: number | null): void {
    let sizeBytes = (record.key?.length ?? 0) + (record.value?.length ?? 0);
    if (record.headers !== undefined) for (const { key, value } of record.headers) sizeBytes += key.length + (value?.length ?? 0);
    this.#sent++;
    this.#pendingRecords++;
    this.#pendingBytes += sizeBytes;
    this.#sink.dispatch(record, new PendingSend(this.#settle, line, sizeBytes));
  }

  /** Resolves when the window is no longer full. */
  waitForRoom(): Promise<void> {
    return this.isFull ? new Promise((resolve) => (this.#onRoom = resolve)) : Promise.resolve();
  }

  readonly #settle: Settle = (outcome, line, sizeBytes) => {
    if (outcome instanceof Error) {
      this.#failure ??= this.#options.explain?.(outcome, line) ?? outcome;
      this.#options.onFailed?.(outcome, line);
    } else {
      this.#delivered++;
      this.#options.onDelivered?.(outcome);
    }
    this.#pendingRecords--;
    this.#pendingBytes -= sizeBytes;
    if (this.#onRoom === null || this.isFull) return;
    this.#onRoom();
    this.#onRoom = null;
  };
}

type Settle = (outcome: Delivery | Error, line: number | null, sizeBytes: number) => void;

/** A class, because one object for each record is much cheaper to keep than two closures. */
class PendingSend implements DeliveryListener {
  readonly #settle: Settle;
  readonly #line: number | null;
  readonly #sizeBytes: number;

  constructor(settle: Settle, line: number | null, sizeBytes: number) {
    this.#settle = settle;
    this.#line = line;
    this.#sizeBytes = sizeBytes;
  }

  resolve(delivery: Delivery): void {
    this.#settle(delivery, this.#line, this.#sizeBytes);
  }

  reject(error: Error): void {
    this.#settle(error, this.#line, this.#sizeBytes);
  }
}
