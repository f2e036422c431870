/**
 * Publishes metadata changes and timeline events to the listeners of open pages.
 */
import type { TimelineEvent } from './contract.ts';
import type { ClusterChange } from './host.ts';

export class ChangeFeed {
  readonly #changes = new Set<(change: ClusterChange) => void>();
  readonly #events = new Set<(event: TimelineEvent) => void>();

  /** Registers a listener and returns a function that removes it. */
  onChange(listener: (change: ClusterChange) => void): () => void {
    this.#changes.add(listener);
    return () => void this.#changes.delete(listener);
  }

  onEvent(listener: (event: TimelineEvent) => void): () => void {
    this.#events.add(listener);
    return () => void this.#events.delete(listener);
  }

  publishChange(change: ClusterChange): void {
    for (const listener of this.#changes) listener(change);
  }

  publishEvent(event: TimelineEvent): void {
    for (const listener of this.#events) listener(event);
  }
}
