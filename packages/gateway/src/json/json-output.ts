/**
 * Collects the JSON of a response as UTF-8. A record that already is JSON is copied as it is, without decoding it to a string and
 * encoding it again.
 */

/** JSON text, as a string or in UTF-8. */
export type Json = string | Uint8Array;

/** Chunks grow with the output, so that a small response takes little memory and a large one is not copied as it grows. */
const minChunkBytes = 1024;
const maxChunkBytes = 64 * 1024;
/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
const maxBytesPerUnit = 3;

export class JsonOutput {
  readonly #fullChunks: Uint8Array[] = [];
  #fullBytes = 0;
  #chunk = Buffer.allocUnsafe(minChunkBytes);
  #at = 0;

  get sizeBytes(): number {
    return this.#fullBytes + this.#at;
  }

  write(json: Json): void {
    if (typeof json !== 'string') {
      this.#makeRoom(json.length);
      this.#chunk.set(json, this.#at);
      this.#at += json.length;
      return;
    }
    if (json.length * maxBytesPerUnit > this.#chunk.length - this.#at) this.#makeRoom(Buffer.byteLength(json));
    this.#at += this.#chunk.write(json, this.#at);
  }

  /** Returns the first `sizeBytes` of the output, followed by `end`. */
  toBytes(sizeBytes = this.sizeBytes, end = ''): Buffer {
    const chunks = [...this.#fullChunks, this.#chunk.subarray(0, this.#at)];
    const bytes = Buffer.concat(chunks, sizeBytes + Buffer.byteLength(end));
    bytes.write(end, sizeBytes);
    return bytes;
  }

  #makeRoom(bytes: number): void {
    if (bytes <= this.#chunk.length - this.#at) return;
    this.#fullChunks.push(this.#chunk.subarray(0, this.#at));
    this.#fullBytes += this.#at;
    this.#chunk = Buffer.allocUnsafe(bytes + Math.min(Math.max(this.#fullBytes, minChunkBytes), maxChunkBytes));
    this.#at = 0;
  }
}
