/**
 * Tracks what a partition's leader knows about the source partition, and how fresh that knowledge is. All times are monotonic.
 */

/** An observation that the source partition ended at `endOffset` at time `atMs`. */
interface Checkpoint {
  readonly endOffset: number;
  readonly atMs: number;
}

/**
 * The minimum time between two observations of the source's end offset that are kept, as a fraction of the current lag. Their
 * number therefore grows only logarithmically with the lag.
 */
const checkpointSpacing = 1 / 16;
/** A failure is reported once the source has been out of reach for this long, so that a leader change raises no alarm. */
const failureGraceMs = 3_000;
/**
 * After this long without a response from the source, reaching its last known end offset no longer shows that the copy has caught
 * up.
 */
const staleMs = 15_000;

export class SourceContact {
  #endOffset = -1;
  #respondedMs: number | null = null;
  #changedMs = 0;
  #failure: { readonly message: string; readonly sinceMs: number } | null = null;
  /** The checkpoints that the copy has not reached, in order. */
  #checkpoints: Checkpoint[] = [];
  #completeAsOfMs: number | null = null;

  /** Every record that the copy lacks was written after this time. Null if nothing is known. */
  get completeAsOfMs(): number | null {
    return this.#completeAsOfMs;
  }

  /** Records that every missing record was written after `atMs`. */
  onCompleteAsOf(atMs: number): void {
    this.#completeAsOfMs = Math.max(this.#completeAsOfMs ?? atMs, atMs);
  }

  /** Records a response to the request that was sent at `sentMs`. */
  onResponse(endOffset: number, sentMs: number, nowMs: number): void {
    if (endOffset !== this.#endOffset) this.#changedMs = nowMs;
    this.#endOffset = endOffset;
    this.#respondedMs = nowMs;
    this.#failure = null;
    // Skip a checkpoint that is close to the previous one. That is safe, because it can only overstate the lag.
    const [oldestMs, newestMs] = [this.#checkpoints[0]?.atMs ?? sentMs, this.#checkpoints.at(-1)?.atMs ?? -Infinity];
    if (sentMs - newestMs > (sentMs - oldestMs) * checkpointSpacing) this.#checkpoints.push({ endOffset, atMs: sentMs });
  }

  onCopied(logEndOffset: number): void {
    for (const { endOffset, atMs } of this.#checkpoints) if (endOffset <= logEndOffset) this.onCompleteAsOf(atMs);
    this.#checkpoints = this.#checkpoints.filter(({ endOffset }) => endOffset > logEndOffset);
  }

  onFailure(message: string, nowMs: number): void {
    this.#failure = { message, sinceMs: this.#failure?.sinceMs ?? this.#respondedMs ?? nowMs };
  }

  /** Returns the source's end offset, or −1 if it is unknown or could wrongly suggest that nothing is missing. */
  endOffset(logEndOffset: number, nowMs: number): number {
    const isStale = this.#endOffset <= logEndOffset && nowMs - (this.#respondedMs ?? nowMs) > staleMs;
    return this.#failure !== null || isStale ? -1 : this.#endOffset;
  }

  /** Returns the time since the last response, or −1 before the first. */
  ageMs(nowMs: number): number {
    return this.#respondedMs === null ? -1 : Math.round(nowMs - this.#respondedMs);
  }

  /** How long the source's end offset had been unchanged as of the last response, or −1 before the first response. */
  get idleMs(): number {
    return this.#respondedMs === null ? -1 : Math.round(this.#respondedMs - this.#changedMs);
  }

  problem(nowMs: number): string | null {
    return this.#failure !== null && nowMs - this.#failure.sinceMs >= failureGraceMs ? this.#failure.message : null;
  }
}
