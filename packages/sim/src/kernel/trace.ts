/**
 * The trace of a run: a hash of all events, which must match between two runs of a seed, and a human-readable log.
 */

/** The number of recent lines kept for a failure report when tracing is off. */
const keptLines = 200;

export class Trace {
  readonly #story: ((line: string) => void) | null;
  readonly #last: string[] = [];
  #high = 0x811c9dc5;
  #low = 0x1b873593;
  #nowMs = 0;

  /** If the `story` callback is provided, it is called with every trace line. Otherwise, only the most recent lines are kept. */
  constructor(story: ((line: string) => void) | null = null) {
    this.#story = story;
  }

  /** Whether tracing is enabled. If it is disabled, callers can skip building trace messages that are expensive to format. */
  get isTracing(): boolean {
    return this.#story !== null;
  }

  event(nowMs: number, owner: string, label: string): void {
    this.#nowMs = nowMs;
    this.#mix(Math.round(nowMs * 1_000));
    this.text(owner);
    this.text(label);
  }

  /** Mixes a string into the hash. */
  text(text: string): void {
    for (let i = 0; i < text.length; i++) this.#mix(text.charCodeAt(i));
  }

  number(value: number): void {
    this.#mix(value);
  }

  /** Mixes a payload's length and a sample of its bytes into the hash. */
  bytes(bytes: Uint8Array): void {
    this.#mix(bytes.length);
    const step = Math.max(1, bytes.length >> 6);
    for (let i = 0; i < bytes.length; i += step) this.#mix(bytes[i] as number);
  }

  /** Writes a line to the human-readable trace. */
  note(who: string, what: string): void {
    const line = `${this.#nowMs.toFixed(3).padStart(11)}  ${who.padEnd(10)} ${what}`;
    if (this.#story !== null) this.#story(line);
    else {
      this.#last.push(line);
      if (this.#last.length > 2 * keptLines) this.#last.splice(0, keptLines);
    }
  }

  get lastLines(): readonly string[] {
    return this.#last.slice(-keptLines);
  }

  /** The trace hash, as 16 hexadecimal digits. */
  get hash(): string {
    return hex(this.#high) + hex(this.#low);
  }

  #mix(value: number): void {
    this.#high = Math.imul(this.#high ^ value, 0x01000193);
    this.#low = Math.imul((this.#low << 13) | (this.#low >>> 19), 5) ^ this.#high;
  }
}

function hex(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
