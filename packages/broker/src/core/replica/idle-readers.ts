/**
 * The fetches that have read all of one replica and skip it until it changes.
 *
 * A consumer without a fetch session joins and leaves thousands of these lists with every request. The entries therefore hold the
 * links themselves, so that neither step allocates anything.
 */

export interface IdleReader {
  previousReader: IdleReader | null;
  nextReader: IdleReader | null;
  /** `activate` must remove the reader from its list. */
  readonly owner: { activate(reader: IdleReader): void };
}

export class IdleReaders {
  #first: IdleReader | null = null;

  get isEmpty(): boolean {
    return this.#first === null;
  }

  add(reader: IdleReader): void {
    reader.nextReader = this.#first;
    if (this.#first !== null) this.#first.previousReader = reader;
    this.#first = reader;
  }

  /** The reader must be in this list. */
  delete(reader: IdleReader): void {
    const { previousReader, nextReader } = reader;
    if (previousReader === null) this.#first = nextReader;
    else previousReader.nextReader = nextReader;
    if (nextReader !== null) nextReader.previousReader = previousReader;
    reader.previousReader = null;
    reader.nextReader = null;
  }

  activateAll(): void {
    while (this.#first !== null) this.#first.owner.activate(this.#first);
  }
}
