/**
 * Explains the wait of a node whose cluster is below the minimum `jackdaw.version` (older-nodes.ts).
 *
 * Such a node follows the quorum without registering, so it joins as soon as the operator has raised the level. It cannot simply
 * refuse to start, because its own metadata may be from before the raise.
 */
import type { Timer, Timers } from '@jackdaw/base';
import { isBelowMinLevel, type MetadataImage } from '@jackdaw/metadata';
import type { OlderNodesError } from './older-nodes.ts';

export interface MinLevelWatchOptions {
  readonly timers: Timers;
  readonly image: () => MetadataImage;
  /** Resolves with null if no node of an earlier release responds. */
  readonly findObstacle: () => Promise<OlderNodesError | null>;
  /** Called repeatedly while the node waits. */
  readonly onWaiting: (problem: string) => void;
}

/** Also the time that a starting node has to catch up with the quorum, before its level is taken for the cluster's. */
const intervalMs = 2_000;

export class MinLevelWatch {
  readonly #options: MinLevelWatchOptions;
  #problem: string | null = null;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: MinLevelWatchOptions) {
    this.#options = options;
  }

  /** The reason for the wait and its remedy, or null. */
  get problem(): string | null {
    return isBelowMinLevel(this.#options.image()) ? this.#problem : null;
  }

  start(): void {
    this.#timer = this.#options.timers.setTimer(intervalMs, () => void this.#check());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  async #check(): Promise<void> {
    const { image, findObstacle, onWaiting } = this.#options;
    if (isBelowMinLevel(image())) {
      const obstacle = await findObstacle();
      if (this.#isClosed) return;
      this.#problem = obstacle === null ? null : `${obstacle.message}: ${obstacle.remedy}`;
      if (this.problem !== null) onWaiting(this.problem);
    }
    // A node without metadata does not know the level yet.
    if (image().clusterId === null || isBelowMinLevel(image())) this.start();
  }
}
