/**
 * Fixed-size rows outside the JavaScript heap, numbered from 0 without gaps. They are stored in small pages, so that growing
 * never copies more than one page.
 */

const pageShift = 6;
const rowsPerPage = 1 << pageShift;
/** The first pages start with one row and double, so that a partition with few producers stays small. */
const growingPages = 8;

export class RowPages {
  readonly #rowBytes: number;
  #pages: DataView[] = [];
  #size = 0;

  /** `rowBytes` is a multiple of 4. */
  constructor(rowBytes: number) {
    this.#rowBytes = rowBytes;
  }

  get size(): number {
    return this.#size;
  }

  pageOf(row: number): DataView {
    return this.#pages[row >> pageShift] as DataView;
  }

  /** Returns the position of a row in its page. */
  startOf(row: number): number {
    return (row & (rowsPerPage - 1)) * this.#rowBytes;
  }

  /** Adds a row with arbitrary contents, and returns its number. */
  add(): number {
    const row = this.#size;
    const pageIndex = row >> pageShift;
    const start = this.startOf(row);
    if (start === 0) {
      this.#pages.push(new DataView(new ArrayBuffer((pageIndex < growingPages ? 1 : rowsPerPage) * this.#rowBytes)));
    } else if (start === this.pageOf(row).byteLength) {
      const grown = new Uint8Array(2 * start);
      grown.set(new Uint8Array(this.pageOf(row).buffer));
      this.#pages[pageIndex] = new DataView(grown.buffer);
    }
    return this.#size++;
  }

  /** Removes a row, and moves the last row into its place. */
  remove(row: number): void {
    const last = --this.#size;
    const [from, to] = [this.pageOf(last), this.pageOf(row)];
    const [fromStart, toStart] = [this.startOf(last), this.startOf(row)];
    for (let at = 0; at < this.#rowBytes; at += 4) to.setInt32(toStart + at, from.getInt32(fromStart + at, true), true);
    if (fromStart === 0) this.#pages.pop();
  }

  clear(): void {
    this.#pages = [];
    this.#size = 0;
  }
}
