/** One entry of `offsets` in the response to a v2 produce request. The producer fills it in. */
import type { Delivery, DeliveryListener } from '@jackdaw/client';
import { restCodes, restProblemOf } from '../http/rest-error.ts';

export class RecordResult implements DeliveryListener {
  partition: number | null = null;
  offset: number | null = null;
  error_code: number | null = null;
  error: string | null = null;
  readonly #onSettled: (unexpected?: Error) => void;

  /** `onSettled` gets the record's error if it has no REST error code, and should log it. */
  constructor(onSettled: (unexpected?: Error) => void) {
    this.#onSettled = onSettled;
  }

  resolve({ partition, offset }: Delivery): void {
    this.partition = partition;
    this.offset = offset;
    this.#onSettled();
  }

  reject(error: Error): void {
    const problem = restProblemOf(error);
    this.error_code = problem?.code ?? restCodes.kafka;
    this.error = problem?.message ?? "internal error; see the broker's log";
    this.#onSettled(problem === null ? error : undefined);
  }
}
