/**
 * Shared memory between a fuzzing thread and its watchdog, with the execution count and the current input. The input remains
 * available if the thread hangs, runs out of memory or crashes.
 */

const countAt = 0;
const lengthAt = 1;
const runningAt = 2;
const headerInts = 3;
const maxBytes = 256 * 1024;

export class Heartbeat {
  readonly buffer: SharedArrayBuffer;
  readonly #ints: Int32Array;
  readonly #bytes: Uint8Array;

  constructor(buffer: SharedArrayBuffer = new SharedArrayBuffer(headerInts * 4 + maxBytes)) {
    this.buffer = buffer;
    this.#ints = new Int32Array(buffer, 0, headerInts);
    this.#bytes = new Uint8Array(buffer, headerInts * 4);
  }

  /** Records the start of an execution. */
  beat(input: Uint8Array): void {
    const length = Math.min(input.length, maxBytes);
    this.#bytes.set(input.subarray(0, length));
    Atomics.store(this.#ints, lengthAt, length);
    Atomics.store(this.#ints, runningAt, 1);
    Atomics.add(this.#ints, countAt, 1);
  }

  /** Marks the thread as idle, so that a pause between targets is not taken for a hang. */
  rest(): void {
    Atomics.store(this.#ints, runningAt, 0);
  }

  get isRunning(): boolean {
    return Atomics.load(this.#ints, runningAt) === 1;
  }

  get count(): number {
    return Atomics.load(this.#ints, countAt);
  }

  /** Returns the input of the most recently started execution. */
  input(): Uint8Array {
    return this.#bytes.slice(0, Atomics.load(this.#ints, lengthAt));
  }
}
