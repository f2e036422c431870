/**
 * A record that its target has rejected. It goes to the dead-letter topic, or, if the topic has none, to its target again after a
 * backoff. The notes in the log are the same in both cases, so the decision follows the topic's current config.
 */

export interface DeliveryFailure {
  /** The topic that the record is meant for. */
  readonly target: string;
  /** The reason for the latest rejection. */
  readonly reason: string;
  /** The number of rejections so far. */
  readonly count: number;
}

const firstBackoffMs = 1_000;
/** Each attempt appends notes that retention cannot delete while the record is pending, so attempts must become rare. */
const longestBackoffMs = 3_600_000;

/** Returns the delay before the record is sent to its target again. */
export function redeliveryBackoffMs({ count }: DeliveryFailure): number {
  return Math.min(firstBackoffMs * 2 ** (count - 1), longestBackoffMs);
}
