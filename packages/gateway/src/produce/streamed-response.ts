/** The response to one record of a v3 stream. */
import type { Delivery, DeliveryListener } from '@jackdaw/client';
import type { GatewayHost } from '../host.ts';
import { restProblemOf } from '../http/rest-error.ts';
import type { OrderedResponses, PendingResponse } from './ordered-responses.ts';
import type { StreamedRecord } from './streamed-record.ts';

/**
 * Thousands of these wait for their acknowledgements, and many reach V8's old generation. Whatever they refer to survives until a
 * full garbage collection, so they keep only numbers and shared strings, and the text is built when it is written.
 */
export class StreamedResponse implements PendingResponse, DeliveryListener {
  readonly reservedBytes: number;
  isComplete = false;
  #partition = -1;
  #offset = -1;
  #timestamp = Number.NaN;
  #errorText: string | null = null;
  readonly #keyDescription: string | undefined;
  readonly #keyBytes: number;
  readonly #valueDescription: string | undefined;
  readonly #valueBytes: number;
  readonly #texts: ResponseTexts;
  readonly #responses: OrderedResponses;

  constructor({ key, value }: StreamedRecord, reservedBytes: number, texts: ResponseTexts, responses: OrderedResponses) {
    this.reservedBytes = reservedBytes;
    this.#keyDescription = key?.format.description;
    this.#keyBytes = key?.bytes?.length ?? 0;
    this.#valueDescription = value?.format.description;
    this.#valueBytes = value?.bytes?.length ?? 0;
    this.#texts = texts;
    this.#responses = responses;
  }

  resolve({ partition, offset, timestamp }: Delivery): void {
    this.#partition = partition;
    this.#offset = offset;
    this.#timestamp = timestamp;
    this.#complete();
  }

  reject(error: Error): void {
    this.#errorText = this.#texts.ofError(error);
    this.#complete();
  }

  toText(): string {
    if (this.#errorText !== null) return this.#errorText;
    const key = this.#keyDescription === undefined ? '' : `,"key":{${this.#keyDescription},"size":${this.#keyBytes}}`;
    const value = this.#valueDescription === undefined ? '' : `,"value":{${this.#valueDescription},"size":${this.#valueBytes}}`;
    return `${this.#texts.startOf(this.#partition, this.#offset, this.#timestamp)}${key}${value}}\r\n`;
  }

  #complete(): void {
    this.isComplete = true;
    this.#responses.onCompleted();
  }
}

/** Formats the responses of one stream. */
export class ResponseTexts {
  readonly #host: GatewayHost;
  readonly #success: string;
  /** The last timestamp that was formatted. Many records share a millisecond. */
  #time = { timestamp: Number.NaN, member: '' };

  constructor(host: GatewayHost, topic: string) {
    this.#host = host;
    this.#success = JSON.stringify({ error_code: 200, cluster_id: host.clusterId(), topic_name: topic }).slice(0, -1);
  }

  /** Returns a successful response up to its key and value. */
  startOf(partition: number, offset: number, timestamp: number): string {
    if (timestamp !== this.#time.timestamp)
      this.#time = { timestamp, member: `,"timestamp":"${new Date(timestamp).toISOString()}"` };
    return `${this.#success},"partition_id":${partition},"offset":${offset}${this.#time.member}`;
  }

  /** Also logs the error if it is unexpected. */
  ofError(error: unknown): string {
    const problem = restProblemOf(error);
    if (problem === null) this.#host.onError(error);
    const { code, message } = problem ?? { code: 500, message: "internal error; see the broker's log" };
    return `${JSON.stringify({ error_code: code, message })}\r\n`;
  }
}
