/**
 * Records a history during a run.
 */
import type { History, HistoryEvent } from '../history/history.ts';

export class Recorder implements History {
  readonly idempotent = new Set<string>();
  readonly events: HistoryEvent[] = [];
  isLossy = false;
  hasRepairedEpochs = false;
  /** Called for each new event. */
  onEvent: ((event: HistoryEvent) => void) | null = null;

  add(event: HistoryEvent): void {
    this.events.push(event);
    this.onEvent?.(event);
  }
}
