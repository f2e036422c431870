/**
 * A record that its target has rejected. It goes to the dead-letter topic, or, if there is none or it cannot be written, to its
 * target again after a backoff. The notes in the log are the same in both cases, so the decision follows the current config.
 */
import { exponentialBackoffMs } from '@jackdaw/base';
import type { Writer } from './notes.ts';

export interface DeliveryFailure {
  readonly writer: Writer;
  /** The topic that the record is meant for. */
  readonly target: string;
  /** The reason for the latest rejection. */
  readonly reason: string;
  /** The number of rejections so far. */
  readonly count: number;
  /** When the record is sent to its target again, unless it has been dead-lettered by then. */
  readonly retryAtMs: number;
}

const firstBackoffMs = 1_000;
/**
 * The longest backoff between delivery attempts. It is long because each attempt appends control records (notes) to the log,
 * which retention cannot delete while the record is pending.
 */
const longestBackoffMs = 3_600_000;

/** Returns the delay before the record is sent to its target again, after `count` rejections. */
export function redeliveryBackoffMs(count: number): number {
  return exponentialBackoffMs(firstBackoffMs, longestBackoffMs, count - 1);
}
