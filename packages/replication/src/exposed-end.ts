/**
 * Tracks what consumers may have seen of a partition while it has no delivery delay, so that those records stay visible when a
 * delay is set (A28). Each broker applies the config change at its own time, so a follower also remembers the offsets of a
 * leader that is ahead of it.
 */
import type { Offset } from '@jackdaw/base';
import type { DeliveryEnds } from './delayed-end.ts';

export class ExposedEnd {
  /** The log end offset when the leader last had no delay, or −1 if unknown. Consumers may have seen everything before it. */
  #undelayedEnd: Offset = -1;
  /** The offsets in the leader's last push, or null if it had no delay. */
  #leaderEnds: DeliveryEnds | null = null;

  /** Records the log end offset of a leader without a delay, before it resigns or the delay is set. */
  onUndelayedLeader(logEndOffset: Offset): void {
    this.#undelayedEnd = logEndOffset;
    this.#leaderEnds = null;
  }

  /** Called on a follower for each push, after its batches are appended. `ends` is null if the leader has no delay. */
  onLeaderPush(ends: DeliveryEnds | null, logEndOffset: Offset): void {
    this.#leaderEnds = ends;
    if (ends === null) this.#undelayedEnd = logEndOffset;
  }

  onTruncated(logEndOffset: Offset): void {
    this.#leaderEnds = null;
    this.#undelayedEnd = Math.min(this.#undelayedEnd, logEndOffset);
  }

  /**
   * Returns the due and visible offsets that the replica must adopt, in order, when the topic gets a delivery delay. They keep
   * visible the records that consumers may already have seen.
   */
  initialEnds(highWatermark: Offset): DeliveryEnds[] {
    const dueOffset = this.#undelayedEnd;
    // Once the leader has the delay, the high watermark can be ahead of the end that the leader shows.
    const visibleOffset = Math.min(highWatermark, dueOffset, this.#leaderEnds?.visibleOffset ?? Infinity);
    const undelayed = dueOffset < 0 ? [] : [{ dueOffset, visibleOffset }];
    return this.#leaderEnds === null ? undelayed : [...undelayed, this.#leaderEnds];
  }
}
