/** Holds produced batches back while it is closed. `WriteAdmission` lists the reasons. */
export class WriteGate {
  #opening: PromiseWithResolvers<void> | null = null;

  /** A promise for the next `open`, or null if the gate is open. */
  get whenOpen(): Promise<void> | null {
    return this.#opening?.promise ?? null;
  }

  close(): void {
    this.#opening ??= Promise.withResolvers();
  }

  open(): void {
    this.#opening?.resolve();
    this.#opening = null;
  }
}
