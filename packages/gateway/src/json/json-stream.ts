/**
 * Splits a stream of concatenated JSON objects. An incomplete object is buffered, up to a size limit.
 */
import { isJsonSpace, JsonByte } from '@jackdaw/base';
import { BodyBuffer, type RequestScope } from '@jackdaw/http';
import { restCodes, RestError } from '../http/rest-error.ts';

const { quote, backslash, openBrace, closeBrace } = JsonByte;

export class JsonStream {
  readonly #maxBytes: number;
  /** The buffered part of an incomplete object. */
  readonly #kept: BodyBuffer;
  #depth = 0;
  #isInString = false;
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
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at];
      if (this.#depth === 0) {
        if (isJsonSpace(byte)) continue;
        if (byte !== openBrace) throw new RestError(restCodes.badRequest, 'each record must be a JSON object');
        start = at;
        this.#depth = 1;
      } else if (this.#isEnd(byte)) {
        yield this.#take(chunk.subarray(start, at + 1));
      }
    }
    if (this.#depth > 0) this.#keep(chunk.subarray(start));
  }

  /** Throws when the stream has ended within an object. */
  expectEnd(): void {
    if (this.#depth > 0) throw new RestError(restCodes.badRequest, 'the request ends in the middle of a record');
  }

  #isEnd(byte: number | undefined): boolean {
    if (this.#isEscaped) this.#isEscaped = false;
    else if (this.#isInString) {
      if (byte === backslash) this.#isEscaped = true;
      else if (byte === quote) this.#isInString = false;
    } else if (byte === quote) this.#isInString = true;
    else if (byte === openBrace) this.#depth++;
    else if (byte === closeBrace) return --this.#depth === 0;
    return false;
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
