/** Decides whether a client workaround may act, and counts how often each one does. */
import { workaroundNames, type WorkaroundName } from '@jackdaw/metadata';

export class WorkaroundSwitches {
  readonly #disabled: () => readonly string[];
  readonly #counts = new Map<WorkaroundName, number>(workaroundNames.map((name) => [name, 0]));

  /** `disabled` returns the current value of `jackdaw.disabled.client.workarounds`. */
  constructor(disabled: () => readonly string[]) {
    this.#disabled = disabled;
  }

  get counts(): ReadonlyMap<WorkaroundName, number> {
    return this.#counts;
  }

  /** Returns false if the workaround is disabled. Otherwise counts an action, so check every other condition first. */
  tryAct(name: WorkaroundName): boolean {
    if (this.#disabled().includes(name)) return false;
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
    return true;
  }
}
