/**
 * Iterates over the records of a batch without allocating an object per record.
 *
 * Validation, compaction and decoding all use this cursor. `advance` moves to the next record and fills in the fields, with
 * keys, values and headers given as positions in the same buffer. Every length is checked against its record, and every record
 * against the buffer, as in Kafka's DefaultRecord.readFrom.
 */
import { invalidRecord } from './record-errors.ts';
import { readVarint, readVarlong, type ByteCursor } from './varint.ts';

export class RecordCursor implements ByteCursor {
  /** The batch's uncompressed records. */
  readonly bytes: Uint8Array;
  /** Between calls to `advance`, the start of the next record. */
  position: number;
  /** The read limit: the end of the current record during `advance`, and the end of all records otherwise. */
  end: number;

  /** The start of the current record, including its length field. */
  recordStart = 0;
  recordEnd = 0;
  attributes = 0;
  timestampDelta = 0;
  offsetDelta = 0;
  /** -1 for a null key. */
  keyLength = -1;
  keyPosition = 0;
  /** -1 for a null value, which is a tombstone in a compacted topic. */
  valueLength = -1;
  valuePosition = 0;
  headersCount = 0;
  /** The position of the first header, just after the header count. */
  headersPosition = 0;

  /** Creates a cursor over `bytes[start, end)`. */
  constructor(bytes: Uint8Array, start = 0, end = bytes.length) {
    this.bytes = bytes;
    this.position = start;
    this.end = end;
  }

  /** Reads the next record into the cursor's fields. Throws `CorruptRecordError` if the record is truncated or inconsistent. */
  advance(): void {
    const dataEnd = this.end;
    this.recordStart = this.position;
    const length = readVarint(this);
    if (length < 0 || length > dataEnd - this.position) {
      invalidRecord(`a record declares ${length} bytes, but only ${dataEnd - this.position} remain`);
    }
    this.recordEnd = this.end = this.position + length;
    this.#readBody();
    if (this.position !== this.recordEnd) {
      invalidRecord(`a record of ${length} bytes has ${this.recordEnd - this.position} trailing bytes`);
    }
    this.end = dataEnd;
  }

  /** Whether no bytes remain after the current record. */
  isAtEnd(): boolean {
    return this.position === this.end;
  }

  /** Returns a view of the key, or null. */
  key(): Uint8Array | null {
    return this.keyLength < 0 ? null : this.bytes.subarray(this.keyPosition, this.keyPosition + this.keyLength);
  }

  /** Returns a view of the value, or null. */
  value(): Uint8Array | null {
    return this.valueLength < 0 ? null : this.bytes.subarray(this.valuePosition, this.valuePosition + this.valueLength);
  }

  #readBody(): void {
    if (this.position >= this.recordEnd) invalidRecord('a record is empty');
    this.attributes = this.bytes[this.position++] as number;
    this.timestampDelta = readVarlong(this);
    this.offsetDelta = readVarint(this);
    this.keyLength = this.#skipNullable('key');
    this.keyPosition = this.position - Math.max(this.keyLength, 0);
    this.valueLength = this.#skipNullable('value');
    this.valuePosition = this.position - Math.max(this.valueLength, 0);
    const count = readVarint(this);
    if (count < 0 || count > this.recordEnd - this.position) invalidRecord(`a record has an invalid header count ${count}`);
    this.headersCount = count;
    this.headersPosition = this.position;
    for (let index = 0; index < count; index++) {
      if (this.#skipNullable('header key') < 0) invalidRecord('a record header has a null key');
      this.#skipNullable('header value');
    }
  }

  /** Skips a length-prefixed field and returns its length, or -1 for null. */
  #skipNullable(what: string): number {
    const length = readVarint(this);
    if (length < -1 || length > this.recordEnd - this.position) invalidRecord(`a record ${what} has an invalid length ${length}`);
    if (length > 0) this.position += length;
    return length;
  }
}
