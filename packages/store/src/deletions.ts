/**
 * Deletes many objects, and continues after one that cannot be deleted, for example because of a legal hold. The caller reports
 * the failures, and retries those objects in its next round.
 */
import { StoreError } from './object-store.ts';

/** After this many `unavailable` errors in a row, the store is down, and every further call would only wait for its timeout. */
const maxUnavailableInRow = 8;

export class Deletions {
  readonly #deleteObject: (key: string) => Promise<void>;
  #unavailableInRow = 0;
  #failures = 0;
  #firstError: StoreError | null = null;

  constructor(deleteObject: (key: string) => Promise<void>) {
    this.#deleteObject = deleteObject;
  }

  /** Describes the failures so far, or is null if there were none. */
  get problem(): string | null {
    if (this.#firstError === null) return null;
    const { message } = this.#firstError;
    return this.#failures === 1 ? message : `${message} (and ${this.#failures - 1} more)`;
  }

  /** Whether the store seems to be down. The caller should then end its round. */
  get isStoreDown(): boolean {
    return this.#unavailableInRow >= maxUnavailableInRow;
  }

  /** Resolves to whether the object is gone. */
  async delete(key: string): Promise<boolean> {
    if (this.isStoreDown) return false;
    try {
      await this.#deleteObject(key);
      this.#unavailableInRow = 0;
      return true;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#unavailableInRow = error.kind === 'unavailable' ? this.#unavailableInRow + 1 : 0;
      this.#failures++;
      this.#firstError ??= error;
      return false;
    }
  }
}
