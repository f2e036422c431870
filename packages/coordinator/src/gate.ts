/**
 * Defers a completion callback until the caller is ready for it. An append can complete synchronously, before its caller has
 * finished updating the state.
 */
export class Gate {
  #isOpen = false;
  #waiting: (() => void) | null = null;

  /** Runs the action now if the gate is open, otherwise when it opens. */
  pass(action: () => void): void {
    if (this.#isOpen) action();
    else this.#waiting = action;
  }

  open(): void {
    this.#isOpen = true;
    this.#waiting?.();
    this.#waiting = null;
  }
}
