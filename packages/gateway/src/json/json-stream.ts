/**
 * Splits a stream of concatenated JSON objects. An incomplete object is buffered, up to a size limit.
 */
import { JsonByte, skipJsonSpace } from '@jackdaw/base';
import { BodyBuffer, type RequestScope } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';
import { findClosingQuote } from './closing-quote.ts';

const { quote, openBrace, closeBrace } = JsonByte;

export class JsonStream {
  readonly #maxBytes: number;
  /** The buffered part of an incomplete object. */
  readonly #kept: BodyBuffer;
  #depth = 0;
  #isInString = false;
  /** True if the last chunk ended with the backslash of an escape. */
  #isEscaped = false;

  constructor(maxBytes: number, scope: Pick<RequestScope, 'reserve' | 'release'>) {
    this.#kept = new BodyBuffer(scope, maxBytes);
    this.#maxBytes = maxBytes;
  }

  /**
   * Yields the objects that end in this chunk. Throws on a non-object or an oversized object, after which the stream is
   * unusable.
   */
  *push(chunk: Buffer): Generator<Buffer, void> {
    for (let start = 0; start < chunk.length;) {
      if (this.#depth === 0) {
        start = skipJsonSpace(chunk, start);
        if (start === chunk.length) return;
        if (chunk[start] !== openBrace) throw new RestError(restCodes.badRequest, 'each record must be a JSON object');
      }
      const part = chunk.subarray(start, this.#scanObject(chunk, start));
      if (this.#depth === 0) yield this.#take(part);
      else this.#keep(part);
      start += part.length;
    }
  }

  /** Throws when the stream has ended within an object. */
  expectEnd(): void {
    if (this.#depth > 0) throw new RestError(restCodes.badRequest, 'the request ends in the middle of a record');
  }

  /** Returns the position after the current object, or the chunk's length if the object continues in the next chunk. */
  #scanObject(chunk: Buffer, start: number): number {
    const { length } = chunk;
    let at = this.#isEscaped ? start + 1 : start;
    for (; at < length; at++) {
      if (this.#isInString) {
        at = findClosingQuote(chunk, at, length);
        if (at >= length) break;
        this.#isInString = false;
        continue;
      }
      const byte = chunk[at];
      if (byte === quote) this.#isInString = true;
      else if (byte === openBrace) this.#depth++;
      else if (byte === closeBrace && --this.#depth === 0) break;
    }
    this.#isEscaped = at > length;
    return Math.min(at + 1, length);
  }

  #take(last: Buffer): Buffer {
    this.#expectRoom(last);
    if (this.#kept.length === 0) return last;
    this.#kept.append(last);
    const whole = this.#kept.bytes;
    this.#kept.clear();
    return whole;
  }

  #keep(part: Buffer): void {
    this.#expectRoom(part);
    this.#kept.append(part);
  }

  #expectRoom({ length }: Buffer): void {
    if (this.#kept.length + length <= this.#maxBytes) return;
    throw new RestError(restCodes.tooLarge, `a record has more than ${this.#maxBytes} bytes as JSON`);
  }
}
