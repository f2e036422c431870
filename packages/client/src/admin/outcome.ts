/**
 * The result of one item in an admin request.
 *
 * A request for ten topics can fail for two of them, so admin functions return one outcome per item, and throw only if the
 * whole request fails.
 */
import { isRetriable as isRetriableCode } from '@jackdaw/protocol';
import { KafkaError } from '../errors.ts';

export interface Outcome {
  readonly name: string;
  /** Undefined on success. */
  readonly error: KafkaError | undefined;
}

export function outcomeOf(name: string, errorCode: number, errorMessage?: string | null): Outcome {
  return { name, error: errorCode === 0 ? undefined : new KafkaError(errorCode, errorMessage) };
}

/** Throws the first retriable error among the items, so that the whole request is retried. */
export function expectNoRetriable(items: readonly { readonly errorCode: number; readonly errorMessage?: string | null }[]): void {
  for (const item of items) {
    if (item.errorCode !== 0 && isRetriableCode(item.errorCode)) throw new KafkaError(item.errorCode, item.errorMessage);
  }
}
